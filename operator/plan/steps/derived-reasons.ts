/**
 * A "reason" is one entry of the explanation in the status. Most are written by a step, and stay
 * until another step replaces them. This file adds those that follow from the state alone,
 * whichever step the plan has taken.
 */

import { isQuarantined } from '../../../lib/model/progress.ts';
import {
  findFleetRule,
  isUnproved,
  joinReasons,
  phaseOf,
  traitsOf,
} from '../../../lib/model/reasons.ts';
import type { NoWaves, Progress, Reason } from '../../../lib/model/situation.ts';
import { firstNames, firstNamesOf } from '../../../lib/model/words.ts';
import { hasOtherTemplate } from '../judge/index.ts';
import {
  blockingReleases,
  isFromRolloutRestart,
  isUnbounded,
  NO_WAVES,
  openReleases,
  waitingReleases,
} from '../releases/index.ts';
import {
  currentRestart,
  findFailure,
  hasCandidate,
  isActive,
  liveRevision,
  type Release,
  sayRevoked,
  type View,
} from '../state/index.ts';
import { sayAutoRestart } from './auto-restart.ts';
import { reportIdle } from './between-rollouts.ts';
import { sayTrial } from './first-start.ts';

/** Drops what the last plan has derived, because it may no longer be true. */
export function withoutDerived(progress: Progress): Progress {
  const reasons = progress.reasons.filter((it) => !traitsOf(it)?.isDerived);
  // The phase is computed from the reasons, so the list is never emptied.
  return reasons.length === 0 ? progress : { ...progress, reasons };
}

export function deriveReasons(view: View): readonly Reason[] {
  const restart = currentRestart(view.rollout);
  // A later reconcile begins the restart. The reason `Pinning` keeps `kubectl reload pin` waiting
  // until then.
  const isAboutToAddSidecars = view.wantsSidecars && !isActive(view.rollout);
  return joinReasons(
    sayTrial(view),
    view.state.reasons,
    // A step reports only what it did. The same status must also tell of a newer edit that is
    // waiting or held, and of old pods that still serve.
    hasJustSucceeded(view) || hasJustAdopted(view) || hidesHeldSource(view)
      ? reportIdle(view).state.reasons
      : [],
    restart === null ? [] : [restart.reason],
    isAboutToAddSidecars ? [{ reason: 'Pinning' }] : [],
    sayAutoRestart(view),
    sayNoWaves(view),
    sayRefusedTemplates(view),
    sayHeldRestart(view),
    sayWaitingSpecs(view),
    sayLiveRefusal(view),
    sayRevoked(view, view.stable),
  );
}

/** `situation.progress` is the status before this plan, and `rollout` is the state after it. */
function hasJustSucceeded({ rollout, situation }: View): boolean {
  const wasActive = situation.progress?.candidate != null;
  return wasActive && rollout.kind === 'Idle' && rollout.outcome === 'Succeeded';
}

/** This plan has given the policy its first stable revision, without a rollout. */
function hasJustAdopted({ rollout, stable, situation }: View): boolean {
  const hadNoStable = situation.progress?.stable == null;
  return rollout.kind === 'Idle' && stable !== null && hadNoStable;
}

/** Another step, such as a person's action, has kept the reasons from before the hold. */
function hidesHeldSource({ rollout, source, state }: View): boolean {
  return (
    rollout.kind === 'Idle' && source.kind === 'blocked' && phaseOf(state.reasons) === 'Healthy'
  );
}

/** Says why the whole rollout has no waves, or else why some of its releases have none. */
function sayNoWaves(view: View): readonly Reason[] {
  const { rollout, candidate } = view;
  if (candidate === null) return [];
  const say = (why: NoWaves, names: readonly string[]): readonly Reason[] => [
    { reason: 'NoWaves', names: firstNames(names), text: NO_WAVES[why].words },
  ];
  if (rollout.noWaves !== null) return say(rollout.noWaves, [candidate]);
  const open = openReleases(view);
  // The releases may differ in why they have no waves. Only the first answer is reported.
  const [why] = open.flatMap(({ noWaves }) => noWaves ?? []);
  if (why === undefined) return [];
  const names = open.filter(({ noWaves }) => noWaves === why).map(({ owner }) => owner.name);
  return say(why, names);
}

