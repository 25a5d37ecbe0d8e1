/**
 * Recognizes a candidate that ends an outage: most pods on stable fail, and the canary does not.
 * Such a "cure" skips its bakes, because each one would prolong the outage. The bakes apply again
 * if stable recovers by itself.
 */

import type { GateVerdict, Millis, TargetPod } from '../../../lib/model/situation.ts';
import { latest } from '../../../lib/model/words.ts';
import { bakingSince, type View } from '../state/index.ts';
import {
  hasLostReadiness,
  isCrashing,
  isFailing,
  isServing,
  isYetToServe,
  lastReadyAt,
  UNREADY_MS,
} from './pod-health.ts';
import { runsStable } from './pod-revision.ts';
import { isLate, reloadsInPlace, startedPods } from './state.ts';

/**
 * The canaries have to stay Ready for this long to prove a cure. After an outage of a shared
 * dependency, a canary may just be the first pod to recover.
 */
const CURE_MS: Millis = 10_000;

const CRASH_LOOP = { restarts: 2, withinMs: 120_000 };

export function isCure(view: View, gates: readonly GateVerdict[]): boolean {
  const provedAt = cureProvedAt(view, gates);
  return provedAt !== null && view.now >= provedAt;
}

/**
 * The outage has ended without the candidate: all pods on stable serve, and an old one has become
 * Ready during the rollout. Pods that stayed Ready prove nothing, as they may be failing a gate.
 */
export function hasStableRecovered(view: View): boolean {
  const { pods, rollout, now } = view;
  const onStable = pods.filter((pod) => runsStable(pod, view));
  const hasRecovered = (pod: TargetPod) =>
    !isLate(pod, rollout) && lastReadyAt(pod) > (rollout.startedAt ?? now);
  return onStable.every(isServing) && onStable.some(hasRecovered);
}

/** When the candidate counts as the cure if nothing changes. Null if nothing suggests that. */
export function cureProvedAt(view: View, gates: readonly GateVerdict[]): Millis | null {
  const { answers, rollout } = view;
  const bakeStartedAt = bakingSince(rollout);
  if (bakeStartedAt === null || !maySkipBakes(view)) return null;
  const looksLikeCure = areCanariesHealthy(view, gates) && isStableFailing(view, gates);
  if (!looksLikeCure) return null;

  // The proof begins with the bake, or later when the last canary is Ready.
  const allReadySince = latest([bakeStartedAt, ...answers.map(({ pod }) => lastReadyAt(pod))]);
  // The proof takes `CURE_MS`. That wait is skipped if every pod on stable is crashing and has
  // never served, because there is no working pod to protect.
  const onStable = view.pods.filter((pod) => runsStable(pod, view));
  return onStable.every(hasAlwaysCrashed) ? allReadySince : allReadySince + CURE_MS;
}

function maySkipBakes({ workloads, rollout }: View): boolean {
  // One workload's cure says nothing about another workload.
  if (workloads.length > 1) return false;
  const isFirstWave = rollout.wave === 0;
  // Content that was proved bad once has to bake in its first wave.
  const mustBake = rollout.startedBy?.kind === 'Rescue' && isFirstWave;
  return !mustBake;
}

function areCanariesHealthy({ answers }: View, gates: readonly GateVerdict[]): boolean {
  const haveAllApplied = answers.every(({ answer }) => answer.kind === 'applied');
  return answers.length > 0 && haveAllApplied && gates.every(({ kind }) => kind === 'pass');
}

/** Stable fails a gate that the canary passes, or most of its pods are down. */
function isStableFailing(view: View, gates: readonly GateVerdict[]): boolean {
  const failsAGate = gates.some((gate) => gate.failsOnlyOnStable);
  return failsAGate || isStableDown(view) || isStableInCrashLoop(view) || cannotStableStart(view);
}

/**
 * All pods on stable are older than the rollout, and have done nothing but crash. Waiting for a
 * crash loop would only prolong the outage. One such pod is too little evidence.
 */
function cannotStableStart(view: View): boolean {
  if (!view.pods.some(hasAlwaysCrashed)) return false;
  const onStable = view.pods.filter((pod) => runsStable(pod, view));
  const isOldAndCrashing = (pod: TargetPod) => hasAlwaysCrashed(pod) && !isLate(pod, view.rollout);
  return onStable.length > 1 && onStable.every(isOldAndCrashing);
}

function hasAlwaysCrashed(pod: TargetPod): boolean {
  return isCrashing(pod) && isYetToServe(pod);
}

/** More than half of the pods on stable keep failing. Only pods that are replaced can count. */
export function isStableDown(view: View): boolean {
  if (!view.pods.some((pod) => isLastingFailure(pod, view.now))) return false;
  const onStable = startedPods(view.pods).filter((pod) => runsStable(pod, view));
  const down = onStable.filter((pod) => isLastingFailure(pod, view.now));
  // One pod that only stopped being Ready may be the leader from which the canary took over.
  const mayBeStandby = down.length === 1 && !down.some(isCrashing) && view.pods.some(isServing);
  return down.length > onStable.length / 2 && !mayBeStandby;
}

/** `isStableDown` for pods that reload. An unready one may be a standby, so only crashes count. */
function isStableInCrashLoop(view: View): boolean {
  const isLooping = (pod: TargetPod) =>
    reloadsInPlace(pod) && isFailing(pod, view) && isLongUnready(pod, view.now);
  if (!view.pods.some(isLooping)) return false;
  const onStable = startedPods(view.pods).filter((pod) => runsStable(pod, view));
  return onStable.filter(isLooping).length > onStable.length / 2;
}

/** A crash loop, or a long time unready. One crash, such as a kill for memory, is no outage. */
function isLastingFailure(pod: TargetPod, now: Millis): boolean {
  const recentRestarts = pod.startedAt.filter((at) => at > now - CRASH_LOOP.withinMs);
  if (isCrashing(pod) && recentRestarts.length >= CRASH_LOOP.restarts) return true;
  return isLongUnready(pod, now) && (isCrashing(pod) || hasLostReadiness(pod));
}

function isLongUnready({ unreadySince }: TargetPod, now: Millis): boolean {
  return now >= (unreadySince ?? now) + UNREADY_MS;
}
