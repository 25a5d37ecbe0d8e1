/**
 * Divides a Deployment's replicas among its ReplicaSets ("sets") during a release. The stable set
 * (`release.from`) gets a floor, and the other sets get a cap. The "reach" is the number of pods
 * that the open wave gives to the new set (`release.template`).
 *
 * For 10 replicas with a surge:
 *
 * | The release             | Reach | New set   | Stable set                      |
 * | ----------------------- | ----- | --------- | ------------------------------- |
 * | waits, or has failed    | 0     | no pod    | 10                              |
 * | is in a wave of 30%     | 3     | at most 3 | at least 7, and one spare pod   |
 * | has passed              |       | no bound  | no bound                        |
 */

import type { Bound, TargetPod, Template } from '../../../lib/model/situation.ts';
import { mustRunAlone } from '../pods/nothing-to-protect.ts';
import { byOwner, hasLostReadiness } from '../pods/state.ts';
import { allowedInRelease, countOldCanaries } from '../releases/reach.ts';
import { isInProvedLastWave } from '../rollout.ts';
import type { Release, View } from '../snapshot.ts';

/** A ReplicaSet, with the bound and the size that it should have. */
export type Sized = { readonly set: Template; readonly bound: Bound | null; readonly size: number };

/** Also sizes the sets for a rollback: a template that waits or has failed has a reach of 0. */
export function sizeSetsInWave(view: View, release: Release): readonly Sized[] {
  const { owner, template, from, stage } = release;
  const pods = byOwner(view.pods)(owner);
  const allowed = stage === 'open' ? allowedInRelease(view, release) : 0;
  // Old pods that already have the candidate use up a part of the wave. They keep the new set from
  // growing, but never shrink it.
  const reach = Math.max(
    Math.min(sizeOf(template), allowed),
    allowed - countOldCanaries(view, release),
  );
  const { capped, spareReady } = capOtherSets(release, pods, reach);

  // Recreate never runs two templates at once, and makes no new set while the old one has pods.
  const isSwitching = view.isChanging === true || capped.some(({ set }) => set.hasPods);
  if (owner.ownPace === 'Recreate' && isSwitching)
    return [...capped, { set: from, bound: null, size: sizeOf(from) }];

  const isUnschedulable = pods.some(
    ({ role, pin }) => role === 'released' && pin?.trouble?.isUnschedulable,
  );
  // The controller lowers the stable set only when the surge is used up, which a quota may prevent.
  const evictable = owner.stuck !== null || isUnschedulable ? spareReady : 0;
  const elsewhere = capped.reduce((sum, { bound }) => sum + (bound?.pods ?? 0), 0);
  const isProved = stage === 'open' && isInProvedLastWave(view.rollout);
  return [...capped, sizeStableSet(release, { reach, elsewhere, evictable, isProved })];
}

/**
 * Caps each set but the stable one. Pods beyond the reach go at once, unless `maxUnavailable` still
 * needs them. `spareReady` is the number of Ready pods that the Deployment can lose after that.
 */
function capOtherSets(release: Release, pods: readonly TargetPod[], reach: number) {
  const { owner, template, from, triedWith, stage } = release;
  const isRefused = stage !== 'open' && triedWith !== null;
  const capped: Sized[] = [];
  // The Ready pods that `maxUnavailable` demands beyond those of the stable set. Each set in the
  // loop covers a part of them.
  let neededReady = owner.wanted - owner.unavailable - countAvailable(pods, from);
  // While a release moves, the controller may remove the stable pods above their floor at any time.
  const atRisk = stage === 'open' ? Math.max(0, countAvailable(pods, from) - floorOf(release)) : 0;
  for (const set of owner.templates.filter((it) => it !== from)) {
    const isNewest = set === template;
    const available = countAvailable(pods, set);
    const isSuperseded = !isNewest && triedWith === null;
    // If pods are lacking, those that are starting are the quickest way to get more.
    const starting = isSuperseded ? countStarting(pods, set) : 0;
    const neededNow = Math.min(available + starting, neededReady, sizeOf(set));
    const neededSoon = Math.min(available, neededReady + atRisk);
    const cap = Math.max(0, neededNow, isNewest ? reach : neededSoon);
    neededReady -= Math.min(cap, available);
    const bound: Bound = { role: isNewest && !isRefused ? 'candidate' : 'refused', pods: cap };
    capped.push({
      set,
      bound: isNewest || cap > 0 ? bound : null,
      size: Math.min(sizeOf(set), cap),
    });
  }
  return { capped, spareReady: Math.max(0, -neededReady) };
}

type PodCounts = {
  /** The pods that the wave gives to the new template. */
  readonly reach: number;
  /** The pods that other sets may have. In a rollback these are more than the reach. */
  readonly elsewhere: number;
  /** The stable pods that may go to make room for new ones. */
  readonly evictable: number;
  /** An earlier wave has passed, so the last bake need not hold the Deployment. */
  readonly isProved: boolean;
};

function sizeStableSet(release: Release, counts: PodCounts): Sized {
  const { owner, from } = release;
  const { wanted, isPaused } = owner;
  const share = wanted - counts.elsewhere + countExtraPods(release, counts);
  const floor = Math.max(0, Math.min(wanted, share));
  // The controller of a paused Deployment fills the surge at each sync, so it would undo a lower
  // size.
  const lowered = isPaused ? sizeOf(from) : Math.min(wanted, sizeOf(from) - counts.evictable);
  return {
    set: from,
    // A floor is written as the number of replicas that the set may lack.
    bound: { role: 'stable', pods: wanted - floor },
    size: Math.max(floor, lowered),
  };
}

/** How much of the surge the stable set uses. */
function countExtraPods(
  { owner, template, from }: Release,
  { reach, elsewhere, evictable, isProved }: PodCounts,
): number {
  const isRollingBack = elsewhere > reach;
  if (isRollingBack) return owner.surge;
  if (isProved) return 0;
  // One spare pod stays. Otherwise the Deployment would be complete before the verdict.
  const mayHaveSpare = owner.surge > 0 && !mustRunAlone(owner) && evictable === 0;
  const stillHasSpare = sizeOf(from) > owner.wanted - elsewhere || sizeOf(template) === 0;
  return mayHaveSpare && stillHasSpare ? 1 : 0;
}

function countAvailable(pods: readonly TargetPod[], set: Template): number {
  // An app may be ready while a readiness gate keeps its pod from serving.
  const available = pods.filter(
    (pod) => pod.template === set.name && pod.ready && pod.unreadySince === null,
  );
  return Math.min(sizeOf(set), available.length);
}

export function sizeOf({ size = 0 }: Template): number {
  return size;
}

function countStarting(pods: readonly TargetPod[], set: Template): number {
  const own = pods.filter(({ template }) => template === set.name);
  return own.filter((pod) => !pod.ready && pod.pin?.trouble === null && !hasLostReadiness(pod))
    .length;
}

/** The size below which the webhook does not let the stable set fall. */
function floorOf({ owner, from: { bound } }: Release): number {
  return owner.wanted - (bound?.role === 'stable' ? bound.pods : 0);
}
