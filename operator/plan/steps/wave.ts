/**
 * Moves a rollout from wave to wave. A wave gives the candidate to more pods, and then "bakes": the pods have to stay healthy for a set time. A "hold",
 * such as a pause or a closed window, keeps the next wave from opening.
 */

import { isDeepStrictEqual } from 'node:util';
import { currentCause, currentRestart, hasWayBack, NO_WAVES } from '../causes.ts';
import { stableRecoveredAt } from '../pods/evidence.ts';
import { openBakeMs, nextWave, reachesFurther } from '../pods/order.ts';
import { runsCandidate, startedPods } from '../pods/state.ts';
import { isLastWave, isQuarantined, openedWaves } from '../../../lib/model/progress.ts';
import { joinReasons, phaseOf, sayReasons } from '../../../lib/model/reasons.ts';
import { rememberStable } from '../releases.ts';
import type {
  Failure,
  Millis,
  Progress,
  Reason,
  Revision,
  Snapshot,
  StepResult,
  WaveRecord,
} from '../../../lib/model/situation.ts';
import { countMissing, type View } from '../view.ts';
import { awaitingPods, countWave, earliest, formatDuration } from '../../../lib/model/words.ts';
import { currentHold, finishesFirst, type Hold, holdBeforeStart } from './holds.ts';
import { judgeWave, type Wait } from './judge.ts';
import { gatesThatJudged, watchedSince, judgeGates } from './measured-gates.ts';
import {
  addToQuarantine,
  cutFailure,
  endRollout,
  failCandidate,
  reasonOfFailure,
  undoneBy,
} from './roll-back.ts';
import { findApprover, findPromoter, undoneInCandidate } from './actions.ts';
import { isScaledToZero, isCure } from '../pods/serving.ts';

/** A wave uses at most so many pods for each of its slots. Drains and scale-downs take canaries away, and each successor is another risk. */
const PODS_PER_SLOT = 3;
/** A failure without a way back is judged again this often: old restarts stop counting. */
const RECOVERY_POLL_MS: Millis = 30_000;
/** The pods of a larger wave are not recorded: that would be a write for each. */
const MAX_RECORDED_REACH = 3;

/** Moves the rollout of the candidate: judges the open wave, then opens the next one, fails, or waits. */
export function rollForward(view: View, candidate: Revision): StepResult {
  const { progress, now } = view;
  const added =
    progress.unhealthy.length === 0
      ? []
      : view.pods.filter(({ name, isUncured }) => isUncured && !progress.uncured.includes(name));
  const uncured = [...progress.uncured, ...added.map(({ name }) => name)];
  const step = moveWave(
    withProgress(view, {
      waves: wavesWithPodCount(view),
      canaries: recordCanaries(view),
      isAtZero: progress.isAtZero && isScaledToZero(view),
      uncured,
      isCure:
        progress.isCure || (progress.bakeStartedAt !== null && isCure(view, judgeGates(view))),
    }),
    candidate,
  );
  // A hold has just ended. The deadline counts from now.
  const isResumed =
    phaseOf(progress.reasons) !== 'Progressing' && phaseOf(step.progress.reasons) === 'Progressing';
  return isResumed ? { progress: { ...step.progress, progressedAt: now }, wakeAt: now } : step;
}

function recordCanaries({ progress, reached }: View): readonly string[] {
  const { canaries, failed, trialStartedAt } = progress;
  if (
    reached.length > MAX_RECORDED_REACH ||
    failed !== null ||
    trialStartedAt !== null ||
    currentRestart(progress)
  )
    return canaries;
  const added = reached
    .filter((pod) => runsCandidate(pod, progress) && !canaries.includes(pod.uid))
    .map(({ uid }) => uid);
  return added.length === 0
    ? canaries
    : [...canaries, ...added].slice(-(PODS_PER_SLOT + 1) * MAX_RECORDED_REACH);
}

function findUsedUpWave({ progress, pods, reached }: View): Failure | null {
  const lost = progress.canaries.filter((uid) => !pods.some((pod) => pod.uid === uid)).length;
  if (isLastWave(progress) || lost < PODS_PER_SLOT * Math.max(1, reached.length)) return null;
  return {
    reason: 'MemberLost',
    message: `${lost} pods on ${progress.candidate} were deleted or evicted before wave ${progress.wave + 1} had passed`,
  };
}

