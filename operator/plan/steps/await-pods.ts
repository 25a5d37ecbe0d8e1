/**
 * Explains a wave whose pods are not all healthy on the candidate yet, and says whether its bake
 * goes on.
 */

import { isLastWave } from '../../../lib/model/progress.ts';
import type { Millis, Reason, TargetPod } from '../../../lib/model/situation.ts';
import {
  awaitingPods,
  baking,
  countWave,
  earliest,
  firstNames,
  sentence,
} from '../../../lib/model/words.ts';
import { rollingOwners } from '../drivers/busy-workloads.ts';
import { nextInReleases } from '../drivers/release.ts';
import { sayNextStart } from '../next-start.ts';
import { sayLostPods } from '../pods/lost.ts';
import { isLate } from '../pods/order.ts';
import { runsCandidate } from '../pods/pod-revision.ts';
import { settleDeadlines, whyReloadsWait } from '../pods/reload-budget.ts';
import { findObstacles, whyReplacementsWait } from '../pods/stuck.ts';
import { bakingSince } from '../rollout.ts';
import type { ActiveView, PodAnswer, Snapshot, View } from '../snapshot.ts';

export type Wait = {
  readonly kind: 'wait';
  /** `pods`: some pods do not run the candidate yet. `bake`: all do, and the gates have to pass. */
  readonly stage: 'pods' | 'bake';
  readonly until: Millis | null;
  /** `reset`: the time that the wave has baked so far does not count. */
  readonly bake: { readonly kind: 'running'; readonly since: Millis } | { readonly kind: 'reset' };
  readonly reasons: readonly Reason[];
};

type AwaitedPod = { readonly pod: TargetPod } & Extract<PodAnswer, { kind: 'awaited' }>;

export function waitForAnswers(view: ActiveView): Wait {
  const { rollout, answers } = view;
  const awaited = answers.flatMap(({ pod, answer }) =>
    answer.kind === 'awaited' ? [{ pod, ...answer }] : [],
  );
  const stuck = findBlocker(view, awaited);
  if (stuck !== null) return waitAndResetBake(stuck);

  const deadlines = awaited.map(({ until }) => until);
  if (rollout.kind === 'Baking' && keepsBaking(view, awaited))
    return waitAndKeepBake(view, sayBaking(view, awaited), earliest(deadlines));
  const until = earliest([...deadlines, ...settleDeadlines(view)]);
  return waitAndResetBake(sayRolling(view, awaited), until);
}

/** A cause that has nothing to do with the candidate, such as a quota. It pauses the deadline. */
function findBlocker(view: ActiveView, awaited: readonly AwaitedPod[]): Reason | null {
  const pods = awaited.map(({ pod }) => pod);
  const outside = sayOutsideCauses(view, awaited);
  return (
    sayNextStart(view, pods) ??
    whyReplacementsWait(view, { outside, next: withoutCandidate(view, awaited) }) ??
    whyReleasesWait(view)
  );
}

function whyReleasesWait(view: ActiveView): Reason | null {
  return findObstacles(view, { next: nextInReleases(view) });
}

function sayOutsideCauses(view: ActiveView, awaited: readonly AwaitedPod[]): readonly string[] {
  const ofPods = awaited.filter(({ isOutside }) => isOutside).map(({ message }) => message);
  const paused = view.releases
    .filter(({ stage, owner }) => stage === 'open' && owner.isPaused)
    .map(({ owner }) => `${owner.name} is paused`);
  const isOnlyLostLeft = awaited.length === 0 && nextInReleases(view).length === 0;
  return [...ofPods, ...paused, ...(isOnlyLostLeft ? sayLostPods(view) : [])];
}

/** The bake goes on while a pod restarts, or while new pods join. */
function keepsBaking(view: ActiveView, awaited: readonly AwaitedPod[]): boolean {
  const hasPodOnCandidate = view.answers.some(
    ({ pod, answer }) => answer.kind === 'applied' || appliedBeforeBake(pod, view),
  );
  return hasPodOnCandidate && !awaited.some(({ pod }) => beginsBakeAgain(pod, view));
}

function sayBaking(view: ActiveView, awaited: readonly AwaitedPod[]): Reason {
  const { rollout, candidate, policy } = view;
  const restarting = awaited.filter(({ pod }) => appliedBeforeBake(pod, view));
  if (restarting.length === 0) return baking(candidate, rollout.wave, policy);
  return {
    reason: 'PodRestarting',
    ...countWave(rollout.wave, policy),
    text: sayAll(restarting),
  };
}

function sayRolling(view: ActiveView, awaited: readonly AwaitedPod[]): Reason {
  const { rollout, candidate, policy } = view;
  const failing = awaited.filter(({ pod }) => runsCandidate(pod, view) && pod.pin?.trouble != null);
  if (failing.length > 0)
    return { reason: 'CanaryFailing', revision: candidate, text: sayAll(failing) };

  const next = withoutCandidate(view, awaited);
  const rolling = next.length === 0 ? [] : rollingOwners(view).map(({ name }) => name);
  if (rolling.length > 0) return { reason: 'ReleaseInProgress', names: firstNames(rolling) };
  const yetToBeAsked = next.filter(({ asked }) => asked === null);
  return whyReloadsWait(view, yetToBeAsked) ?? awaitingPods(candidate, rollout.wave, policy);
}

function withoutCandidate(view: View, awaited: readonly AwaitedPod[]): readonly TargetPod[] {
  return awaited.map(({ pod }) => pod).filter((pod) => !runsCandidate(pod, view));
}

function sayAll(awaited: readonly AwaitedPod[]): string {
  return sentence(awaited.map(({ message }) => message));
}

/** Waits for pods. The bake begins again when they all run the candidate. */
export function waitAndResetBake(reason: Reason, until: Millis | null = null): Wait {
  return { kind: 'wait', stage: 'pods', until, bake: { kind: 'reset' }, reasons: [reason] };
}

/** Waits for pods. A bake that is running goes on meanwhile. */
export function waitAndKeepBake(
  { rollout }: ActiveView,
  reason: Reason,
  until: Millis | null,
): Wait {
  if (rollout.kind !== 'Baking') return waitAndResetBake(reason, until);
  const bake = { kind: 'running', since: rollout.since } as const;
  return { kind: 'wait', stage: 'pods', until, bake, reasons: [reason] };
}

/**
 * The pod applied the candidate before the bake began. The wave waits only for a restart that the
 * policy allows.
 */
function appliedBeforeBake(pod: TargetPod, snapshot: Snapshot): boolean {
  const { rollout } = snapshot;
  const { link, running, asked } = pod;
  return (
    link.kind === 'connected' &&
    asked === null &&
    runsCandidate(pod, snapshot) &&
    (running?.at ?? 0) <= (bakingSince(rollout) ?? 0)
  );
}

/**
 * A pod that the bake did not include has taken a slot in the wave. New pods and pods of the last
 * wave join without restarting the bake.
 */
function beginsBakeAgain(pod: TargetPod, snapshot: Snapshot): boolean {
  const { rollout } = snapshot;
  return !isLastWave(rollout) && !runsCandidate(pod, snapshot) && !isLate(pod, rollout);
}
