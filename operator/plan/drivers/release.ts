/** How many pods a release may have, and which old pods we delete for it. The controller of a StatefulSet or DaemonSet waits meanwhile. */

import { countReached, limitReplacements } from '../pods/limits.ts';
import { pickNext } from '../pods/order.ts';
import {
  byOwner,
  hasFailed,
  hasStopped,
  isServing,
  isYoung,
  unreportedPods,
} from '../pods/state.ts';
import { awaitsEditUntil, isUnbounded, type Release } from '../releases.ts';
import type { Plan, Replacement, Snapshot, TargetPod } from '../../../lib/model/situation.ts';
import { currentHold } from '../steps/holds.ts';
import type { View } from '../view.ts';

/** How many pods of the workload the open wave reaches. Workloads whose templates change together each have their own share. */
export function reachOfRelease({ progress }: Snapshot, release: Release): number {
  const upTo = progress.waves.at(-1)?.upTo ?? 0;
  return countReached(isUnbounded(release, progress) ? '100%' : upTo, release.owner.wanted);
}

function releasedPods({ pods }: Snapshot, { owner }: Release): readonly TargetPod[] {
  return pods.filter((pod) => pod.role === 'released' && pod.owner === owner.name);
}

/** How many pods the open releases still lack in this wave. */
export function countUnreleased(snapshot: Snapshot): number {
  const open = snapshot.releases.filter(({ state }) => state === 'open');
  return open.reduce(
    (sum, it) =>
      sum + Math.max(0, reachOfRelease(snapshot, it) - releasedPods(snapshot, it).length),
    0,
  );
}

/** How many pods may have the new template now. Until the first one is Ready there is only that one, however large the wave is. */
export function allowedInRelease(snapshot: Snapshot, release: Release): number {
  const reach = reachOfRelease(snapshot, release);
  if (isUnbounded(release, snapshot.progress)) return reach;
  const released = releasedPods(snapshot, release);
  // Pods that have not reported to a new leader may have the candidate.
  if (currentHold(snapshot) !== null || unreportedPods(snapshot).length > 0)
    return Math.min(reach, released.length);
  const isProved =
    snapshot.progress.waves.length > 1 ||
    released.some(({ ready, pin }) => ready || pin?.firstReadyAt != null);
  return isProved ? reach : Math.min(1, reach);
}

/** Pods of older templates that got the candidate before the new template came. They go back first. */
export function countOldCanaries(
  { pods, departed, progress: { candidate, stable } }: Snapshot,
  { owner, template }: Release,
): number {
  if (candidate === null || candidate === stable) return 0;
  const goesBack = (pod: TargetPod) =>
    pod.role === 'stable' || (owner.kind === 'Deployment' && pod.template !== template.name);
  const isOld = (pod: TargetPod) =>
    goesBack(pod) && [pod.running?.revision, pod.asked?.revision].includes(candidate);
  const detached = departed.filter(
    ({ uid, on }) =>
      owner.detached.includes(uid) && on.includes(candidate) && !on.includes(stable ?? ''),
  );
  return pods.filter((pod) => pod.owner === owner.name && isOld(pod)).length + detached.length;
}

/** Whether a pod of the new template starts on the candidate. `existing`: 1 if the pod is among the released pods already. */
export function startsOnCandidate(snapshot: Snapshot, release: Release, existing: 0 | 1): boolean {
  const { owner, isSameSpec, state } = release;
  if (state !== 'open' || snapshot.progress.waves.length === 0) return false;
  // A new spec may not run on the old content. The bound of a ReplicaSet limits its pods before they are made.
  if (owner.kind === 'Deployment' ? existing === 0 : !isSameSpec) return true;
  return (
    isUnbounded(release, snapshot.progress) ||
    releasedPods(snapshot, release).length - existing < allowedInRelease(snapshot, release)
  );
}

/** The pods that are replaced next for the open releases, whether or not the workload's strategy lets them go now. */
export function nextInReleases(view: View): readonly TargetPod[] {
  const { releases, order, progress } = view;
  const podsOf = byOwner(releases.length === 0 ? [] : order);
  return releases.flatMap((release) => {
    const { owner, template, state } = release;
    if (state !== 'open' || currentHold(view) !== null) return [];
    const pods = podsOf(owner);
    const behind = pods.filter(
      (pod) => pod.isBehind === true && !(pod.template === template.name && isYoung(view, pod)),
    );
    const allowed = allowedInRelease(view, release);
    // The controller makes the pods. We replace only those that it made before the content came, once the set has shrunk to the wave.
    if (owner.kind === 'Deployment' || isUnbounded(release, progress))
      return (template.size ?? 0) > allowed
        ? []
        : behind.filter((pod) => pod.template === template.name);
    const released = releasedPods(view, release);
    return pickNext(
      view,
      released,
      behind,
      allowed - released.length - owner.missing - countOldCanaries(view, release),
    );
  });
}

/** The replacements for releases. A controller deletes its pods without a look at PodDisruptionBudgets, and so do we in its place. */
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
 * Finds the unready pod of a template that its StatefulSet has left. The controller waits for the first unready pod, and so never replaces it
 * (kubernetes#67250). A pod that was Ready before gets its grace period first.
 */
function abandonedPods(view: View): readonly TargetPod[] {
  return view.releases.flatMap((release) => {
    const { owner, template, state } = release;
    if (
      owner.kind !== 'StatefulSet' ||
      !isUnbounded(release, view.progress) ||
      !(template.isBack || state === 'open')
    )
      return [];
    const pods = byOwner(view.pods)(owner).toSorted((a, b) => (a.ordinal ?? 0) - (b.ordinal ?? 0));
    const index = pods.findIndex((pod) => !isServing(pod));
    const pod = pods[index];
    if (pod?.ordinal !== owner.firstOrdinal + index || (hasStopped(pod) && !hasFailed(pod, view)))
      return [];
    return pod.template === undefined || pod.template === template.name ? [] : [pod];
  });
}

/** The StatefulSets and DaemonSets whose controller may delete no healthy pod. */
export function heldWorkloads({ releases, progress, now }: View): Plan['held'] {
  const held = releases.filter(
    (it) => it.owner.kind !== 'Deployment' && !isUnbounded(it, progress),
  );
  return held.map((it) => ({
    owner: it.owner.name,
    isDeciding: it.state === 'waiting' && now < awaitsEditUntil(it),
  }));
}
