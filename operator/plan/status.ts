/**
 * The last step of every plan. The other steps only give reasons. This file adds the reasons that follow from the state of the pods and workloads,
 * and derives the phase from all of them. reasons.ts has the phase of each reason.
 */

import { CAUSES, currentRestart, NO_WAVES } from './causes.ts';
import { isQuarantined } from './progress.ts';
import { joinReasons, phaseOf, type ReasonCode } from './reasons.ts';
import { isUnbounded, type Release } from './releases.ts';
import type { Progress, Reason } from './situation.ts';
import { rest } from './steps/between-rollouts.ts';
import { hasOtherTemplate } from './steps/start.ts';
import type { View } from './view.ts';
import { firstNames } from './words.ts';

/** Each plan derives these again. */
const DERIVED: readonly ReasonCode[] = ['Renewing', 'RenewalWaits', 'Pinning', 'Leaving', 'NoWaves', 'TemplateRefused', 'RefusedEditLive'];

export function withoutDerived(progress: Progress): Progress {
  const reasons = progress.reasons.filter(({ reason }) => !DERIVED.includes(reason));
  return reasons.length === progress.reasons.length || reasons.length === 0 ? progress : { ...progress, reasons };
}

export function deriveStatus(view: View): Progress {
  const { progress, situation } = view;
  // A rollout has just succeeded. That says nothing about the sources, which may have moved on, or about old pods that still serve.
  const hasSucceeded =
    progress.outcome === 'Succeeded' && situation.progress?.outcome === null && progress.reasons[0]?.reason === 'Succeeded';
  const atRest = hasSucceeded ? rest(view).progress.reasons : [];
  const restart = sayRestart(view);
  const own = [...progress.reasons, ...atRest].filter((it) => restart.length === 0 || hasSucceeded || phaseOf([it]) !== 'Healthy');
  const reasons = joinReasons(own, restart, sayNoWaves(view), sayRefusedTemplates(view), sayLiveRefusal(view));
  return { ...progress, reasons, phase: phaseOf(reasons) };
}

/** The restart that runs, or a renewal that is about to begin. */
function sayRestart(view: View): readonly Reason[] {
  const { progress, situation, isLeaving } = view;
  const restart = currentRestart(progress) ?? (progress.candidate === null && isLeaving !== true ? CAUSES.Renewal.restart : undefined);
  const reason = restart?.say({ ...view, pods: situation.pods });
  return reason == null || progress.failed?.reason === 'RenewalFailed' ? [] : [reason];
}

function sayNoWaves({ progress, releases }: View): readonly Reason[] {
  if (progress.candidate === null) return [];
  if (progress.noWaves !== null) return [{ reason: 'NoWaves', names: [progress.candidate], text: NO_WAVES[progress.noWaves].words }];
  const [first, ...others] = releases.filter(({ state, noWaves }) => state === 'open' && noWaves !== null);
  if (first?.noWaves == null) return [];
  const names = firstNames([first, ...others.filter(({ noWaves }) => noWaves === first.noWaves)].map(({ owner }) => owner.name));
  return [{ reason: 'NoWaves', names, text: NO_WAVES[first.noWaves].words }];
}

/** A workload stays unfinished on a template that failed. Kubernetes makes the pods of a StatefulSet or DaemonSet on it all the same. */
function sayRefusedTemplates(view: View): readonly Reason[] {
  const { progress, releases, source, pods } = view;
  const failure = source.kind === 'present' ? progress.quarantined.find(({ revision }) => revision === source.revision) : undefined;
  const isRefused = (it: Release) => it.state === 'waiting' && !isUnbounded(it, progress);
  const refused = releases.find(isRefused);
  if (refused === undefined || failure === undefined || failure.reason === 'Undecided' || hasOtherTemplate(view, failure)) return [];
  const { owner, template, isSameSpec } = refused;
  const stranded = owner.kind === 'Deployment' || isSameSpec ? [] : pods.filter((pod) => pod.template === template.name);
  return [{ reason: 'TemplateRefused', text: owner.name, names: firstNames(stranded.map(({ name }) => name)) }];
}

/** The live objects have a refused edit, and no webhook answers. New pods would start on that edit. */
function sayLiveRefusal({ source, progress, isWebhookAway = false }: View): readonly Reason[] {
  const isRefused =
    source.kind === 'held' ? source.reason === 'PreflightFailed' : source.kind === 'present' && isQuarantined(progress, source.revision);
  return isWebhookAway && isRefused ? [{ reason: 'RefusedEditLive' }] : [];
}
