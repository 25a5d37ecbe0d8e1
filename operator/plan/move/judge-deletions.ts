/**
 * A StatefulSet or DaemonSet deletes its old pods as soon as it has a new template. To hold it to
 * the waves, the webhook refuses those deletes. `unwanted` lists the pods that a controller would
 * delete.
 *
 * | Answer     | When                                      | The webhook                         |
 * | ---------- | ----------------------------------------- | ----------------------------------- |
 * | `allowed`  | a scale-down, or a template without waves | lets the delete through             |
 * | `surplus`  | a DaemonSet's pod is on the wrong node    | allows one after we have recounted  |
 * | `deciding` | an edit may still follow the new template | waits a moment for the final answer |
 * | `refused`  | the template needs its waves              | refuses the delete                  |
 */

import type { Deletion, Plan, UnwantedPod } from '../../../lib/model/situation.ts';
import { hasTemplateFailed, isAwaitingEdit, isUnbounded } from '../releases/index.ts';
import type { View } from '../state/index.ts';

type PodPlacement = {
  /** The DaemonSet's selectors do not match the pod's node. */
  readonly isOnWrongNode: boolean;
  /** The workload has pods on more nodes than it wants. */
  readonly hasTooManyNodes: boolean;
  /** The pod's ordinal is outside the StatefulSet's range. */
  readonly isScaledDown: boolean;
  readonly hasOldTemplate: boolean;
};

/** Why a controller would delete the pod, or null. The reconcile asks while it lists the pods. */
export function whyUnwanted(pod: PodPlacement): UnwantedPod['why'] | null {
  // The count alone is not enough: a DaemonSet does not count a node with a NoSchedule taint, but
  // keeps its pod there. So the node's labels must have stopped matching, too.
  if (pod.isOnWrongNode && pod.hasTooManyNodes) return 'misplaced';
  if (pod.isScaledDown) return 'scaledDown';
  return pod.hasOldTemplate ? 'outdated' : null;
}

/** Says which pods a StatefulSet or DaemonSet may delete. The webhook refuses the other deletes. */
export function judgeDeletions(view: View): Plan['deletions'] {
  const { unwanted = [], releases, rollout } = view;
  const releaseByOwner = new Map(releases.map((it) => [it.owner.name, it]));
  const judge = ({ owner, why }: UnwantedPod): Deletion => {
    if (why === 'misplaced') return 'surplus';
    const release = releaseByOwner.get(owner);
    const isHeldToWaves = release !== undefined && !isUnbounded(release, rollout);
    if (why === 'scaledDown' || !isHeldToWaves) return 'allowed';
    const mayEditFollow = release.stage === 'waiting' && isAwaitingEdit(release, view);
    return mayEditFollow ? 'deciding' : 'refused';
  };
  return new Map(unwanted.map((pod) => [pod.name, judge(pod)]));
}

/**
 * The old pods of each StatefulSet or DaemonSet whose newest template has failed. They are
 * "shielded": the API server refuses their deletion even while our webhook is down.
 */
export function findShielded({ unwanted = [], releases, rollout }: View): Plan['shielded'] {
  const failed = releases.filter((it) => hasTemplateFailed(it) && !isUnbounded(it, rollout));
  const owners = new Set(failed.map(({ owner }) => owner.name));
  const pods = unwanted.filter(({ owner, why }) => why === 'outdated' && owners.has(owner));
  return new Set(pods.map(({ name }) => name));
}
