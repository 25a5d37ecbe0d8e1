/**
 * Says how each pod takes part in the rollout. Most pods have no role: the waves pick them, and
 * they are done when they run the candidate's content. The others have one of these roles:
 * - `released`: the pod has the whole candidate, both its content and its new template.
 * - `stable`: the pod stays on stable, or goes back to it.
 * - `ignored`: the pod is about to be removed, or its failure says nothing.
 *
 * Most roles come from a new pod template: see release-roles.ts. A pod also leaves the waves if it
 * fails with and without the candidate (still-failing.ts), or if its node is lost (lost.ts).
 *
 * The pods are copies, and `view.situation.pods` keeps the originals. More fields may change:
 * - `managed`, for the new pods of a policy with `mode: Leave`.
 * - `running`, for a pod that has no sidecar to report it.
 * - `isBehind`, for a pod that lacks the candidate's template or pin, whatever content it has.
 * - `isOffTarget`, for a pod whose template belongs to neither target.
 *
 * Not every workload and pod takes part in a rollout. Where pods reload, all of them do.
 * Where they are replaced, a pod takes part only if the rollout changes its template, or a source
 * that it reads. A placeholder stands in for each pod that is yet to be created.
 */

import type { Owner, Revision, TargetPod } from '../../../lib/model/situation.ts';
import { isPinnedTo, missingPods, OTHER_REVISION } from '../pods/index.ts';
import { withReleaseRole } from '../releases/index.ts';
import { currentRestart, type Facts, isActive, type Release } from '../state/index.ts';
import { isStillFailing } from './still-failing.ts';

/** Selects the workloads and pods that take part, and gives each pod its role. */
export function selectParticipants(facts: Facts, releases: readonly Release[]) {
  const { rollout, situation, replacesPods, workloads, now } = facts;
  const hasUnhealthyPods = isActive(rollout) && rollout.unhealthy.length > 0;
  // Where pods reload, only a release or a pod that failed before the rollout needs roles. Skipping
  // them saves time in large workloads. Lost pods need none there: `startedPods` leaves them out.
  const needsRoles = replacesPods || releases.length > 0 || hasUnhealthyPods;
  const pods = needsRoles ? assignRoles(facts, releases) : situation.pods;
  const open = releases.filter(({ stage }) => stage === 'open');
  const releasing = new Set<string | undefined>(open.map(({ owner }) => owner.name));
  // `owners` are the workloads whose pods are replaced. Where pods reload, only a release does so.
  if (!replacesPods) return { pods, owners: workloads.filter(({ name }) => releasing.has(name)) };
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

function hasOrExpectsPods({ rollout }: Facts, { templates, stuck }: Owner): boolean {
  // A workload with OnDelete or a partition lists no templates, and is assumed to have pods.
  const hasPods = templates.length === 0 || templates.some((it) => it.hasPods);
  // A workload whose only pod is being replaced has none for a moment. Its next pod needs a slot.
  const canCreatePods = stuck === null;
  return hasPods || (isActive(rollout) && canCreatePods);
}

/** The rollout changes a source that the pod reads, or it is a restart that concerns the pod. */
function isAffected({ rollout, candidate, stable }: Facts, pod: TargetPod): boolean {
  if (currentRestart(rollout) !== null) return pod.managed || rollout.startedBy?.kind === 'Leave';
  const readsSameInBoth = isPinnedTo(pod, candidate) && isPinnedTo(pod, stable);
  return !readsSameInBoth;
}

function ownerNames(pods: readonly TargetPod[]): ReadonlySet<string | undefined> {
  return new Set(pods.map(({ owner }) => owner));
}

function assignRoles(facts: Facts, releases: readonly Release[]): readonly TargetPod[] {
  const releaseByOwner = new Map(releases.map((it) => [it.owner.name, it]));
  const findRelease = ({ owner }: TargetPod) => releaseByOwner.get(owner ?? '');
  const pods = facts.situation.pods.map((pod) => assignRole(facts, pod, findRelease(pod)));
  // Whether a pod fails on the candidate depends on its role, so still failing pods are found last.
  const snapshot = { ...facts, releases, pods, owners: [] };
  return pods.map((pod) => {
    if (pod.isLost || !isStillFailing(snapshot, pod)) return pod;
    // The pod goes back to stable. In a restart or an open release it is left alone instead,
    // because its successor would be just the same.
    const isLeftAlone =
      currentRestart(facts.rollout) !== null || findRelease(pod)?.stage === 'open';
    return { ...pod, role: isLeftAlone ? 'ignored' : 'stable', isStillFailing: true };
  });
}

function assignRole(facts: Facts, observed: TargetPod, release: Release | undefined): TargetPod {
  const pod = withPinnedRevision(facts, observed);
  if (pod.isLost) return { ...pod, role: 'ignored' };
  const withRole = release === undefined ? pod : withReleaseRole(facts, pod, release);
  // A pin may fit both stable and the candidate. The pod's role then says which one it runs.
  const settled = withRole.role === undefined ? withRole : withPinnedRevision(facts, withRole);
  return markIfBehind(facts, settled, release);
}

/** A pinned pod has no sidecar to report its revision, so `running` comes from its pin. */
function withPinnedRevision({ candidate, stable }: Facts, pod: TargetPod): TargetPod {
  const { pin, bornAt } = pod;
  if (pin === undefined) return pod;
  // The proof `Booted` says that the app had the revision from its start, without a reload.
  const withRevision = (revision: Revision | null): TargetPod => ({
    ...pod,
    running: { revision, at: bornAt, proof: 'Booted' },
  });
  const matchingRevisions = pin.on;
  // A pod with unknown content counts as running stable, so a wave replaces it like the others.
  // But a pod that a release has created gets the candidate.
  if (matchingRevisions === null) return withRevision(pod.role === 'released' ? candidate : stable);
  // A pin matches several revisions if they differ only in sources that the pod does not read.
  const preferred = pod.isBehind ? [stable, candidate] : [candidate, stable];
  const candidateOrStable = preferred.find((revision) => isPinnedTo(pod, revision));
  return withRevision(candidateOrStable ?? matchingRevisions[0] ?? OTHER_REVISION);
}

/**
 * In a restart, or a release without an edit, the candidate has the same content as stable. By
 * content alone, every pod would look done. So `isBehind` marks the pods that are not done.
 */
function markIfBehind(facts: Facts, pod: TargetPod, release: Release | undefined): TargetPod {
  const { rollout, candidate, stable, isLeaving = false } = facts;
  const restart = currentRestart(rollout);
  if (restart !== null) {
    // With `mode: Leave`, new pods are unmanaged on purpose. They still have to be judged.
    return { ...pod, isBehind: restart.isBehind(pod, stable), managed: pod.managed || isLeaving };
  }
  // In a release without an edit, the pods of other workloads must not count as canaries.
  const isReleaseWithoutEdit = candidate !== null && candidate === stable;
  const hasOpenRelease = release?.stage === 'open';
  if (isReleaseWithoutEdit && !hasOpenRelease)
    return { ...pod, role: pod.role ?? 'stable', isBehind: true };
  return pod;
}
