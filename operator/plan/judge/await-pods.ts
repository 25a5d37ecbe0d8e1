/**
 * Says why a wave is waiting for some of its pods, and decides what becomes of its bake:
 *
 * | The wave waits for                                       | Its bake     |
 * | -------------------------------------------------------- | ------------ |
 * | something outside the rollout, such as a quota or a node | begins again |
 * | a restart that the policy allows, or a new pod           | goes on      |
 * | any other pod to get the candidate                       | begins again |
 */

import { isLastWave } from '../../../lib/model/progress.ts';
import type { Millis, Reason, TargetPod } from '../../../lib/model/situation.ts';
import {
  awaitingPods,
  baking,
  countWave,
  earliest,
  earliestAfter,
  firstNamesOf,
  formatTime,
  sentence,
} from '../../../lib/model/words.ts';
import { sayPaused } from '../holds/index.ts';
import {
  findObstacles,
  nextInReleases,
  rollingOwners,
  sayLostPods,
  settleDeadlines,
  whyReloadsWait,
  whyReplacementsWait,
} from '../move/index.ts';
import {
  hasExitedBeforeRevision,
  isLate,
  isUnconfirmed,
  isYetToServe,
  runsCandidate,
  sayNextStart,
  sayStartingApps,
} from '../pods/index.ts';
import { openReleases } from '../releases/index.ts';
import {
  type ActiveView,
  bakingSince,
  type PodAnswer,
  type Snapshot,
  type View,
} from '../state/index.ts';
import { makesUpForShortBakes } from '../waves/index.ts';

export type Wait = {
  readonly kind: 'wait';
  /** `pods`: some pods do not run the candidate yet. `bake`: all do, and the gates have to pass. */
  readonly stage: 'pods' | 'bake';
  readonly until: Millis | null;
  /** When the running bake began. Null if the time that the wave has baked does not count. */
  readonly bakeSince: Millis | null;
  readonly reasons: readonly Reason[];
};

/** A shorter start is not worth a write of the status. */
const SLOW_START_MS: Millis = 30_000;

type AwaitedPod = { readonly pod: TargetPod } & Extract<PodAnswer, { kind: 'awaited' }>;

/** Describes the wait for the pods of the wave that have not applied the candidate yet. */
export function waitForAnswers(view: ActiveView): Wait {
  const { rollout, answers } = view;
  const awaited = answers.flatMap(({ pod, answer }) =>
    answer.kind === 'awaited' ? [{ pod, ...answer }] : [],
  );
  const blocker = findBlocker(view, awaited);
  if (blocker !== null) {
    // A new pod that is waiting for a node does not restart the bake of the other pods.
    const keepsWatching = makesUpForShortBakes(view) && keepsBaking(view, awaited);
    return keepsWatching ? waitAndKeepBake(view, blocker, null) : waitAndResetBake(blocker);
  }

  const deadlines = awaited.map(({ until }) => until);
  if (rollout.kind === 'Baking' && keepsBaking(view, awaited))
    return waitAndKeepBake(view, sayBaking(view, awaited), earliest(deadlines));
  const slowAt = earliestAfter(view.now, [findStartingCanary(view, awaited)?.slowAt ?? null]);
  // `settleDeadlines`: a pod that is unready right after its reload has a limited time to recover.
  const until = earliest([...deadlines, ...settleDeadlines(view), slowAt]);
  return waitAndResetBake(sayRolling(view, awaited), until);
}

/** The bake goes on while a pod restarts, or while new pods join. */
function keepsBaking(view: ActiveView, awaited: readonly AwaitedPod[]): boolean {
  const hasPodOnCandidate = view.answers.some(
    ({ pod, answer }) => answer.kind === 'applied' || appliedBeforeBake(pod, view),
  );
  // A pod that has yet to get the candidate was no part of the bake, so the bake begins again. New
  // pods and pods of the last wave are exceptions: they join the running bake.
  const joinsBake = ({ pod }: AwaitedPod) => isLate(pod, view.rollout) || runsCandidate(pod, view);
  return hasPodOnCandidate && (isLastWave(view.rollout) || awaited.every(joinsBake));
}

/** Waits for pods. The bake begins again when they all run the candidate. */
export function waitAndResetBake(reason: Reason, until: Millis | null = null): Wait {
  return { kind: 'wait', stage: 'pods', until, bakeSince: null, reasons: [reason] };
}

/** Waits for pods. A bake that is running goes on meanwhile. */
export function waitAndKeepBake(view: ActiveView, reason: Reason, until: Millis | null): Wait {
  return { ...waitAndResetBake(reason, until), bakeSince: bakingSince(view.rollout) };
}

/**
 * Finds what blocks the wave and has nothing to do with the candidate. Null if there is nothing.
 */
function findBlocker(view: ActiveView, awaited: readonly AwaitedPod[]): Reason | null {
  const pods = awaited.map(({ pod }) => pod);
  const outside = awaited.filter(({ isOutside }) => isOutside).map(({ message }) => message);
  // Lost pods are named only if the wave is waiting for no other pod.
  const inReleases = nextInReleases(view);
  if (awaited.length === 0 && inReleases.length === 0) outside.push(...sayLostPods(view));
  const releasing = openReleases(view).map(({ owner }) => owner);
  return (
    // Kubernetes creates no pods of the new template.
    sayPaused(releasing.filter(({ isPaused }) => isPaused)) ??
    // Only a person may restart these pods.
    sayNextStart(view, pods) ??
    // The wave's pods cannot be replaced, for example because of a quota or a PodDisruptionBudget.
    whyReplacementsWait(view, { outside, next: withoutCandidate(view, awaited) }) ??
    // The same for the next pods of a release, which ignores PodDisruptionBudgets.
    findObstacles(view, { next: inReleases })
  );
}

