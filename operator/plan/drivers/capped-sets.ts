/**
 * Caps each ReplicaSet ("set") of a release but the stable one. The newest set may have the pods
 * that the wave reaches. All other pods go at once, unless `maxUnavailable` still needs them.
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
import { hasLostReadiness, isFullyReady, isServing } from '../pods/pod-health.ts';
import type { Release } from '../snapshot.ts';
import { floorOf, type Sized, sizeOf } from './stable-set.ts';

/** `dispensable` is the number of Ready pods that the Deployment can lose after the caps. */
export function capOtherSets(release: Release, pods: readonly TargetPod[], reach: number) {
  const { owner, template, from } = release;
  const capped: Sized[] = [];
  let shortfall = owner.wanted - owner.unavailable - countAvailable(pods, from);
  // The newest set comes first, so older ones keep only the pods that it cannot provide.
  for (const set of owner.templates.filter((it) => it !== from)) {
    const available = countAvailable(pods, set);
    const cap =
      set === template
        ? Math.max(reach, Math.min(available, shortfall))
        : capOfOlderSet(release, set, pods, shortfall);
    capped.push({ set, bound: boundOf(release, set, cap), size: Math.min(sizeOf(set), cap) });
    shortfall -= Math.min(cap, available);
  }
  return { capped, dispensable: Math.max(0, -shortfall) };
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
  const isAwaitingRollout = release.triedWith === null;
  // Until its rollout begins, the newest set may have no pods. So if 2 pods are lacking and B has 2
  // that are starting, B keeps them. Later it keeps only those that serve, within `minReadySeconds`.
  const starting = findStarting(pods, set).filter((pod) => isAwaitingRollout || isServing(pod));
  const neededNow = Math.min(available + starting.length, shortfall, sizeOf(set));
  // Only a Ready pod can stand in for a stable pod that may go at any moment.
  const neededSoon = Math.min(available, shortfall + countStableAtRisk(release, pods));
  return Math.max(0, neededNow, neededSoon);
}

/**
 * While a release moves, the controller may remove the stable pods above their floor at any time.
 */
function countStableAtRisk(release: Release, pods: readonly TargetPod[]): number {
  if (release.stage !== 'open') return 0;
  return Math.max(0, countAvailable(pods, release.from) - floorOf(release));
}

/**
 * A cap has the role `candidate`, or `refused` if the set's template is on its way out. An
 * older set that goes to zero needs no cap, because the controller never grows it again.
 */
function boundOf(
  { template, stage, triedWith }: Release,
  set: Template,
  cap: number,
): Bound | null {
  if (set !== template) return cap > 0 ? { role: 'refused', pods: cap } : null;
  const hasFailed = stage !== 'open' && triedWith !== null;
  return { role: hasFailed ? 'refused' : 'candidate', pods: cap };
}

function countAvailable(pods: readonly TargetPod[], set: Template): number {
  const available = pods.filter((pod) => pod.template === set.name && isFullyReady(pod));
  return Math.min(sizeOf(set), available.length);
}

function findStarting(pods: readonly TargetPod[], set: Template): readonly TargetPod[] {
  const own = pods.filter(({ template }) => template === set.name);
  return own.filter((pod) => !pod.ready && pod.pin?.trouble === null && !hasLostReadiness(pod));
}
