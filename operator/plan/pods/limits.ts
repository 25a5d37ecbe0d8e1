/** Says which pods may be replaced now, within the workload's strategy and its PodDisruptionBudgets. */

import { isQuarantined } from '../../../lib/model/progress.ts';
import type { Budget, Owner, Replacement, TargetPod } from '../../../lib/model/situation.ts';
import type { Snapshot } from '../snapshot.ts';
import { allowedUnavailable } from './shares.ts';
import {
  byOwner,
  hasFailed,
  hasStopped,
  isOnSuperseded,
  isServing,
  isSince,
  runsStable,
} from './state.ts';

/**
 * Returns the candidates that may be replaced now, in their order. A pod that is not Ready needs no budget. But its successor has to get Ready or time out before
 * the next pod goes, because the revision may not be the cause. `isEarly`: the pod was created before the config of its template arrived. If it was never Ready,
 * it is deleted at once.
 */
export function limitReplacements(
  fullSnapshot: Snapshot,
  candidates: readonly TargetPod[],
  isEarly: (pod: TargetPod) => boolean = () => false,
): readonly Replacement[] {
  const { owners, budgets } = fullSnapshot;
  const replaceableByOwner = byOwner(candidates.filter(({ pin }) => pin?.blocked == null));
  const podsByOwner = byOwner(fullSnapshot.pods);
  return owners.flatMap((owner) => {
    const replaceable = replaceableByOwner(owner);
    const snapshot = { ...fullSnapshot, pods: podsByOwner(owner) };
    // Three groups: early pods and unhealthy pods are deleted. Serving pods are evicted, or with a surge detached from their ReplicaSet.
    const early = replaceable.filter((pod) => !isServing(pod) && !hasStopped(pod) && isEarly(pod));
    const unhealthy = replaceable.filter(
      (pod) => !isServing(pod) && !early.includes(pod) && cannotRecover(snapshot, pod),
    );
    const unhealthyToDelete = nextUnhealthy(snapshot, owner, unhealthy, replaceable);
    const serving = replaceable.filter(isServing);
    const allowed = serving.filter(
      (pod) =>
        wayToReplace(snapshot, owner, pod) !== 'evict' ||
        exhaustedBudgetName(pod, budgets) === null,
    );
    return [
      ...[...early, ...unhealthyToDelete].map(
        ({ uid, name: pod }): Replacement => ({ uid, pod, way: 'delete' }),
      ),
      ...allowed.slice(0, Math.max(0, replacementBudget(snapshot, owner, serving))).map(
        (pod): Replacement => ({
          uid: pod.uid,
          pod: pod.name,
          way: wayToReplace(snapshot, owner, pod),
        }),
      ),
    ];
  });
}

/** A release ignores PodDisruptionBudgets, as a controller does. Its rollback has the same right. */
function wayToReplace(
  { state, candidate }: Snapshot,
  owner: Owner,
  pod: TargetPod,
): Replacement['way'] {
  if (owner.surge > 0) return 'detach';
  const isOfFailedRelease = state.releases.some(
    ({ template, isPassed }) => template === pod.template && !isPassed,
  );
  return candidate === null && isOfFailedRelease ? 'delete' : 'evict';
}

/** The unhealthy pods that may go now. */
function nextUnhealthy(
  snapshot: Snapshot,
  owner: Owner,
  unhealthy: readonly TargetPod[],
  replaced: readonly TargetPod[],
): readonly TargetPod[] {
  const { pods } = snapshot;
  const isStarting = (pod: TargetPod) =>
    pod.owner === owner.name &&
    !isServing(pod) &&
    !replaced.includes(pod) &&
    !cannotRecover(snapshot, pod);
  if (owner.kind !== 'StatefulSet') {
    const starting = owner.missing + pods.filter(isStarting).length;
    return unhealthy.slice(
      0,
      Math.max(0, Math.max(1, maxUnavailablePods(snapshot, owner)) - starting),
    );
  }
  // A StatefulSet makes no pod before all earlier ones are Ready. So the first unhealthy pod goes first, and pods that are missing after it do not count.
  const [first] = unhealthy.toSorted((a, b) => podOrdinal(a) - podOrdinal(b));
  if (
    first === undefined ||
    pods.some((pod) => isStarting(pod) && podOrdinal(pod) < podOrdinal(first))
  )
    return [];
  const earlier = pods.filter(
    (pod) => pod.owner === owner.name && podOrdinal(pod) < podOrdinal(first),
  ).length;
  return earlier === podOrdinal(first) - owner.firstOrdinal ? [first] : [];
}

