/**
 * The entry point of the planner. It is a pure function from the observed state of one policy to
 * the actions of one reconcile.
 */

import { INITIAL_PROGRESS } from '../../../lib/model/progress.ts';
import type { Millis, Plan, Progress, Situation } from '../../../lib/model/situation.ts';
import { earliest, earliestAfter } from '../../../lib/model/words.ts';
import { currentStop, trackBacklog } from '../holds/index.ts';
import {
  judgeGates,
  maySucceedEarly,
  nextRecoveryDeadline,
  planBaseline,
  planMeasurement,
  reconsiderFailure,
  recordEarlierStart,
  recordEvidence,
  recordSignals,
  renewalRetryAt,
} from '../judge/index.ts';
import {
  assignRevisions,
  assignToSidecars,
  findOnRefusedContent,
  findOwnersAwaitingPods,
  findShielded,
  judgeDeletions,
  planExemptions,
  planRestarts,
  replacementTimes,
  scalingTimes,
  sidecarTimes,
  sizeSets,
} from '../move/index.ts';
import { cureProvedAt } from '../pods/index.ts';
import {
  acceptPassedTemplates,
  findFencedTemplates,
  findRepeat,
  findUntriedTemplates,
  isRenewal,
  isUnbounded,
  markOldImagesGone,
  markWithdrawn,
  pairingTimes,
  renewsCandidate,
  waitingReleases,
} from '../releases/index.ts';
import {
  CAUSES,
  hasCandidate,
  loadState,
  type Snapshot,
  type State,
  type StepResult,
  storeState,
  type View,
} from '../state/index.ts';
import { createSnapshot, createView, withState } from '../waves/index.ts';
import { acknowledgeAction } from './actions.ts';
import { awaitReturn } from './await-return.ts';
import { reportIdle } from './between-rollouts.ts';
import { deriveReasons, withoutDerived } from './derived-reasons.ts';
import { followFirstStart, trialTimes } from './first-start.ts';
import { recordForFleet } from './fleet-record.ts';
import { followsHandleAt } from './follow-handle.ts';
import { followTarget, interruptsRollbackAt } from './follow-target.ts';
import {
  judgeHiddenEdit,
  listHoldingReasons,
  listRolloutHolds,
  withLiveVerdict,
} from './judge-sources.ts';
import { adoptForNewWorkload } from './new-workload.ts';
import { observeEdits } from './observe-edits.ts';
import { recordStarts, startTimes } from './record-starts.ts';
import { takeRequest } from './requests.ts';
import { completeLeave } from './restarts.ts';
import { resumeAfterOff } from './resume-after-off.ts';
import { succeed } from './succeed.ts';
import { rollForward } from './wave.ts';

const READ_AGAIN_MS: Millis = 5_000;
/** Unusable sources are polled, because no watch reports a raised quota or a restored object. */
const BLOCKED_POLL_MS: Millis = 30_000;

/**
 * Moves the rollout by one step, lets the drivers say which pods move, and derives the status.
 * The same situation always gives the same plan. A reconcile opens at most one wave.
 */
export function plan(situation: Situation): Plan {
  const recorded = withoutDerived(situation.progress ?? INITIAL_PROGRESS);
  if (situation.isObserving) {
    const observed = observeEdits(situation, recorded);
    return { ...observed, progress: withLiveVerdict(situation, observed.progress) };
  }

  // The step changes the state. All that follows reads `view`, which has the state after the step.
  const before = createView(situation, markOldImagesGone(situation, loadState(recorded)));
  const { state: advanced, wakeAt, answer } = advance(before);
  const answered = { ...advanced, lastAnswer: answer ?? advanced.lastAnswer };
  // The step may have been an abort, which allows the old image again. So the marks are renewed.
  const marked = markOldImagesGone(situation, answered);
  const noted = recordEvidence(before, recordSignals(before, marked));
  const tracked = trackBacklog(before, markWithdrawn(before, noted));
  const state = recordEarlierStart(before, recordStarts(situation, tracked));
  const view = withState(before, state);

  const assignments = assignRevisions(view);
  const gates = view.rollout.kind === 'Baking' ? judgeGates(view) : [];
  const stored = storeState({ ...state, reasons: deriveReasons(view) });
  const progress = withLiveVerdict(
    situation,
    stored,
    listHoldingReasons(view),
    judgeHiddenEdit(view),
  );
  const { wakeAt: exemptionsAt, ...exempted } = planExemptions(situation, progress);
  const awaiting = findOwnersAwaitingPods(view);
  const timers = [
    exemptionsAt,
    ...timersOfSteps(view, gates),
    ...sidecarTimes(view, assignments),
    ...replacementTimes(view),
    ...scalingTimes(view),
    ...awaiting.values(),
  ];
  return {
    progress,
    fleet: recordForFleet(view, progress.reasons),
    exempted,
    answer,
    assignments,
    // Every driver is asked, because a release may have another driver than the policy's content.
    forSidecars: assignToSidecars(view, assignments),
    restarts: planRestarts(view, assignments),
    deletions: judgeDeletions(view, awaiting),
    shielded: findShielded(view),
    sets: sizeSets(view),
    measure: planMeasurement(view, assignments),
    baseline: planBaseline(view),
    gates,
    fencedTemplates: findFencedTemplates(view, progress, listRolloutHolds(view)),
    untriedTemplates: findUntriedTemplates(view),
    isRenewalStopped:
      (isRenewal(view) || renewsCandidate(view)) && currentStop(view, CAUSES.Renewal) !== null,
    wakeAt: earliest([wakeAt, earliestAfter(view.now, timers)]),
  };
}

