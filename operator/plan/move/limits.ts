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
 */

import type { Budget, Owner, Replacement, TargetPod } from '../../../lib/model/situation.ts';
import type { Snapshot } from '../state/index.ts';
import { byOwner, findSpare, isPinnedTo, isServing, isSince, isYetToServe } from '../pods/index.ts';
import { nextUnhealthy } from './next-unhealthy.ts';
import { replacementBudget } from './replacement-budget.ts';

/** What differs between an edit and a release. */
type Rules = {
  /** The PodDisruptionBudgets that apply. */
  readonly budgets: readonly Budget[];
  readonly isEarly: (pod: TargetPod) => boolean;
};

export function limitReplacements(
  snapshot: Snapshot,
  due: readonly TargetPod[],
): readonly Replacement[] {
  return applyLimits(snapshot, due, { budgets: snapshot.budgets, isEarly: () => false });
}

/** In a release we act for the workload's controller, which ignores PodDisruptionBudgets. */
export function limitReleaseReplacements(
  snapshot: Snapshot,
  due: readonly TargetPod[],
): readonly Replacement[] {
  const { releases, rollout, candidate, stable } = snapshot;
  // A pod that has the new template can only be due because it lacks the content.
  const lacksContent = (pod: TargetPod) =>
    releases.some(({ template }) => template.name === pod.template);
  // Only a pod from before the release counts, or a successor of the old template could loop.
  const lacksTemplate = (pod: TargetPod) =>
    !isSince(pod.bornAt, rollout.startedAt ?? 0) &&
    isPinnedTo(pod, candidate) &&
    !isPinnedTo(pod, stable) &&
    releases.some(({ from }) => from.name === pod.template);
  const isEarly = (pod: TargetPod) =>
    isYetToServe(pod) && (lacksContent(pod) || lacksTemplate(pod));
  const replacements = applyLimits(snapshot, due, { budgets: [], isEarly });
  return replacements.map((it) => (it.way === 'evict' ? { ...it, way: 'delete' } : it));
}

function applyLimits(
  snapshot: Snapshot,
  due: readonly TargetPod[],
  { budgets, isEarly }: Rules,
): readonly Replacement[] {
  const replaceable = due.filter(({ pin }) => pin?.blocked == null);
  if (replaceable.length === 0) return [];
  const dueOf = byOwner(replaceable);
  const podsOf = byOwner(snapshot.pods);
  const releasesOf = Map.groupBy(snapshot.releases, ({ owner }) => owner.name);
  return snapshot.owners.flatMap((owner) => {
    // The functions below get a snapshot with only the pods and the release of this workload.
    const narrowed = {
      ...snapshot,
      pods: podsOf(owner),
      releases: releasesOf.get(owner.name) ?? [],
    };
    return [
      ...deleteUnready(narrowed, owner, dueOf(owner), isEarly),
      ...replaceServing(narrowed, owner, dueOf(owner).filter(isServing), budgets),
    ];
  });
}

function deleteUnready(
  snapshot: Snapshot,
  owner: Owner,
  due: readonly TargetPod[],
  isEarly: Rules['isEarly'],
): readonly Replacement[] {
  const early = due.filter(isEarly);
  const unhealthy = nextUnhealthy(snapshot, owner, due, early);
  return [...early, ...unhealthy].map(({ uid, name }) => ({ uid, pod: name, way: 'delete' }));
}

function replaceServing(
  snapshot: Snapshot,
  owner: Owner,
  serving: readonly TargetPod[],
  budgets: readonly Budget[],
): readonly Replacement[] {
  const wayOf = (pod: TargetPod) => wayToReplace(snapshot, owner, pod);
  const isHeldByDisruptionBudget = (pod: TargetPod) =>
    wayOf(pod) === 'evict' && exhaustedBudgetName(pod, budgets) !== null;
  return serving
    .filter((pod) => !isHeldByDisruptionBudget(pod))
    .slice(0, replacementBudget(snapshot, owner, serving))
    .map((pod) => ({ uid: pod.uid, pod: pod.name, way: wayOf(pod) }));
}

/** How a serving pod goes. Only an eviction respects PodDisruptionBudgets. */
function wayToReplace(snapshot: Snapshot, owner: Owner, pod: TargetPod): Replacement['way'] {
  const { state, candidate } = snapshot;
  // A "spare" is the old pod of a single replica. It is still serving, so this pod is not missed.
  if (findSpare(snapshot, owner) !== undefined) return 'delete';
  if (owner.surge > 0) return 'detach';
  // A release ignores PodDisruptionBudgets, as a controller does. So does its rollback.
  const hasUnpassedTemplate = state.releases.some(
    ({ template, isPassed }) => template === pod.template && !isPassed,
  );
  const isRollbackOfRelease = candidate === null && hasUnpassedTemplate;
  return isRollbackOfRelease ? 'delete' : 'evict';
}

/** The name of a PodDisruptionBudget that does not let the pod go. */
export function exhaustedBudgetName({ uid }: TargetPod, budgets: readonly Budget[]): string | null {
  return budgets.find(({ left, uids }) => left <= 0 && uids.has(uid))?.name ?? null;
}
