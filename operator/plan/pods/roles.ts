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
 * - `managed`, for the new pods of a policy that leaves.
 * - `running`, for a pod that has no sidecar to report it.
 * - `isBehind`, for a pod that lacks the candidate's template or pin, whatever content it has.
 */

import type { TargetPod } from '../../../lib/model/situation.ts';
import { currentRestart } from '../causes.ts';
import type { Release, Snapshot } from '../snapshot.ts';
import { isPinnedTo } from './pod-revision.ts';
import { OTHER_REVISION, withReleaseRole } from './release-roles.ts';
import { excuseUncuredPod, isUncured } from './uncured.ts';

export function assignRoles(snapshot: Snapshot): readonly TargetPod[] {
  const releaseByOwner = new Map(snapshot.releases.map((it) => [it.owner.name, it]));
  return snapshot.pods.map((observed) => {
    const release = releaseByOwner.get(observed.owner ?? '');
    const pod = withPinnedRevision(snapshot, observed);
    if (pod.isLost) return { ...pod, role: 'ignored' };
    const withRole = release === undefined ? pod : withReleaseRole(snapshot, pod, release);
    const marked = markIfContentStays(snapshot, withRole, release);
    return isUncured(snapshot, marked) ? excuseUncuredPod(snapshot, marked, release) : marked;
  });
}

/** A pinned pod has no sidecar to report its revision, so `running` comes from its pin. */
function withPinnedRevision({ candidate, stable }: Snapshot, pod: TargetPod): TargetPod {
  const { pin, bornAt } = pod;
  if (pin === undefined) return pod;
  // A pin fits several revisions if they differ only in sources that the pod does not read.
  const inUse = [candidate, stable].find((revision) => isPinnedTo(pod, revision));
  // A pod with unknown content counts as running stable, so a wave replaces it like the others.
  const revision = pin.on === null ? stable : (inUse ?? pin.on[0] ?? OTHER_REVISION);
  return { ...pod, running: { revision, at: bornAt, proof: 'Booted' } };
}

/**
 * A restart, or a template without an edit, keeps the content. All pods would look done, so this
 * marks those that are not.
 */
function markIfContentStays(
  snapshot: Snapshot,
  pod: TargetPod,
  release: Release | undefined,
): TargetPod {
  const { rollout, candidate, stable, isLeaving = false } = snapshot;
  const restart = currentRestart(rollout);
  if (restart !== null) {
    // With `mode: Leave`, new pods are unmanaged on purpose. They still have to be judged.
    return { ...pod, isBehind: restart.isBehind(pod), managed: pod.managed || isLeaving };
  }
  // Stable and the candidate have the same content, so the pods of other workloads would pass for
  // canaries. They stay on stable, and count as lacking the template.
  const isTemplateAlone = candidate !== null && candidate === stable;
  const isOfOtherWorkload = isTemplateAlone && release?.stage !== 'open';
  return isOfOtherWorkload ? { ...pod, role: pod.role ?? 'stable', isBehind: true } : pod;
}
