/**
 * A "successor" is the pod that a ReplicaSet creates after we have detached one of its pods.
 *
 * We do not track which pod succeeds which, so this file infers the successors from the pods' ages.
 * A rollback uses the result to tell which new pods it is still waiting for.
 */

import type { Owner, TargetPod } from '../../../lib/model/situation.ts';
import type { Snapshot } from '../state/index.ts';
import { isYetToServe } from './pod-health.ts';

/**
 * The successors that exist, and are yet to serve. Each detached pod gets one successor. With 3
 * detached pods and 1 pod still missing, 2 successors exist: the 2 youngest pods of the workload.
 *
 * The pods' ages are compared with each other, and not with the start of the rollout: if the
 * cluster's clocks are behind ours, a successor seems older than the rollout.
 */
export function findAwaitedSuccessors({ pods }: Snapshot, owner: Owner): readonly TargetPod[] {
  const createdCount = owner.detached.length - owner.missing;
  if (createdCount <= 0) return [];
  return pods
    .filter((pod) => pod.owner === owner.name)
    .toSorted((a, b) => b.bornAt - a.bornAt)
    .slice(0, createdCount)
    .filter(isYetToServe);
}
