/**
 * Counts how many pods of a workload may have its new template. The "reach" is the open wave's
 * share: 5 for a wave of 50% and 10 replicas. Fewer may be "allowed" for now: one until the first
 * is Ready, and no further ones during a hold. A pod is "released" when it has both the new
 * template and the candidate's content.
 */

import type { TargetPod } from '../../../lib/model/situation.ts';
import { currentHold } from '../holds/index.ts';
import {
  countReached,
  servingDetached,
  unreportedPods,
  wasEverReady,
  wasRemovedWithCandidate,
} from '../pods/index.ts';
import { isUnbounded, openReleases } from '../releases/index.ts';
import {
  hasPassedWave,
  isActive,
  isInProvedLastWave,
  type Release,
  type Snapshot,
} from '../state/index.ts';

/**
 * How many pods of the workload the open wave reaches. Workloads whose templates change together
 * each have their own share. An unbounded release has no waves, so it reaches all pods.
 */
function reachOfRelease({ rollout }: Snapshot, release: Release): number {
  const upTo = rollout.waves.at(-1)?.upTo ?? 0;
  return countReached(isUnbounded(release, rollout) ? '100%' : upTo, release.owner.wanted);
}

export function releasedPods({ pods }: Snapshot, { owner }: Release): readonly TargetPod[] {
  return pods.filter((pod) => pod.role === 'released' && pod.owner === owner.name);
}

/** How many pods the open releases still lack in this wave. */
export function countUnreleased(snapshot: Snapshot): number {
  return openReleases(snapshot)
    .map((it) => reachOfRelease(snapshot, it) - releasedPods(snapshot, it).length)
    .reduce((sum, lacking) => sum + Math.max(0, lacking), 0);
}

/** How many pods of the workload may be released now. This is at most the wave's reach. */
export function allowedInRelease(snapshot: Snapshot, release: Release): number {
  const { rollout } = snapshot;
  const reach = reachOfRelease(snapshot, release);
  if (isUnbounded(release, rollout) || hasLeftOldTemplate(snapshot, release)) return reach;
  const released = releasedPods(snapshot, release);
  // Pods that have not reported to a new leader may have the candidate, so we cannot count yet.
  const mustNotGrow = currentHold(snapshot) !== null || unreportedPods(snapshot).length > 0;
  if (mustNotGrow) return Math.min(reach, released.length);
  // One pod goes first, until the new template has shown that it can become Ready.
  // After a promotion has forgiven failed pods, a later wave can pass with only failed pods.
  const hasForgiven = isActive(rollout) && rollout.forgiven > 0;
  const isProved = (hasPassedWave(rollout) && !hasForgiven) || released.some(wasEverReady);
  return isProved ? reach : Math.min(1, reach);
}

/**
 * The release has emptied a Deployment's old ReplicaSet, so a hold has no pod left to keep there.
 * It would only make a drain or a scale-up start old code, maybe after a migration.
 */
function hasLeftOldTemplate(
  { rollout }: Snapshot,
  { keepsOldTemplate, owner, from }: Release,
): boolean {
  if (!isActive(rollout) || rollout.failed !== null) return false;
  const reachesAllPods = isInProvedLastWave(rollout) || owner.wanted === 1;
  return keepsOldTemplate && from.size === 0 && reachesAllPods;
}

/**
 * Counts the pods of older templates that got the candidate before the new template came. They use
 * up slots of the wave until they are back on stable, or gone. A caller passes `pods` to leave
 * out those that it is about to replace.
 */
export function countOldCanaries(
  snapshot: Snapshot,
  { owner, keepsOldTemplate, template }: Release,
  pods: readonly TargetPod[] = snapshot.pods,
): number {
  const { candidate, stable } = snapshot;
  if (candidate === null || candidate === stable) return 0;
  const isOfOldSet = (pod: TargetPod) => keepsOldTemplate && pod.template !== template.name;
  const belongsOnStable = (pod: TargetPod) => pod.role === 'stable' || isOfOldSet(pod);
  const gotCandidate = ({ running, asked }: TargetPod) =>
    running?.revision === candidate || asked?.revision === candidate;
  const attached = pods.filter(
    (pod) => pod.owner === owner.name && belongsOnStable(pod) && gotCandidate(pod),
  );
  const detached = servingDetached(snapshot, owner).filter((pod) =>
    wasRemovedWithCandidate(pod, snapshot),
  );
  return attached.length + detached.length;
}
