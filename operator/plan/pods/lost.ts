/**
 * A pod is "lost" if its node does not answer. It is in no wave and is no evidence, but it counts as
 * unavailable. If the node returns, the pod catches up like any other.
 */

import type {
  Failure,
  Millis,
  Owner,
  Replacement,
  TargetPod,
} from '../../../lib/model/situation.ts';
import { causeOf } from '../causes.ts';
import { lastFailure } from '../rollout.ts';
import type { Snapshot } from '../snapshot.ts';
import { appendToMessage } from './evidence.ts';
import { mustRunAlone } from './serving.ts';
import { byOwner, isSince } from './state.ts';

/** By default, Kubernetes notices a dead node after 50 s, and looks every 5 s. */
const NOTICE_MS: Millis = 60_000;

/** A rollout deletes the lost pods of a Deployment, as a rolling update does. */
export function deleteLostPods({ pods, owners, candidate }: Snapshot): readonly Replacement[] {
  if (candidate === null || !pods.some(({ isLost }) => isLost)) return [];
  const podsOf = byOwner(pods);
  return owners
    .filter((owner) => mayGiveUpPods(owner, podsOf(owner)))
    .flatMap(podsOf)
    .filter(({ isLost, managed, pin }) => isLost && managed && pin?.blocked === null)
    .map(({ uid, name }) => ({ uid, pod: name, way: 'delete' }));
}

/** A lost pod may still run. If no pod is Ready, the control plane may be the one that is cut off. */
function mayGiveUpPods(owner: Owner, pods: readonly TargetPod[]): boolean {
  const rolls = owner.kind === 'Deployment' && owner.ownPace !== 'Recreate';
  return rolls && !mustRunAlone(owner) && pods.some(({ ready }) => ready);
}

/** The last failure, if it was the silence of pods, and a node has turned out to be lost since. */
export function findLostNodeFailure(snapshot: Snapshot): Failure | null {
  const { rollout, workloads } = snapshot;
  const failure = lastFailure(snapshot);
  if (failure === undefined || causeOf(rollout).isLastTry) return null;
  if (failure.reason !== 'MemberLost' && failure.reason !== 'GateFailed') return null;

  const wasLostThen = ({ lastLossAt = 0 }: Owner) =>
    isSince(lastLossAt, failure.at) && lastLossAt <= failure.at + NOTICE_MS;
  return workloads.some(wasLostThen) ? appendToMessage(failure, 'but a node was lost') : null;
}

/** One message for each lost pod. */
export function sayLostPods({ pods }: Snapshot): readonly string[] {
  return pods
    .filter(({ isLost }) => isLost)
    .map(({ name }) => `the node of ${name} does not answer`);
}
