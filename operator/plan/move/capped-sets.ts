/**
 * Computes the maximum size ("cap") of each ReplicaSet ("set") during a Deployment's release, for
 * set-sizes.ts. Only the stable set has no cap. The newest set may have the pods that the wave
 * reaches. Sets of superseded releases go to zero, unless `maxUnavailable` still needs their pods.
 *
 * The "shortfall" is the number of Ready pods that the Deployment needs beyond the sets seen so
 * far. For example, 8 of 10 replicas must stay Ready, and C has just superseded the release of B:
 *
 * | Set       | Ready pods | Cap                 | Shortfall afterwards |
 * | --------- | ---------- | ------------------- | -------------------- |
 * | A, stable | 5          | none                | 3                    |
 * | C, newest | 1          | 1, the wave's reach | 2                    |
 * | B         | 4          | 2                   | 0                    |
 */

import type { Bound, TargetPod, Template } from '../../../lib/model/situation.ts';
import { hasLostReadiness, isFullyReady, isServing } from '../pods/index.ts';
import type { Release } from '../state/index.ts';
import { floorOf, type Sized, sizeOf } from './stable-set.ts';

/**
 * `reach` is how many pods the wave gives to the newest set. In the result, `dispensable` is the
 * number of Ready pods that the Deployment can lose after the caps.
 */
export function capOtherSets(release: Release, pods: readonly TargetPod[], reach: number) {
  const { owner, template: newestSet, from: stableSet } = release;
  const capped: Sized[] = [];
  const mustStayReady = owner.wanted - owner.unavailable;
  let shortfall = mustStayReady - countAvailable(pods, stableSet);
  // The newest set comes first, so older ones keep only the pods that it cannot provide.
  for (const set of owner.templates.filter((it) => it !== stableSet)) {
    const available = countAvailable(pods, set);
    const cap =
      set === newestSet
        ? Math.max(reach, countKeptInNewest(release, pods, shortfall))
        : capOfOlderSet(release, set, pods, shortfall);
    capped.push({ set, bound: boundOf(release, set, cap), size: Math.min(sizeOf(set), cap) });
    shortfall -= Math.min(cap, available);
  }
  return { capped, dispensable: Math.max(0, -shortfall) };
}

/**
 * Whatever the reach, the newest set keeps the pods that cover the shortfall. Until its rollout
 * begins, pods that are still starting count, too. It has such pods if an edit holds it again.
 */
function countKeptInNewest(
  { template, triedWith }: Release,
  pods: readonly TargetPod[],
  shortfall: number,
): number {
  const starting = triedWith === null ? findStarting(pods, template).length : 0;
  return Math.min(countAvailable(pods, template) + starting, shortfall, sizeOf(template));
}

/**
 * An older set keeps the pods that cover the shortfall now. It also keeps Ready pods for a
 * shortfall that is about to come: if A in the table may still fall to 4 pods, B keeps 3.
 */
function capOfOlderSet(
  release: Release,
  set: Template,
  pods: readonly TargetPod[],
  shortfall: number,
): number {
  const available = countAvailable(pods, set);
  // Pods that are still starting can cover the shortfall, too. Before the rollout begins, all of
  // them count, because the newest set may have no pods. Later, only the serving ones count.
  const isAwaitingRollout = release.triedWith === null;
  const starting = findStarting(pods, set).filter((pod) => isAwaitingRollout || isServing(pod));
  const neededNow = Math.min(available + starting.length, shortfall, sizeOf(set));
  // While a release moves, the controller may remove the stable pods above their floor at any time.
  // Only a Ready pod can stand in for them.
  const aboveFloor = Math.max(0, countAvailable(pods, release.from) - floorOf(release));
  const neededSoon = Math.min(available, shortfall + (release.stage === 'open' ? aboveFloor : 0));
  return Math.max(0, neededNow, neededSoon);
}

/**
 * Turns a cap into a bound. Its role is `refused` if the set's template was superseded or has
 * failed, and otherwise `candidate`.
 */
function boundOf(
  { template, stage, triedWith }: Release,
  set: Template,
  cap: number,
): Bound | null {
  // An older set that goes to zero needs no bound, because the controller never grows it again.
  if (set !== template) return cap > 0 ? { role: 'refused', pods: cap } : null;
  // A rollout has tried the template, and is over.
  const hasFailed = stage !== 'open' && triedWith !== null;
  return { role: hasFailed ? 'refused' : 'candidate', pods: cap };
}

function countAvailable(pods: readonly TargetPod[], set: Template): number {
  const available = pods.filter((pod) => pod.template === set.name && isFullyReady(pod));
  return Math.min(sizeOf(set), available.length);
}

/** Pods without trouble that are not Ready yet, or not yet for `minReadySeconds`. */
function findStarting(pods: readonly TargetPod[], set: Template): readonly TargetPod[] {
  const own = pods.filter(({ template }) => template === set.name);
  return own.filter((pod) => !pod.ready && pod.pin?.trouble === null && !hasLostReadiness(pod));
}
