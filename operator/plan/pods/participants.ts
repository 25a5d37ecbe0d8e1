/**
 * Finds the workloads and pods that take part in a rollout. Where pods reload, all of them do.
 * Where they are replaced, a pod takes part only if the rollout changes its template, or a source
 * that it reads. A placeholder stands in for each pod that is yet to be created.
 */

import type { Owner, TargetPod } from '../../../lib/model/situation.ts';
import { currentRestart } from '../causes.ts';
import { isActive } from '../rollout.ts';
import type { Snapshot } from '../snapshot.ts';
import { missingPods } from './missing.ts';
import { isPinnedTo } from './pod-revision.ts';
import { assignRoles } from './roles.ts';

/** Narrows the snapshot to the workloads and pods that take part, and gives each pod its role. */
export function selectParticipants(snapshot: Snapshot): Snapshot {
  return snapshot.driver.replacesPods ? selectForReplacement(snapshot) : selectForReload(snapshot);
}

function selectForReload(snapshot: Snapshot): Snapshot {
  const { rollout, releases, workloads } = snapshot;
  const hasUnhealthyPods = isActive(rollout) && rollout.unhealthy.length > 0;
  // A shortcut for large fleets. Lost pods need no role: `startedPods` leaves them out.
  const needsRoles = releases.length > 0 || hasUnhealthyPods;
  if (!needsRoles) return snapshot;

  // `owners` are the workloads whose pods are replaced, which only a release does here.
  const releasing = releasingOwnerNames(snapshot);
  const owners = workloads.filter(({ name }) => releasing.has(name));
  return { ...snapshot, owners, pods: assignRoles(snapshot) };
}

function selectForReplacement(snapshot: Snapshot): Snapshot {
  const { workloads, now } = snapshot;
  const releasing = releasingOwnerNames(snapshot);
  const pods = assignRoles(snapshot);
  const affected = pods.filter((pod) => releasing.has(pod.owner) || isAffected(snapshot, pod));
  // If the candidate changes nothing for any pod, they all take part, and are on it already.
  const changesNothing = affected.length === 0 && releasing.size === 0;
  const participants = changesNothing ? pods : affected;

  // Even an unaffected workload stays in `owners`, because it may have detached pods.
  const owners = workloads.filter(
    (owner) => releasing.has(owner.name) || hasPodsToReplace(snapshot, owner),
  );

  // Placeholders keep a wave's share the same. A release needs none, because it counts its share
  // from the replicas. An unaffected workload has no share.
  const unaffected = ownerNames(pods).difference(ownerNames(participants));
  const inWaves = owners.filter(({ name }) => !releasing.has(name) && !unaffected.has(name));
  return { ...snapshot, owners, pods: [...participants, ...missingPods(inWaves, now)] };
}

function releasingOwnerNames({ releases }: Snapshot): ReadonlySet<string | undefined> {
  return new Set(releases.filter(({ stage }) => stage === 'open').map(({ owner }) => owner.name));
}

function hasPodsToReplace({ rollout }: Snapshot, { templates, stuck }: Owner): boolean {
  // A workload that a person updates pod by pod, as with OnDelete, lists no templates.
  const hasPods = templates.length === 0 || templates.some((it) => it.hasPods);
  // A workload whose only pod is being replaced has none for a moment. Its next pod needs a slot.
  return hasPods || (isActive(rollout) && stuck === null);
}

/** False if the candidate differs from stable only in sources that the pod does not read. */
function isAffected({ rollout, candidate, stable }: Snapshot, pod: TargetPod): boolean {
  const restart = currentRestart(rollout);
  if (restart !== null) return restart.concerns(pod);
  return !(isPinnedTo(pod, candidate) && isPinnedTo(pod, stable));
}

function ownerNames(pods: readonly TargetPod[]): ReadonlySet<string | undefined> {
  return new Set(pods.map(({ owner }) => owner));
}
