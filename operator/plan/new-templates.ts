/** Finds new pod templates. Helm, Flux and Argo CD apply a template and its config seconds apart, in any order. */

import type { TemplateRevision, Millis, NewestTemplate, Progress, Snapshot } from './situation.ts';

/** A template and an edit that arrive within this time may belong to the same release. */
export const TOGETHER_MS: Millis = 60_000;
/** The time after an edit in which its template may still arrive. */
const TEMPLATE_WAIT_MS: Millis = 2_000;
/** Equals TEMPLATES_MAX in crds/rollout.ts, the limit of the status. */
export const MAX_TEMPLATES = 20;
/** The longest wait for a controller to observe a change of its workload. */
const CONTROLLER_TIMEOUT_MS: Millis = 30_000;
/** The API server reports times in whole seconds. This is also the poll interval while a controller has not observed a change. */
const SECOND_MS: Millis = 1_000;

/** The workload is rolling the template out, or has just got it. An edit may have come with such a template. */
export function isNewTemplate({ until, changedAt }: Pick<NewestTemplate, 'until' | 'changedAt'>, now: Millis): boolean {
  return now < Math.max(until, changedAt + TOGETHER_MS);
}

/** The workload's template at the last reconcile, with its revision. */
export function lastTemplate({ templates }: Progress, owner: string): TemplateRevision | undefined {
  return templates.find((it) => it.owner === owner && it.isOvertaken !== true);
}

/** New templates that the progress has not recorded yet. */
export function unknownTemplates({ newest, progress, now }: Pick<Snapshot, 'newest' | 'progress' | 'now'>): readonly NewestTemplate[] {
  // Without this limit, each workload would push another out of the status. That one would be new again, in an endless loop.
  const followed = newest.filter((it) => isNewTemplate(it, now)).slice(0, MAX_TEMPLATES);
  return followed.filter(({ owner, spec }) => lastTemplate(progress, owner)?.spec !== spec);
}

/**
 * Returns until when an edit waits for a template that may follow it. Without the wait, old pods would get the edit. Null if the template has arrived, or if the app
 * reloads and had no recent release.
 */
export function nextTemplateUntil(snapshot: Snapshot): Millis | null {
  const { edited, newest, now, policy, owners, isReplacingNext = false, isChanging = false, source } = snapshot;
  const isRenewal = source.kind === 'present' && source.isRenewal === true;
  if (edited === null || isRenewal) return null;
  const until = edited.last + (isChanging ? CONTROLLER_TIMEOUT_MS : TEMPLATE_WAIT_MS);
  if (now >= until) return null;
  const recent = newest.filter((it) => isNewTemplate(it, now));
  const onlyReloads = owners === undefined && !isReplacingNext;
  if (onlyReloads && policy.releases !== 'All' && recent.length === 0) return null;
  // The template changed after the edit, or just before it. A rollback to an older template does not count.
  const hasArrived = recent.some(({ changedAt, isBack }) => !isBack && edited.first < changedAt + TEMPLATE_WAIT_MS + SECOND_MS);
  if (hasArrived || unknownTemplates(snapshot).length > 0) return null;
  return isChanging ? now + SECOND_MS : until;
}
