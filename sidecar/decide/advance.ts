/**
 * Decides the next step of a try: when a step has ended (`advance`), and when the sidecar has
 * restarted in a step (`resumeTry`). A try is one attempt to apply an assignment: the revision that
 * the operator wants this pod to run. The functions are pure.
 *
 * | Step     | Its work                               | After a restart in this step |
 * | -------- | -------------------------------------- | ---------------------------- |
 * | stage    | create folders that the app cannot see | forget the try               |
 * | receive  | get missing files from the operator    | forget the try               |
 * | precheck | check that the app can be reloaded     | forget the try               |
 * | swap     | switch the app's files to the new ones | precheck and swap again      |
 * | fire     | run the check, tell the app to reload  | verify, and never fire again |
 * | verify   | wait until the app shows the reload    | verify again                 |
 *
 * `enterStep` records a step before its work begins. So after a restart, the work of the recorded
 * step may be done or not, and no later work has begun. A try reloads the app with its files at
 * most once. To keep that true, never go from `fire` or `verify` to an earlier step. Only a handle
 * that is idempotent repeats its `fire`, which then waits for the result of the first. So does
 * `fileWatch` with a check, whose `fire` is only that check.
 *
 * A try ends in one of four ways:
 * - `endAsApplied` reports success, with a proof: `Confirmed` (the app has reloaded), `Delivered`
 *   (it was told to), or `Booted` (it is not running, and will start with the new files).
 * - `failTry` restores the last good files, and reports a refusal.
 * - `endAsUntold` reports a refusal and keeps the new files, for an app that may be stuck.
 * - `leaveTry` restores them and reports nothing, because a newer assignment is waiting.
 */

import type { Assign, Obstacle } from '../../lib/protocol/protocol.ts';
import { runnerFor } from '../handles/index.ts';
import {
  type AppProcesses,
  type DiskRevision,
  filesInPlace,
  type Try,
  type TryAt,
  type Untold,
} from '../state/journal.ts';
import {
  type Decision,
  type Failure,
  failed,
  type SidecarState,
  stay,
  type WorkResult,
} from '../state/work.ts';
import { markDraining, separateDraining } from './draining.ts';
import { enterStep, isReloadedBySwap, passesUntold } from './enter-step.ts';
import { advanceBack, endLeaving, failTry, leaveTry, resumeBack } from './go-back.ts';
import { endAsApplied, endAsUntold, forgetTry, markUnsure } from './tries.ts';

/** The app gets at least this long to reload after a slow precheck. */
const MIN_TIMEOUT_MS = 1000;

/** Handles the result of a step's work: enters the next step, or ends the try with an ack. */
export function advance(
  state: SidecarState,
  currentTry: Try,
  result: WorkResult,
  now: number,
): Decision {
  if (result.kind === 'failed') return afterFailure(state, currentTry, result, now);
  switch (currentTry.step) {
    case 'stage':
      return afterStage(state, currentTry, result, now);
    case 'receive':
      return afterReceive(state, currentTry.assign, currentTry.onDisk, now);
    case 'precheck':
      return afterPrecheck(state, currentTry, result, now);
    case 'swap':
      return afterSwap(state, currentTry, now);
    case 'fire':
      return afterFire(state, currentTry, result, now);
    case 'verify':
      return afterVerify(state, currentTry, result, now);
    // The remaining steps restore the last good files, after `failTry` or `leaveTry`.
    case 'back':
    case 'precheckBack':
    case 'fireBack':
    case 'verifyBack':
      return advanceBack(state, currentTry, foundProcesses(state, result), now);
    case 'leave':
      return endLeaving(state, currentTry.fired, now);
  }
}

function afterStage(
  state: SidecarState,
  currentTry: TryAt<'stage'>,
  result: WorkResult,
  now: number,
): Decision {
  if (result.kind !== 'staged') return stay(state);
  const { onDisk, missingFiles } = result;
  if (missingFiles.length === 0) return afterReceive(state, currentTry.assign, onDisk, now);
  return enterStep(state, { ...currentTry, step: 'receive', onDisk, missingFiles }, now);
}

