/**
 * Sizes the ReplicaSet ("set") of the stable template during a release. The Deployment's controller
 * wants to empty that set, so the webhook keeps it from falling below a "floor":
 *
 * floor = replicas - pods of other sets + extra pods
 *
 * A "spare" is one extra old pod. It keeps `kubectl rollout status` and Helm waiting until there is
 * a verdict. For 10 replicas with a `maxSurge` of 2:
 *
 * | Situation                              | Other sets | Extra pods   | Floor |
 * | -------------------------------------- | ---------- | ------------ | ----- |
 * | a wave of 3 pods                       | 3          | 1, a spare   | 8     |
 * | the same, under a full quota           | 3          | 0            | 7     |
 * | the last wave, after one that passed   | 10         | 0            | 0     |
 * | a rollback, while 5 new pods are left  | 5          | 2, the surge | 7     |
 */

import type { Bound, Template } from '../../../lib/model/situation.ts';
import { mustRunAlone } from '../pods/index.ts';
import type { Release } from '../state/index.ts';

/** A ReplicaSet, with the bound and the size that it should have. */
export type Sized = { readonly set: Template; readonly bound: Bound | null; readonly size: number };

type PodCounts = {
  /** The pods that the wave gives to the new template. */
  readonly reach: number;
  /** The pods that other sets may have. In a rollback these are more than the reach. */
  readonly inOtherSets: number;
  /**
   * The Ready stable pods that we remove to make room, as far as `maxUnavailable` allows. It is 0
   * unless a quota or full nodes block new pods.
   */
  readonly evictable: number;
  /** A failure is pending, so the set does not shrink: see keep-stable.ts. */
  readonly keepsItsPods: boolean;
  /** This is the last wave, and an earlier one has passed. No spare pod is needed any more. */
  readonly mayLookComplete: boolean;
};

/**
 * Returns the bound and the size of the stable set, which is `release.from`. A set below its floor
 * is raised at once. The controller lowers a set above its floor: we remove only `evictable` pods.
 */
export function sizeStableSet(release: Release, counts: PodCounts): Sized {
  const { owner, from } = release;
  const { wanted, isPaused } = owner;
  const needed = wanted - counts.inOtherSets + countExtraPods(release, counts);
  const kept = counts.keepsItsPods ? sizeOf(from) : 0;
  const floor = Math.min(wanted, Math.max(kept, needed));
  // The bound is relative, so it still holds after a scaling: 2 for a floor of 8 in 10.
  const mayLack = wanted - floor;

  const afterEvictions = Math.min(wanted, sizeOf(from) - counts.evictable);
  // The controller of a paused Deployment fills the surge at each sync, and would undo a lower
  // size.
  const size = isPaused ? sizeOf(from) : afterEvictions;
  return { set: from, bound: { role: 'stable', pods: mayLack }, size: Math.max(floor, size) };
}

/**
 * Other sets shrink before the stable set grows, and they count on its pods. If its controller may
 * still take those away, the set first gets a floor at its present size. It grows a reconcile
 * later.
 */
export function secureBeforeGrowth({ owner, from }: Release, planned: Sized): Sized {
  const size = sizeOf(from);
  // The floor `rest` does not count, because the webhook may drop it.
  const floor = from.bound?.role === 'stable' ? owner.wanted - from.bound.pods : 0;
  if (planned.size <= size || floor >= size) return planned;
  return { set: from, bound: { role: 'stable', pods: owner.wanted - size }, size };
}

function countExtraPods(release: Release, counts: PodCounts): number {
  // The other sets can shrink only when more stable pods are Ready, so those start early.
  const isRollingBack = counts.inOtherSets > counts.reach;
  if (isRollingBack) return release.owner.surge;
  return keepsSpare(release, counts) ? 1 : 0;
}

function keepsSpare({ owner, template, from }: Release, counts: PodCounts): boolean {
  if (counts.mayLookComplete || mustRunAlone(owner)) return false;
  // A spare would take the room that we are making for a canary.
  const hasRoomForSpare = owner.surge > 0 && counts.evictable === 0;
  if (!hasRoomForSpare) return false;
  // Once there are canaries, an existing spare is kept, but no new one is added. So a spare that
  // was removed to make room is not created again.
  const hasCanaries = sizeOf(template) > 0;
  const isSpareStillThere = sizeOf(from) + counts.inOtherSets > owner.wanted;
  return !hasCanaries || isSpareStillThere;
}

/**
 * The fewest pods that the stable set must keep: with 10 replicas and a bound of 3, that is 7.
 * Without a bound, it keeps all replicas.
 */
export function floorOf({ owner, from: { bound } }: Release): number {
  return owner.wanted - (bound?.role === 'stable' ? bound.pods : 0);
}

export function sizeOf({ size = 0 }: Template): number {
  return size;
}
