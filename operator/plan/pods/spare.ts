/**
 * A workload of one replica that can run twice keeps its old pod through the bakes of an edit. This
 * "spare" is a detached pod. Gates compare the canary with it, and it serves during a rollback.
 */

import type { TargetPod } from '../../../lib/model/pod.ts';
import type { Uid } from '../../../lib/model/policy.ts';
import type { Owner } from '../../../lib/model/situation.ts';
import type { Snapshot } from '../snapshot.ts';
import { servingDetached } from './state.ts';

/** Undefined if the workload has no spare, or if another pod serves on stable by now. */
export function findSpare(snapshot: Snapshot, owner: Owner): Uid | undefined {
  const { stable, pods, releases } = snapshot;
  const { name, wanted, canRunTwice, detached } = owner;
  if (wanted !== 1 || !canRunTwice || detached.length !== 1) return undefined;
  // A release keeps its spare in the old ReplicaSet.
  if (releases.some((it) => it.owner.name === name)) return undefined;

  const servesStable = (pod: TargetPod) =>
    pod.owner === name && pod.ready && pod.running?.revision === stable;
  if (pods.some(servesStable)) return undefined;

  const [oldPod] = servingDetached(snapshot, owner);
  // The spare must be known to run stable. A pod without a pin may have read the edit, too.
  if (oldPod === undefined || oldPod.isUnpinned) return undefined;
  return oldPod.on.includes(stable ?? '') ? oldPod.uid : undefined;
}

export function listSpares(snapshot: Snapshot): readonly Uid[] {
  return snapshot.owners.flatMap((owner) => findSpare(snapshot, owner) ?? []);
}

/** One replica may be a database, so its pods overlap no longer than Kubernetes would let them. */
export function mustRunAlone({ wanted, canRunTwice }: Owner): boolean {
  return wanted === 1 && canRunTwice !== true;
}
