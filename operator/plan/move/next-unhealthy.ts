/**
 * Chooses which unhealthy pods of a workload are replaced now. They serve nobody, but still go only
 * a few at a time, because their revision may not be the cause.
 */

import { isQuarantined } from '../../../lib/model/progress.ts';
import type { Owner, TargetPod } from '../../../lib/model/situation.ts';
import type { Snapshot } from '../state/index.ts';
import {
  isCrashing,
  isDown,
  isOnSuperseded,
  isServing,
  maxUnavailablePods,
  runsCandidate,
  runsStable,
} from '../pods/index.ts';

/**
 * `snapshot` has only the pods of `owner`. `due` are those that have to be replaced, and `deleted`
 * are those of them that go in this reconcile anyway.
 */
export function nextUnhealthy(
  snapshot: Snapshot,
  owner: Owner,
  due: readonly TargetPod[],
  deleted: readonly TargetPod[],
): readonly TargetPod[] {
  const { pods } = snapshot;
  const duePods = new Set(due);
  const deletedPods = new Set(deleted);
  const unhealthy = due.filter(
    (pod) => !isServing(pod) && !deletedPods.has(pod) && cannotRecover(snapshot, pod),
  );
  // A pod that is starting, such as the successor of an earlier deletion, delays the next ones.
  const isStarting = (pod: TargetPod) =>
    !isServing(pod) && !duePods.has(pod) && !cannotRecover(snapshot, pod);
  if (owner.kind === 'StatefulSet')
    return nextInStatefulSet(snapshot, owner, unhealthy, isStarting);

  // If the candidate serves and these pods all crash on stable, they have nothing to lose.
  const isCandidateServing = pods.some((pod) => runsCandidate(pod, snapshot) && pod.ready);
  const areAllCrashing = unhealthy.every((pod) => runsStable(pod, snapshot) && isCrashing(pod));
  if (isCandidateServing && areAllCrashing) return unhealthy;

  const atOnce = Math.max(1, maxUnavailablePods(snapshot, owner));
  const starting = owner.missing + pods.filter(isStarting).length;
  return unhealthy.slice(0, Math.max(0, atOnce - starting));
}

/** A StatefulSet creates a pod only when all earlier ones are Ready, so the lowest goes first. */
function nextInStatefulSet(
  { pods }: Snapshot,
  owner: Owner,
  unhealthy: readonly TargetPod[],
  isStarting: (pod: TargetPod) => boolean,
): readonly TargetPod[] {
  const [first] = unhealthy.toSorted((a, b) => podOrdinal(a) - podOrdinal(b));
  if (first === undefined) return [];
  const earlier = pods.filter((pod) => podOrdinal(pod) < podOrdinal(first));
  // For example, web-3 needs three earlier pods if the ordinals start at 0.
  const expectedCount = podOrdinal(first) - owner.firstOrdinal;
  const isEarlierMissing = earlier.length !== expectedCount;
  return isEarlierMissing || earlier.some(isStarting) ? [] : [first];
}

function podOrdinal({ ordinal = 0 }: TargetPod): number {
  return ordinal;
}

/** Waiting is of no use: the pod's revision has failed or was superseded, or the pod is down. */
function cannotRecover(snapshot: Snapshot, pod: TargetPod): boolean {
  return (
    isQuarantined(snapshot, pod.running?.revision ?? '') ||
    isOnSuperseded(pod, snapshot) ||
    isDown(pod, snapshot)
  );
}