/** Opens the next wave. If it reaches no further, the bake goes on: its pods do not bake twice. */
export function openWave(snapshot: Snapshot): Progress {
  const { policy, now, progress } = snapshot;
  const { upTo } = nextWave(snapshot);
  const isBakeOver = reachesFurther(snapshot, { upTo }) || countMissing(snapshot) > 0;
  const wave = openedWaves(progress);
  const record = {
    upTo,
    openedAt: now,
    passedAt: null,
    pods: 0,
    approvedBy: findApprover(progress),
  };
  return {
    ...progress,
    waves: [...progress.waves, record],
    wave,
    bakeStartedAt: isBakeOver ? null : progress.bakeStartedAt,
    canaries: [],
    reasons: [awaitingPods(progress.candidate ?? '', wave, policy)],
  };
}

/** Why the next wave may not open without a person; null where it may. */
export function approvalNeeded(snapshot: Snapshot): readonly Reason[] | null {
  const { progress, policy } = snapshot;
  if (findApprover(progress) !== null || !currentCause(progress).waitsForApproval) return null;
  const waits: Reason = { reason: 'AwaitingApproval', ...countWave(openedWaves(progress), policy) };
  const text = undoneInCandidate(snapshot);
  if (text !== undefined) return [waits, { reason: 'BringsBackUndone', text }];
  return nextWave(snapshot).approval ? [waits] : null;
}

/**
 * The time when the rollout fails for lack of progress: `deadline` after the last step of a pod, or after the end of the last hold. A running bake counts as
 * progress. Null if there are no pods.
 */
