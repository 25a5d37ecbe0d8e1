/** A template and its config come seconds apart, in any order, as Helm, Flux and Argo CD apply them. */

import type { TemplateRevision, Millis, NewestTemplate, Progress, Snapshot } from './situation.ts';

export const TOGETHER_MS: Millis = 60_000;
/** For so long after an edit, the template that belongs to it may follow. */
export const TEMPLATE_WAIT_MS: Millis = 2_000;
/** As many as status has room for (TEMPLATES_MAX in crds/rollout.ts). */
export const MAX_TEMPLATES = 20;
/** For so long at most, a controller may take to look at its workload. */
const CONTROLLER_TIMEOUT_MS: Millis = 30_000;
/** The API server tells the age of a template in whole seconds. No event tells every policy that a controller has looked. */
const SECOND_MS: Millis = 1_000;

/** The workload is bringing the template out, or has just got it: an edit may have come with it. */
export function isNewTemplate({ until, changedAt }: Pick<NewestTemplate, 'until' | 'changedAt'>, now: Millis): boolean {
  return now < Math.max(until, changedAt + TOGETHER_MS);
}

/** The template that the workload had when the last reconcile looked, with its revision. */
export function lastTemplate({ templates }: Progress, owner: string): TemplateRevision | undefined {
  return templates.find((it) => it.owner === owner && it.isOvertaken !== true);
}

/** Templates that no reconcile has looked at yet. */
export function unknownTemplates({ newest, progress, now }: Pick<Snapshot, 'newest' | 'progress' | 'now'>): readonly NewestTemplate[] {
  // With more workloads than there is budget for, each one would push out another, which would then be new again, without an end.
  const followed = newest.filter((it) => isNewTemplate(it, now)).slice(0, MAX_TEMPLATES);
  return followed.filter(({ owner, spec }) => lastTemplate(progress, owner)?.spec !== spec);
}

/**
 * Until when the template of a release may follow an edit. Without the wait, old pods would get the edit. Null where the template is there already, and where an edit may
 * go out at once, since the app reloads it and there was no release of late.
 */
export function nextTemplateUntil(snapshot: Snapshot): Millis | null {
  const { edited, newest, now, releases, owners, isReplacingNext = false, isChanging = false, source } = snapshot;
  const isRenewal = source.kind === 'present' && source.isRenewal === true;
  if (edited === null || isRenewal) return null;
  const until = edited.last + (isChanging ? CONTROLLER_TIMEOUT_MS : TEMPLATE_WAIT_MS);
  if (now >= until) return null;
  const recent = newest.filter((it) => isNewTemplate(it, now));
  if (owners === undefined && !isReplacingNext && releases === undefined && recent.length === 0) return null;
  const hasArrived = recent.some(({ changedAt, isBack }) => !isBack && edited.first < changedAt + TEMPLATE_WAIT_MS + SECOND_MS);
  if (hasArrived || unknownTemplates(snapshot).length > 0) return null;
  return isChanging ? now + SECOND_MS : until;
}
