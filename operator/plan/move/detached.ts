/**
 * Decides what becomes of detached pods. Such a pod was taken out of its ReplicaSet, and serves
 * until its successor is Ready. Each pod gets exactly one outcome, from the first row that matches:
 *
 * | The pod                                                      | Outcome    |
 * | ------------------------------------------------------------ | ---------- |
 * | is replaced, or has the candidate and is not Ready           | `delete`   |
 * | belongs in its ReplicaSet again, mostly for lack of room     | `reattach` |
 * | exceeds the surge, or takes the room that a successor needs  | `evict`    |
 * | is any other                                                 | `keep`     |
 *
 * `delete` becomes `deleteOrReattach` if the API server has refused it: see `needsSetToDelete`.
 */

import type { Owner, Restarts, TargetPod, Uid } from '../../../lib/model/situation.ts';
import { currentNoRoom, keepsOnlyPod } from '../holds/index.ts';
import {
  byOwner,
  countReady,
  findSpare,
  isFailing,
  maxUnavailablePods,
  runsStable,
  servingDetached,
  wasRemovedWithCandidate,
  withUnaffectedPods,
} from '../pods/index.ts';
import { openReleases } from '../releases/index.ts';
import { type Snapshot, type View, wasGivenUp } from '../state/index.ts';
import { rollingOwners } from './busy-workloads.ts';
import { isFailurePending, keepsStableInRollback, listStableDetached } from './keep-stable.ts';
import { countSurplus, hasNoRoom } from './surplus.ts';

type DetachedOutcome = 'keep' | 'delete' | 'deleteOrReattach' | 'evict' | 'reattach';

/** The detached pods that go or return now. No pod is in two lists. */
export function endDetachedPods(
  view: View,
): Pick<Restarts, 'deleteDetached' | 'deleteOrReattach' | 'evictDetached' | 'reattach'> {
  const podsByOwner = byOwner(withUnaffectedPods(view));
  const decided = view.owners
    .filter(({ detached }) => detached.length > 0)
    .flatMap((owner) => decideForWorkload(view, owner, podsByOwner(owner)));
  const listWith = (wanted: DetachedOutcome) =>
    decided.filter(({ outcome }) => outcome === wanted).map(({ uid }) => uid);
  return {
    deleteDetached: listWith('delete'),
    deleteOrReattach: listWith('deleteOrReattach'),
    evictDetached: listWith('evict'),
    reattach: listWith('reattach'),
  };
}

/** `pods` are the workload's pods that are still in its ReplicaSets. */
function decideForWorkload(view: View, owner: Owner, pods: readonly TargetPod[]) {
  const replaced = listReplaced(view, owner, pods);
  const inTheWay = listInTheWay(view, owner, pods);
  const decide = (uid: Uid): DetachedOutcome => {
    if (replaced.includes(uid) || isUnreadyCanary(view, uid))
      return needsSetToDelete(view, owner, uid) ? 'deleteOrReattach' : 'delete';
    if (belongsInSet(view, owner, pods, uid)) return 'reattach';
    return inTheWay.includes(uid) ? 'evict' : 'keep';
  };
  return owner.detached.map((uid) => ({ uid, outcome: decide(uid) }));
}

/** One detached pod is replaced for each pod that serves beyond the replicas. */
function listReplaced(view: View, owner: Owner, pods: readonly TargetPod[]): readonly Uid[] {
  // The old pod of a single replica may stay through the bakes: see spare.ts.
  if (findSpare(view, owner) !== undefined) return [];
  return pickFirstToGo(view, owner, pods, countSurplus(view, owner, pods));
}

/**
 * The pods that go to keep the surge, or to make room under a quota or on full nodes. The replaced
 * pods are the first of them.
 */
function listInTheWay(view: View, owner: Owner, pods: readonly TargetPod[]): readonly Uid[] {
  if (keepsOnlyPod(view, owner)) return [];
  const allowedSurge = hasNoRoom(owner, pods) ? 0 : owner.surge;
  const tooMany = owner.detached.length - allowedSurge;
  // No more pods go than `maxUnavailable` allows. A negative surplus has used up a part of that.
  const dispensable = countSurplus(view, owner, pods) + maxUnavailablePods(view, owner);
  return pickFirstToGo(view, owner, pods, Math.min(tooMany, dispensable));
}

/**
 * Picks up to `count` detached pods: first those that serve nobody, and then the oldest. A pod on
 * stable is not picked while its successors may be failing.
 */
function pickFirstToGo(
  view: View,
  owner: Owner,
  pods: readonly TargetPod[],
  count: number,
): readonly Uid[] {
  if (count <= 0) return [];
  const keepsStable = isFailurePending(view) || keepsStableInRollback(view, owner, pods);
  const kept = keepsStable ? listStableDetached(view, owner) : [];
  const serving = new Set(servingDetached(view, owner).map(({ uid }) => uid));
  return owner.detached
    .filter((uid) => !kept.includes(uid))
    .toSorted((a, b) => Number(serving.has(a)) - Number(serving.has(b)))
    .slice(0, count);
}

function belongsInSet(view: View, owner: Owner, pods: readonly TargetPod[], uid: Uid): boolean {
  // The rollout has given up waiting for room, and tries again later: see no-room.ts.
  const hasGivenUpOnRoom = currentNoRoom(view)?.owner === owner.name;
  if (hasGivenUpOnRoom || isCanaryAgain(view, owner, pods, uid)) return true;
  if (!hasNoRoom(owner, pods)) return false;
  return needsNoSuccessor(view, owner, uid) || yieldsToNewTemplate(view, owner, pods, uid);
}

/**
 * Our delete was refused, and the pod's ReplicaSet wants no pods. That ReplicaSet deletes the pod
 * if it gets it back. Otherwise the pod would outlive a scale to zero, or its template.
 */
function needsSetToDelete({ removed }: Snapshot, { templates }: Owner, uid: Uid): boolean {
  const pod = removed.find((it) => it.uid === uid);
  if (pod?.unreplaced === undefined) return false;
  return templates.some(({ name, size }) => name === pod.template && size === 0);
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

/**
 * The pod has served on stable since before the rollout, and the reason to replace it is gone: the
 * rollout was given up, or a new template now replaces the pods of its ReplicaSet.
 */
function needsNoSuccessor(snapshot: Snapshot, owner: Owner, uid: Uid): boolean {
  const { removed, rollout, stable } = snapshot;
  const { templates } = owner;
  const pod = removed.find((it) => it.uid === uid);
  if (pod?.state !== 'serving') return false;
  const isLeftToRelease = openReleases(snapshot).some(({ from }) => from.name === pod.template);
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
