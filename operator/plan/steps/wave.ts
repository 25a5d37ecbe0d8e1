/**
 * Moves a rollout from wave to wave. A wave gives the candidate to more pods, and then "bakes": the pods have to stay healthy for a set time. A "hold",
 * such as a pause or a closed window, keeps the next wave from opening.
 */

import { isDeepStrictEqual } from 'node:util';
import { openBakeMs, nextWave, ownerNames, reachesFurther, waitingForOwner } from '../pods/order.ts';
import { startedPods } from '../pods/state.ts';
import { isLastWave, isQuarantined, isRelease, openedWaves } from '../progress.ts';
import { joinReasons, sayReasons } from '../reasons.ts';
import type { Failure, Millis, Progress, Reason, Revision, Snapshot, StepResult, WaveRecord } from '../situation.ts';
import { countMissing, type View } from '../view.ts';
import { awaitingPods, countWave, earliest, formatDuration } from '../words.ts';
import { currentHold, type Hold, holdBeforeStart } from './holds.ts';
import { judgeWave } from './judge.ts';
import { addToQuarantine, cutFailure, failCandidate, undoneBy } from './roll-back.ts';
import { findApprover, findPromoter } from './actions.ts';

/** Moves the rollout of the candidate: judges the open wave, then opens the next one, fails, or waits. */
export function rollForward(view: View, candidate: Revision): StepResult {
  const { progress, now } = view;
  const step = moveWave(withProgress(view, { waves: wavesWithPodCount(view) }), candidate);
  // A hold has just ended. The deadline counts from now.
  const isResumed = progress.phase !== 'Progressing' && step.progress.phase === 'Progressing';
  return isResumed ? { progress: { ...step.progress, progressedAt: now }, wakeAt: now } : step;
}

/** Opens the next wave. If it reaches no further, the bake goes on: its pods do not bake twice. */
export function openWave(snapshot: Snapshot): Progress {
  const { policy, now, progress } = snapshot;
  const { upTo } = nextWave(snapshot);
  const isBakeOver = reachesFurther(snapshot, { upTo }) || countMissing(snapshot) > 0;
  const wave = openedWaves(progress);
  const record = { upTo, openedAt: now, passedAt: null, pods: 0, approvedBy: findApprover(progress) };
  return {
    ...progress,
    waves: [...progress.waves, record],
    wave,
    bakeStartedAt: isBakeOver ? null : progress.bakeStartedAt,
    phase: 'Progressing',
    reasons: [awaitingPods(progress.candidate ?? '', wave, policy)],
  };
}

/** Why the next wave may not open without a person; null where it may. */
export function approvalNeeded(snapshot: Snapshot): Reason | null {
  const { progress, policy } = snapshot;
  if (!nextWave(snapshot).approval || findApprover(progress) !== null || progress.startedBy?.kind === 'Renewal') return null;
  return { reason: 'AwaitingApproval', ...countWave(openedWaves(progress), policy) };
}

/**
 * The time when the rollout fails for lack of progress: `deadline` after the last step of a pod, or after the end of the last hold. A running bake counts as
 * progress. Null if there are no pods.
 */
export function progressDeadline({ policy, pods, now, progress }: Snapshot, candidate: Revision): Millis | null {
  const started = startedPods(pods);
  if (started.length === 0) return null;
  const bakeEndsAt = progress.bakeStartedAt === null ? 0 : progress.bakeStartedAt + openBakeMs(policy, progress);
  const appliedTimes = started.map(({ running }) => (running?.revision === candidate ? running.at : 0));
  // The deadline does not count while there are no pods.
  const oldestPodCreatedAt = started.reduce((oldest, { bornAt }) => Math.min(oldest, bornAt), Number.POSITIVE_INFINITY);
  const stepTimes = [
    oldestPodCreatedAt,
    progress.startedAt ?? 0,
    progress.waves.at(-1)?.openedAt ?? 0,
    progress.progressedAt ?? 0,
    bakeEndsAt,
  ];
  const latest = [...stepTimes, ...appliedTimes].reduce((last, at) => Math.max(last, at), 0);
  // If the clock was ahead when a step was recorded, that does not put the deadline off. A bake that is yet to end does.
  return Math.min(latest, Math.max(now, bakeEndsAt)) + policy.deadlineMs;
}

