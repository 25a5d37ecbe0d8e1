/**
 * Counts how many serving pods of a workload may be replaced now:
 *
 * budget = maxSurge + maxUnavailable - pods that are missing or not Ready
 *
 * Both limits come from the workload's strategy, and the policy's `maxUnavailable` caps each of
 * them. With a surge, some broken pods are not subtracted, so that they do not block the rollout. A
 * StatefulSet instead replaces one pod at a time. For example, with a surge of 2, a
 * `maxUnavailable` of 1 and one successor that is still starting, 2 more pods may be replaced.
 *
 * With a surge, we "detach" a pod: it leaves its ReplicaSet, and serves until the "successor" that
 * the ReplicaSet creates for it is Ready.
 */

import type { Owner, TargetPod } from '../../../lib/model/situation.ts';
import { isUnbounded } from '../releases/find-releases.ts';
import { allowedInRelease } from '../releases/reach.ts';
import type { Rollout } from '../rollout.ts';
import type { Snapshot } from '../snapshot.ts';
import { isDown, isYetToServe } from './pod-health.ts';
import { runsStable } from './pod-revision.ts';
import { allowedUnavailable, maxUnavailablePods } from './shares.ts';
import { isSince } from './state.ts';
import { findAwaitedSuccessors } from './successors.ts';

/** `due` lists the serving pods that are waiting to be replaced. */
export function replacementBudget(
  snapshot: Snapshot,
  owner: Owner,
  due: readonly TargetPod[],
): number {
  const { policy, pods } = snapshot;
  const { name, wanted, missing, stranded = 0, surge, kind } = owner;
  const unready = pods.filter((pod) => pod.owner === name && !pod.ready && !due.includes(pod));
  // Without a surge, each replacement takes a serving pod away, so every unready pod counts.
  const tolerated = surge > 0 ? countBroken(snapshot, owner, unready) : 0;
  const leaving = surge > 0 ? 0 : countLeaving(snapshot, owner);
  // `stranded` counts the pods of a DaemonSet on lost nodes.
  const downCount = missing + stranded + unready.length + leaving - tolerated;
  if (kind === 'StatefulSet') return downCount === 0 ? 1 : 0;
  const allowedSurge = Math.min(surge, allowedUnavailable(policy.maxUnavailable, wanted));
  return Math.max(0, allowedSurge + maxUnavailablePods(snapshot, owner) - downCount);
}

/**
 * Counts the Ready pods of ReplicaSets that a release is scaling down. They go as soon as
 * `maxUnavailable` allows it, so a replacement cannot rely on them.
 */
function countLeaving(snapshot: Snapshot, { name }: Owner): number {
  const { releases, rollout, pods } = snapshot;
  const release = releases.find(({ owner }) => owner.name === name);
  if (!release?.driver.keepsOldTemplate || isUnbounded(release, rollout)) return 0;
  const { from, template, stage } = release;
  const offStable = pods.filter(
    (pod) => pod.owner === name && pod.ready && pod.template !== from.name,
  );
  const onNewTemplate = offStable.filter((pod) => pod.template === template.name);
  const allowed = stage === 'open' ? allowedInRelease(snapshot, release) : 0;
  return offStable.length - Math.min(onNewTemplate.length, allowed);
}

/**
 * Counts the unready pods that do not block replacements: those that were unavailable before the
 * rollout, and some that have failed on stable since.
 */
export function countBroken(
  snapshot: Snapshot,
  owner: Owner,
  unready: readonly TargetPod[],
): number {
  const isOnStable = (pod: TargetPod) => pod.running === null || runsStable(pod, snapshot);
  const broken = unready.filter((pod) => isOnStable(pod) && isDown(pod, snapshot));
  // A candidate may be the fix, so the successors from an earlier rollback must not block it.
  const successors = snapshot.candidate === null ? findAwaitedSuccessors(snapshot, owner) : [];
  const newlyBroken = broken.filter(
    (pod) => successors.includes(pod) || !wasUnreadyBefore(snapshot.rollout, pod),
  );
  const brokenBefore = broken.length - newlyBroken.length;
  return brokenBefore + countTolerated(snapshot, owner, newlyBroken);
}

function wasUnreadyBefore({ startedAt }: Rollout, { unreadySince, bornAt }: TargetPod): boolean {
  return startedAt !== null && !isSince(unreadySince ?? bornAt, startedAt);
}

/**
 * A rollout tolerates `maxUnavailable` broken pods. A rollback has no such limit: it has to end.
 */
function countTolerated(
  { policy, candidate }: Snapshot,
  { wanted, detached }: Owner,
  broken: readonly TargetPod[],
): number {
  if (candidate !== null)
    return Math.min(broken.length, allowedUnavailable(policy.maxUnavailable, wanted));
  // A pod that was never Ready may be the successor that a detached pod is waiting for.
  const neverReady = broken.filter(isYetToServe);
  const awaitedSuccessors = Math.min(neverReady.length, detached.length);
  return broken.length - awaitedSuccessors;
}