/** The bake goes on. The reason names the pods that are restarting, if any. */
function sayBaking(view: ActiveView, awaited: readonly AwaitedPod[]): Reason {
  const { rollout, candidate, policy } = view;
  const restarting = awaited.filter(({ pod }) => appliedBeforeBake(pod, view));
  const text = sayAll(restarting);
  if (restarting.length > 0)
    return { reason: 'PodRestarting', ...countWave(rollout.wave, policy), text };
  const starting = sayStartingApps(view, withoutCandidate(view, awaited));
  return starting ?? baking(candidate, rollout.wave, policy);
}

/** The bake has not begun. The reason names the most useful cause of the wait. */
function sayRolling(view: ActiveView, awaited: readonly AwaitedPod[]): Reason {
  const { rollout, candidate, policy } = view;
  const failing = awaited.filter(
    ({ pod, isExcused, isSuspect }) =>
      runsCandidate(pod, view) && (isExcused || isSuspect || isInTrouble(pod)),
  );
  if (failing.length > 0)
    return { reason: 'CanaryFailing', revision: candidate, text: sayAll(failing) };

  const next = withoutCandidate(view, awaited);
  // These pods may be waiting because their workload is in a rolling update of its own.
  const rolling = next.length === 0 ? [] : rollingOwners(view);
  if (rolling.length > 0) return { reason: 'ReleaseInProgress', names: firstNamesOf(rolling) };
  const yetToBeAsked = next.filter(({ asked }) => asked === null);
  return (
    whyReloadsWait(view, yetToBeAsked) ??
    sayCanaryInBackOff(view, awaited) ??
    saySlowCanary(view, awaited) ??
    sayReloadingCanary(view, awaited) ??
    sayStartingApps(view, next) ??
    awaitingPods(candidate, rollout.wave, policy)
  );
}

function sayCanaryInBackOff(view: ActiveView, awaited: readonly AwaitedPod[]): Reason | null {
  const pods = awaited.map(({ pod }) => pod).filter((pod) => runsCandidate(pod, view));
  const names = firstNamesOf(pods.filter(hasExitedBeforeRevision));
  if (names.length === 0) return null;
  return { reason: 'CanaryInBackOff', names, revision: view.candidate };
}

function saySlowCanary(view: ActiveView, awaited: readonly AwaitedPod[]): Reason | null {
  const canary = findStartingCanary(view, awaited);
  if (canary === undefined || view.now < canary.slowAt) return null;
  return { reason: 'CanaryNotReady', names: [canary.name], at: formatTime(canary.failsAt) };
}

/** Only a wave of one pod names it. In a larger wave, each pod would cost a write of the status. */
function sayReloadingCanary(view: ActiveView, [canary]: readonly AwaitedPod[]): Reason | null {
  if (canary === undefined || view.reached.length > 1) return null;
  const { pod } = canary;
  if (!isUnconfirmed(pod) || !runsCandidate(pod, view)) return null;
  return { reason: 'CanaryReloading', names: [pod.name], revision: view.candidate };
}

/**
 * The new pod that has been starting the longest. Only the first wave names it: in a larger wave,
 * the name in the status would change too often.
 */
function findStartingCanary(view: ActiveView, awaited: readonly AwaitedPod[]) {
  if (view.rollout.wave > 0) return undefined;
  const starting = awaited.flatMap(({ pod, until }) => {
    const begunAt = startTime(pod);
    if (begunAt === null || until === null) return [];
    if (!runsCandidate(pod, view) || !isYetToServe(pod)) return [];
    return { name: pod.name, slowAt: begunAt + SLOW_START_MS, failsAt: until };
  });
  return starting.toSorted((a, b) => a.slowAt - b.slowAt || a.name.localeCompare(b.name))[0];
}

/** Null for a pod that got its revision by a reload. */
function startTime({ pin, running, startedAt }: TargetPod): Millis | null {
  if (pin !== undefined) return pin.begunAt;
  return running?.proof === 'Booted' ? (startedAt.at(-1) ?? null) : null;
}

/** A container that is running again after an exit has no `trouble`, but has not recovered yet. */
function isInTrouble(pod: TargetPod): boolean {
  const isTryingAgain = pod.pin?.exits !== undefined && isYetToServe(pod);
  return isTryingAgain || pod.pin?.trouble != null;
}

function withoutCandidate(view: View, awaited: readonly AwaitedPod[]): readonly TargetPod[] {
  return awaited.map(({ pod }) => pod).filter((pod) => !runsCandidate(pod, view));
}

function sayAll(awaited: readonly AwaitedPod[]): string {
  return sentence(awaited.map(({ message }) => message));
}

/**
 * The pod applied the candidate before the bake began, and has no open assignment. If the wave is
 * still waiting for such a pod, the pod is in a restart that the policy allows.
 */
function appliedBeforeBake(pod: TargetPod, snapshot: Snapshot): boolean {
  const isSettled = pod.link.kind === 'connected' && pod.asked === null;
  const isBeforeBake = (pod.running?.at ?? 0) <= (bakingSince(snapshot.rollout) ?? 0);
  return isSettled && runsCandidate(pod, snapshot) && isBeforeBake;
}