export function progressDeadline(snapshot: Snapshot): Millis | null {
  const { policy, pods, now, progress } = snapshot;
  const started = startedPods(pods);
  if (started.length === 0) return null;
  const bakeEndsAt =
    progress.bakeStartedAt === null ? 0 : watchedSince(snapshot) + openBakeMs(policy, progress);
  const appliedTimes = started.map((pod) =>
    runsCandidate(pod, progress) ? (pod.running?.at ?? 0) : 0,
  );
  // The deadline does not count while there are no pods.
  const oldestPodCreatedAt = started.reduce(
    (oldest, { bornAt }) => Math.min(oldest, bornAt),
    Number.POSITIVE_INFINITY,
  );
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

function moveWave(judged: View, candidate: Revision): StepResult {
  const { now } = judged;
  // The first wave waits for approval: no pod is asked yet.
  if (judged.progress.waves.length === 0) return goBeyondWave(judged, candidate, false);
  // A failure without a way back holds the rollout only for as long as it lasts.
  const view = hasWayBack(judged) ? judged : withProgress(judged, { failed: null });
  if (view.progress.isAtZero) return goBeyondWave(view, candidate, false);

  const isPromoted = findPromoter(judged.progress) !== null;
  const verdict = judgeWave(judged, candidate, isPromoted);
  switch (verdict.kind) {
    case 'fail':
      return fail(view, candidate, verdict.failure);
    case 'undecided':
      return handleUndecided(view, candidate, verdict.failure);
    case 'compare': {
      if (!hasWayBack(view)) return fail(view, candidate, verdict.failure);
      const reason: Reason = {
        reason: 'ComparingPods',
        revision: candidate,
        text: verdict.failure.message,
      };
      return wait(withProgress(view, { trialStartedAt: now, bakeStartedAt: null }), [reason], now);
    }
    case 'pass':
      return goBeyondWave(withProgress(view, { trialStartedAt: null }), candidate, !isPromoted);
    case 'wait':
      return stayInWave(view, candidate, verdict, isPromoted);
  }
}

/** The wave has no verdict yet. It waits, unless a person promoted it or it has used up its pods or its time. */
function stayInWave(
  view: View,
  candidate: Revision,
  verdict: Wait,
  isPromoted: boolean,
): StepResult {
  const { policy, progress, now } = view;
  const { until, bakeStartedAt, reasons, stage } = verdict;
  // In a bake all pods are healthy, so there is nothing to compare any more.
  const waiting = withProgress(view, {
    bakeStartedAt,
    ...(stage === 'bake' && { trialStartedAt: null }),
  });
  const needsItsPods = stage === 'pods' && isLastWave(progress);
  if (isPromoted && !needsItsPods) return goBeyondWave(waiting, candidate, false);
  const usedUp = hasWayBack(view) && progress.failed === null ? findUsedUpWave(view) : null;
  if (usedUp !== null) return wait(withProgress(waiting, { failed: usedUp }));

  const deadline = isDeadlinePaused(view, reasons) ? null : progressDeadline(waiting);
  if (deadline === null || now < deadline)
    return wait(waiting, reasons, earliest([until, deadline]));
  const message = `no progress for ${formatDuration(policy.deadlineMs)} (deadline): ${sayReasons(reasons)}`;
  const failure: Failure = { reason: 'DeadlineExceeded', message };
  if (hasWayBack(view)) return fail(waiting, candidate, failure);
  return wait(waiting, [reasonOfFailure(candidate, failure), { reason: 'NoWayBack' }], until);
}

/** The deadline does not count while the rollout is held, or was held until this reconcile. */
function isDeadlinePaused(view: View, reasons: readonly Reason[]): boolean {
  const { progress } = view;
  const isOverdue = progress.reasons[0]?.reason === 'DeadlineExceeded' && progress.failed === null;
  const before = isOverdue ? reasons : progress.reasons;
  return [before, reasons, currentHold(view)?.reasons ?? reasons].some(
    (it) => phaseOf(it) !== 'Progressing',
  );
}

/** Takes the candidate back from all pods, or waits: for a person's decision as `onFailure` says, or for the pods to recover if there is no way back. */
function fail(view: View, candidate: Revision, failure: Failure): StepResult {
  const { policy, now, progress } = view;
  if (policy.onFailure === 'Rollback' && hasWayBack(view))
    return { progress: failCandidate(view, progress, candidate, failure), wakeAt: now };
  // Pods that recover have to bake again. A gate is measured only during a bake.
  const waiting =
    hasWayBack(view) || failure.reason === 'GateFailed'
      ? view
      : withProgress(view, { bakeStartedAt: null });
  const pollAt = hasWayBack(view) ? null : now + RECOVERY_POLL_MS;
  // Nothing of ours holds the way back to what was stable.
  if (progress.noWaves === 'GoingBack')
    return wait(
      waiting,
      [reasonOfFailure(candidate, cutFailure(failure)), { reason: 'NoWayBack' }],
      pollAt,
    );
  const renewalFailure =
    currentRestart(progress) && progress.startedBy?.kind === 'Renewal'
      ? ({ ...failure, reason: 'RenewalFailed' } as const)
      : null;
  // The first failure stays recorded. Later failures change nothing while the rollout waits.
  return wait(
    withProgress(waiting, { failed: progress.failed ?? cutFailure(renewalFailure ?? failure) }),
    [],
    pollAt,
  );
}

/**
 * Handles a failure while pods on stable are unhealthy too. The pods go back, and the candidate is tried once more later. With `onFailure: Pause`,
 * the pods stay, and the wave is judged when pods on stable are healthy.
 */
function handleUndecided(view: View, candidate: Revision, failure: Failure): StepResult {
  const { policy, now, progress } = view;
  if (!hasWayBack(view)) return fail(view, candidate, failure);
  if (policy.onFailure === 'Pause') {
    const judgedAt = stableRecoveredAt(view);
    if (judgedAt !== null && now >= judgedAt) return fail(view, candidate, failure);
    return wait(view, [{ reason: 'PodsWait', text: failure.message }], judgedAt);
  }
  return {
    progress: failCandidate(view, progress, candidate, { ...failure, reason: 'Undecided' }),
    wakeAt: now,
  };
}

/** Goes beyond the open wave, unless something holds the rollout. `bakeStartedAt` stays meanwhile, so that the next wave opens at once afterwards. */
function goBeyondWave(view: View, candidate: Revision, isPassed: boolean): StepResult {
  const { now, progress } = view;
  if (currentHold(view) !== null) return wait(view, promotionWaiting(progress));
  const closed = isPassed ? withProgress(view, { waves: closeWave(progress.waves, now) }) : view;
  if (isLastWave(progress)) return { progress: succeed(closed, candidate), wakeAt: now };
  const approval = approvalNeeded(view);
  return approval === null ? { progress: openWave(closed), wakeAt: now } : wait(view, approval);
}

/** Makes the candidate stable. */
export function succeed(view: View, candidate: Revision): Progress {
  const { progress, now } = view;
  const { undone, stable, rollout } = progress;
  const open = view.releases.filter(({ state }) => state === 'open');
  const done: Progress = {
    ...endRollout(progress, { reason: 'Succeeded', revision: candidate, text: sayChecked(view) }),
    stable: candidate,
    stableSince: candidate === stable ? progress.stableSince : now,
    earlier: rememberStable(view, candidate, open, progress.noWaves === 'GoingBack'),
    releases: progress.releases.map((it) =>
      it.rollout === rollout ? { ...it, revision: undone ?? candidate, isPassed: true } : it,
    ),
    // Stable is in quarantine only together with a template that failed.
    quarantined: progress.quarantined.filter(
      ({ revision }) => revision !== stable || candidate === stable,
    ),
    // These pods catch up when they are Ready, and need their own series of attempts for that.
    uncured: progress.uncured,
    outcome: 'Succeeded',
  };
  // The sources still have the revision that a person left. It goes into quarantine, or it would roll out again.
  return undone === null || isQuarantined(done, undone)
    ? done
    : addToQuarantine(view, done, undone, undoneBy(progress));
}

/** Names what the last wave has checked, and no more. */
function sayChecked(view: View): string {
  const { progress, policy, answers, now } = view;
  const count = answers.filter(({ answer }) => answer.kind === 'applied').length;
  const pods = count === 1 ? '1 pod' : `${count} pods`;
  const promoter = findPromoter(progress);
  if (progress.isAtZero) return 'nothing was checked, since there are no replicas';
  if (progress.noWaves !== null)
    return `${pods} got Ready; no bake and no gate ran, since ${NO_WAVES[progress.noWaves].words}`;
  if (promoter !== null)
    return `${pods} got Ready; ${promoter} skipped the last bake and its gates`;
  if (progress.isCure)
    return `${pods} got Ready; bakes were skipped, since pods on stable were failing`;
  const bakedMs = Math.min(
    openBakeMs(policy, progress),
    Math.floor((now - (progress.bakeStartedAt ?? now)) / 1000) * 1000,
  );
  const names = gatesThatJudged(view);
  return `${pods} stayed Ready for ${formatDuration(bakedMs)}${names.length === 0 ? '' : `; these gates held: ${names.join(', ')}`}`;
}

/** Promote skips gates. It does not skip holds. */
function promotionWaiting(progress: Progress): readonly Reason[] {
  const by = findPromoter(progress);
  return by === null ? [] : [{ reason: 'PromotionHeld', by }];
}

/** The rollout stays where it is. Its reasons name the hold, the thing that it waits for, and the next revision. */
function wait(
  view: View,
  waitsFor: readonly Reason[] = [],
  until: Millis | null = null,
): StepResult {
  const hold = currentHold(view);
  const next = queuedRevision(view, hold);
  return {
    progress: { ...view.progress, reasons: joinReasons(hold?.reasons, waitsFor, next?.reasons) },
    wakeAt: earliest([hold?.until ?? null, until, next?.until ?? null]),
  };
}

/** The sources' present revision, and why it does not supersede the candidate yet. */
function queuedRevision(snapshot: Snapshot, hold: Hold | null): Hold | null {
  const { source, progress } = snapshot;
  if (source.kind !== 'present' || [progress.candidate, progress.undone].includes(source.revision))
    return null;
  if (isQuarantined(progress, source.revision)) return null;
  if (finishesFirst(snapshot))
    return { reasons: [{ reason: 'RevisionComesAfter', revision: source.revision }], until: null };
  const startHold = holdBeforeStart(snapshot);
  if (startHold === null) return null;
  const next: Reason = { reason: 'RevisionComesNext', revision: source.revision };
  return {
    reasons: [
      next,
      ...(isDeepStrictEqual(startHold.reasons, hold?.reasons) ? [] : startHold.reasons),
    ],
    until: startHold.until,
  };
}

/** Returns the view with changed progress fields. The pods' answers are not computed again. */
function withProgress(
  view: View,
  changes: Partial<
    Pick<
      Progress,
      | 'waves'
      | 'bakeStartedAt'
      | 'trialStartedAt'
      | 'failed'
      | 'canaries'
      | 'uncured'
      | 'isCure'
      | 'isAtZero'
    >
  >,
): View {
  return { ...view, progress: { ...view.progress, ...changes } };
}

function wavesWithPodCount({ progress, reached }: View): readonly WaveRecord[] {
  const last = progress.waves.at(-1);
  if (last === undefined || last.pods === reached.length) return progress.waves;
  return [...progress.waves.slice(0, -1), { ...last, pods: reached.length }];
}

function closeWave(waves: readonly WaveRecord[], now: Millis): readonly WaveRecord[] {
  return waves.map((wave, index) =>
    index === waves.length - 1 ? { ...wave, passedAt: now } : wave,
  );
}
