/**
 * Chooses the pods that we delete for a release (a workload's new pod template).
 *
 * A StatefulSet or DaemonSet would replace all its pods. So the webhook refuses its deletes
 * (`judgeDeletions`), and we delete the old pods wave by wave.
 *
 * A Deployment, or a release without waves, is moved by its own controller. There we delete only:
 * - "early" pods, which got the new template before its config had arrived.
 * - the "abandoned" pod of an old template, on which a StatefulSet is stuck.
 */

import type {
  Deletion,
  Owner,
  Plan,
  Replacement,
  TargetPod,
  UnwantedPod,
} from '../../../lib/model/situation.ts';
import { limitReplacements } from '../pods/limits.ts';
import { pickNext } from '../pods/order.ts';
import {
  byOwner,
  hasFailed,
  hasLostReadiness,
  hasUnknownFiles,
  isFailing,
  isServing,
  reportsDeadline,
  wasJustCreatedInWave,
} from '../pods/state.ts';
import { isUnbounded } from '../releases/find-releases.ts';
import { awaitsEditUntil } from '../releases/pairing.ts';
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
  const { owner, driver, template } = release;
  const hasNewTemplate = (pod: TargetPod) => pod.template === template.name;
  const wasJustReplaced = (pod: TargetPod) =>
    hasNewTemplate(pod) && wasJustCreatedInWave(view, pod);
  const behind = pods.filter((pod) => pod.isBehind && !wasJustReplaced(pod));
  const allowed = allowedInRelease(view, release);

  const isMovedByController = driver.keepsOldTemplate || isUnbounded(release, view.rollout);
  if (isMovedByController) {
    // We replace only the pods that it made before the content came, once the set fits the wave.
    const fitsWave = (template.size ?? 0) <= allowed;
    return fitsWave ? behind.filter(hasNewTemplate) : [];
  }
  // A pod that has not reported to a new leader may have the candidate already.
  if (view.now < reportsDeadline(view) && behind.some(hasUnknownFiles)) return [];
  const released = releasedPods(view, release);
  // Missing pods take slots, unless they cannot come before a failing pod has been replaced.
  const coming = isBlockedByOneOf(view, owner, behind) ? 0 : owner.missing;
  const free = allowed - released.length - coming;
  const next = pickNext(view, released, behind, free);
  // A pod of an old template that has the candidate passes its slot on to its successor.
  const staying = { ...view, pods: [...new Set(view.pods).difference(new Set(next))] };
  if (countOldCanaries(staying, release) === 0) return next;
  return pickNext(view, released, behind, free - countOldCanaries(view, release));
}

/** A StatefulSet creates no pod while one with a lower ordinal is failing. */
function isBlockedByOneOf(view: View, owner: Owner, pods: readonly TargetPod[]): boolean {
  const awaited = owner.kind === 'StatefulSet' ? findAwaitedPod(view, owner) : undefined;
  if (awaited === undefined) return false;
  return pods.some(({ uid }) => uid === awaited.uid) && isFailing(awaited, view);
}

/**
 * The replacements for releases. A controller deletes its pods without a look at
 * PodDisruptionBudgets, and so do we in its place.
 */
export function replaceForReleases(view: View): readonly Replacement[] {
  const isEarly = (pod: TargetPod) =>
    view.releases.some(({ template }) => template.name === pod.template);
  const replacements = limitReplacements({ ...view, budgets: [] }, nextInReleases(view), isEarly);
  const abandoned = abandonedPods(view).filter(
    (pod) => !replacements.some(({ uid }) => uid === pod.uid),
  );
  return [
    ...abandoned.map(({ uid, name: pod }): Replacement => ({ uid, pod, way: 'delete' })),
    ...replacements.map((it): Replacement => (it.way === 'evict' ? { ...it, way: 'delete' } : it)),
  ];
}

/**
 * Finds the unready pod of a template that its StatefulSet has left. The controller waits for the
 * first unready pod, and so never replaces it (kubernetes#67250). A pod that was Ready before gets
 * its grace period first.
 */
function abandonedPods(view: View): readonly TargetPod[] {
  return view.releases.flatMap((release) => {
    const { owner, template, stage } = release;
    const isFixOrUndo = stage === 'open' || template.isBack;
    if (owner.kind !== 'StatefulSet' || !isFixOrUndo || !isUnbounded(release, view.rollout))
      return [];
    const pod = findAwaitedPod(view, owner);
    if (pod?.template === undefined || pod.template === template.name) return [];
    const mayRecover = hasLostReadiness(pod) && !hasFailed(pod, view);
    return mayRecover ? [] : [pod];
  });
}

/** The StatefulSet's first pod that does not serve, unless a pod before it is missing. */
function findAwaitedPod(view: View, owner: Owner): TargetPod | undefined {
  const pods = byOwner(view.pods)(owner).toSorted((a, b) => (a.ordinal ?? 0) - (b.ordinal ?? 0));
  const index = pods.findIndex((pod) => !isServing(pod));
  return pods[index]?.ordinal === owner.firstOrdinal + index ? pods[index] : undefined;
}

/** Says which pods a StatefulSet or DaemonSet may delete. The webhook refuses the other deletes. */
export function judgeDeletions({ unwanted = [], releases, rollout, now }: View): Plan['deletions'] {
  const releaseByOwner = new Map(releases.map((it) => [it.owner.name, it]));
  const judge = ({ owner, why }: UnwantedPod): Deletion => {
    if (why === 'misplaced') return 'surplus';
    const release = releaseByOwner.get(owner);
    const isHeld = release !== undefined && !isUnbounded(release, rollout);
    if (why === 'scaledDown' || !isHeld) return 'allowed';
    return release.stage === 'waiting' && now < awaitsEditUntil(release) ? 'deciding' : 'refused';
  };
  return new Map(unwanted.map((pod) => [pod.name, judge(pod)]));
}

/** The old pods of each StatefulSet or DaemonSet whose newest template has failed. */
export function findShielded({ unwanted = [], releases, rollout }: View): Plan['shielded'] {
  const refused = releases
    .filter(({ stage, triedWith }) => stage === 'waiting' && triedWith !== null)
    .filter((release) => !isUnbounded(release, rollout));
  const owners = new Set(refused.map(({ owner }) => owner.name));
  const pods = unwanted.filter(({ owner, why }) => why === 'outdated' && owners.has(owner));
  return new Set(pods.map(({ name }) => name));
}