/** All new files are on the disk. An app that has not started needs no precheck. */
function afterReceive(
  state: SidecarState,
  assign: Assign,
  onDisk: DiskRevision,
  now: number,
): Decision {
  if (!mayAppHaveStarted(state))
    return enterStep(state, { step: 'swap', assign, onDisk, before: null }, now);
  return enterStep(state, { step: 'precheck', assign, onDisk, swapped: false, since: now }, now);
}

function afterPrecheck(
  state: SidecarState,
  currentTry: TryAt<'precheck'>,
  result: WorkResult,
  now: number,
): Decision {
  if (hasNewerAssignment(state)) return leaveTry(state, currentTry, now);

  const before = foundProcesses(state, result);
  // The operator sends `appRuns: false` for a container that is down, and then does not wait for
  // its start. If the app runs after all, it has only just started, and must not be told yet. For
  // example, a Go program catches SIGHUP from its first moment, and exits on it.
  const isFound = before !== null || runnerFor(currentTry.assign.handle).isBlindToStart;
  if (isFound && !currentTry.assign.appRuns) {
    const app = before === null ? 'the app' : `${before.name} ${before.pid}`;
    const failure = failed(`${app} has only just started`);
    return afterFailure(state, currentTry, { ...failure, obstacle: 'Uncaught' }, now);
  }
  const { onDisk, since } = currentTry;
  const assign = shortenTimeout(currentTry.assign, now - since);
  const ofPort = result.kind === 'seen' && result.wasPortClosed && { wasPortClosed: true as const };
  return enterStep(state, { step: 'swap', assign, onDisk, before, ...ofPort }, now);
}

function afterSwap(state: SidecarState, currentTry: TryAt<'swap'>, now: number): Decision {
  if (hasNewerAssignment(state)) return leaveTry(state, currentTry, now);

  const { absent: isAppDown, untold } = currentTry;
  if (untold !== undefined) return endAsUntold(state, currentTry, untold, now);
  const needsReload = mayAppHaveStarted(state) && !isAppDown;
  if (!needsReload) return endAsApplied(state, currentTry, 'Booted', now);
  return enterStep(state, { ...currentTry, step: 'fire', since: now }, now);
}

function afterFire(
  state: SidecarState,
  currentTry: TryAt<'fire'>,
  result: WorkResult,
  now: number,
): Decision {
  if (hasNewerAssignment(state)) return leaveTry(state, currentTry, now);

  const reload = result.kind === 'fired' ? result : null;
  const firedAt = reload?.at ?? null;
  const needsVerify = currentTry.assign.handle.verify !== null;
  if (needsVerify)
    return enterStep(state, { ...currentTry, step: 'verify', firedAt, resumed: false }, now);

  const proof = reload?.proved ? 'Confirmed' : 'Delivered';
  return endAsApplied(state, currentTry, proof, now, { firedAt, tookMs: now - currentTry.since });
}

function afterVerify(
  state: SidecarState,
  currentTry: TryAt<'verify'>,
  result: WorkResult,
  now: number,
): Decision {
  const { before: oldProcesses, resumed: hasSidecarRestarted, firedAt, since } = currentTry;
  const tookMs = hasSidecarRestarted ? null : now - since;
  // The app's old workers may stay until their connections end. The next verify must ignore them.
  const nextState = markDraining(state, oldProcesses);
  const proof = result.kind === 'proved' && result.isSameAsBefore ? 'Delivered' : 'Confirmed';
  return endAsApplied(nextState, currentTry, proof, now, { firedAt, tookMs });
}

