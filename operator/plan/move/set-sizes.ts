/**
 * Divides a Deployment's replicas among its ReplicaSets ("sets") during a release. The stable set
 * (`release.from`) gets a floor, and the other sets get a cap. The "reach" is the number of pods
 * that the open wave gives to the new set (`release.template`).
 *
 * For 10 replicas with a surge:
 *
 * | The release          | Reach | New set   | Stable set                    |
 * | -------------------- | ----- | --------- | ----------------------------- |
 * | waits, or has failed | 0     | no pod    | 10                            |
 * | is in a wave of 30%  | 3     | at most 3 | at least 7, and one spare pod |
 * | has passed           |       | no bound  | no bound                      |
 *
 * capped-sets.ts computes the column "New set", and stable-set.ts the column "Stable set". The
 * spare pod keeps the Deployment from looking complete before the verdict.
 */

import type { TargetPod } from '../../../lib/model/situation.ts';
import { byOwner, mustRunAlone } from '../pods/index.ts';
import { isInProvedLastWave, type Release, type View } from '../state/index.ts';
import { allowedInRelease, countOldCanaries } from '../waves/index.ts';
import { capOtherSets } from './capped-sets.ts';
import { isFailurePending } from './keep-stable.ts';
import { type Sized, secureBeforeGrowth, sizeOf, sizeStableSet } from './stable-set.ts';
import { hasNoRoom } from './surplus.ts';

/** Also sizes the sets for a rollback: a template that waits or has failed has a reach of 0. */
export function sizeSetsInWave(view: View, release: Release): readonly Sized[] {
  const { owner, from, stage } = release;
  const pods = byOwner(view.pods)(owner);
  const reach = stage === 'open' ? countReach(view, release, pods) : 0;
  const { capped, dispensable } = capOtherSets(release, pods, reach);

  // Recreate never runs two templates at once, and makes no new set while the old one has pods. So
  // the stable set gets no floor while another set has pods, or a new template is on its way.
  const isSwitching = view.isChanging === true || capped.some(({ set }) => set.hasPods);
  if (owner.ownPace === 'Recreate' && isSwitching)
    return [...capped, { set: from, bound: null, size: sizeOf(from) }];

  const newPods = pods.filter(({ role }) => role === 'released');
  const stableSet = sizeStableSet(release, {
    reach,
    inOtherSets: capped.reduce((sum, { bound }) => sum + (bound?.pods ?? 0), 0),
    // The controller lowers the stable set only when the surge is used up. If new pods are blocked,
    // we lower it ourselves by the `dispensable` pods, which `maxUnavailable` lets go.
    evictable: hasNoRoom(owner, newPods) ? dispensable : 0,
    keepsItsPods: stage === 'open' && !mustRunAlone(owner) && isFailurePending(view),
    mayLookComplete: stage === 'open' && isInProvedLastWave(view.rollout),
  });
  // Starting pods count, too, because the controller may see them Ready before we do.
  const isAnyShrinking = capped.some(({ set, size }) => size < sizeOf(set));
  return [...capped, isAnyShrinking ? secureBeforeGrowth(release, stableSet) : stableSet];
}

/**
 * The reach is the number of pods that the wave allows, minus the "old canaries": pods of an older
 * template that already have the candidate. If the wave allows 3 pods and there are 2 old canaries,
 * the reach is 1. But the new set keeps the canaries that it has: with 2 of them, the reach is 2.
 */
function countReach(view: View, release: Release, pods: readonly TargetPod[]): number {
  const { template } = release;
  const allowed = allowedInRelease(view, release);
  const withoutCandidate = pods.filter((pod) => pod.template === template.name && pod.isBehind);
  const existingCanaries = Math.min(allowed, sizeOf(template) - withoutCandidate.length);
  const slotsForNewSet = allowed - countOldCanaries(view, release);
  return Math.max(0, existingCanaries, slotsForNewSet);
}
