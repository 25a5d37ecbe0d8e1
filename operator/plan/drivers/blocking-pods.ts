/**
 * A StatefulSet works through its pods in order, and waits at the first one that is not Ready.
 * While web-1 crashes, it neither creates web-2 nor replaces web-1, even if a new template has the
 * fix. This file finds such a pod, so that release.ts can delete it.
 */

import type { Owner, TargetPod } from '../../../lib/model/situation.ts';
import { hasLostReadiness, isDown, isFailing, isServing } from '../pods/pod-health.ts';
import { byOwner } from '../pods/state.ts';
import { isUnbounded } from '../releases/find-releases.ts';
import type { View } from '../snapshot.ts';

/** A StatefulSet creates no pod while one with a lower ordinal is failing. */
export function isBlockedByOneOf(view: View, owner: Owner, pods: readonly TargetPod[]): boolean {
  const awaited = owner.kind === 'StatefulSet' ? findAwaitedPod(view, owner) : undefined;
  if (awaited === undefined) return false;
  return pods.some(({ uid }) => uid === awaited.uid) && isFailing(awaited, view);
}

/**
 * Finds the unready pod of an old template in each StatefulSet. The controller waits for the
 * first unready pod, and so never replaces it (kubernetes#67250). A pod that was Ready before gets
 * its grace period first.
 */
export function abandonedPods(view: View): readonly TargetPod[] {
  return view.releases.flatMap((release) => {
    const { owner, template, stage } = release;
    if (owner.kind !== 'StatefulSet') return [];
    // A release without waves is meant to end an outage. The pod serves nobody, so no limit
    // applies. A template `isBack` if the workload had it before.
    const isFixOrUndo = stage === 'open' || template.isBack;
    if (!isFixOrUndo || !isUnbounded(release, view.rollout)) return [];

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
  const pod = pods[index];
  const doAllEarlierPodsExist = pod?.ordinal === owner.firstOrdinal + index;
  return doAllEarlierPodsExist ? pod : undefined;
}