function afterFailure(
  state: SidecarState,
  currentTry: Try,
  failure: Failure,
  now: number,
): Decision {
  // The sidecar has not found the app, and the operator agrees that its container is not running.
  const isAppDown =
    failure.absent &&
    (!currentTry.assign.appRuns || isRollbackAfterExit(state, currentTry)) &&
    !mayHaveJustStarted(state, currentTry);
  const continued = isAppDown ? continueWithoutApp(state, currentTry, now) : null;
  if (continued !== null) return continued;

  // A check does not ask the app, so the app's start does not explain its refusal.
  const isRefusedByCheck = failure.isByCheck && !failure.absent;
  const obstacle = isRefusedByCheck ? undefined : findObstacle(currentTry, failure);
  if (obstacle === undefined) return failTry(state, currentTry, failure, now);
  return (
    deliverUntold(state, currentTry, { message: failure.message, obstacle }, now) ??
    failTry(state, currentTry, { ...failure, obstacle }, now)
  );
}

/** An app that is absent after it was told may have been broken by the files. */
function findObstacle(currentTry: Try, failure: Failure): Obstacle | undefined {
  if (mayHaveFailedForStart(currentTry)) return 'Absent';
  const wasAbsentBefore =
    currentTry.step === 'verify' ? currentTry.wasPortClosed : !failure.appReached;
  return failure.obstacle ?? (failure.absent && wasAbsentBefore ? 'Absent' : undefined);
}

/** A command fails for an app that has never been Ready, whether the files are good or bad. */
function mayHaveFailedForStart({ step, assign }: Try): boolean {
  const isBlind = runnerFor(assign.handle).isBlindToStart === true;
  return step === 'fire' && isBlind && assign.isYetToBeReady === true;
}

/**
 * An app that is down or was never Ready may be stuck on its config, so a fix or a rollback must
 * not wait until the app can be told. Returns null if the files need not stay.
 */
function deliverUntold(
  state: SidecarState,
  currentTry: Try,
  untold: Untold,
  now: number,
): Decision | null {
  const { assign } = currentTry;
  if (assign.appRuns && !assign.isYetToBeReady) return null;
  const isSwapped =
    currentTry.step === 'verify' ||
    (currentTry.step === 'fire' && mayHaveFailedForStart(currentTry));
  if (isSwapped) return endAsUntold(state, currentTry, untold, now);
  if (currentTry.step !== 'precheck' || areInPlace(state, assign)) return null;
  const { onDisk } = currentTry;
  return enterStep(state, { step: 'swap', assign, onDisk, before: null, untold }, now);
}

/**
 * The last try took the app down, and its process is still missing. A busy kubelet reports that
 * late, and the rollback must not fail meanwhile. A closed port is not enough: the app may
 * still run.
 */
function isRollbackAfterExit(state: SidecarState, { step, assign }: Try): boolean {
  const isProcessMissing = step === 'precheck' && assign.handle.kind !== 'http';
  return isProcessMissing && areInPlace(state, assign) && state.journal.refused?.isAppDown === true;
}

/**
 * The kubelet restarts a container while it reports the exit. So an app with a closed port, or
 * without its loop for commands, may be starting on the old files. It counts as down only if a
 * later attempt finds it down again.
 */
function mayHaveJustStarted(state: SidecarState, { step, assign }: Try): boolean {
  const appearsLate = ['http', 'exec'].includes(assign.handle.kind);
  return step === 'precheck' && appearsLate && !areInPlace(state, assign);
}

function areInPlace({ journal }: SidecarState, { content }: Assign): boolean {
  return filesInPlace(journal)?.content === content;
}

/**
 * An app that is down needs no reload: it will start with the new files. Returns null if the try
 * must fail anyway.
 */
function continueWithoutApp(state: SidecarState, currentTry: Try, now: number): Decision | null {
  const { assign } = currentTry;
  if (currentTry.step === 'precheck') {
    const { onDisk } = currentTry;
    // `absent` makes `afterSwap` end the try without a reload.
    return enterStep(state, { step: 'swap', assign, onDisk, before: null, absent: true }, now);
  }
  if (currentTry.step === 'fire') return endAsApplied(state, currentTry, 'Booted', now);
  if (currentTry.step !== 'verify') return null;

  // An app that watches its files is first contacted in `verify`, so it may have been down all
  // along. Any other app was still up in `fire`, so the reload may have crashed it.
  const appWatchesFiles = isReloadedBySwap(state.journal, assign);
  return appWatchesFiles ? endAsApplied(state, currentTry, 'Booted', now) : null;
}

