/** Waits until the pods of a failed rollout are back on stable. move/assign.ts sends them back. */

import type { Revision, TargetPod } from '../../../lib/model/situation.ts';
import { earliest, sentence } from '../../../lib/model/words.ts';
import {
  hasRefused,
  isExhausted,
  isFailing,
  reportsDeadline,
  returnsAtOnce,
  startedPods,
  unreportedPods,
} from '../pods/index.ts';
import {
  endAs,
  isAborted,
  type PodAnswer,
  type State,
  type StepResult,
  type View,
  withReasons,
} from '../state/index.ts';
import { readAnswer } from '../waves/index.ts';
import { describeRemovedOffStable } from './pods-behind.ts';
import {
  sayLastFailure,
  sayRefusedInlineConfig,
  sayWaiting,
  whyGoingBack,
} from './rollback-reasons.ts';

/** Returning → Idle, when no pod is awaited any more. */
export function awaitReturn(view: View, stable: Revision): StepResult {
  const { state, source, pods } = view;
  if (unreportedPods(view).length > 0) return { state, wakeAt: reportsDeadline(view) };
  const returning = startedPods(pods).filter((pod) => hasToReturn(view, pod, stable));
  const answers = returning.map((pod) => readAnswerIgnoringHealth(view, pod, stable));
  const awaited = returning.filter((_, i) => answers[i]?.kind === 'awaited');
  const deadline = earliest(answers.map((it) => (it.kind === 'awaited' ? it.until : null)));
  // A detached or terminating pod that still serves the candidate keeps the rollback open, too.
  const isWaiting = awaited.length > 0 || describeRemovedOffStable(view, stable).length > 0;

  // A fault of the sources, such as a conflict, is reported if it may explain one of two things:
  // - The rollback is waiting without a deadline.
  // - No pod is left, because another policy has taken them before they were back on stable.
  const mayBeBlockedBySources = isWaiting ? deadline === null : pods.length === 0;
  if (source.kind === 'held' && mayBeBlockedBySources)
    return withReasons(state, [{ reason: source.reason, text: source.message }]);
  if (isWaiting) return withReasons(state, sayWaiting(view, stable, awaited), deadline);
  return { state: recordOutcome(view, stable, answers), wakeAt: view.now };
}

/** A pod is back when it has applied stable, even if it is unready or restarts there. */
function readAnswerIgnoringHealth(view: View, pod: TargetPod, stable: Revision): PodAnswer {
  return readAnswer(view, { ...pod, ready: true, startedAt: [] }, stable);
}

function recordOutcome(view: View, stable: Revision, answers: readonly PodAnswer[]): State {
  const { state, rollout } = view;
  const reasons = sayLastFailure(state) ?? whyGoingBack(state, stable);
  const failures = [
    ...answers.flatMap((it) => (it.kind === 'failed' ? it.failure.message : [])),
    ...sayRefusedInlineConfig(view),
  ];
  if (failures.length === 0) {
    const outcome = isAborted(rollout) ? 'Aborted' : 'RolledBack';
    return { ...state, rollout: endAs(rollout, { kind: 'Idle', outcome }), reasons };
  }
  return {
    ...state,
    rollout: endAs(rollout, { kind: 'Idle', outcome: 'RollbackFailed' }),
    reasons: [...reasons, { reason: 'PodsNotBack', revision: stable, text: sentence(failures) }],
  };
}

/** Whether the pod is a part of the rollback, and is not back yet. */
function hasToReturn(view: View, pod: TargetPod, stable: Revision): boolean {
  if (isBack(view, pod, stable) || isLeftToController(view, pod)) return false;
  switch (pod.link.kind) {
    case 'connected':
      // The rollback waits for the pods that it sends back at once. Any other pod is only catching
      // up after an earlier rollout, and may be delayed by the budget or a hold. Such a pod is
      // included only if it has refused stable and has no retries left, so that its failure is
      // reported.
      return returnsAtOnce(pod, view) || isExhausted(view, pod, stable);
    case 'away':
      return wasReachedByRollout(view, pod);
    case 'unreported':
      // `awaitReturn` has already waited for this sidecar until the deadline for reports.
      return false;
  }
}

function isBack(view: View, pod: TargetPod, stable: Revision): boolean {
  const hasAnswered = pod.asked === null;
  return pod.running?.revision === stable && hasAnswered && !hasRefused(pod, stable, view);
}

function wasReachedByRollout({ rollout }: View, { asked, running }: TargetPod): boolean {
  const hasOpenAssignment = asked !== null;
  const hasChangedInRollout = (running?.at ?? 0) >= (rollout.startedAt ?? 0);
  return hasOpenAssignment || hasChangedInRollout;
}

/**
 * A failing pod of an old template, after the new template has passed. Only its controller removes
 * it, and does not do so while the new pods fail. So the rollback does not wait for this pod.
 */
function isLeftToController(view: View, pod: TargetPod): boolean {
  if (pod.role !== 'ignored') return false;
  const release = view.releases.find(({ owner }) => owner.name === pod.owner);
  // Argo Rollouts may keep the pods of an aborted template for any time.
  if (release?.owner.promotion) return true;
  return release?.stage === 'passed' && isFailing(pod, view);
}
