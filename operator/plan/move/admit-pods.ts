/**
 * Decides which pods of the open wave get the candidate now. A pod is "reached" if the wave
 * includes it, and "admitted" if the budget (`maxUnavailable`) also lets it change. For example, a
 * wave that reaches 10 pods with a budget of 2 admits two more whenever two have finished.
 *
 * assign.ts turns the result into assignments. A pod is on a "superseded" revision if it has
 * neither stable nor the candidate, for example because a newer edit interrupted its rollout.
 */

import { isQuarantined } from '../../../lib/model/progress.ts';
import type { Attempt, Revision, TargetPod, Uid } from '../../../lib/model/situation.ts';
import { currentHold, currentStop, holdOfRetries } from '../holds/index.ts';
import {
  awaitsLogin,
  createAssignment,
  hasRefused,
  isExhausted,
  isOnSuperseded,
  isStarted,
  needsSending,
  nextAttempt,
  returnsAtOnce,
} from '../pods/index.ts';
import type { View } from '../state/index.ts';
import { hasSlot } from '../waves/index.ts';
import { createBudget, type ReloadBudget } from './reload-budget.ts';
import { podsThatSkipStable } from './skip-stable.ts';

export type Admission = {
  readonly admitted: ReadonlyMap<Uid, Attempt>;
  /** Pods that stay on a superseded revision until there is budget. */
  readonly waiting: ReadonlySet<Uid>;
  /** What is left for pods that catch up with stable. */
  readonly budget: ReloadBudget;
};

/** The admission between rollouts. Pods may catch up with stable even while a source is missing. */
export function admitNobody(view: View): Admission {
  const returning = returningPods(view, view.pods);
  return {
    admitted: new Map(),
    waiting: new Set(),
    budget: createBudget(view, { isHeld: currentStop(view) !== null, returning }),
  };
}

/** Each reached pod, in order, is admitted, waits on a superseded revision, or is turned away. */
export function admitPods(
  view: View,
  candidate: Revision,
  reached: readonly TargetPod[],
): Admission {
  const withoutSlot = view.pods.filter((pod) => !hasSlot(view, pod));
  const returningOutsideWave = new Set(returningPods(view, withoutSlot));
  for (const pod of reached) returningOutsideWave.delete(pod);
  const returning = [...returningOutsideWave];
  const budget = createBudget(view, { isHeld: currentHold(view) !== null, returning });
  // A failed login holds the rollout, and only a retry can end that hold.
  const loginBudget = reached.some((pod) => awaitsLogin(view, pod) && pod.link.kind === 'connected')
    ? createBudget(view, { isHeld: holdOfRetries(view) !== null, returning })
    : budget;
  const admitted = new Map<Uid, Attempt>();
  const waiting = new Set<Uid>();
  const turnedAway: TargetPod[] = [];
  for (const pod of reached) {
    const attempt = tryToAdmit(view, pod, candidate, awaitsLogin(view, pod) ? loginBudget : budget);
    if (attempt !== null) admitted.set(pod.uid, attempt);
    else if (mayStayOnSuperseded(view, pod) && budget.isFreedSoon()) waiting.add(pod.uid);
    else turnedAway.push(pod);
  }

  const sentBack = new Set(returningPods(view, turnedAway));
  if (sentBack.size === 0) return { admitted, waiting, budget };
  // The pods that are sent back to stable use budget too. So count again, with those pods outside
  // the wave.
  const remaining = reached.filter((pod) => !sentBack.has(pod));
  return admitPods(view, candidate, remaining);
}

/**
 * Returns the pod's attempt at the candidate, or null if the pod is not admitted. A first try and
 * a retry after a refusal need budget. Any other pod already holds a slot, and stays admitted.
 */
function tryToAdmit(
  view: View,
  pod: TargetPod,
  candidate: Revision,
  budget: ReloadBudget,
): Attempt | null {
  const { asked, refused } = pod;
  const owesAnswer = asked !== null;
  const wantsRetry =
    !owesAnswer && hasRefused(pod, candidate, view) && !isExhausted(view, pod, candidate);
  const needsBudget = wantsRetry || !hasSlot(view, pod);
  if (!needsBudget || budget.take(pod)) return nextAttempt(view, pod, candidate);
  // There is no budget. Repeating the refused attempt keeps a pod in the wave, and sends nothing.
  return wantsRetry && refused !== null ? refused.attempt : null;
}

/** A pod may wait on a superseded revision that has not failed. That saves it one reload. */
function mayStayOnSuperseded(view: View, pod: TargetPod): boolean {
  return isOnSuperseded(pod, view) && !isQuarantined(view, pod.running?.revision ?? '');
}

/** Those of `pods` that go back to stable in this reconcile, regardless of the budget. */
function returningPods(view: View, pods: readonly TargetPod[]): readonly TargetPod[] {
  const { stable } = view;
  if (stable === null) return [];
  const returning = pods.filter(
    (pod) =>
      isStarted(pod) &&
      pod.link.kind === 'connected' &&
      pod.role !== 'ignored' &&
      returnsAtOnce(pod, view) &&
      needsSending(pod, createAssignment(view, pod, stable)),
  );
  if (returning.length === 0) return [];
  const keptOffStable = new Set(podsThatSkipStable(view));
  return returning.filter((pod) => !keptOffStable.has(pod));
}
