/**
 * Says how each pod takes part in the rollout. Most pods have no role: the waves pick them, and
 * they are done when they run the candidate's content. The others have one of these roles:
 * - `released`: the pod has the whole candidate, both its content and its new template.
 * - `stable`: the pod stays on stable, or goes back to it.
 * - `ignored`: the pod is about to be removed, or its failure says nothing.
 *
 * Most roles come from a new pod template: see release-roles.ts. A pod also leaves the waves if it
 * fails with and without the candidate (uncured.ts), or if its node is lost (lost.ts).
 *
 * The pods are copies, and `view.situation.pods` keeps the originals. Three more fields may change:
 * - `managed`, for the new pods of a policy with `mode: Leave`.
 * - `running`, for a pod that has no sidecar to report it.
 * - `isBehind`, for a pod that lacks the candidate's template or pin, whatever content it has.
 */

import type { Revision, TargetPod } from '../../../lib/model/situation.ts';
import { currentRestart, type Release, type Snapshot } from '../state/index.ts';
import { isPinnedTo } from '../pods/index.ts';
import { OTHER_REVISION, withReleaseRole } from '../releases/index.ts';
import { excuseUncuredPod, isUncured } from './uncured.ts';

export function assignRoles(snapshot: Snapshot): readonly TargetPod[] {
  const releaseByOwner = new Map(snapshot.releases.map((it) => [it.owner.name, it]));
  return snapshot.pods.map((observed) => {
    const release = releaseByOwner.get(observed.owner ?? '');
    const pod = withPinnedRevision(snapshot, observed);
    if (pod.isLost) return { ...pod, role: 'ignored' };
    const withRole = release === undefined ? pod : withReleaseRole(snapshot, pod, release);
    const marked = markIfBehind(snapshot, withRole, release);
    return isUncured(snapshot, marked) ? excuseUncuredPod(snapshot, marked, release) : marked;
  });
}

/** A pinned pod has no sidecar to report its revision, so `running` comes from its pin. */
function withPinnedRevision({ candidate, stable }: Snapshot, pod: TargetPod): TargetPod {
  const { pin, bornAt } = pod;
  if (pin === undefined) return pod;
  // The proof `Booted` says that the app had the revision from its start, without a reload.
  const withRevision = (revision: Revision | null): TargetPod => ({
    ...pod,
    running: { revision, at: bornAt, proof: 'Booted' },
  });
  const matchingRevisions = pin.on;
  // A pod with unknown content counts as running stable, so a wave replaces it like the others.
  if (matchingRevisions === null) return withRevision(stable);
  // A pin matches several revisions if they differ only in sources that the pod does not read.
  const candidateOrStable = [candidate, stable].find((revision) => isPinnedTo(pod, revision));
  return withRevision(candidateOrStable ?? matchingRevisions[0] ?? OTHER_REVISION);
}

/**
 * In a restart, or a release without an edit, the candidate has the same content as stable. By
 * content alone, every pod would look done. So `isBehind` marks the pods that are not done.
 */
function markIfBehind(snapshot: Snapshot, pod: TargetPod, release: Release | undefined): TargetPod {
  const { rollout, candidate, stable, isLeaving = false } = snapshot;
  const restart = currentRestart(rollout);
  if (restart !== null) {
    // With `mode: Leave`, new pods are unmanaged on purpose. They still have to be judged.
    return { ...pod, isBehind: restart.isBehind(pod), managed: pod.managed || isLeaving };
  }
  // In a release without an edit, the pods of other workloads must not count as canaries.
  const isReleaseWithoutEdit = candidate !== null && candidate === stable;
  const hasOpenRelease = release?.stage === 'open';
  if (isReleaseWithoutEdit && !hasOpenRelease)
    return { ...pod, role: pod.role ?? 'stable', isBehind: true };
  return pod;
}
