/**
 * A pod is "lost" if its node does not answer. It is in no wave and is no evidence, but it counts
 * as unavailable. If the node returns, the pod catches up like any other.
 */

import type {
  Failure,
  Millis,
  Owner,
  Replacement,
  TargetPod,
} from '../../../lib/model/situation.ts';
import { appendToMessage } from '../../../lib/model/words.ts';
import { byOwner, isYetToServe, mustRunAlone, runsCandidate } from '../pods/index.ts';
import { causeOf, lastFailure, type Snapshot } from '../state/index.ts';
import { toDeletion } from './limits.ts';

/** By default, Kubernetes notices a dead node after 50 s, and looks every 5 s. */
export const NOTICE_MS: Millis = 60_000;

/**
 * Lost pods are not deleted once this many nodes are lost. The edit itself may be bringing nodes
 * down, or the control plane may be cut off from them.
 */
const MANY_LOST_NODES = 3;

/** A rollout deletes the lost pods of a Deployment a few at a time, as a rolling update does. */
export function deleteLostPods(snapshot: Snapshot): readonly Replacement[] {
  const { pods, owners, rollout } = snapshot;
  const isMoving = rollout.kind === 'Rolling' || rollout.kind === 'Baking';
  if (!isMoving || !pods.some(({ isLost }) => isLost)) return [];
  const podsOf = byOwner(pods);
  return owners
    .filter((owner) => mayDeleteLostPods(owner, podsOf(owner)))
    .flatMap((owner) => nextLostPods(snapshot, owner, podsOf(owner)))
    .map(toDeletion);
}

/**
 * A lost pod may still be running, so it is deleted only if its successor may run beside it. The
 * loss must also look local: few nodes are lost, and some pod of the workload is Ready.
 */
function mayDeleteLostPods(owner: Owner, pods: readonly TargetPod[]): boolean {
  const { kind, ownPace, lostNodes = 0 } = owner;
  const isRollingUpdate = ownPace !== 'Recreate' && ownPace !== 'UnknownStrategy';
  const mayPodsOverlap = kind === 'Deployment' && isRollingUpdate && !mustRunAlone(owner);
  return mayPodsOverlap && lostNodes < MANY_LOST_NODES && pods.some(({ ready }) => ready);
}

/**
 * Lost canaries go first. Other lost pods go only while the wave is Rolling, because they use up
 * its `maxUnavailable`. With a surge of 3 and one pod still starting, two pods go now.
 */
function nextLostPods(snapshot: Snapshot, owner: Owner, pods: readonly TargetPod[]) {
  // Only pods that are replaced have a `pin`. A reload never deletes a pod.
  const lost = pods.filter(
    ({ isLost, managed, pin }) => isLost && managed && pin?.blocked === null,
  );
  const canaries = lost.filter((pod) => runsCandidate(pod, snapshot));
  const due = snapshot.rollout.kind === 'Rolling' ? [...canaries, ...lost] : canaries;
  const starting = owner.missing + pods.filter((pod) => !pod.isLost && isYetToServe(pod)).length;
  const atOnce = Math.max(1, owner.surge);
  return [...new Set(due)].slice(0, Math.max(0, atOnce - starting));
}

/**
 * Returns the rollout's failure if a node was lost at about the same time. A pod on a dead node
 * stops answering us and the gates before Kubernetes notices, so the edit may be blamed wrongly.
 * The edit then gets a second try, unless this was its last.
 */
export function findLostNodeFailure(snapshot: Snapshot): Failure | null {
  const { rollout, workloads } = snapshot;
  const failure = lastFailure(snapshot);
  if (failure === undefined || causeOf(rollout).isLastTry) return null;
  if (failure.reason !== 'PodLost' && failure.reason !== 'GateFailed') return null;

  const wasLostThen = ({ lastLossAt }: Owner) =>
    lastLossAt !== undefined && Math.abs(lastLossAt - failure.at) <= NOTICE_MS;
  return workloads.some(wasLostThen) ? appendToMessage(failure, 'but a node was lost') : null;
}

/** One message for each lost pod. */
export function sayLostPods({ pods }: Snapshot): readonly string[] {
  return pods
    .filter(({ isLost }) => isLost)
    .map(({ name }) => `the node of ${name} does not answer`);
}
