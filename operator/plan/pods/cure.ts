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
import { runsStable, stablePods } from './pod-revision.ts';
import { isLate, reloadsInPlace } from './state.ts';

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
  if (bakeStartedAt === null || !maySkipBakes(view) || !areCanariesHealthy(view, gates))
    return null;
  const isStableFailing = gates.some((gate) => gate.failsOnlyOnStable) || isStableDown(view);
  if (!isStableFailing) return null;

  // The proof begins with the bake, or later when the last canary is Ready.
  const allReadySince = latest([bakeStartedAt, ...answers.map(({ pod }) => lastReadyAt(pod))]);
  // The proof takes `CURE_MS`. That wait is skipped if every pod on stable is crashing and has
  // never served, because there is no working pod to protect.
  const onStable = view.pods.filter((pod) => runsStable(pod, view));
  const hasAlwaysCrashed = (pod: TargetPod) => isCrashing(pod) && isYetToServe(pod);
  return onStable.every(hasAlwaysCrashed) ? allReadySince : allReadySince + CURE_MS;
}

function maySkipBakes({ workloads, rollout }: View): boolean {
  // One workload's cure says nothing about another workload.
  if (workloads.length > 1) return false;
  // Content that was proved bad once has to bake in its first wave.
  return rollout.startedBy?.kind !== 'Rescue' || rollout.wave > 0;
}

function areCanariesHealthy({ answers }: View, gates: readonly GateVerdict[]): boolean {
  const haveAllApplied = answers.every(({ answer }) => answer.kind === 'applied');
  return answers.length > 0 && haveAllApplied && gates.every(({ kind }) => kind === 'pass');
}

/** More than half of the pods on stable keep failing. */
export function isStableDown(view: View): boolean {
  if (!view.pods.some((pod) => keepsFailing(pod, view))) return false;
  const onStable = stablePods(view);
  const down = onStable.filter((pod) => keepsFailing(pod, view));
  // One pod that only stopped being Ready may be the leader from which the canary took over.
  const isOnlyUnready = (pod: TargetPod) => hasLostReadiness(pod) && !isCrashing(pod);
  const mayBeStandby = down.length === 1 && down.every(isOnlyUnready) && view.pods.some(isServing);
  return down.length > onStable.length / 2 && !mayBeStandby;
}

/** One crash of a pod that has served, such as a kill for memory, is no outage. */
function keepsFailing(pod: TargetPod, view: View): boolean {
  const { now, rollout } = view;
  const isLongUnready = now >= (pod.unreadySince ?? now) + UNREADY_MS;
  if (reloadsInPlace(pod)) return isLongUnready && isFailing(pod, view);
  if (!isCrashing(pod)) return isLongUnready && hasLostReadiness(pod);
  const recentRestarts = pod.startedAt.filter((at) => at > now - CRASH_LOOP.withinMs);
  const cannotStart = isYetToServe(pod) && !isLate(pod, rollout);
  return isLongUnready || cannotStart || recentRestarts.length >= CRASH_LOOP.restarts;
}
