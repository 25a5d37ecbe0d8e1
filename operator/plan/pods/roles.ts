/**
 * Says how each pod takes part in the rollout. Most pods have no role: the waves pick them, and
 * they are done when they run the candidate's content. The others have one of these roles:
 * - `released`: the pod has the whole candidate, both its content and its new template.
 * - `stable`: the pod stays on stable, or goes back to it.
 * - `ignored`: the pod is about to be removed, or its failure says nothing.
 *
 * Roles come from the release (the new pod template) of the pod's workload:
 *
 * | Stage   | The pod has                   | Deployment | StatefulSet, DaemonSet             |
 * | ------- | ----------------------------- | ---------- | ---------------------------------- |
 * | waiting | the stable template           | no role    | no role                            |
 * | waiting | another template              | ignored    | no role                            |
 * | open    | new template, new content     | released   | released                           |
 * | open    | new template, old content     | ignored    | ignored                            |
 * | open    | the stable template           | stable     | stable if it reloads, else ignored |
 * | passed  | old template, outdated config | ignored    | ignored                            |
 *
 * Two rules override the table. A pod that fails with and without the candidate leaves the waves:
 * see uncured.ts. So does a pod whose node is lost: see lost.ts.
 *
 * `isBehind` marks a pod that lacks the candidate's template or pin, whatever content it has.
 */

import type { Revision, TargetPod } from '../../../lib/model/situation.ts';
import { currentRestart } from '../causes.ts';
import { isUnbounded } from '../releases/find-releases.ts';
import { pendingEdit, type Release, type Snapshot } from '../snapshot.ts';
import { isFailing } from './pod-health.ts';
import { isPinnedTo, runsCandidate, runsStable } from './pod-revision.ts';
import { bootsFromSidecar, reportsDeadline } from './sidecar-reports.ts';
import { isSince, reloadsInPlace } from './state.ts';
import { excuseUncuredPod, isUncured } from './uncured.ts';

/** Stands for any revision that is neither stable nor the candidate. */
const OTHER_REVISION = 'other';

export function assignRoles(snapshot: Snapshot): readonly TargetPod[] {
  const releaseByOwner = new Map(snapshot.releases.map((it) => [it.owner.name, it]));
  return snapshot.pods.map((observed) => {
    const release = releaseByOwner.get(observed.owner ?? '');
    const pod = withPinnedRevision(snapshot, observed);
    if (pod.isLost) return { ...pod, role: 'ignored' };
    const placed = release === undefined ? pod : placeInRelease(snapshot, pod, release);
    const marked = markIfContentStays(snapshot, placed, release);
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

function placeInRelease(snapshot: Snapshot, pod: TargetPod, release: Release): TargetPod {
  const { rollout } = snapshot;
  switch (release.stage) {
    case 'waiting':
      return isUnbounded(release, rollout) ? pod : placeInWaitingRelease(snapshot, pod, release);
    case 'open':
      return placeInOpenRelease(snapshot, pod, release);
    case 'passed':
      return placeInPassedRelease(snapshot, pod, release);
  }
}

/** The controller is about to remove an old pod, so that pod need not get stable. */
function placeInPassedRelease(
  snapshot: Snapshot,
  pod: TargetPod,
  { owner, template }: Release,
): TargetPod {
  const { candidate, stable } = snapshot;
  const revision = pod.running?.revision;
  if (pod.template === template.name || revision === stable) return pod;
  // But a StatefulSet waits for an unready pod, which may need stable to start or to recover.
  const needsStable = pod.phase === 'booting' || isFailing(pod, snapshot);
  if (owner.kind === 'StatefulSet' && needsStable) return pod;
  const isUndone = snapshot.quarantined.some(
    (it) => it.revision === revision && it.reason === 'ReleaseUndone',
  );
  const wouldGetStable = candidate === null || (isUndone && reloadsInPlace(pod));
  return wouldGetStable ? { ...pod, role: 'ignored' } : pod;
}

function placeInOpenRelease(
  snapshot: Snapshot,
  pod: TargetPod,
  { driver, template, from }: Release,
): TargetPod {
  const { candidate, stable, rollout, now } = snapshot;
  const isNew = pod.template === template.name;
  const isUnreported = bootsFromSidecar(pod) && pod.pin?.on === null;
  // A sidecar that starts in this rollout gets the content of its template.
  const startsInRollout =
    pod.pin?.sidecar === 'starting' || isSince(pod.bornAt, rollout.startedAt ?? 0);
  const hasContent = (isUnreported && startsInRollout) || runsCandidate(pod, snapshot);
  if (isNew && hasContent) return { ...countAs(pod, candidate), role: 'released' };
  // A sidecar from before this rollout may have an earlier candidate, so the wave awaits its report.
  if (isNew && isUnreported && now < reportsDeadline(snapshot))
    return { ...countAs(pod, candidate), role: 'released', link: { kind: 'unreported' } };

  // Pods of the old template go back to stable, unless their successors would have the new
  // template.
  const canReloadBack = !isNew && reloadsInPlace(pod);
  const goesBack = driver.keepsOldTemplate ? pod.template === from.name : canReloadBack;
  const counted = isPinnedTo(pod, stable) ? countAs(pod, stable) : pod;
  return { ...counted, role: goesBack ? 'stable' : 'ignored', isBehind: true };
}

function placeInWaitingRelease(
  snapshot: Snapshot,
  pod: TargetPod,
  { driver, template, from, isSameSpec }: Release,
): TargetPod {
  if (driver.keepsOldTemplate) {
    // All other ReplicaSets are being scaled down. Their pods are not on the stable target.
    return pod.template === from.name ? pod : { ...countAs(pod, OTHER_REVISION), role: 'ignored' };
  }
  // A StatefulSet or DaemonSet creates each successor from the waiting template. So a pod is
  // blocked from being replaced if that would change its spec.
  const keepsItsSpec = pod.template === template.name || isSameSpec;
  // The failing canary of an earlier template has nothing to lose, unless an edit comes next.
  const isFailedCanary =
    pod.template !== from.name && !runsStable(pod, snapshot) && isFailing(pod, snapshot);
  const mayTryStable = isFailedCanary && pendingEdit(snapshot) === null;
  if (pod.pin === undefined || keepsItsSpec || mayTryStable) return pod;
  const blocked = `it would come back on ${template.name}, a template that has not passed`;
  return { ...pod, pin: { ...pod.pin, blocked } };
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
  const isTemplateAlone = candidate !== null && candidate === stable;
  const isOfOtherWorkload = isTemplateAlone && release?.stage !== 'open';
  return isOfOtherWorkload ? { ...pod, role: pod.role ?? 'stable', isBehind: true } : pod;
}

/** Makes the rest of the planner treat the pod as running that revision. */
function countAs(pod: TargetPod, revision: Revision | null): TargetPod {
  return { ...pod, running: pod.running && { ...pod.running, revision } };
}
