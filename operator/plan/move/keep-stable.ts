/**
 * While a failure is pending, no pod that serves on stable goes. The verdict compares the canaries
 * with these pods, and they may soon be the only pods that serve. A canary that has crashed is
 * often Ready again a second later, so the counts of Ready pods do not show the danger.
 */

import type { Owner, TargetPod, Uid } from '../../../lib/model/situation.ts';
import { isOnSuperseded, mustRunAlone, servingDetached } from '../pods/index.ts';
import { canRollBack } from '../releases/index.ts';
import { hasCandidate, type View } from '../state/index.ts';
import { exceedsMaxFailures } from '../waves/index.ts';
import { countReadyBeyondSets, countSurplus, hasNoRoom } from './surplus.ts';

/**
 * A pod on the candidate has crashed or stopped being Ready, and its verdict is yet to come. Or too
 * many pods have failed, and a person has to decide. Pods on stable are worth keeping only if the
 * rollout can return to stable.
 */
export function isFailurePending(view: View): boolean {
  if (!hasCandidate(view)) return false;
  const isVerdictDue = view.answers.some(
    ({ answer }) => answer.kind === 'awaited' && answer.isSuspect,
  );
  return (isVerdictDue || exceedsMaxFailures(view)) && canRollBack(view);
}

/**
 * A rollback keeps detached pods on stable until it has replaced the workload's other `pods`,
 * unless it needs their room.
 */
export function keepsStableInRollback(
  view: View,
  owner: Owner,
  pods: readonly TargetPod[],
): boolean {
  if (view.rollout.kind !== 'Returning' || hasNoRoom(owner, pods)) return false;
  return pods.some((pod) => isOnSuperseded(pod, view));
}

/**
 * How many serving pods a rollback may delete at once, because kept pods serve in their place. With
 * 3 replicas, 3 Ready pods on the failed edit and 1 kept pod, that is 1.
 */
export function countStandIns(view: View, owner: Owner, pods: readonly TargetPod[]): number {
  if (!keepsStableInRollback(view, owner, pods)) return 0;
  // A ReplicaSet with too many pods has already chosen one to delete.
  if (countReadyBeyondSets(owner, pods) > 0) return 0;
  const kept = listStableDetached(view, owner).length;
  // The other detached pods use the surplus first.
  const surplusLeft = countSurplus(view, owner, pods) - (owner.detached.length - kept);
  return Math.max(0, Math.min(kept, surplusLeft));
}

/** The detached pods that serve on stable, and may keep running beside their successors. */
export function listStableDetached(view: View, owner: Owner): readonly Uid[] {
  if (owner.wanted === 0 || mustRunAlone(owner)) return [];
  return servingDetached(view, owner)
    .filter(({ on }) => on.includes(view.stable ?? ''))
    .map(({ uid }) => uid);
}
