/**
 * Of the pods that are due to be replaced, says which may go now, and how.
 *
 * | The pod is | It goes                                 | How                               |
 * | ---------- | --------------------------------------- | --------------------------------- |
 * | early      | at once                                 | deleted                           |
 * | unhealthy  | when earlier successors have started    | deleted                           |
 * | serving    | within the budget of its workload       | detached with a surge, or evicted |
 * | starting   | not yet                                 |                                   |
 *
 * An "early" pod was created before the config of its template arrived, and was never Ready. A
 * "detached" pod is taken out of its ReplicaSet, and serves until its successor is Ready.
 */

import { isQuarantined } from '../../../lib/model/progress.ts';
import type { Budget, Owner, Replacement, TargetPod } from '../../../lib/model/situation.ts';
import type { Snapshot } from '../snapshot.ts';
import { isCrashing, isDown, isServing, isYetToServe } from './pod-health.ts';
import { isOnSuperseded, runsCandidate, runsStable } from './pod-revision.ts';
import { replacementBudget } from './replacement-budget.ts';
import { maxUnavailablePods } from './shares.ts';
import { findSpare } from './spare.ts';
import { byOwner } from './state.ts';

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

/**
 * A controller deletes its pods without a look at PodDisruptionBudgets, and so do we in its place.
 */
export function limitReleaseReplacements(
  snapshot: Snapshot,
  due: readonly TargetPod[],
): readonly Replacement[] {
  // A pod that has the new template can only be due because it lacks the content.
  const isEarly = (pod: TargetPod) =>
    snapshot.releases.some(({ template }) => template.name === pod.template);
  const replacements = applyLimits(snapshot, due, { budgets: [], isEarly });
  return replacements.map((it) => (it.way === 'evict' ? { ...it, way: 'delete' } : it));
}

function applyLimits(
  snapshot: Snapshot,
  due: readonly TargetPod[],
  { budgets, isEarly }: Rules,
): readonly Replacement[] {
  const dueOf = byOwner(due.filter(({ pin }) => pin?.blocked == null));
  const podsOf = byOwner(snapshot.pods);
  const releasesOf = Map.groupBy(snapshot.releases, ({ owner }) => owner.name);
  return snapshot.owners.flatMap((owner) => {
    // The functions below get a snapshot with only the pods and the release of this workload.
    const workload = {
      ...snapshot,
      pods: podsOf(owner),
      releases: releasesOf.get(owner.name) ?? [],
    };
    return [
      ...deleteUnready(workload, owner, dueOf(owner), isEarly),
      ...replaceServing(workload, owner, dueOf(owner).filter(isServing), budgets),
    ];
  });
}

/** The early and unhealthy pods that go now. `snapshot` has only the pods of `owner`. */
function deleteUnready(
  snapshot: Snapshot,
  owner: Owner,
  due: readonly TargetPod[],
  isEarly: (pod: TargetPod) => boolean,
): readonly Replacement[] {
  const unready = due.filter((pod) => !isServing(pod));
  const early = unready.filter((pod) => isYetToServe(pod) && isEarly(pod));
  const unhealthy = unready.filter((pod) => !early.includes(pod) && cannotRecover(snapshot, pod));
  const next = nextUnhealthy(snapshot, owner, unhealthy, due);
  return [...early, ...next].map(({ uid, name }) => ({ uid, pod: name, way: 'delete' }));
}

function replaceServing(
  snapshot: Snapshot,
  owner: Owner,
  serving: readonly TargetPod[],
  budgets: readonly Budget[],
): readonly Replacement[] {
  const wayOf = (pod: TargetPod) => wayToReplace(snapshot, owner, pod);
  const isProtected = (pod: TargetPod) =>
    wayOf(pod) === 'evict' && exhaustedBudgetName(pod, budgets) !== null;
  return serving
    .filter((pod) => !isProtected(pod))
    .slice(0, replacementBudget(snapshot, owner, serving))
    .map((pod) => ({ uid: pod.uid, pod: pod.name, way: wayOf(pod) }));
}

/** How a serving pod goes. Only an eviction respects PodDisruptionBudgets. */
function wayToReplace(snapshot: Snapshot, owner: Owner, pod: TargetPod): Replacement['way'] {
  const { state, candidate } = snapshot;
  // An only pod's predecessor is still serving (see spare.ts), so this pod is not missed.
  if (findSpare(snapshot, owner) !== undefined) return 'delete';
  if (owner.surge > 0) return 'detach';
  // A release ignores PodDisruptionBudgets, as a controller does. So does its rollback.
  const isOfFailedRelease = state.releases.some(
    ({ template, isPassed }) => template === pod.template && !isPassed,
  );
  return candidate === null && isOfFailedRelease ? 'delete' : 'evict';
}

/** Unhealthy pods go a few at a time, because their revision may not be the cause. */
function nextUnhealthy(
  snapshot: Snapshot,
  owner: Owner,
  unhealthy: readonly TargetPod[],
  due: readonly TargetPod[],
): readonly TargetPod[] {
  const { pods } = snapshot;
  const isStarting = (pod: TargetPod) =>
    !isServing(pod) && !due.includes(pod) && !cannotRecover(snapshot, pod);
  if (owner.kind === 'StatefulSet')
    return nextInStatefulSet(snapshot, owner, unhealthy, isStarting);

  // Once a pod serves on the candidate, pods that crash without it have nothing to lose.
  const isCandidateServing = pods.some((pod) => runsCandidate(pod, snapshot) && pod.ready);
  const areAllCrashing = unhealthy.every((pod) => runsStable(pod, snapshot) && isCrashing(pod));
  if (isCandidateServing && areAllCrashing) return unhealthy;

  const atOnce = Math.max(1, maxUnavailablePods(snapshot, owner));
  const starting = owner.missing + pods.filter(isStarting).length;
  return unhealthy.slice(0, Math.max(0, atOnce - starting));
}

/** A StatefulSet creates a pod only when all earlier ones are Ready, so the lowest goes first. */
function nextInStatefulSet(
  { pods }: Snapshot,
  owner: Owner,
  unhealthy: readonly TargetPod[],
  isStarting: (pod: TargetPod) => boolean,
): readonly TargetPod[] {
  const [first] = unhealthy.toSorted((a, b) => podOrdinal(a) - podOrdinal(b));
  if (first === undefined) return [];
  const earlier = pods.filter((pod) => podOrdinal(pod) < podOrdinal(first));
  const isEarlierMissing = earlier.length !== podOrdinal(first) - owner.firstOrdinal;
  return isEarlierMissing || earlier.some(isStarting) ? [] : [first];
}

function podOrdinal({ ordinal = 0 }: TargetPod): number {
  return ordinal;
}

/** Waiting is of no use: the pod has failed, or its revision was given up. */
function cannotRecover(snapshot: Snapshot, pod: TargetPod): boolean {
  return (
    isQuarantined(snapshot, pod.running?.revision ?? '') ||
    isOnSuperseded(pod, snapshot) ||
    isDown(pod, snapshot)
  );
}

/** The name of a PodDisruptionBudget that does not let the pod go. */
export function exhaustedBudgetName({ uid }: TargetPod, budgets: readonly Budget[]): string | null {
  return budgets.find(({ left, uids }) => left <= 0 && uids.has(uid))?.name ?? null;
}
