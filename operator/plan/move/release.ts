/**
 * Chooses the pods that we delete for a release (a workload's new pod template).
 *
 * A StatefulSet or DaemonSet would replace all its pods. So the webhook refuses its deletes
 * (see judge-deletions.ts), and we delete the old pods wave by wave.
 *
 * A Deployment, or a release without waves, is moved by its own controller. There we delete only:
 * - "early" pods, which got the new template before its config had arrived.
 * - the "abandoned" pod of an old template, on which a StatefulSet is stuck (blocking-pods.ts).
 *
 * An "old canary" is a pod of an old template that has the candidate's content, because the edit
 * came before the new template. It holds a slot of the wave.
 */

import type { Replacement, TargetPod } from '../../../lib/model/situation.ts';
import { currentHold } from '../holds/index.ts';
import { byOwner, hasUnknownFiles, reportsDeadline, returnsOnOldTemplate } from '../pods/index.ts';
import { isUnbounded, openReleases } from '../releases/index.ts';
import type { Release, View } from '../state/index.ts';
import {
  allowedInRelease,
  countOldCanaries,
  pickNext,
  releasedPods,
  wasJustCreatedInWave,
} from '../waves/index.ts';
import { abandonedPods, gainsByReplacement, isBlockedByOneOf } from './blocking-pods.ts';
import { limitReleaseReplacements, toDeletion } from './limits.ts';

/** The pods that go now: those that the limits allow, and the abandoned ones. */
export function replaceForReleases(view: View): readonly Replacement[] {
  const replacements = limitReleaseReplacements(view, nextInReleases(view));
  const abandoned = abandonedPods(view)
    .filter((pod) => !replacements.some(({ uid }) => uid === pod.uid))
    .map(toDeletion);
  return [...abandoned, ...replacements];
}

/**
 * The pods that are replaced next for the open releases, whether or not the workload's strategy
 * lets them go now.
 */
export function nextInReleases(view: View): readonly TargetPod[] {
  const open = openReleases(view);
  if (open.length === 0 || currentHold(view) !== null) return [];
  const podsOf = byOwner(view.order);
  return open.flatMap((release) => nextInRelease(view, release, podsOf(release.owner)));
}

function nextInRelease(
  view: View,
  release: Release,
  pods: readonly TargetPod[],
): readonly TargetPod[] {
  const { keepsOldTemplate, template } = release;
  const hasNewTemplate = (pod: TargetPod) => pod.template === template.name;
  // A successor that missed the candidate waits a minute, or pods would be replaced in a loop.
  const wasJustReplaced = (pod: TargetPod) =>
    (hasNewTemplate(pod) || returnsOnOldTemplate(pod, release.owner)) &&
    wasJustCreatedInWave(view, pod);
  const behind = pods.filter(
    (pod) => pod.isBehind && !wasJustReplaced(pod) && gainsByReplacement(view, pod, release),
  );

  const hasWaves = !isUnbounded(release, view.rollout);
  if (hasWaves && !keepsOldTemplate) return fillWave(view, release, behind);
  // The controller moves the old pods. Each early pod's successor gets the candidate, so early pods
  // wait until their ReplicaSet is no larger than the wave allows.
  const onCandidate = (template.size ?? 0) + (hasWaves ? countOldCanaries(view, release) : 0);
  return onCandidate <= allowedInRelease(view, release) ? behind.filter(hasNewTemplate) : [];
}

/**
 * Picks old pods of a StatefulSet or DaemonSet. If the wave allows 5 pods, 2 are released and 1 is
 * missing, then 2 of the pods that are `behind` go next.
 */
function fillWave(
  view: View,
  release: Release,
  behind: readonly TargetPod[],
): readonly TargetPod[] {
  const { owner } = release;
  // A pod that has not reported to a new leader may have the candidate already.
  if (view.now < reportsDeadline(view) && behind.some(hasUnknownFiles)) return [];
  const released = releasedPods(view, release);
  // Missing pods take slots. But a StatefulSet that waits at a failing pod does not create them,
  // and that pod needs a slot to be replaced.
  const coming = isBlockedByOneOf(view, owner, behind) ? 0 : owner.missing;
  const freeSlots = allowedInRelease(view, release) - released.length - coming;
  const pick = (count: number) => pickNext(view, released, behind, count);

  // `freeSlots` does not count old canaries. That is right if all of them are picked, because each
  // hands its slot to its successor. Otherwise we pick again, with one slot less for each of them.
  const fullPick = pick(freeSlots);
  const staying = [...new Set(view.pods).difference(new Set(fullPick))];
  if (countOldCanaries(view, release, staying) === 0) return fullPick;
  return pick(freeSlots - countOldCanaries(view, release));
}
