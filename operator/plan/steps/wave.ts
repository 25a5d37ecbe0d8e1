/**
 * Moves a rollout from wave to wave. A wave gives the candidate to more pods, and then bakes: the
 * pods have to stay healthy for a set time. judge.ts gives the verdict, and this file acts on it.
 *
 * - A "hold", such as a pause, keeps the next wave from opening. A failure that is recorded in
 *   `rollout.failed` is a hold too.
 * - A person can "promote" a wave, which skips its bake and its gates.
 * - There is a "way back" if the pods can return to stable (see way-back.ts). Without one, a failed
 *   rollout waits for its pods to recover.
 */

import { isLastWave } from '../../../lib/model/progress.ts';
import { joinReasons, phaseOf, sayReasons } from '../../../lib/model/reasons.ts';
import type { Failure, Millis, Reason, WaveRecord } from '../../../lib/model/situation.ts';
import { earliest, formatDuration } from '../../../lib/model/words.ts';
import { isCure } from '../pods/cure.ts';
import { stableRecoveredAt } from '../pods/evidence.ts';
import { recordNoRoom } from '../pods/no-room.ts';
import { passesAtZero } from '../pods/nothing-to-protect.ts';
import { type ActiveRollout, enter, isActive, withoutBake } from '../rollout.ts';
import type { ActiveView, StepResult } from '../snapshot.ts';
import { withRollout } from '../view.ts';
import { hasWayBack, staysOnCandidateAfter } from '../way-back.ts';
import { findPromoter } from './actions.ts';
import type { Wait } from './await-pods.ts';
import { currentHold, queuedRevision } from './holds.ts';
import { judgeWave } from './judge.ts';
import { judgeGates, sayGates } from './measured-gates.ts';
import { approvalNeeded, openWave } from './open-wave.ts';
import { cutFailure, reasonOfFailure } from './quarantine.ts';
import { failCandidate } from './roll-back.ts';
import { succeed } from './succeed.ts';
import {
  judgeLostCanaries,
  outageDeadline,
  progressDeadline,
  recordCanaries,
} from './wave-limits.ts';

/** A failure without a way back is judged again this often: old restarts stop counting. */
const RECOVERY_POLL_MS: Millis = 30_000;

/** Judges the open wave, and then opens the next one, fails, or waits. */
export function rollForward(view: ActiveView): StepResult {
  const { now } = view;
  const { state, wakeAt } = moveWave(recordPods(view));
  const { rollout } = state;
  const isResumed =
    view.rollout.pace !== 'Moving' && isActive(rollout) && rollout.pace === 'Moving';
  if (!isResumed) return { state, wakeAt };
  // A hold has just ended. The deadline counts from now.
  return { state: { ...state, rollout: { ...rollout, progressedAt: now } }, wakeAt: now };
}

/** Records what later reconciles could not tell from the pods any more. */
function recordPods(view: ActiveView): ActiveView {
  const { rollout, pods, reached } = view;
  const uncured = pods.filter(({ isUncured }) => isUncured).map(({ name }) => name);
  return withRollout(view, {
    ...updateOpenWave(rollout, { pods: reached.length }),
    canaries: recordCanaries(view),
    uncured: [...new Set([...rollout.uncured, ...uncured])],
    isAtZero: passesAtZero(view),
    noRoom: recordNoRoom(view),
    isCure: rollout.isCure || (rollout.kind === 'Baking' && isCure(view, judgeGates(view))),
  });
}

function moveWave(recorded: ActiveView): StepResult {
  // No wave is open yet, so there is nothing to judge before the first one.
  if (recorded.rollout.kind === 'Pending') return moveOn(recorded, 'skipped');
  // Without a way back, the last failure is dropped here, and recorded again if it still lasts.
  const view = staysOnCandidateAfter(recorded, recorded.rollout.failed)
    ? withFailure(recorded, null)
    : recorded;
  const { rollout } = view;
  if (rollout.isAtZero) return moveOn(view, 'skipped');

  const isPromoted = findPromoter(rollout) !== null;
  // The judge still sees that failure as a hold, so it does not blame the budget for waiting pods.
  const verdict = judgeWave(recorded, isPromoted);
  switch (verdict.kind) {
    case 'fail':
      return fail(view, verdict.failure);
    case 'undecided':
      return handleUndecided(view, verdict.failure);
    case 'compare':
      return beginTrial(view, verdict.failure);
    case 'pass':
      return moveOn(endTrial(view), isPromoted ? 'skipped' : 'passed');
    case 'wait':
      return stayInWave(view, verdict, isPromoted);
  }
}

