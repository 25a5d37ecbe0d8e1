/**
 * A pod outside the wave usually reloads stable. But a pod that serves on another revision stays
 * there if stable may break it: pods on stable crash and none serves, or the pod's spec is newer
 * than stable. No pod goes to a stable revision with a revoked Secret.
 *
 * For example, stable r1 has begun to crash. The fix r2 has cured one pod when r3 supersedes it.
 * That pod keeps r2 until a wave of r3 reaches it.
 */

import type { TargetPod } from '../../../lib/model/situation.ts';
import {
  countedRevision,
  isFailing,
  isOnSuperseded,
  isSentBack,
  isServing,
  runsStable,
} from '../pods/index.ts';
import { isUnbounded, openReleases } from '../releases/index.ts';
import { hasCandidate, hasRevokedVersion, type Release, type View } from '../state/index.ts';

/** The pods that get no assignment for now. */
export function podsThatSkipStable(view: View): readonly TargetPod[] {
  if (hasRevokedVersion(view, view.stable))
    return view.pods.filter((pod) => countedRevision(pod) !== view.stable);
  if (view.replacesPods) return [];
  // The Ready pods that would otherwise reload stable. A "superseded" revision is neither stable
  // nor the candidate, like r2 above.
  const serving = view.pods.filter(
    (pod) => pod.ready && (isOnSuperseded(pod, view) || isOldCanaryWithoutWaves(pod, view)),
  );
  if (serving.length === 0) return [];
  // A pod that is sent back, for example because its revision has failed, usually goes. But while a
  // fix is rolling out, even a failed revision is better than a crash. So a pod waits for the fix,
  // unless its sidecar already has an assignment to answer.
  const awaitsFix = (pod: TargetPod) => hasCandidate(view) && pod.asked === null;
  if (seemsStableBroken(view))
    return serving.filter((pod) => awaitsFix(pod) || !isSentBack(pod, view));

  // A newer pod spec may not work with stable's content, so such a pod waits for the candidate.
  if (view.candidate === null) return [];
  const newerTemplates = new Set(view.releases.flatMap(findNewerTemplates));
  return serving.filter((pod) => newerTemplates.has(pod.template ?? '') && !isSentBack(pod, view));
}

/**
 * An "old canary" has the old template and the candidate's content. It got an edit, which then
 * turned out to belong to a newer template. So its role says that it should be on stable.
 */
export function isOldCanary({ role, running }: TargetPod, { candidate }: View): boolean {
  return role === 'stable' && running?.revision === candidate;
}

/**
 * An old canary may skip stable only if its release is unbounded, and so has no waves. In waves it
 * always goes back, to free its slot.
 */
function isOldCanaryWithoutWaves(pod: TargetPod, view: View): boolean {
  if (!isOldCanary(pod, view)) return false;
  return view.releases.some((it) => it.owner.name === pod.owner && isUnbounded(it, view.rollout));
}

function seemsStableBroken(view: View): boolean {
  const onStable = view.pods.filter((pod) => runsStable(pod, view));
  if (onStable.length > 0)
    return !onStable.some(isServing) && onStable.some((pod) => isFailing(pod, view));
  // Crashing pods get the candidate first, so they may all have left stable. Then the rollout's
  // record says whether pods were failing when it began.
  if (!hasCandidate(view)) return false;
  const beganWithFailingPods = view.rollout.unhealthy.length > 0;
  return beganWithFailingPods || openReleases(view).some(({ noWaves }) => noWaves === 'Unhealthy');
}

/** The templates that came after the stable one, and have another pod spec. */
function findNewerTemplates({ stage, owner: { templates }, from }: Release): readonly string[] {
  if (stage === 'passed') return [];
  // `templates` has the newest first, and `from` is the stable one.
  const newer = templates.slice(0, templates.indexOf(from));
  return newer.filter(({ spec }) => spec !== from.spec).map(({ name }) => name);
}