function moveWave(view: View, candidate: Revision): StepResult {
  const { progress, policy, now } = view;
  // The first wave waits for approval: no pod is asked yet.
  if (progress.waves.length === 0) return goBeyondWave(view, candidate, false);
  const isPromoted = findPromoter(progress) !== null;
  const verdict = judgeWave(view, candidate, isPromoted);
  switch (verdict.kind) {
    case 'fail':
      return fail(view, candidate, verdict.failure);
    case 'undecided':
      return handleUndecided(view, candidate, verdict.failure);
    case 'compare':
      return wait(withProgress(view, { trialStartedAt: now, bakeStartedAt: null }), {
        reason: { reason: 'ComparingPods', revision: candidate, text: verdict.failure.message },
        until: now,
        phase: 'Paused',
      });
    case 'pass':
      return goBeyondWave(withProgress(view, { trialStartedAt: null }), candidate, !isPromoted);
    case 'wait': {
      const { until, bakeStartedAt, reason, stage, phase } = verdict;
      // In a bake all pods are healthy, so there is nothing to compare any more.
      const waiting = withProgress(view, { bakeStartedAt, ...(stage === 'bake' && { trialStartedAt: null }) });
      // A promotion skips the wait, except that the last wave still needs its pods on the candidate.
      if (isPromoted && (stage === 'bake' || !isLastWave(progress))) return goBeyondWave(waiting, candidate, false);
      const isHeld = [progress.phase, phase, currentHold(view)?.phase ?? 'Progressing'].some((each) => each !== 'Progressing');
      const deadline = isHeld ? null : progressDeadline(waiting, candidate);
      if (deadline === null || now < deadline) return wait(waiting, { reason, until: earliest([until, deadline]), phase });
      const message = `no progress for ${formatDuration(policy.deadlineMs)} (deadline): ${sayReasons([reason])}`;
      return fail(waiting, candidate, { reason: 'DeadlineExceeded', message });
    }
  }
}

/** Takes the candidate back from all pods, or waits for a person's decision, as `onFailure` says. */
function fail(view: View, candidate: Revision, failure: Failure): StepResult {
  const { policy, now, progress } = view;
  // A template and the config that came with it go back together. The person who released them undoes the release.
  if (policy.onFailure === 'Rollback' && !isRelease(progress))
    return { progress: failCandidate(progress, candidate, failure, now), wakeAt: now };
  // The first failure stays recorded. Later failures change nothing while the rollout waits.
  return wait(withProgress(view, { failed: progress.failed ?? cutFailure(failure) }), null);
}

/**
 * Handles a failure while pods on stable are unhealthy too. The pods go back, and the candidate is tried once more later. With `onFailure: Pause`, or in a
 * release, the pods stay, and the wave is judged when pods on stable are healthy.
 */
function handleUndecided(view: View, candidate: Revision, failure: Failure): StepResult {
  const { policy, now, progress } = view;
  if (policy.onFailure === 'Rollback' && !isRelease(progress))
    return { progress: failCandidate(progress, candidate, { ...failure, reason: 'Undecided' }, now), wakeAt: now };
  return wait(view, { reason: { reason: 'PodsWait', text: failure.message }, until: null, phase: 'Paused' });
}

/** Goes beyond the open wave, unless something holds the rollout. `bakeStartedAt` stays meanwhile, so that the next wave opens at once afterwards. */
function goBeyondWave(view: View, candidate: Revision, isPassed: boolean): StepResult {
  const { now, progress } = view;
  if (currentHold(view) !== null) return wait(view, promotionWaiting(progress));
  const closed = isPassed ? withProgress(view, { waves: closeWave(progress.waves, now) }) : view;
  if (isLastWave(progress)) return { progress: succeed(closed.progress, candidate, now), wakeAt: now };
  const approval = approvalNeeded(view);
  if (approval !== null) return wait(view, { reason: approval, until: null, phase: 'Paused' });
  return { progress: openWave(closed), wakeAt: now };
}

