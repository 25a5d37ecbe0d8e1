/**
 * Decides which revision a new pod starts on. A pod of a release gets the content of its template.
 * Any other pod gets the candidate only if the open wave has a free slot, and otherwise stable.
 *
 * A "slot" is the permission for one new pod to start on the candidate. A wave of 3 pods, of which
 * one is Ready on the candidate, has 2 slots left. The webhook hands them out as pods are created.
 *
 * This file counts the slots. A release has its own (new-release-pods.ts), and the pods of
 * `doAllStartOnCandidate` need none.
 */

import { isLastWave } from '../../../lib/model/progress.ts';
import { currentHold } from '../holds/index.ts';
import {
  isCrashing,
  isInWaves,
  runsStable,
  servingDetached,
  wasEverReady,
  wasRemovedWithCandidate,
} from '../pods/index.ts';
import { hasUnpassedRelease, isTriedOnFirstPods } from '../releases/index.ts';
import { currentRestart, isActive, type Snapshot, type View } from '../state/index.ts';
import { hasSlot, waveSize } from '../waves/index.ts';

/** How many more pods may start on the candidate. */
export function slotsLeft(view: View): number {
  const { pods, rollout } = view;
  if (!isActive(rollout) || currentHold(view) !== null || isStillFailingPodGoingBack(view))
    return 0;
  const pickedByWaves = pods.filter(isInWaves);
  const holders = pickedByWaves.filter((pod) => hasSlot(view, pod));
  const size = waveSize(view) - countDetachedCanaries(view);
  // However large a wave is, it has only one slot until a pod on the candidate has been Ready.
  const hasNoWaves = rollout.noWaves !== null;
  const mayFillWave = hasNoWaves || (holders.some(wasEverReady) && !isFirstCanaryCrashing(view));
  const allowed = mayFillWave ? size : Math.min(1, size);
  return Math.max(0, allowed - holders.length);
}

/**
 * The edit works in one workload, but another's first canary is crashing, and has no verdict yet.
 */
function isFirstCanaryCrashing(view: View): boolean {
  const canaries = view.answers.filter(({ pod }) => hasSlot(view, pod));
  const proved = new Set(canaries.flatMap(({ pod }) => (wasEverReady(pod) ? pod.owner : [])));
  return canaries.some(
    ({ pod, answer }) => answer.kind === 'awaited' && isCrashing(pod) && !proved.has(pod.owner),
  );
}

/**
 * A pod that is still failing has failed before the rollout, and on the candidate, too. It goes
 * back to stable, so its successor must get no slot.
 */
function isStillFailingPodGoingBack(view: View): boolean {
  const { pods, rollout } = view;
  // A restart leaves a still failing pod alone.
  if (currentRestart(rollout) !== null) return false;
  // A StatefulSet's pod comes back under its old name.
  const isBack = (name: string) => pods.some((pod) => pod.name === name && runsStable(pod, view));
  if (rollout.stillFailing.every(isBack)) return false;
  // In a Deployment, any unready pod may be the successor. So the slots wait until all are Ready.
  return pods.some(({ ready }) => !ready);
}

/**
 * A detached pod may have the candidate from an earlier rollout. It serves, so it counts in the
 * wave. The last wave has no limit to exceed.
 */
function countDetachedCanaries(view: View): number {
  const { owners, rollout } = view;
  if (isLastWave(rollout)) return 0;
  const detached = owners.flatMap((owner) => servingDetached(view, owner));
  return detached.filter((pod) => wasRemovedWithCandidate(pod, view)).length;
}

/**
 * Whether every new pod gets the candidate while a wave is open, without counting slots. That is so
 * if we never replace the pods (see next-start.ts), if the only replica is starting, or if the edit
 * came at zero replicas (see at-zero.ts).
 */
export function doAllStartOnCandidate(snapshot: Snapshot): boolean {
  const { harm, rollout, workloads, pods } = snapshot;
  const isNeverReplaced = harm !== undefined;
  // The pod of a single replica is the canary anyway. It may be unable to start on stable.
  const isOnlyPodStarting =
    workloads[0]?.wanted === 1 && pods.length === 1 && pods[0]?.phase === 'booting';
  if (!isNeverReplaced && !isOnlyPodStarting && !isTriedOnFirstPods(snapshot)) return false;

  const hasOpenWave = isActive(rollout) && rollout.kind !== 'Pending';
  // In a release, a pod's template decides its content: see new-release-pods.ts.
  return hasOpenWave && !hasUnpassedRelease(snapshot) && currentHold(snapshot) === null;
}