/**
 * The wave has no verdict yet. It waits, unless it was promoted or has used up its pods or its
 * time.
 */
function stayInWave(before: ActiveView, verdict: Wait, isPromoted: boolean): StepResult {
  const { until, reasons, stage } = verdict;
  const view = followBake(before, verdict);
  const { rollout, now } = view;
  // Even a promoted rollout succeeds only when its pods have the candidate.
  const needsItsPods = stage === 'pods' && isLastWave(rollout);
  if (isPromoted && !needsItsPods) return moveOn(view, 'skipped');
  const usedUp = hasWayBack(view) && rollout.failed === null ? judgeLostCanaries(view) : null;
  // Lost canaries prove nothing against the candidate, as a drain may be the cause. But each new
  // one is another risk, so a person decides.
  if (usedUp !== null) return wait(withFailure(view, usedUp));

  // `pace` is from the last reconcile, so the deadline also rests in the one that ends a hold.
  const isDeadlinePaused =
    rollout.pace === 'Held' || isHeldBy(reasons) || isHeldBy(currentHold(view)?.reasons ?? []);
  const deadline = isDeadlinePaused ? null : progressDeadline(view);
  if (deadline === null || now < deadline) return wait(view, reasons, earliest([until, deadline]));
  return missDeadline(view, verdict);
}

function missDeadline(view: ActiveView, { until, reasons }: Wait): StepResult {
  const { rollout, policy, candidate } = view;
  const message = `no progress for ${formatDuration(policy.deadlineMs)} (deadline): ${sayReasons(reasons)}`;
  const failure: Failure = { reason: 'DeadlineExceeded', message };
  if (hasWayBack(view)) return fail(view, failure);
  const { state, wakeAt } = wait(
    view,
    [reasonOfFailure(candidate, failure), { reason: 'NoWayBack' }],
    until,
  );
  return { state: { ...state, rollout: { ...rollout, pace: 'Overdue' } }, wakeAt };
}

/** Rolling or Comparing → Baking, or Baking → Rolling, as the verdict says. */
function followBake(view: ActiveView, { bakeStartedAt: since }: Wait): ActiveView {
  const { rollout } = view;
  return withRollout(
    view,
    since === null ? withoutBake(rollout) : enter(rollout, { kind: 'Baking', since }),
  );
}

/** Rolling or Baking → Comparing. */
function beginTrial(view: ActiveView, failure: Failure): StepResult {
  const { rollout, candidate, now } = view;
  if (!hasWayBack(view)) return fail(view, failure);
  const comparing = withRollout(view, enter(rollout, { kind: 'Comparing', since: now }));
  return wait(
    comparing,
    [{ reason: 'ComparingPods', revision: candidate, text: failure.message }],
    now,
  );
}

function endTrial(view: ActiveView): ActiveView {
  const { rollout } = view;
  return rollout.kind === 'Comparing'
    ? withRollout(view, enter(rollout, { kind: 'Rolling' }))
    : view;
}

/** Rolls the candidate back, or leaves that decision to a person, as `onFailure` says. */
function fail(view: ActiveView, failure: Failure): StepResult {
  const { policy, state, rollout, now } = view;
  if (staysOnCandidateAfter(view, failure)) return awaitRecovery(view, cutFailure(failure));
  if (policy.onFailure === 'Rollback')
    return { state: failCandidate(view, state, failure), wakeAt: now };
  // The first failure stays recorded. Later failures change nothing while the rollout waits.
  return wait(withFailure(view, rollout.failed ?? cutFailure(failure)));
}