function succeed(progress: Progress, candidate: Revision, now: Millis): Progress {
  const done: Progress = {
    ...progress,
    stable: candidate,
    stableSince: now,
    candidate: null,
    bakeStartedAt: null,
    trialStartedAt: null,
    undone: null,
    // After a plain edit, the recorded revisions of the templates are out of date.
    templates: isRelease(progress) ? progress.templates : [],
    outcome: 'Succeeded',
    phase: 'Healthy',
    reasons: [{ reason: 'Succeeded', revision: candidate }],
  };
  const { undone } = progress;
  // The sources still have the revision that a person left. It goes into quarantine, or it would roll out again.
  return undone === null || isQuarantined(progress, undone) ? done : addToQuarantine(done, undone, undoneBy(progress), now);
}

/** Promote skips gates. It does not skip holds. */
function promotionWaiting(progress: Progress): Waiting | null {
  const by = findPromoter(progress);
  return by === null ? null : { reason: { reason: 'PromotionHeld', by }, until: null, phase: 'Progressing' };
}

type Waiting = { readonly reason: Reason; readonly until: Millis | null; readonly phase: 'Progressing' | 'Paused' };

/** The rollout stays where it is. Its reasons name the hold, the thing that it waits for, and the next revision. */
function wait(view: View, waiting: Waiting | null): StepResult {
  const hold = currentHold(view);
  const next = queuedRevision(view, hold);
  const reasons = joinReasons(hold?.reasons, releaseUnderWay(view), waiting === null ? [] : [waiting.reason], next?.reasons);
  return {
    progress: { ...view.progress, phase: hold?.phase ?? waiting?.phase ?? 'Progressing', reasons },
    wakeAt: earliest([hold?.until ?? null, waiting?.until ?? null, next?.until ?? null]),
  };
}

function releaseUnderWay(view: View): readonly Reason[] {
  const { candidate } = view.progress;
  if (candidate === null || !isRelease(view.progress)) return [];
  const names = ownerNames(waitingForOwner(view));
  return names.length === 0 ? [] : [{ reason: 'ReleaseBringsConfig', revision: candidate, names }];
}

/** The sources' present revision, and why it does not supersede the candidate yet. */
function queuedRevision(snapshot: Snapshot, hold: Hold | null): Pick<Hold, 'reasons' | 'until'> | null {
  const { source, policy, progress } = snapshot;
  if (source.kind !== 'present' || [progress.candidate, progress.undone].includes(source.revision)) return null;
  if (isQuarantined(progress, source.revision)) return null;
  if (policy.onNewRevision === 'Finish') return { reasons: [{ reason: 'RevisionComesAfter', revision: source.revision }], until: null };
  const startHold = holdBeforeStart(snapshot);
  if (startHold === null) return null;
  const next: Reason = { reason: 'RevisionComesNext', revision: source.revision };
  return { reasons: [next, ...(isDeepStrictEqual(startHold.reasons, hold?.reasons) ? [] : startHold.reasons)], until: startHold.until };
}

/** Returns the view with changed progress fields. The pods' answers are not computed again. */
function withProgress(view: View, changes: Partial<Pick<Progress, 'waves' | 'bakeStartedAt' | 'trialStartedAt' | 'failed'>>): View {
  return { ...view, progress: { ...view.progress, ...changes } };
}

function wavesWithPodCount({ progress, reached }: View): readonly WaveRecord[] {
  const last = progress.waves.at(-1);
  if (last === undefined || last.pods === reached.length) return progress.waves;
  return [...progress.waves.slice(0, -1), { ...last, pods: reached.length }];
}

function closeWave(waves: readonly WaveRecord[], now: Millis): readonly WaveRecord[] {
  return waves.map((wave, index) => (index === waves.length - 1 ? { ...wave, passedAt: now } : wave));
}
