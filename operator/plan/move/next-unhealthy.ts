/**
 * Chooses which unhealthy pods of a workload are replaced now. They serve nobody, but still go only
 * a few at a time, because their revision may not be the cause. Pods that are starting, such as the
 * successors of earlier deletions, delay the next ones.
 *
 * For example, 5 pods are unhealthy, `maxUnavailable` is 3, and 1 pod is starting. Then 2 go now.
 */

import { isQuarantined } from '../../../lib/model/progress.ts';
import type { Owner, TargetPod } from '../../../lib/model/situation.ts';
import {
  countedRevision,
  isCrashing,
  isDown,
  isOnSuperseded,
  isServing,
  maxUnavailablePods,
  runsCandidate,
  runsStable,
} from '../pods/index.ts';
import type { Snapshot } from '../state/index.ts';
import { isQuotaUsedBy } from './blocking-pods.ts';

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
    (pod) => !deletedPods.has(pod) && classifyPod(snapshot, pod) === 'unhealthy',
  );
  // Nothing waits for a starting pod that has to be replaced itself.
  const awaited = pods.filter(
    (pod) => !duePods.has(pod) && classifyPod(snapshot, pod) === 'starting',
  );
  // A StatefulSet creates a pod only when all earlier ones are Ready, so the lowest goes first.
  if (owner.kind === 'StatefulSet') {
    const [first] = unhealthy.toSorted((a, b) => podOrdinal(a) - podOrdinal(b));
    if (first === undefined) return [];
    const isEarlier = (pod: TargetPod) => podOrdinal(pod) < podOrdinal(first);
    // For example, web-3 needs three earlier pods if the ordinals start at 0.
    const expectedCount = podOrdinal(first) - owner.firstOrdinal;
    const isEarlierMissing = pods.filter(isEarlier).length !== expectedCount;
    return isEarlierMissing || awaited.some(isEarlier) ? [] : [first];
  }

  // Pods that crash on stable are no standbys. They have nothing to lose once the candidate serves.
  const isCandidateServing = pods.some((pod) => runsCandidate(pod, snapshot) && pod.ready);
  const areAllCrashing = unhealthy.every((pod) => runsStable(pod, snapshot) && isCrashing(pod));
  if (isCandidateServing && areAllCrashing) return unhealthy;

  const atOnce = Math.max(1, maxUnavailablePods(snapshot, owner));
  const starting = (isQuotaUsedBy(owner, unhealthy) ? 0 : owner.missing) + awaited.length;
  return unhealthy.slice(0, Math.max(0, atOnce - starting));
}

/** A pod that does not serve is `starting` while waiting may help, and `unhealthy` otherwise. */
function classifyPod(snapshot: Snapshot, pod: TargetPod): 'serving' | 'starting' | 'unhealthy' {
  if (isServing(pod)) return 'serving';
  const hasRevisionFailed = isQuarantined(snapshot, countedRevision(pod) ?? '');
  if (hasRevisionFailed || isOnSuperseded(pod, snapshot)) return 'unhealthy';
  // A pod is down if the kubelet reports a problem, or if its time to become Ready is over.
  return isDown(pod, snapshot) ? 'unhealthy' : 'starting';
}

function podOrdinal({ ordinal = 0 }: TargetPod): number {
  return ordinal;
}
