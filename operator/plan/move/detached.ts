/**
 * Decides what becomes of detached pods. Such a pod was taken out of its ReplicaSet, and serves
 * until its successor is Ready. It ends in one of three ways:
 * - Deleted: enough other pods serve, or it has the candidate and is not Ready.
 * - Evicted: it exceeds the surge, or takes the room that its successor needs.
 * - Reattached: it returns to its ReplicaSet, mostly because there is no room for a successor.
 */

import type { Owner, Restarts, TargetPod, Uid } from '../../../lib/model/situation.ts';
import { type Snapshot, wasGivenUp } from '../state/index.ts';
import {
  byOwner,
  wasRemovedWithCandidate,
  findSpare,
  isFailing,
  maxUnavailablePods,
  runsStable,
  servingDetached,
} from '../pods/index.ts';
import { countReady } from '../releases/index.ts';
import { currentNoRoom, keepsOnlyPod } from '../holds/index.ts';
import { rollingOwners } from './busy-workloads.ts';
import { countSurplus } from './surplus.ts';

/** The detached pods that go or return now. */
export function endDetachedPods(
  snapshot: Snapshot,
): Pick<Restarts, 'deleteDetached' | 'evictDetached' | 'reattach'> {
  const podsByOwner = byOwner(snapshot.pods);
  const ended = snapshot.owners
    .filter(({ detached }) => detached.length > 0)
    .map((owner) => decideForWorkload(snapshot, owner, podsByOwner(owner)));
  return {
    deleteDetached: ended.flatMap(({ deleted }) => deleted),
    evictDetached: ended.flatMap(({ evicted }) => evicted),
    reattach: ended.flatMap(({ reattached }) => reattached),
  };
}

/**
 * Decides what happens to each detached pod of one workload. The first matching rule wins. Both
 * counts start at the first pod of `unreadyFirst`: with a `replacedCount` of 1 and an
 * `inTheWayCount` of 2, the first pod is deleted, the second evicted.
 */
function decideForWorkload(snapshot: Snapshot, owner: Owner, pods: readonly TargetPod[]) {
  const surplus = countSurplus(snapshot, owner, pods);
  // One detached pod may go for each pod that serves beyond the replicas. But the old pod of a
  // single replica may stay through the bakes, as a spare: see spare.ts.
  const hasSpare = findSpare(snapshot, owner) !== undefined;
  const replacedCount = hasSpare ? 0 : surplus;
  const inTheWayCount = countInTheWay(snapshot, owner, pods, surplus);
  const isFull = hasNoRoom(owner, pods);
  // The rollout has given up waiting for room, and tries again later: see no-room.ts.
  const hasGivenUpOnRoom = currentNoRoom(snapshot)?.owner === owner.name;

  const {
    deleted = [],
    reattached = [],
    evicted = [],
  } = Object.groupBy(unreadyFirst(snapshot, owner), (uid, position) => {
    if (position < replacedCount || isUnreadyCanary(snapshot, uid)) return 'deleted';
    if (hasGivenUpOnRoom || isCanaryAgain(snapshot, owner, pods, uid)) return 'reattached';
    if (isFull && needsNoSuccessor(snapshot, owner, uid)) return 'reattached';
    if (isFull && yieldsToNewTemplate(snapshot, owner, pods, uid)) return 'reattached';
    return position < inTheWayCount ? 'evicted' : 'kept';
  });
  const leftToSet = deleted.filter((uid) => needsSetToDelete(snapshot, owner, uid));
  return { deleted, reattached: [...reattached, ...leftToSet], evicted };
}

/**
 * Our delete was refused, and the pod's ReplicaSet wants no pods. That ReplicaSet deletes the pod if
 * it gets it back. Otherwise the pod would outlive a scale to zero, or its template.
 */
function needsSetToDelete({ removed }: Snapshot, { templates }: Owner, uid: Uid): boolean {
  const pod = removed.find((it) => it.uid === uid);
  if (pod?.unreplaced === undefined) return false;
  return templates.some(({ name, size }) => name === pod.template && size === 0);
}

/** A pod that serves nobody goes before one that does. Otherwise the oldest pod goes first. */
function unreadyFirst(snapshot: Snapshot, owner: Owner): readonly Uid[] {
  const serving = new Set(servingDetached(snapshot, owner).map(({ uid }) => uid));
  return owner.detached.toSorted((a, b) => Number(serving.has(a)) - Number(serving.has(b)));
}

/**
 * The pod has the candidate from an earlier rollout. It holds no slot while it is not Ready, so it
 * would exceed the wave when it recovers.
 */
function isUnreadyCanary(snapshot: Snapshot, uid: Uid): boolean {
  const pod = snapshot.removed.find((it) => it.uid === uid);
  return pod?.state === 'unready' && wasRemovedWithCandidate(pod, snapshot);
}

