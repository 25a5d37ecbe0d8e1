/**
 * A StatefulSet works through its pods in order, and waits at the first one that is not Ready.
 * While web-1 crashes, it neither creates web-2 nor replaces web-1, even if a new template has the
 * fix. This file finds such a pod, so that release.ts or replace.ts can delete it.
 */

import type { Owner, TargetPod, Template } from '../../../lib/model/situation.ts';
import {
  byOwner,
  hasLostReadiness,
  isCrashing,
  isDown,
  isFailing,
  isPinnedTo,
  isServing,
  reloadsInPlace,
  returnsOnOldTemplate,
} from '../pods/index.ts';
import { hasTwoTemplates, isUnbounded } from '../releases/index.ts';
import type { Release, View } from '../state/index.ts';

/** Whether the StatefulSet is waiting at one of `pods`, and that pod is failing. */
export function isBlockedByOneOf(view: View, owner: Owner, pods: readonly TargetPod[]): boolean {
  const awaited = owner.kind === 'StatefulSet' ? findAwaitedPod(view, owner) : undefined;
  if (awaited === undefined) return false;
  return pods.some(({ uid }) => uid === awaited.uid) && isFailing(awaited, view);
}

/** Counts the missing pods that will not be created until one of `pods` is replaced. */
export function countBlockedBy(view: View, pods: readonly TargetPod[]): number {
  return view.owners
    .filter(({ missing }) => missing > 0)
    .filter((owner) => isBlockedByOneOf(view, owner, pods) || isQuotaUsedBy(owner, pods))
    .reduce((sum, { missing }) => sum + missing, 0);
}

/**
 * The ResourceQuota is full, and one of `pods` is crashing. Deleting that pod frees some quota. The
 * quota may refuse its successor too, so the answer is false once half of the pods are missing.
 */
export function isQuotaUsedBy(owner: Owner, pods: readonly TargetPod[]): boolean {
  const { name, stuck, missing, wanted } = owner;
  const isFull = stuck?.includes('exceeded quota') === true && 2 * missing < wanted;
  return isFull && pods.some((pod) => pod.owner === name && isCrashing(pod));
}

/**
 * A pod is "abandoned" if it has an old template and its StatefulSet is waiting for it. The
 * controller never replaces such a pod (kubernetes#67250). It serves nobody, so no limit applies.
 */
export function abandonedPods(view: View): readonly TargetPod[] {
  return view.releases.flatMap((release) => {
    const { owner, template, stage } = release;
    if (owner.kind !== 'StatefulSet' || owner.ownPace === 'UnknownStrategy') return [];
    // In a release with waves, release.ts replaces the old pods anyway.
    if (stage === 'waiting' || !isUnbounded(release, view.rollout)) return [];

    const pod = findAwaitedPod(view, owner);
    if (pod === undefined) return [];
    const hasOldTemplate = pod.template !== undefined && pod.template !== template.name;
    if (!hasOldTemplate || !gainsByReplacement(view, pod, release)) return [];
    // A template that passed on its own keeps Kubernetes' pace, so a slow start is not cut short.
    const isLeftToController = stage === 'passed' && hasTwoTemplates(release);
    if (isLeftToController && !hasBrokenTemplate(view, pod, template)) return [];
    // A pod that was Ready before gets its grace period first.
    const mayRecover = hasLostReadiness(pod) && !isDown(pod, view);
    return mayRecover ? [] : [pod];
  });
}

/** No pod of its template serves. The pod is in trouble, or is down while `newest` serves. */
function hasBrokenTemplate(view: View, pod: TargetPod, newest: Template): boolean {
  const serves = (name?: string) => view.pods.some((it) => it.template === name && isServing(it));
  if (serves(pod.template)) return false;
  const isInTrouble = reloadsInPlace(pod) ? isFailing(pod, view) : pod.pin?.trouble != null;
  return isInTrouble || (isDown(pod, view) && serves(newest.name));
}

/**
 * A successor of the old template is of use only if its StatefulSet is waiting for the pod, and
 * the successor gets other content. A pod without a pin gets new content where it is.
 */
export function gainsByReplacement(view: View, pod: TargetPod, { owner, stage }: Release): boolean {
  if (!returnsOnOldTemplate(pod, owner)) return true;
  if (!owner.isOrdered || isServing(pod)) return false;
  const hasOtherTemplate = pod.template !== owner.oldTemplate?.name;
  const lacksCandidate = pod.pin?.isPinned === true && !isPinnedTo(pod, view.candidate);
  return hasOtherTemplate || (stage === 'open' && lacksCandidate);
}

/**
 * The pod at which the StatefulSet waits: its first one that does not serve. Undefined if an
 * earlier pod is missing, because the controller creates that one first.
 */
function findAwaitedPod(view: View, owner: Owner): TargetPod | undefined {
  const pods = byOwner(view.pods)(owner).toSorted((a, b) => (a.ordinal ?? 0) - (b.ordinal ?? 0));
  const index = pods.findIndex((pod) => !isServing(pod));
  const pod = pods[index];
  const doAllEarlierPodsExist = pod?.ordinal === owner.firstOrdinal + index;
  return doAllEarlierPodsExist ? pod : undefined;
}
