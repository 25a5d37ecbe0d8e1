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
  const { driver, rollout, releases, workloads, now } = snapshot;
  const hasUnhealthyPods = isActive(rollout) && rollout.unhealthy.length > 0;
  // A shortcut for large fleets that reload. Lost pods need no role: `startedPods` leaves them out.
  const needsRoles = driver.replacesPods || releases.length > 0 || hasUnhealthyPods;
  if (!needsRoles) return snapshot;

  const open = releases.filter(({ stage }) => stage === 'open');
  const releasing = new Set<string | undefined>(open.map(({ owner }) => owner.name));
  const owners = workloads.filter(
    (owner) => releasing.has(owner.name) || hasPodsToReplace(snapshot, owner),
  );
  const pods = assignRoles(snapshot);
  if (!driver.replacesPods) return { ...snapshot, owners, pods };

  const affected = pods.filter((pod) => releasing.has(pod.owner) || isAffected(snapshot, pod));
  // If the candidate changes nothing for any pod, they all take part, and are on it already.
  const participants = affected.length > 0 || open.length > 0 ? affected : pods;
  // Placeholders are for the waves' own pods. A release counts its share from the replicas, and an
  // unaffected workload has no share. Both stay in `owners`, since they may have detached pods.
  const leftOut = ownerNames(pods).difference(ownerNames(participants));
  const inWaves = owners.filter(({ name }) => !releasing.has(name) && !leftOut.has(name));
  return { ...snapshot, owners, pods: [...participants, ...missingPods(inWaves, now)] };
}

function hasPodsToReplace({ driver, rollout }: Snapshot, { templates, stuck }: Owner): boolean {
  if (!driver.replacesPods) return false;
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
