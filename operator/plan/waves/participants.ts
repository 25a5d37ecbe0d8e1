/**
 * Finds the workloads and pods that take part in a rollout. Where pods reload, all of them do.
 * Where they are replaced, a pod takes part only if the rollout changes its template, or a source
 * that it reads. A placeholder stands in for each pod that is yet to be created.
 */

import type { Owner, TargetPod } from '../../../lib/model/situation.ts';
import { isPinnedTo, missingPods } from '../pods/index.ts';
import {
  currentRestart,
  type Facts,
  isActive,
  type Release,
  type Snapshot,
} from '../state/index.ts';
import { assignRoles } from './roles.ts';

type Participants = Pick<Snapshot, 'pods' | 'owners'>;

/** Selects the workloads and pods that take part, and gives each pod its role. */
export function selectParticipants(facts: Facts, releases: readonly Release[]): Participants {
  return facts.replacesPods
    ? selectForReplacement(facts, releases)
    : selectForReload(facts, releases);
}

function selectForReload(facts: Facts, releases: readonly Release[]): Participants {
  const { rollout, situation, workloads } = facts;
  const hasUnhealthyPods = isActive(rollout) && rollout.unhealthy.length > 0;
  // Only a release or a pod that failed before the rollout needs roles. Skipping them saves time in
  // large fleets. Lost pods need no role here, because `startedPods` leaves them out.
  const needsRoles = releases.length > 0 || hasUnhealthyPods;
  if (!needsRoles) return { owners: [], pods: situation.pods };

  // `owners` are the workloads whose pods are replaced, which only a release does here.
  const releasing = releasingOwnerNames(releases);
  const owners = workloads.filter(({ name }) => releasing.has(name));
  return { owners, pods: assignRoles(facts, releases) };
}

function selectForReplacement(facts: Facts, releases: readonly Release[]): Participants {
  const { workloads, now } = facts;
  const releasing = releasingOwnerNames(releases);
  const pods = assignRoles(facts, releases);
  const affected = pods.filter((pod) => releasing.has(pod.owner) || isAffected(facts, pod));
  // If the candidate changes nothing for any pod, they all take part, and are on it already.
  const changesNothing = affected.length === 0 && releasing.size === 0;
  const participants = changesNothing ? pods : affected;

  // Even an unaffected workload stays in `owners`, because it may have detached pods.
  const owners = workloads.filter(
    (owner) => releasing.has(owner.name) || hasOrExpectsPods(facts, owner),
  );

  // Only workloads whose pods the waves pick get placeholders. A release counts its share from the
  // replicas instead. A workload is unaffected if none of its pods takes part.
  const unaffected = ownerNames(pods).difference(ownerNames(participants));
  const inWaves = owners.filter(({ name }) => !releasing.has(name) && !unaffected.has(name));
  return { owners, pods: [...participants, ...missingPods(inWaves, now)] };
}

function releasingOwnerNames(releases: readonly Release[]): ReadonlySet<string | undefined> {
  return new Set(releases.filter(({ stage }) => stage === 'open').map(({ owner }) => owner.name));
}

function hasOrExpectsPods({ rollout }: Facts, { templates, stuck }: Owner): boolean {
  // A workload with OnDelete or a partition lists no templates, and is assumed to have pods.
  const hasPods = templates.length === 0 || templates.some((it) => it.hasPods);
  // A workload whose only pod is being replaced has none for a moment. Its next pod needs a slot.
  const canCreatePods = stuck === null;
  return hasPods || (isActive(rollout) && canCreatePods);
}

/** The rollout changes a source that the pod reads, or it is a restart that concerns the pod. */
function isAffected({ rollout, candidate, stable }: Facts, pod: TargetPod): boolean {
  const restart = currentRestart(rollout);
  if (restart !== null) return restart.concerns(pod);
  const readsSameInBoth = isPinnedTo(pod, candidate) && isPinnedTo(pod, stable);
  return !readsSameInBoth;
}

function ownerNames(pods: readonly TargetPod[]): ReadonlySet<string | undefined> {
  return new Set(pods.map(({ owner }) => owner));
}