/** A fleet's stop also holds a new image that came with the edit. */
function sayWaitingSpecs(view: View): readonly Reason[] {
  if (findFleetRule(view.state.reasons) !== 'Stop') return [];
  const waiting = waitingReleases(view).filter(({ isSameSpec }) => !isSameSpec);
  const names = firstNames(waiting.map(({ owner }) => owner.name));
  return names.length === 0 ? [] : [{ reason: 'PodSpecWaits', names }];
}

/** Names a workload whose new template is held back, and the pods that got that template anyway. */
function sayRefusedTemplates(view: View): readonly Reason[] {
  const { pods } = view;
  const refused = findRefusedRelease(view);
  if (refused === undefined) return [];

  const { owner, keepsOldTemplate, template, isSameSpec } = refused;
  // A StatefulSet or DaemonSet cannot create pods of its old spec, so its new pods cannot go back.
  const canGoBack = keepsOldTemplate || isSameSpec;
  const stuckPods = canGoBack ? [] : pods.filter((pod) => pod.template === template.name);
  return [{ reason: 'TemplateRefused', text: owner.name, names: firstNamesOf(stuckPods) }];
}

/** Hung pods may need their restart before anyone can fix the edit. This names the way to it. */
function sayHeldRestart(view: View): readonly Reason[] {
  const { source, rollout } = view;
  const hasFailedPreflight = source.kind === 'blocked' && source.reason === 'PreflightFailed';
  const isEditRefused = isQuarantined(view, liveRevision(source) ?? '');
  const isHeld = hasFailedPreflight || (isEditRefused && findRefusedRelease(view) !== undefined);
  if (!isHeld || rollout.kind !== 'Idle') return [];
  const restart = waitingReleases(view).find(
    (it) => isFromRolloutRestart(it) && !isUnbounded(it, rollout),
  );
  if (restart === undefined) return [];
  return [{ reason: 'RestartHeld', names: [restart.owner.name], text: restart.template.name }];
}

/**
 * A new template rolls out together with the sources' revision. So the template is held back if
 * that revision has failed for good, or is being undone.
 */
function findRefusedRelease(view: View): Release | undefined {
  const { rollout, source } = view;
  const failure = findFailure(view, liveRevision(source));
  if (failure === undefined) return findReleaseBlockingUndo(view);

  // The revision is tried again if its failure proved nothing, or if it failed in another template.
  const getsAnotherTry = isUnproved(failure.reason) || hasOtherTemplate(view, failure);
  if (getsAnotherTry) return undefined;
  // We cannot hold back an unbounded release.
  return waitingReleases(view).find((it) => !isUnbounded(it, rollout));
}

/**
 * An undo has to replace pods. A StatefulSet or DaemonSet with a waiting template blocks that,
 * because it would create their successors from that template.
 */
function findReleaseBlockingUndo(view: View): Release | undefined {
  const live = liveRevision(view.source);
  const isLiveBeingUndone = hasCandidate(view) && live !== null && view.rollout.undone === live;
  return isLiveBeingUndone ? blockingReleases(view)[0] : undefined;
}

/** The sources still have a failed edit, and no webhook pins new pods. They would read the edit. */
function sayLiveRefusal(view: View): readonly Reason[] {
  const { source, isWebhookAway } = view;
  const hasFailedPreflight = source.kind === 'blocked' && source.reason === 'PreflightFailed';
  const hasFailedWave = source.kind === 'present' && isQuarantined(view, source.revision);
  return isWebhookAway && (hasFailedPreflight || hasFailedWave)
    ? [{ reason: 'RefusedEditLive' }]
    : [];
}
