/**
 * A StatefulSet or DaemonSet deletes its old pods as soon as it has a new template. To hold it to
 * the waves, the webhook refuses those deletes. `unwanted` lists the pods that a controller would
 * delete.
 *
 * | Answer     | When                                       | The webhook                         |
 * | ---------- | ------------------------------------------ | ----------------------------------- |
 * | `allowed`  | a scale-down, or a template without waves  | lets the delete through             |
 * | `surplus`  | a DaemonSet's pod is on the wrong node     | allows one after we have recounted  |
 * | `deciding` | an edit may still follow the new template  | waits a moment for the final answer |
 * | `refused`  | the template needs waves, or a pod is away | refuses the delete                  |
 */

import type { Deletion, Millis, Plan, UnwantedPod } from '../../../lib/model/situation.ts';
import { byOwner, isDown, isServing, isSince, isYetToServe } from '../pods/index.ts';
import { hasTemplateFailed, isAwaitingEdit, isUnbounded } from '../releases/index.ts';
import type { View } from '../state/index.ts';

/** After this time, a new template no longer waits for a pod that is away. */
const AWAIT_PODS_MS: Millis = 60_000;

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
export function judgeDeletions(view: View, awaiting: Map<string, Millis>): Plan['deletions'] {
  const { unwanted = [], releases, rollout } = view;
  const releaseByOwner = new Map(releases.map((it) => [it.owner.name, it]));
  const judge = ({ owner, why }: UnwantedPod): Deletion => {
    if (why === 'misplaced') return 'surplus';
    const release = releaseByOwner.get(owner);
    const isHeldToWaves = release !== undefined && !isUnbounded(release, rollout);
    if (why === 'scaledDown') return 'allowed';
    if (!isHeldToWaves) return awaiting.has(owner) ? 'refused' : 'allowed';
    const mayEditFollow = release.stage === 'waiting' && isAwaitingEdit(release, view);
    return mayEditFollow ? 'deciding' : 'refused';
  };
  return new Map(unwanted.map((pod) => [pod.name, judge(pod)]));
}

/**
 * By workload: until when its controller must wait for a pod that is missing or starting. We may
 * have taken that pod just as the template came. The controller may have chosen its own pod before
 * that, and a Parallel StatefulSet ignores lower ordinals. A pod that is down is not awaited,
 * because the template may be its fix. Once a new pod serves, the controller sets the pace.
 */
export function findOwnersAwaitingPods(view: View): Map<string, Millis> {
  const podsOf = byOwner(view.situation.pods);
  const deleting = new Set(view.unwanted?.map(({ owner }) => owner));
  const untilByOwner = new Map<string, Millis>();
  for (const owner of view.workloads) {
    const [template] = owner.templates;
    if (template === undefined || !deleting.has(owner.name)) continue;
    const until = template.since + AWAIT_PODS_MS;
    const pods = podsOf(owner);
    const isPodMissing = owner.missing > 0 && owner.stuck === null;
    const isPodAway = isPodMissing || pods.some((pod) => isYetToServe(pod) && !isDown(pod, view));
    if (view.now >= until || !isPodAway) continue;
    const updated = pods.filter((pod) => pod.template === template.name && isServing(pod));
    const isUnderWay = updated.some(({ bornAt }) => isSince(bornAt, template.since));
    if (!isUnderWay) untilByOwner.set(owner.name, until);
  }
  return untilByOwner;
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
