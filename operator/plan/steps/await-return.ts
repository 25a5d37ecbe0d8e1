/** Waits until the pods of a failed rollout are back on stable. pods/assign.ts sends them back. */

import { joinReasons, phaseOf } from '../../../lib/model/reasons.ts';
import type { Reason, Revision, TargetPod } from '../../../lib/model/situation.ts';
import { earliest, sentence } from '../../../lib/model/words.ts';
import { readAnswer } from '../pods/answer.ts';
import { hasRefused } from '../pods/attempts.ts';
import { findAwaitedSuccessors } from '../pods/replacement-budget.ts';
import {
  returnsAtOnce,
  isFailing,
  reportsDeadline,
  runsStable,
  startedPods,
  unreportedPods,
} from '../pods/state.ts';
import { whyReplacementsWait } from '../pods/stuck.ts';
import { endAs, lastFailure, type State } from '../rollout.ts';
import {
  pendingEdit,
  type PodAnswer,
  type StepResult,
  type View,
  withReasons,
} from '../snapshot.ts';
import { isAborted } from './actions.ts';
import { describeDepartedOffStable } from './pods-behind.ts';
import { recallFailure } from './quarantine.ts';

/** Each reconcile adds these reasons again while they apply. */
const TRANSIENT_REASONS: ReadonlySet<Reason['reason']> = new Set([
  'RevisionComesNext',
  'PodsWait',
  'BudgetExhausted',
]);

/** Returning → Idle, when no pod is awaited any more. */
export function awaitReturn(view: View, stable: Revision): StepResult {
  const { state, source, pods } = view;
  if (unreportedPods(view).length > 0) return { state, wakeAt: reportsDeadline(view) };
  const returning = startedPods(pods).filter((pod) => hasToReturn(view, pod, stable));
  // A pod is back when it has applied stable. Whether it is healthy there does not matter here.
  const answers = returning.map((pod) =>
    readAnswer(view, { ...pod, ready: true, startedAt: [] }, stable),
  );
  const awaited = returning.filter((_, i) => answers[i]?.kind === 'awaited');
  const deadline = earliest(answers.map((it) => (it.kind === 'awaited' ? it.until : null)));
  const isWaiting = awaited.length > 0 || describeDepartedOffStable(view, stable).length > 0;

  // The rollback may never end if its wait has no deadline, or if another policy has taken all pods
  // over. A fault of the sources is then the more useful thing to report.
  const isOpenEnded = isWaiting ? deadline === null : pods.length === 0;
  if (source.kind === 'held' && isOpenEnded)
    return withReasons(state, [{ reason: source.reason, text: source.message }]);
  if (isWaiting) return withReasons(state, sayWaiting(view, stable, awaited), deadline);
  return { state: recordOutcome(view, stable, answers), wakeAt: view.now };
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
 * The pod does not run stable, or is being asked. A pod that is away counts only if this rollout
 * reached it.
 */
function hasToReturn(view: View, pod: TargetPod, stable: Revision): boolean {
  const { link, running, asked } = pod;
  const isRefusing = hasRefused(pod, stable, view);
  const isBack = running?.revision === stable && asked === null && !isRefusing;
  if (isBack || isLeftToController(view, pod)) return false;
  switch (link.kind) {
    case 'connected':
      return returnsAtOnce(pod, view) || isRefusing;
    case 'away':
      return asked !== null || (running?.at ?? 0) >= (view.rollout.startedAt ?? 0);
    case 'unreported':
      return false;
  }
}

/** The pod serves nobody, and only its controller removes it. The controller does not do so while its new pods fail. */
function isLeftToController(view: View, pod: TargetPod): boolean {
  if (pod.role !== 'ignored' || !isFailing(pod, view)) return false;
  return view.releases.some(({ stage, owner }) => stage === 'passed' && owner.name === pod.owner);
}

/** Why the pods are going back, what stops them, and which revision begins afterwards. */
function sayWaiting(
  view: View,
  stable: Revision,
  awaited: readonly TargetPod[],
): readonly Reason[] {
  const { state, source } = view;
  const stuck = whyReplacementsWait(view, sayFailingSuccessors(view), awaited);
  const next = pendingEdit(view);
  return joinReasons(
    source.kind === 'present' ? whyGoingBack(state, stable) : state.reasons,
    stuck === null ? [] : [stuck],
    next === null ? [] : [{ reason: 'RevisionComesNext', revision: next }],
  );
}

/** A detached pod serves until its successor is Ready, and no deadline ends that wait. */
function sayFailingSuccessors(view: View): readonly string[] {
  return view.owners
    .flatMap((owner) => findAwaitedSuccessors(view, owner))
    .filter((pod) => runsStable(pod, view) && isFailing(pod, view))
    .map(({ name }) => `the rollback waits until ${name} is Ready on stable, or for a fix`);
}

/**
 * The reasons with which the rollout ended. They are built again if a fault of the sources has
 * replaced them in the meantime.
 */
function whyGoingBack(state: State, stable: Revision): readonly Reason[] {
  const reasons = state.reasons.filter(({ reason }) => !TRANSIENT_REASONS.has(reason));
  // Of the reasons that are left, only a fault of the sources has the phase Paused.
  const wereReplacedByFault = phaseOf(reasons) === 'Paused';
  if (!wereReplacedByFault) return reasons;
  return sayLastFailure(state) ?? [{ reason: 'GoingBack', revision: stable }];
}

function sayLastFailure(state: State): readonly Reason[] | null {
  const last = lastFailure(state);
  return last === undefined ? null : [recallFailure(state, last)];
}

/** Only a person can take a refused change of `env` or `args` out of a StatefulSet or DaemonSet. */
function sayStranded(view: View): readonly string[] {
  const hasOnlyTemplateFailed = lastFailure(view)?.revision === view.stable;
  if (!hasOnlyTemplateFailed) return [];
  const refused = view.releases
    .filter(({ stage, driver }) => stage === 'waiting' && !driver.keepsOldTemplate)
    .filter(({ template, from }) => template.inlineConfig !== from.inlineConfig)
    .map(({ template }) => template.name);
  return view.pods
    .filter(({ template = '' }) => refused.includes(template))
    .map(({ name }) => `${name} keeps the refused env or args`);
}
