/**
 * Decides which pods may be replaced now, and how. It chooses among the `due` pods, which the
 * caller wants to replace.
 *
 * | The pod is | It goes                                 | How                               |
 * | ---------- | --------------------------------------- | --------------------------------- |
 * | early      | at once                                 | deleted                           |
 * | unhealthy  | when earlier successors have started    | deleted                           |
 * | serving    | within the budget of its workload       | detached with a surge, or evicted |
 * | starting   | not yet                                 |                                   |
 *
 * An "early" pod has only the template or only the config of a release, and was never Ready. A
 * "detached" pod is taken out of its ReplicaSet, and serves until its successor is Ready.
 *
 * A serving pod is deleted if old pods serve for all replicas without it.
 *
 * While a failure is pending, pods that serve on stable stay: see keep-stable.ts.
 */

import type { Budget, Owner, Replacement, TargetPod } from '../../../lib/model/situation.ts';
import {
  byOwner,
  countReady,
  findSpare,
  isPinnedTo,
  isServing,
  isSince,
  isYetToServe,
  runsStable,
  withUnaffectedPods,
} from '../pods/index.ts';
import { hasUnpassedTemplate } from '../releases/index.ts';
import type { Release, View } from '../state/index.ts';
import { countStandIns, isFailurePending } from './keep-stable.ts';
import { nextUnhealthy } from './next-unhealthy.ts';
import { replacementBudget } from './replacement-budget.ts';

/** In a release we act for the workload's controller, which ignores PodDisruptionBudgets. */
export function limitReleaseReplacements(
  view: View,
  due: readonly TargetPod[],
): readonly Replacement[] {
  const { releases, rollout, candidate, stable } = view;
  // A pod that has the new template can only be due because it lacks the content.
  const lacksContent = (pod: TargetPod) =>
    releases.some(({ template }) => template.name === pod.template);
  // Only a pod from before the release counts. Otherwise each successor that gets the old template
  // again would be replaced, too.
  const lacksTemplate = (pod: TargetPod) =>
    !isSince(pod.bornAt, rollout.startedAt ?? 0) &&
    isPinnedTo(pod, candidate) &&
    !isPinnedTo(pod, stable) &&
    releases.some(({ from }) => from.name === pod.template);
  const isEarly = (pod: TargetPod) =>
    isYetToServe(pod) && (lacksContent(pod) || lacksTemplate(pod));
  const replacements = limitReplacements({ ...view, budgets: [] }, due, isEarly);
  return replacements.map((it) => (it.way === 'evict' ? { ...it, way: 'delete' } : it));
}

export function limitReplacements(
  view: View,
  due: readonly TargetPod[],
  isEarly: (pod: TargetPod) => boolean = () => false,
): readonly Replacement[] {
  const keepsStable = due.length > 0 && isFailurePending(view);
  const isKept = (pod: TargetPod) => keepsStable && isServing(pod) && runsStable(pod, view);
  const replaceable = due.filter((pod) => pod.pin?.blocked == null && !isKept(pod));
  if (replaceable.length === 0) return [];
  const dueOf = byOwner(replaceable);
  const podsOf = byOwner(withUnaffectedPods(view));
  const releasesOf = Map.groupBy(view.releases, ({ owner }) => owner.name);
  return view.owners.flatMap((owner) => {
    // The functions below get a view with only the pods and the release of this workload.
    const narrowed = { ...view, pods: podsOf(owner), releases: releasesOf.get(owner.name) ?? [] };
    const early = dueOf(owner).filter(isEarly);
    const unready = [...early, ...nextUnhealthy(narrowed, owner, dueOf(owner), early)];
    return [...unready.map(toDeletion), ...replaceServing(narrowed, owner, dueOf(owner))];
  });
}

function replaceServing(view: View, owner: Owner, due: readonly TargetPod[]): Replacement[] {
  const serving = due.filter(isServing);
  const notMissed = serving.slice(0, countStandIns(view, owner, view.pods));
  if (notMissed.length > 0) return notMissed.map(toDeletion);

  const wayOf = (pod: TargetPod) => wayToReplace(view, owner, pod);
  const isHeldByDisruptionBudget = (pod: TargetPod) =>
    wayOf(pod) === 'evict' && exhaustedBudgetName(pod, view.budgets) !== null;
  return serving
    .filter((pod) => !isHeldByDisruptionBudget(pod))
    .slice(0, replacementBudget(view, owner, serving))
    .map((pod) => ({ uid: pod.uid, pod: pod.name, way: wayOf(pod) }));
}

/** How a serving pod goes. Only an eviction respects PodDisruptionBudgets. */
function wayToReplace(view: View, owner: Owner, pod: TargetPod): Replacement['way'] {
  // Old pods still serve for all replicas, so this pod is not missed. They are the "spare" of a
  // single replica, or the stable ReplicaSet of a release while its floor lets it lack no pod.
  const hasFullStableSet = ({ from }: Release) =>
    pod.template !== from.name &&
    from.bound?.pods === 0 &&
    countReady(view.pods, from) >= owner.wanted;
  if (findSpare(view, owner) !== undefined || view.releases.some(hasFullStableSet)) return 'delete';
  if (owner.surge > 0) return 'detach';
  // A release ignores PodDisruptionBudgets, as a controller does. So does its rollback.
  const isRollbackOfRelease = view.candidate === null && hasUnpassedTemplate(view, pod);
  return isRollbackOfRelease ? 'delete' : 'evict';
}

export function toDeletion({ uid, name }: TargetPod): Replacement {
  return { uid, pod: name, way: 'delete' };
}

/** The name of a PodDisruptionBudget that does not let the pod go. */
export function exhaustedBudgetName({ uid }: TargetPod, budgets: readonly Budget[]): string | null {
  return budgets.find(({ left, uids }) => left <= 0 && uids.has(uid))?.name ?? null;
}
