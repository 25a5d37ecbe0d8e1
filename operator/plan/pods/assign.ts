/**
 * Decides which revision each pod should run now: the candidate or stable. A pod is "reached" if the open wave includes it, and "admitted" if
 * `maxUnavailable` (the budget) also lets it change now. A pod that has or refused the candidate holds a "slot" in the wave.
 */

import { isQuarantined } from '../../../lib/model/progress.ts';
import type {
  Assignment,
  Attempt,
  Revision,
  TargetPod,
  Uid,
} from '../../../lib/model/situation.ts';
import type { View } from '../snapshot.ts';
import { currentHold, currentStop } from '../steps/holds.ts';
import { hasRefused, isExhausted, needsSending, nextAttempt } from './attempts.ts';
import { hasSlot } from './order.ts';
import { createBudget, type ReloadBudget } from './reload-budget.ts';
import { isCalledBack, isOnSuperseded, startedPods } from './state.ts';

/**
 * Assigns a revision to every pod. Rollback needs no special case: without a candidate no pod is reached, so every pod is assigned stable. Pods that have to go
 * back get stable at once. Pods that an earlier rollout skipped get it when there is budget.
 */
export function assignRevisions(view: View): readonly Assignment[] {
  const { pods, trial, candidate, stable, rollout } = view;
  const { admitted, waiting, budget } =
    candidate === null ? admitNobody(view) : admit(view, candidate);
  const isLeft = candidate !== null && rollout.noWaves === 'GoingBack';
  return pods
    .toSorted((a, b) => (a.name < b.name ? -1 : 1))
    .flatMap((pod): Assignment[] => {
      const { uid, name, managed, link, phase, role } = pod;
      const attempt = admitted.get(uid);
      // A pod that has not reported keeps its slot, and is assigned nothing: it would get the assignment before we know what it runs.
      if (!managed || link.kind === 'unreported' || role === 'ignored') return [];
      // A trial puts a failed pod back on stable, to see whether it recovers there.
      if (stable !== null && trial?.onStable.has(uid)) return [createAssignment(view, pod, stable)];
      if (candidate !== null && attempt !== undefined)
        return [{ uid, pod: name, revision: candidate, attempt }];
      if (stable === null || waiting.has(uid)) return [];
      const assignment = createAssignment(view, pod, stable);
      // No pod catches up with the revision that the others are leaving.
      if (
        isLeft &&
        phase === 'running' &&
        !isCalledBack(pod, view) &&
        needsSending(pod, assignment)
      )
        return [];
      return isCalledBack(pod, view) ||
        isOldCanary(pod, view) ||
        !hasToWait(pod, assignment, budget)
        ? [assignment]
        : [];
    });
}

/** The pod got the candidate before the template came that the candidate belongs to. */
function isOldCanary({ role, running }: TargetPod, { candidate }: View): boolean {
  return role === 'stable' && running?.revision === candidate;
}

/** A booting pod, or one without files, starts on stable and is not asked. A pod that is away is asked when it is back. */
function hasToWait(pod: TargetPod, assignment: Assignment, budget: ReloadBudget): boolean {
  const { phase, link, running } = pod;
  if (phase === 'booting' || !running?.revision || !needsSending(pod, assignment)) return false;
  return link.kind !== 'connected' || !budget.take(pod);
}

export function createAssignment(view: View, pod: TargetPod, revision: Revision): Assignment {
  return { uid: pod.uid, pod: pod.name, revision, attempt: nextAttempt(view, pod, revision) };
}

/** `waiting`: pods that are assigned nothing until there is budget. */
type Admission = {
  readonly admitted: ReadonlyMap<Uid, Attempt>;
  readonly waiting: ReadonlySet<Uid>;
  readonly budget: ReloadBudget;
};

/** The admission between rollouts. Pods may catch up with stable even while a source is missing. */
function admitNobody(view: View): Admission {
  const returning = returningPods(view, () => false);
  return {
    admitted: new Map(),
    waiting: new Set(),
    budget: createBudget(view, currentStop(view) !== null, returning),
  };
}

/**
 * Pods that have the candidate keep it. Other reached pods are admitted within `maxUnavailable`. `leaving`: pods that were not admitted and go back to stable in
 * this reconcile. They use budget too.
 */
function admit(
  view: View,
  candidate: Revision,
  leaving: ReadonlySet<TargetPod> = new Set(),
): Admission {
  const admitted = new Map<Uid, Attempt>();
  const waiting = new Set<Uid>();
  const reached = view.reached.filter((pod) => !leaving.has(pod));
  const staying = new Set(reached);
  const returning = returningPods(view, (pod) => staying.has(pod) || hasSlot(view, pod));
  const budget = createBudget(view, currentHold(view) !== null, returning);
  for (const pod of reached) {
    const attempt = nextAttempt(view, pod, candidate);
    const { uid, asked, refused } = pod;
    const mayRetry =
      asked === null && hasRefused(pod, candidate, view) && !isExhausted(view, pod, candidate);
    if (hasSlot(view, pod) && !mayRetry) admitted.set(uid, attempt);
    else if (budget.take(pod)) admitted.set(uid, attempt);
    // No budget for a retry: the refused attempt is assigned again, so nothing is sent.
    else if (mayRetry && refused !== null) admitted.set(uid, refused.attempt);
    // The pod gets no assignment until there is budget. If it went to stable first, it would reload twice and lose its slot. A pod on a failed revision does not
    // wait.
    else if (
      isOnSuperseded(pod, view) &&
      !isQuarantined(view, pod.running?.revision ?? '') &&
      budget.isFreedSoon()
    )
      waiting.add(uid);
  }
  // Reached pods that were not admitted may have to go back to stable. That uses budget, so the admission is computed again.
  const sentBack = returningPods(
    view,
    (pod) => !staying.has(pod) || admitted.has(pod.uid) || waiting.has(pod.uid),
  );
  if (sentBack.length > 0) return admit(view, candidate, new Set([...leaving, ...sentBack]));
  return { admitted, waiting, budget };
}

/** Pods that go back to stable in this reconcile, regardless of the budget. */
function returningPods(view: View, stays: (pod: TargetPod) => boolean): readonly TargetPod[] {
  const { pods, stable } = view;
  if (stable === null) return [];
  return startedPods(pods).filter(
    (pod) =>
      pod.link.kind === 'connected' &&
      pod.role !== 'ignored' &&
      isCalledBack(pod, view) &&
      !stays(pod) &&
      needsSending(pod, createAssignment(view, pod, stable)),
  );
}
