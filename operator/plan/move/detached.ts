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
 * `delete` becomes `deleteOrReattach` if the API server has refused it: see {@link chooseDelete}.
 */

import type { Owner, RemovedPod, Restarts, TargetPod, Uid } from '../../../lib/model/situation.ts';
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
import { type View, wasGivenUp } from '../state/index.ts';
import { rollingOwners } from './busy-workloads.ts';
import { isFailurePending, keepsStableInRollback, listStableDetached } from './keep-stable.ts';
import { countSurplus, hasNoRoom } from './surplus.ts';

type DetachedOutcome = 'keep' | 'delete' | 'deleteOrReattach' | 'evict' | 'reattach';

/** `pods` are the workload's pods that are still in its ReplicaSets. */
type WorkloadPods = { readonly owner: Owner; readonly pods: readonly TargetPod[] };

/** The detached pods that go or return now. No pod is in two lists. */
export function endDetachedPods(
  view: View,
): Pick<Restarts, 'deleteDetached' | 'deleteOrReattach' | 'evictDetached' | 'reattach'> {
  const podsByOwner = byOwner(withUnaffectedPods(view));
  const decided = view.owners
    .filter(({ detached }) => detached.length > 0)
    .flatMap((owner) => decideForWorkload(view, { owner, pods: podsByOwner(owner) }));
  const listWith = (wanted: DetachedOutcome) =>
    decided.filter(({ outcome }) => outcome === wanted).map(({ uid }) => uid);
  return {
    deleteDetached: listWith('delete'),
    deleteOrReattach: listWith('deleteOrReattach'),
    evictDetached: listWith('evict'),
    reattach: listWith('reattach'),
  };
}

function decideForWorkload(view: View, workload: WorkloadPods) {
  const { owner, pods } = workload;
  // One detached pod is replaced for each pod that serves beyond the replicas. But the old pod of a
  // single replica may stay through the bakes: see spare.ts.
  const surplus = countSurplus(view, owner, pods);
  const replaced = findSpare(view, owner) ? [] : pickFirstToGo(view, workload, surplus);
  // Further pods go to keep the surge, or to make room under a quota or on full nodes. No more pods
  // go than `maxUnavailable` allows. A negative surplus has used up a part of that.
  const tooMany = owner.detached.length - (hasNoRoom(owner, pods) ? 0 : owner.surge);
  const evictable = Math.min(tooMany, surplus + maxUnavailablePods(view, owner));
  const inTheWay = keepsOnlyPod(view, owner) ? [] : pickFirstToGo(view, workload, evictable);
  // The rollout has given up waiting for room, and tries again later: see no-room.ts.
  const hasGivenUpOnRoom = currentNoRoom(view)?.owner === owner.name;

  const decide = (uid: Uid): DetachedOutcome => {
    const pod = view.removed.find((it) => it.uid === uid);
    // The pod has the candidate from an earlier rollout. It holds no slot while it is not Ready, so
    // it would exceed the wave when it recovers.
    const isUnreadyCanary = pod?.state === 'unready' && wasRemovedWithCandidate(pod, view);
    if (replaced.includes(uid) || isUnreadyCanary) return chooseDelete(owner, pod);
    if (hasGivenUpOnRoom) return 'reattach';
    if (pod?.state === 'serving' && belongsInSet(view, workload, pod)) return 'reattach';
    return inTheWay.includes(uid) ? 'evict' : 'keep';
  };
  return owner.detached.map((uid) => ({ uid, outcome: decide(uid) }));
}

/**
 * Picks up to `count` detached pods: first those that serve nobody, and then the oldest. A pod on
 * stable is not picked while its successors may be failing.
 */
function pickFirstToGo(view: View, { owner, pods }: WorkloadPods, count: number): readonly Uid[] {
  if (count <= 0) return [];
  const keepsStable = isFailurePending(view) || keepsStableInRollback(view, owner, pods);
  const kept = keepsStable ? listStableDetached(view, owner) : [];
  const serving = new Set(servingDetached(view, owner).map(({ uid }) => uid));
  return owner.detached
    .filter((uid) => !kept.includes(uid))
    .toSorted((a, b) => Number(serving.has(a)) - Number(serving.has(b)))
    .slice(0, count);
}

/**
 * If our delete was refused and the pod's ReplicaSet wants no pods, that ReplicaSet deletes the pod
 * when it gets it back. Otherwise the pod would outlive a scale to zero, or its template.
 */
function chooseDelete({ templates }: Owner, pod: RemovedPod | undefined): DetachedOutcome {
  const wantsNoPods = templates.some(({ name, size }) => name === pod?.template && size === 0);
  return pod?.unreplaced !== undefined && wantsNoPods ? 'deleteOrReattach' : 'delete';
}

/** `pod` is detached, and serves. */
function belongsInSet(view: View, workload: WorkloadPods, pod: RemovedPod): boolean {
  if (isCanaryAgain(view, workload, pod)) return true;
  if (!hasNoRoom(workload.owner, workload.pods)) return false;
  return needsNoSuccessor(view, workload, pod) || yieldsToNewTemplate(view, workload, pod);
}

/**
 * Whether a detached pod returns to its ReplicaSet as a canary. For example:
 * 1. r2 fails, and the rollback detaches a pod that serves on r2.
 * 2. The successor fails on stable, so the detached pod stays.
 * 3. r2 is tried again. The detached pod would fill a slot for ever without being judged.
 *
 * A pod without a pin does not qualify, because its content is only a guess.
 */
function isCanaryAgain(view: View, { owner, pods }: WorkloadPods, pod: RemovedPod): boolean {
  if (pod.isUnpinned || !wasRemovedWithCandidate(pod, view)) return false;
  const hasNewestTemplate = pod.template === owner.templates[0]?.name;
  const failsOnStable = (it: TargetPod) => runsStable(it, view) && isFailing(it, view);
  return hasNewestTemplate && pods.some(failsOnStable);
}

/**
 * The pod has served on stable since before the rollout, and the reason to replace it is gone: the
 * rollout was given up, or a new template now replaces the pods of its ReplicaSet.
 */
function needsNoSuccessor(view: View, { owner }: WorkloadPods, pod: RemovedPod): boolean {
  const { rollout, stable } = view;
  const isLeftToRelease = openReleases(view).some(({ from }) => from.name === pod.template);
  const isReplacementCalledOff = wasGivenUp(rollout) || isLeftToRelease;
  const isOlderThanRollout = pod.bornAt < (rollout.startedAt ?? 0);
  // A ReplicaSet that wants no pods would delete this one at once.
  const isWanted = owner.templates.some(({ name, size = 0 }) => name === pod.template && size > 0);
  return isReplacementCalledOff && isOlderThanRollout && isWanted && pod.on.includes(stable ?? '');
}

/**
 * Whether a detached pod of an older template returns, to free room for the newest template. Its
 * ReplicaSet then deletes its successor. That is no loss if the successor fails, or if it is not
 * Ready and the controller is about to replace it.
 */
function yieldsToNewTemplate(view: View, { owner, pods }: WorkloadPods, pod: RemovedPod): boolean {
  const [newest, ...older] = owner.templates;
  const oldSet = older.find(({ name }) => name === pod.template);
  // Both ReplicaSets must want pods.
  if (!oldSet?.size || !newest?.size) return false;
  const isSuccessorFailing = pods.some((it) => it.template === oldSet.name && isFailing(it, view));
  const lacksSuccessor = countReady(pods, oldSet) < oldSet.size;
  return isSuccessorFailing || (lacksSuccessor && rollingOwners(view).includes(owner));
}