/** There is no way back, so the rollout waits until the pods recover. */
function awaitRecovery(view: ActiveView, latest: Failure): StepResult {
  const { rollout, candidate, now, situation } = view;
  const isOfGate = latest.reason === 'GateFailed' || latest.reason === 'WorseThanBefore';
  // A gate's counts change in each round. The first message stays, so that there is only one Event.
  const first = situation.progress?.failed;
  const failure = isOfGate && first?.reason === latest.reason ? first : latest;
  // Pods that recover have to bake again. But a gate is measured only during a bake.
  const waiting = isOfGate ? view : withRollout(view, withoutBake(rollout));
  const pollAt = now + RECOVERY_POLL_MS;
  if (rollout.noWaves !== 'GoingBack') return wait(withFailure(waiting, failure), [], pollAt);
  // A recorded failure is a hold, and nothing of ours holds the way back to what was stable.
  return wait(waiting, [reasonOfFailure(candidate, failure), { reason: 'NoWayBack' }], pollAt);
}

/**
 * Pods on stable are unhealthy, too. The pods go back, and the candidate is tried once more later.
 * With `onFailure: Pause` they stay, and the wave is judged when the pods on stable have recovered.
 * If these do not recover by the deadline, a person decides.
 */
function handleUndecided(view: ActiveView, failure: Failure): StepResult {
  if (!hasWayBack(view)) return fail(view, failure);
  if (view.policy.onFailure === 'Rollback') return fail(view, { ...failure, reason: 'Undecided' });
  const judgedAt = stableRecoveredAt(view) ?? outageDeadline(view);
  if (judgedAt !== null && view.now >= judgedAt) return fail(view, failure);
  return wait(view, [{ reason: 'PodsWait', text: failure.message }], judgedAt);
}

/**
 * Opens the next wave or succeeds. Under a hold the bake goes on, so that no time is lost
 * afterwards.
 */
function moveOn(view: ActiveView, how: 'passed' | 'skipped'): StepResult {
  const { rollout, now } = view;
  if (currentHold(view) !== null) {
    // Promote skips gates. It does not skip holds.
    const by = findPromoter(rollout);
    return wait(view, by === null ? [] : [{ reason: 'PromotionHeld', by }]);
  }
  const closed = how === 'passed' ? recordPass(view) : view;
  if (isLastWave(rollout)) return { state: succeed(closed), wakeAt: now };
  const approval = approvalNeeded(view);
  return approval === null ? { state: openWave(closed), wakeAt: now } : wait(view, approval);
}

/**
 * The rollout stays where it is. Its reasons name the hold, what it waits for, and the next
 * revision.
 */
function wait(
  view: ActiveView,
  waitsFor: readonly Reason[] = [],
  until: Millis | null = null,
): StepResult {
  const hold = currentHold(view);
  const next = queuedRevision(view, hold);
  const reasons = joinReasons(hold?.reasons, waitsFor, next?.reasons);
  const pace = isHeldBy(reasons) ? 'Held' : 'Moving';
  return {
    state: { ...view.state, rollout: { ...view.rollout, pace }, reasons },
    wakeAt: earliest([hold?.until ?? null, until, next?.until ?? null]),
  };
}

function recordPass(view: ActiveView): ActiveView {
  const gates = sayGates(view);
  const record = { passedAt: view.now, ...(gates !== undefined && { gates }) };
  return withRollout(view, updateOpenWave(view.rollout, record));
}

function isHeldBy(reasons: readonly Reason[]): boolean {
  return phaseOf(reasons) !== 'Progressing';
}

function withFailure(view: ActiveView, failed: Failure | null): ActiveView {
  return withRollout(view, { ...view.rollout, failed });
}

function updateOpenWave(rollout: ActiveRollout, changes: Partial<WaveRecord>): ActiveRollout {
  const open = rollout.waves.at(-1);
  if (open === undefined) return rollout;
  return { ...rollout, waves: rollout.waves.with(-1, { ...open, ...changes }) };
}
