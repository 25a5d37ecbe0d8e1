/** Waits until the pods of a failed rollout are back on stable. pods/assign.ts sends them back. */

import type { Revision, TargetPod } from '../../../lib/model/situation.ts';
import { earliest, sentence } from '../../../lib/model/words.ts';
import { readAnswer } from '../pods/answer.ts';
import { hasRefused, isExhausted } from '../pods/attempts.ts';
import { isFailing } from '../pods/pod-health.ts';
import { returnsAtOnce } from '../pods/pod-revision.ts';
import { reportsDeadline, unreportedPods } from '../pods/sidecar-reports.ts';
import { startedPods } from '../pods/state.ts';
import { endAs, type State } from '../rollout.ts';
import { type PodAnswer, type StepResult, type View, withReasons } from '../snapshot.ts';
import { isAborted } from './accepted-actions.ts';
import { describeDepartedOffStable } from './pods-behind.ts';
import { sayLastFailure, sayStranded, sayWaiting, whyGoingBack } from './rollback-reasons.ts';

/** Returning → Idle, when no pod is awaited any more. */
export function awaitReturn(view: View, stable: Revision): StepResult {
  const { state, source, pods } = view;
  if (unreportedPods(view).length > 0) return { state, wakeAt: reportsDeadline(view) };
  const returning = startedPods(pods).filter((pod) => hasToReturn(view, pod, stable));
  const answers = returning.map((pod) => readAnswerIgnoringHealth(view, pod, stable));
  const awaited = returning.filter((_, i) => answers[i]?.kind === 'awaited');
  const deadline = earliest(answers.map((it) => (it.kind === 'awaited' ? it.until : null)));
  const isWaiting = awaited.length > 0 || describeDepartedOffStable(view, stable).length > 0;

  const waitsWithoutDeadline = isWaiting && deadline === null;
  // Another policy may have taken the pods before they were back on stable.
  const hasNoPodsLeft = !isWaiting && pods.length === 0;
  // In both cases, a fault of the sources is reported, and the rollback stays open.
  if (source.kind === 'held' && (waitsWithoutDeadline || hasNoPodsLeft))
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
    ...sayStranded(view),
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

/**
 * Whether the pod is a part of the rollback: it does not run stable, or has yet to answer an
 * assignment (`asked`). A disconnected (`away`) pod counts only if this rollout reached it.
 */
function hasToReturn(view: View, pod: TargetPod, stable: Revision): boolean {
  const { link, running, asked } = pod;
  const isRefusing = hasRefused(pod, stable, view);
  const isBack = running?.revision === stable && asked === null && !isRefusing;
  if (isBack || isLeftToController(view, pod)) return false;
  switch (link.kind) {
    case 'connected':
      // A pod that only lags behind since an earlier rollout is no part of this rollback. Its
      // retries wait for budget and for holds, so only its last refusal counts.
      return returnsAtOnce(pod, view) || isExhausted(view, pod, stable);
    case 'away':
      return asked !== null || (running?.at ?? 0) >= (view.rollout.startedAt ?? 0);
    case 'unreported':
      return false;
  }
}

/**
 * A failing pod of an old template, after the new template has passed. Only its controller removes
 * it, and does not do so while the new pods fail. So the rollback does not wait for this pod.
 */
function isLeftToController(view: View, pod: TargetPod): boolean {
  if (pod.role !== 'ignored' || !isFailing(pod, view)) return false;
  return view.releases.some(({ stage, owner }) => stage === 'passed' && owner.name === pod.owner);
}
