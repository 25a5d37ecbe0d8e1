/**
 * Sizes the ReplicaSet ("set") of the stable template during a release. It gets the replicas that
 * set-sizes.ts has not given to other sets. The webhook keeps it from falling below that "floor".
 */

import type { Bound, Template } from '../../../lib/model/situation.ts';
import { mustRunAlone } from '../pods/spare.ts';
import type { Release } from '../snapshot.ts';

/** A ReplicaSet, with the bound and the size that it should have. */
export type Sized = { readonly set: Template; readonly bound: Bound | null; readonly size: number };

type PodCounts = {
  /** The pods that the wave gives to the new template. */
  readonly reach: number;
  /** The pods that other sets may have. In a rollback these are more than the reach. */
  readonly elsewhere: number;
  /** The Ready pods that may go to make room for new ones. It falls to 0 once they are gone. */
  readonly evictable: number;
  /** This is the last wave, and an earlier one has passed. The Deployment may look complete now. */
  readonly isProved: boolean;
};

/**
 * With 10 replicas, 3 pods elsewhere and one spare, the floor is 8. A set of 6 is raised to 8
 * at once. A set of 10 is left for the controller to lower, unless pods are evictable: with 1,
 * it goes to 9.
 */
export function sizeStableSet(release: Release, counts: PodCounts): Sized {
  const { owner, from } = release;
  const { wanted, isPaused } = owner;
  const share = wanted - counts.elsewhere + countExtraPods(release, counts);
  const floor = Math.max(0, Math.min(wanted, share));
  // The controller of a paused Deployment fills the surge at each sync, so it would undo a lower
  // size.
  const lowered = isPaused ? sizeOf(from) : Math.min(wanted, sizeOf(from) - counts.evictable);
  return {
    set: from,
    // A floor is written as the replicas that the set may lack, so that it follows a scaling.
    bound: { role: 'stable', pods: wanted - floor },
    size: Math.max(floor, lowered),
  };
}

/** How much of the surge the stable set uses. */
function countExtraPods(
  { owner, template, from }: Release,
  { reach, elsewhere, evictable, isProved }: PodCounts,
): number {
  // The other sets can shrink only when more stable pods are Ready, so those start as early as possible.
  const isRollingBack = elsewhere > reach;
  if (isRollingBack) return owner.surge;
  if (isProved) return 0;
  // One spare pod stays, or the Deployment would be complete before the verdict. But where pods
  // have to be evicted, there is no room for it.
  const mayHaveSpare = owner.surge > 0 && !mustRunAlone(owner) && evictable === 0;
  // Once the new set has pods, a spare that is gone is not started again.
  const hasBegun = sizeOf(template) > 0;
  const isSpareGone = hasBegun && sizeOf(from) <= owner.wanted - elsewhere;
  return mayHaveSpare && !isSpareGone ? 1 : 0;
}

/** The size below which the webhook does not let the stable set fall. */
export function floorOf({ owner, from: { bound } }: Release): number {
  return owner.wanted - (bound?.role === 'stable' ? bound.pods : 0);
}

export function sizeOf({ size = 0 }: Template): number {
  return size;
}
