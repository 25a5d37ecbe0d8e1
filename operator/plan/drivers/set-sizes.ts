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
import { hasLostReadiness, isFullyReady } from '../pods/pod-health.ts';
import { byOwner } from '../pods/state.ts';
import { allowedInRelease, countOldCanaries } from '../releases/reach.ts';
import { isInProvedLastWave } from '../rollout.ts';
import type { Release, View } from '../snapshot.ts';
import { floorOf, type Sized, sizeOf, sizeStableSet } from './stable-set.ts';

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
 *
 * For example, a release of 10 replicas with `maxUnavailable: 2` has failed, so 8 pods must stay
 * Ready. While the stable set has 5 of them, the failed set keeps 3. With 7 it keeps 1.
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

function countAvailable(pods: readonly TargetPod[], set: Template): number {
  const available = pods.filter((pod) => pod.template === set.name && isFullyReady(pod));
  return Math.min(sizeOf(set), available.length);
}

function countStarting(pods: readonly TargetPod[], set: Template): number {
  const own = pods.filter(({ template }) => template === set.name);
  return own.filter((pod) => !pod.ready && pod.pin?.trouble === null && !hasLostReadiness(pod))
    .length;
}
