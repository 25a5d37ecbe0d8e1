/**
 * Finds the workloads and pods that take part in a rollout. Where pods reload, all of them do.
 * Where they are replaced, a pod takes part only if the rollout changes its template, or a source
 * that it reads. A placeholder stands in for each pod that is yet to be created.
 */

import type { Owner, TargetPod } from '../../../lib/model/situation.ts';
import { currentRestart, isActive, type Snapshot } from '../state/index.ts';
import { isPinnedTo, missingPods } from '../pods/index.ts';
import { assignRoles } from './roles.ts';

/** Narrows the snapshot to the workloads and pods that take part, and gives each pod its role. */
export function selectParticipants(snapshot: Snapshot): Snapshot {
  return snapshot.driver.replacesPods ? selectForReplacement(snapshot) : selectForReload(snapshot);
}

function selectForReload(snapshot: Snapshot): Snapshot {
  const { rollout, releases, workloads } = snapshot;
  const hasUnhealthyPods = isActive(rollout) && rollout.unhealthy.length > 0;
  // Only a release or a pod that failed before the rollout needs roles. Skipping them saves time in
  // large fleets. Lost pods need no role here, because `startedPods` leaves them out.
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
    (owner) => releasing.has(owner.name) || hasOrExpectsPods(snapshot, owner),
  );

  // Only workloads whose pods the waves pick get placeholders. A release counts its share from the
  // replicas instead. A workload is unaffected if none of its pods takes part.
  const unaffected = ownerNames(pods).difference(ownerNames(participants));
  const inWaves = owners.filter(({ name }) => !releasing.has(name) && !unaffected.has(name));
  return { ...snapshot, owners, pods: [...participants, ...missingPods(inWaves, now)] };
}

function releasingOwnerNames({ releases }: Snapshot): ReadonlySet<string | undefined> {
  return new Set(releases.filter(({ stage }) => stage === 'open').map(({ owner }) => owner.name));
}

function hasOrExpectsPods({ rollout }: Snapshot, { templates, stuck }: Owner): boolean {
  // A workload with OnDelete or a partition lists no templates, and is assumed to have pods.
  const hasPods = templates.length === 0 || templates.some((it) => it.hasPods);
  // A workload whose only pod is being replaced has none for a moment. Its next pod needs a slot.
  const canCreatePods = stuck === null;
  return hasPods || (isActive(rollout) && canCreatePods);
}

/** The rollout changes a source that the pod reads, or it is a restart that concerns the pod. */
function isAffected({ rollout, candidate, stable }: Snapshot, pod: TargetPod): boolean {
  const restart = currentRestart(rollout);
  if (restart !== null) return restart.concerns(pod);
  const readsSameInBoth = isPinnedTo(pod, candidate) && isPinnedTo(pod, stable);
  return !readsSameInBoth;
}

function ownerNames(pods: readonly TargetPod[]): ReadonlySet<string | undefined> {
  return new Set(pods.map(({ owner }) => owner));
}