/**
 * Whether a detached pod returns to its ReplicaSet as a canary. For example:
 * 1. r2 fails, and the rollback detaches a pod that serves on r2.
 * 2. The successor fails on stable, so the detached pod stays.
 * 3. r2 is tried again. The detached pod would fill a slot for ever without being judged.
 *
 * A pod without a pin does not qualify, because its content is only a guess.
 */
function isCanaryAgain(
  snapshot: Snapshot,
  owner: Owner,
  pods: readonly TargetPod[],
  uid: Uid,
): boolean {
  const pod = servingDetached(snapshot, owner).find((it) => it.uid === uid);
  if (pod === undefined || pod.isUnpinned || !wasRemovedWithCandidate(pod, snapshot)) return false;
  const hasNewestTemplate = pod.template === owner.templates[0]?.name;
  const failsOnStable = (it: TargetPod) => runsStable(it, snapshot) && isFailing(it, snapshot);
  return hasNewestTemplate && pods.some(failsOnStable);
}

/** A quota refuses new pods, or no node takes them. */
function hasNoRoom({ stuck }: Owner, pods: readonly TargetPod[]): boolean {
  return stuck !== null || pods.some(({ pin }) => pin?.trouble?.isUnschedulable);
}

/**
 * The pod has served on stable since before the rollout, and the reason to replace it is gone: the
 * rollout was given up, or a new template now replaces the pods of its ReplicaSet.
 */
function needsNoSuccessor(snapshot: Snapshot, owner: Owner, uid: Uid): boolean {
  const { removed, rollout, stable, releases } = snapshot;
  const { templates } = owner;
  const pod = removed.find((it) => it.uid === uid);
  if (pod?.state !== 'serving') return false;
  const isLeftToRelease = releases.some(
    ({ stage, from }) => stage === 'open' && from.name === pod.template,
  );
  const isReplacementCalledOff = wasGivenUp(rollout) || isLeftToRelease;
  if (!isReplacementCalledOff) return false;

  const isOlderThanRollout = pod.bornAt < (rollout.startedAt ?? 0);
  // A ReplicaSet that wants no pods would delete this one at once.
  const isWantedBySet = templates.some(({ name, size = 0 }) => name === pod.template && size > 0);
  return isOlderThanRollout && isWantedBySet && pod.on.includes(stable ?? '');
}

/**
 * Whether a detached pod of an older template returns, to free room for the newest template. Its
 * ReplicaSet then deletes its successor. That is no loss if the successor fails, or if it is not
 * Ready and the controller is about to replace it.
 */
function yieldsToNewTemplate(
  snapshot: Snapshot,
  owner: Owner,
  pods: readonly TargetPod[],
  uid: Uid,
): boolean {
  const [newest, ...older] = owner.templates;
  const pod = servingDetached(snapshot, owner).find((it) => it.uid === uid);
  const oldSet = older.find(({ name }) => name === pod?.template);
  // Both ReplicaSets must want pods.
  if (!oldSet?.size || !newest?.size) return false;
  const isSuccessorFailing = pods.some(
    (it) => it.template === oldSet.name && isFailing(it, snapshot),
  );
  const lacksSuccessor = countReady(pods, oldSet) < oldSet.size;
  return isSuccessorFailing || (lacksSuccessor && rollingOwners(snapshot).includes(owner));
}

/** How many detached pods go to keep the surge, or to make room under a quota or on full nodes. */
function countInTheWay(
  snapshot: Snapshot,
  owner: Owner,
  pods: readonly TargetPod[],
  surplus: number,
): number {
  const { detached, surge } = owner;
  if (keepsOnlyPod(snapshot, owner)) return 0;
  const allowedSurge = hasNoRoom(owner, pods) ? 0 : surge;
  const tooMany = detached.length - allowedSurge;
  // No more pods go than `maxUnavailable` allows. A negative surplus has used up a part of that.
  const dispensable = surplus + maxUnavailablePods(snapshot, owner);
  return Math.min(tooMany, dispensable);
}

/**
 * Decides about a detached pod that no policy handles. It is deleted when its Deployment has the
 * `wanted` pods Ready without it. Otherwise it goes back to its ReplicaSet if that is safe.
 * `attached`: the Deployment's other pods.
 */
export function fateOfDetached(
  wanted: number,
  attached: readonly { readonly isReady: boolean; readonly hasSameTemplate: boolean }[],
) {
  if (attached.filter(({ isReady }) => isReady).length >= wanted) return 'delete';
  // The ReplicaSet of an older template may want no pods any more: it would delete this one at
  // once.
  const isItsSetInUse =
    attached.length === 0 || attached.some(({ hasSameTemplate }) => hasSameTemplate);
  return isItsSetInUse ? 'give back' : 'wait';
}