function podOrdinal({ ordinal = 0 }: TargetPod): number {
  return ordinal;
}

/** The pod will not recover by itself: its revision failed or was superseded, it is in trouble, or it timed out. A starting pod is not lost. */
function cannotRecover(snapshot: Snapshot, pod: TargetPod): boolean {
  return (
    isQuarantined(snapshot, pod.running?.revision ?? '') ||
    isOnSuperseded(pod, snapshot) ||
    hasFailed(pod, snapshot)
  );
}

/** How many pods of the workload may be away at once: as many as the policy and the workload's own strategy both allow. */
export function maxUnavailablePods({ policy }: Snapshot, { unavailable, wanted }: Owner): number {
  return Math.min(unavailable, allowedUnavailable(policy.maxUnavailable, wanted));
}

/** How many of the workload's Ready pods may be replaced now: surge plus `maxUnavailable`, minus the pods that are missing or not Ready. `replaced`: the pods that would go. */
function replacementBudget(
  snapshot: Snapshot,
  owner: Owner,
  replaced: readonly TargetPod[],
): number {
  const { policy, pods } = snapshot;
  const { name, wanted, missing, surge, kind } = owner;
  const unready = pods.filter((pod) => pod.owner === name && !pod.ready && !replaced.includes(pod));
  // With a surge, standbys and broken pods do not block. Without a surge, each replacement takes a serving pod away, so every unavailable pod counts.
  const unavailableCount =
    missing + unready.length - (surge > 0 ? countBroken(snapshot, owner, unready) : 0);
  if (kind === 'StatefulSet') return unavailableCount === 0 ? 1 : 0;
  return (
    Math.min(surge, allowedUnavailable(policy.maxUnavailable, wanted)) +
    maxUnavailablePods(snapshot, owner) -
    unavailableCount
  );
}

/**
 * Counts the unready pods that do not block replacements: pods that were unavailable before the rollout, and pods that have failed on stable since. A rollout
 * tolerates `maxUnavailable` failed pods. A rollback tolerates all, or one broken pod would block it for ever. But a rollback waits for a new pod that may be the
 * successor of a detached pod.
 */
export function countBroken(
  snapshot: Snapshot,
  { wanted, detached }: Owner,
  unready: readonly TargetPod[],
): number {
  const { policy, candidate } = snapshot;
  const unavailableBefore = unready.filter((pod) => wasUnavailableBefore(snapshot, pod));
  const isOnStable = (pod: TargetPod) => pod.running === null || runsStable(pod, snapshot);
  const failed = unready.filter(
    (pod) => !unavailableBefore.includes(pod) && isOnStable(pod) && hasFailed(pod, snapshot),
  );
  const onceReadyCount = failed.filter(hasStopped).length;
  if (candidate === null)
    return (
      unavailableBefore.length +
      onceReadyCount +
      Math.max(0, failed.length - onceReadyCount - detached.length)
    );
  return (
    unavailableBefore.length +
    Math.min(failed.length, allowedUnavailable(policy.maxUnavailable, wanted))
  );
}

/** The pod was not Ready before the rollout, and is not just starting: a standby, or a broken one. The rollout does not make it unavailable. */
function wasUnavailableBefore(snapshot: Snapshot, pod: TargetPod): boolean {
  const { rollout } = snapshot;
  const { startedAt } = rollout;
  const { bornAt, unreadySince, running } = pod;
  if (
    startedAt === null ||
    (running !== null && !runsStable(pod, snapshot)) ||
    isSince(unreadySince ?? bornAt, startedAt)
  )
    return false;
  return hasFailed(pod, snapshot);
}

/** The name of a PodDisruptionBudget that does not let the pod go. */
export function exhaustedBudgetName({ uid }: TargetPod, budgets: readonly Budget[]): string | null {
  return budgets.find(({ left, uids }) => left <= 0 && uids.has(uid))?.name ?? null;
}