/** The planner's view of a recorded progress, for reports. */
export function viewOf(situation: Situation, progress: Progress): View {
  return createView(situation, loadState(progress));
}

/** Like `viewOf`, but it does not order the pods, which is costly. */
export function snapshotOf(situation: Situation, progress: Progress): Snapshot {
  return createSnapshot(situation, loadState(progress));
}

/**
 * Takes at most one step. People come first, then the sources and templates, and then the pods. A
 * step returns null if it does not apply. `answer` is the reply to a person's request.
 */
function advance(view: View): StepResult & Pick<Plan, 'answer'> {
  const { now, rollout } = view;
  if (view.situation.wasOff) return { state: resumeAfterOff(view), wakeAt: now, answer: null };

  const left = completeLeave(view);
  if (left !== null) return { state: left, wakeAt: null, answer: null };

  const first = adoptForNewWorkload(view) ?? succeedIfOvertaken(view) ?? acknowledgeAction(view);
  if (first !== null) return { state: first, wakeAt: now, answer: null };
  const { state: requested, answer } = takeRequest(view);
  if (requested !== null) return { state: requested, wakeAt: now, answer };

  // A change of the sources or of a template may start or supersede a rollout.
  const next = followTarget(view);
  // The answer to an accepted request names its rollout, so the next rollout waits for that answer.
  const isRequestAccepted = answer !== null && answer.refused === null;
  const mustAnswerFirst = isRequestAccepted && next?.rollout.number !== rollout.number;
  if (next !== null && !mustAnswerFirst) return { state: next, wakeAt: now, answer };

  // Recording the templates that have passed is no step, so the pods are followed in any case.
  const current = withState(view, acceptPassedTemplates(view));
  return { ...followPods(current), answer };
}

/**
 * A release succeeds early if the next one comes in its last bake: see early-success.ts. This step
 * goes before people's actions, or the drivers would meanwhile scale the stable template up again.
 * Only an abort goes first, because it asks for the stable template.
 */
function succeedIfOvertaken(view: View): State | null {
  const isAbortRequested = view.actions?.abort != null;
  if (!hasCandidate(view) || isAbortRequested) return null;
  const isOvertaken = waitingReleases(view).some(
    (it) => it.triedWith === null && !isUnbounded(it, view.rollout),
  );
  return isOvertaken && maySucceedEarly(view) ? succeed(view) : null;
}

/** Moves a rollout forward, waits for the end of a rollback, or reports on an idle policy. */
function followPods(view: View): StepResult {
  if (hasCandidate(view)) return rollForward(view);
  const { rollout, stable, now } = view;
  // The last failure may turn out to have another cause than the edit.
  const reconsidered = reconsiderFailure(view);
  if (reconsidered !== null) return { state: reconsidered, wakeAt: now };
  if (rollout.kind === 'Returning' && stable !== null) return awaitReturn(view, stable);
  const tried = followFirstStart(view);
  return tried === null ? reportIdle(view) : { state: tried, wakeAt: now };
}

/** The times at which a step may be due without an event. */
function timersOfSteps(view: View, gates: Plan['gates']): readonly (Millis | null)[] {
  return [
    nextReadAt(view),
    // The status of a rollout changes when its window closes.
    view.candidate === null ? null : view.window.changesAt,
    // A template stops waiting for an edit, or an edit for a template.
    ...pairingTimes(view),
    // A certificate of stable expires.
    view.expiries?.get(view.stable ?? '') ?? null,
    // After a rollback, an unhealthy pod should have recovered.
    nextRecoveryDeadline(view),
    // The next pod that started on refused content may be replaced.
    findOnRefusedContent(view)?.nextTestAt ?? null,
    renewalRetryAt(view),
    followsHandleAt(view),
    findRepeat(view)?.dueAt ?? null,
    // An edit that may fix a failing stable is no longer held.
    interruptsRollbackAt(view),
    // The candidate has ended an outage for long enough to skip its bake.
    cureProvedAt(view, gates),
    ...startTimes(view),
    ...trialTimes(view),
  ];
}

/** The watch reports an edit only once. After a failed read, a timer has to start the next one. */
function nextReadAt({ source, now }: View): Millis | null {
  if (source.kind === 'present') return null;
  return now + (source.kind === 'blocked' ? BLOCKED_POLL_MS : READ_AGAIN_MS);
}
