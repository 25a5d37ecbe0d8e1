/** A "successor" is the pod that a ReplicaSet creates after we have detached one of its pods. */

import type { Owner, TargetPod } from '../../../lib/model/situation.ts';
import type { Snapshot } from '../snapshot.ts';
import { isYetToServe } from './pod-health.ts';

/**
 * The youngest pods are the successors of the detached ones. This order needs only the API server's
 * clock. If the cluster's clocks are behind ours, a successor seems older than the rollout.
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
