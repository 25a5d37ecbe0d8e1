/**
 * Chooses the pods that we delete for a release (a workload's new pod template).
 *
 * A StatefulSet or DaemonSet would replace all its pods. So the webhook refuses its deletes
 * (see judge-deletions.ts), and we delete the old pods wave by wave.
 *
 * A Deployment, or a release without waves, is moved by its own controller. There we delete only:
 * - "early" pods, which got the new template before its config had arrived.
 * - the "abandoned" pod of an old template, on which a StatefulSet is stuck.
 */

import type { Owner, Replacement, TargetPod } from '../../../lib/model/situation.ts';
import { limitReleaseReplacements } from '../pods/limits.ts';
import { hasLostReadiness, isDown, isFailing, isServing } from '../pods/pod-health.ts';
import { pickNext } from '../pods/reached-pods.ts';
import { hasUnknownFiles, reportsDeadline } from '../pods/sidecar-reports.ts';
import { byOwner } from '../pods/state.ts';
import { wasJustCreatedInWave } from '../pods/waves.ts';
import { isUnbounded } from '../releases/find-releases.ts';
import { allowedInRelease, countOldCanaries, releasedPods } from '../releases/reach.ts';
import type { Release, View } from '../snapshot.ts';
import { currentHold } from '../steps/holds.ts';

/**
 * The pods that are replaced next for the open releases, whether or not the workload's strategy
 * lets them go now.
 */
export function nextInReleases(view: View): readonly TargetPod[] {
  const open = view.releases.filter(({ stage }) => stage === 'open');
  if (open.length === 0 || currentHold(view) !== null) return [];
  const podsOf = byOwner(view.order);
  return open.flatMap((release) => nextInRelease(view, release, podsOf(release.owner)));
}

function nextInRelease(
  view: View,
  release: Release,
  pods: readonly TargetPod[],
): readonly TargetPod[] {
  const { driver, template } = release;
  const hasNewTemplate = (pod: TargetPod) => pod.template === template.name;
  const wasJustReplaced = (pod: TargetPod) =>
    hasNewTemplate(pod) && wasJustCreatedInWave(view, pod);
  const behind = pods.filter((pod) => pod.isBehind && !wasJustReplaced(pod));
  const allowed = allowedInRelease(view, release);

  const isMovedByController = driver.keepsOldTemplate || isUnbounded(release, view.rollout);
  if (isMovedByController) {
    // We replace only the pods that it made before the content came. Each successor gets the
    // candidate, so the set has to shrink to the wave first.
    const taken = isUnbounded(release, view.rollout) ? 0 : countOldCanaries(view, release);
    const fitsWave = (template.size ?? 0) + taken <= allowed;
    return fitsWave ? behind.filter(hasNewTemplate) : [];
  }
  return fillWave(view, release, behind, allowed);
}

/**
 * Picks old pods of a StatefulSet or DaemonSet. If the wave allows 5 pods, 2 are released and 1 is
 * missing, then 2 of the pods that are `behind` go next.
 */
function fillWave(
  view: View,
  release: Release,
  behind: readonly TargetPod[],
  allowed: number,
): readonly TargetPod[] {
  const { owner } = release;
  // A pod that has not reported to a new leader may have the candidate already.
  if (view.now < reportsDeadline(view) && behind.some(hasUnknownFiles)) return [];
  const released = releasedPods(view, release);
  // Missing pods take slots, unless they cannot come before a failing pod has been replaced.
  const coming = isBlockedByOneOf(view, owner, behind) ? 0 : owner.missing;
  const free = allowed - released.length - coming;
  const next = pickNext(view, released, behind, free);
  // An "old canary" has the candidate on an old template. If all of them are among the next pods,
  // they only hand their slots to their successors. Otherwise we pick again, and to be safe count
  // each as a used slot: with 2 free slots and 3 old canaries, no pod goes.
  const staying = [...new Set(view.pods).difference(new Set(next))];
  if (countOldCanaries(view, release, staying) === 0) return next;
  return pickNext(view, released, behind, free - countOldCanaries(view, release));
}

/** A StatefulSet creates no pod while one with a lower ordinal is failing. */
function isBlockedByOneOf(view: View, owner: Owner, pods: readonly TargetPod[]): boolean {
  const awaited = owner.kind === 'StatefulSet' ? findAwaitedPod(view, owner) : undefined;
  if (awaited === undefined) return false;
  return pods.some(({ uid }) => uid === awaited.uid) && isFailing(awaited, view);
}

/** The pods that go now: those that the limits allow, and the abandoned ones. */
export function replaceForReleases(view: View): readonly Replacement[] {
  const replacements = limitReleaseReplacements(view, nextInReleases(view));
  const abandoned = abandonedPods(view)
    .filter((pod) => !replacements.some(({ uid }) => uid === pod.uid))
    .map(({ uid, name }): Replacement => ({ uid, pod: name, way: 'delete' }));
  return [...abandoned, ...replacements];
}

/**
 * Finds the unready pod of a template that its StatefulSet has left. The controller waits for the
 * first unready pod, and so never replaces it (kubernetes#67250). A pod that was Ready before gets
 * its grace period first.
 */
function abandonedPods(view: View): readonly TargetPod[] {
  return view.releases.flatMap((release) => {
    const { owner, template, stage } = release;
    // A release without waves is meant to end an outage. The pod serves nobody, so no limit
    // applies.
    const isFixOrUndo = stage === 'open' || template.isBack;
    if (owner.kind !== 'StatefulSet' || !isFixOrUndo || !isUnbounded(release, view.rollout))
      return [];
    const pod = findAwaitedPod(view, owner);
    if (pod?.template === undefined || pod.template === template.name) return [];
    const mayRecover = hasLostReadiness(pod) && !isDown(pod, view);
    return mayRecover ? [] : [pod];
  });
}

/** The StatefulSet's first pod that does not serve, unless a pod before it is missing. */
function findAwaitedPod(view: View, owner: Owner): TargetPod | undefined {
  const pods = byOwner(view.pods)(owner).toSorted((a, b) => (a.ordinal ?? 0) - (b.ordinal ?? 0));
  const index = pods.findIndex((pod) => !isServing(pod));
  return pods[index]?.ordinal === owner.firstOrdinal + index ? pods[index] : undefined;
}