/** Continues the try from the step in which the sidecar stopped: see the table above. */
export function resumeTry(state: SidecarState, currentTry: Try, now: number): Decision {
  switch (currentTry.step) {
    case 'stage':
    case 'receive':
    case 'precheck':
      return forgetTry(state);
    case 'swap':
      return resumeSwap(state, currentTry, now);
    case 'fire':
    case 'verify':
      return resumeReload(state, currentTry, now);
    case 'back':
    case 'precheckBack':
    case 'fireBack':
    case 'verifyBack':
    case 'leave':
      return resumeBack(state, currentTry, now);
  }
}

/** The app may have restarted while the sidecar was down, so its processes must be found again. */
function resumeSwap(state: SidecarState, currentTry: TryAt<'swap'>, now: number): Decision {
  if (!mayAppHaveStarted(state)) return enterStep(state, currentTry, now);
  const { assign, onDisk } = currentTry;
  // `swapped` makes `failTry` restore the last good files if this precheck fails.
  const precheck = { step: 'precheck', assign, onDisk, swapped: true, since: now } as const;
  return enterStep(markUnsure(state), precheck, now);
}

/**
 * The app may have been reloaded or not, so the sidecar only verifies. Without `handle.verify` that
 * always fails, unless the app watches its files: then the swap was the reload.
 */
function resumeReload(
  state: SidecarState,
  currentTry: TryAt<'fire' | 'verify'>,
  now: number,
): Decision {
  const { assign } = currentTry;
  const { isIdempotent, reloadsOnSwap } = runnerFor(assign.handle);
  const mayBeUnchecked = currentTry.step === 'fire' && assign.handle.check !== undefined;
  if ((currentTry.step === 'fire' && isIdempotent) || (mayBeUnchecked && reloadsOnSwap))
    return enterStep(state, currentTry, now);
  // An app that was never told may pass `verify.http` on its old config. It starts no new workers.
  const isUnprovable = mayBeUnchecked
    ? assign.handle.verify?.kind !== 'workers'
    : passesUntold(assign.handle);
  if (isUnprovable) {
    const work = mayBeUnchecked ? 'the check or the reload' : 'the reload';
    const message = `unknown: the sidecar was restarted during ${work}`;
    return failTry(state, currentTry, { message, appReached: true }, now);
  }
  const isComplete = assign.handle.verify === null && isReloadedBySwap(state.journal, assign);
  if (isComplete) return endAsApplied(state, currentTry, 'Delivered', now);
  // With `resumed`, the step checks the files first and gets a new timeout. If it fails, the
  // refusal says that the outcome is unknown.
  return enterStep(state, { ...currentTry, step: 'verify', firedAt: null, resumed: true }, now);
}

function hasNewerAssignment(state: SidecarState): boolean {
  return state.next !== null;
}

/** The kubelet starts the app only after the sidecar's startup probe has passed. */
function mayAppHaveStarted(state: SidecarState): boolean {
  return state.journal.booted;
}

/** The app's processes, if `result` comes from the precheck for a signal. */
function foundProcesses(state: SidecarState, result: WorkResult): AppProcesses | null {
  return result.kind === 'seen' ? separateDraining(state.journal, result.before) : null;
}

/**
 * The precheck may take long, for example to load a model. Later steps get the rest of the timeout.
 */
function shortenTimeout(assign: Assign, precheckMs: number): Assign {
  if (precheckMs < MIN_TIMEOUT_MS) return assign;
  return { ...assign, timeoutMs: Math.max(MIN_TIMEOUT_MS, assign.timeoutMs - precheckMs) };
}
