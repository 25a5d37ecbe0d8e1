/**
 * Decides what the sidecar does when a step of a try has ended. The functions are pure.
 * A try is one attempt to apply an assignment: the revision that the operator wants this pod to run.
 *
 * A try that succeeds has these steps. Each `after…` function below handles the end of one.
 * 1. stage: create folders for the new files, which the app does not see yet.
 * 2. receive: get the missing files from the operator.
 * 3. precheck: check that the app can be reloaded.
 * 4. swap: switch the app's files to the new ones.
 * 5. fire: tell the app to reload, for example with a signal.
 * 6. verify: wait until the app shows that it has reloaded, if the policy asks for that.
 *
 * A try ends in one of three ways:
 * - `endAsApplied` reports success, with a proof: `Confirmed` (the app has reloaded), `Delivered` (it
 *   was told to), or `Booted` (it is not running, and will start with the new files).
 * - `failTry` restores the last good files, and reports a refusal.
 * - `leaveTry` restores them and reports nothing, because a newer assignment is waiting.
 */

import { type DiskRevision, type AppProcesses, type Try, type TryAt } from '../state/journal.ts';
import type { Assign } from '../../lib/protocol/protocol.ts';
import {
  type Decision,
  type Failure,
  type WorkResult,
  stay,
  type SidecarState,
} from '../state/work.ts';
import { enterStep } from '../state/enter-step.ts';
import { markDraining, separateDraining } from './draining.ts';
import { advanceBack, endLeaving, failTry, leaveTry } from './go-back.ts';
import { endAsApplied, isReloadedBySwap } from './tries.ts';

/** The app gets at least this long to reload after a slow precheck. */
const MIN_TIMEOUT_MS = 1000;
/** The journal remembers this many tries that have reloaded the app. */
const MAX_FIRED_TRIES = 64;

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
      return afterPrecheck(state, currentTry, foundProcesses(state, result), now);
    case 'swap':
      return afterSwap(state, currentTry, now);
    case 'fire':
      return afterFire(state, currentTry, result, now);
    case 'verify':
      return afterVerify(state, currentTry, now);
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
  processes: AppProcesses | null,
  now: number,
): Decision {
  if (hasNewerAssignment(state)) return leaveTry(state, currentTry, { fired: false }, now);

  const { onDisk, since } = currentTry;
  const assign = shortenTimeout(currentTry.assign, now - since);
  const appWatchesFiles = isReloadedBySwap(state.journal, assign);
  const nextState = appWatchesFiles ? recordReload(state, assign) : state;
  return enterStep(nextState, { step: 'swap', assign, onDisk, before: processes }, now);
}

function afterSwap(state: SidecarState, currentTry: TryAt<'swap'>, now: number): Decision {
  const { assign } = currentTry;
  if (hasNewerAssignment(state)) {
    const appWatchesFiles = isReloadedBySwap(state.journal, assign);
    return leaveTry(state, currentTry, { fired: appWatchesFiles }, now);
  }

  const needsReload = mayAppHaveStarted(state) && !currentTry.absent;
  if (!needsReload) return endAsApplied(state, currentTry, 'Booted', now);
  return enterStep(recordReload(state, assign), { ...currentTry, step: 'fire', since: now }, now);
}

function afterFire(
  state: SidecarState,
  currentTry: TryAt<'fire'>,
  result: WorkResult,
  now: number,
): Decision {
  if (hasNewerAssignment(state)) return leaveTry(state, currentTry, { fired: true }, now);

  const fired = result.kind === 'fired' ? result : null;
  const firedAt = fired?.at ?? null;
  const needsVerify = currentTry.assign.handle.verify !== null;
  if (needsVerify)
    return enterStep(state, { ...currentTry, step: 'verify', firedAt, resumed: false }, now);

  const proof = fired?.proved ? 'Confirmed' : 'Delivered';
  return endAsApplied(state, currentTry, proof, now, { firedAt, tookMs: now - currentTry.since });
}

function afterVerify(state: SidecarState, currentTry: TryAt<'verify'>, now: number): Decision {
  const { before: oldProcesses, resumed: hasSidecarRestarted, firedAt, since } = currentTry;
  const tookMs = hasSidecarRestarted ? null : now - since;
  // The app's old workers may stay until their connections end. The next verify must ignore them.
  const nextState = markDraining(state, oldProcesses);
  return endAsApplied(nextState, currentTry, 'Confirmed', now, { firedAt, tookMs });
}

function afterFailure(
  state: SidecarState,
  currentTry: Try,
  failure: Failure,
  now: number,
): Decision {
  // The sidecar has not found the app, and the operator agrees that its container is not running.
  const isAppDown = failure.absent && !currentTry.assign.appRuns;
  const continued = isAppDown ? continueWithoutApp(state, currentTry, now) : null;
  return continued ?? failTry(state, currentTry, failure.message, failure.appReached, now);
}

/** An app that is down needs no reload: it will start with the new files. Returns null if the try must fail anyway. */
function continueWithoutApp(state: SidecarState, currentTry: Try, now: number): Decision | null {
  const { assign } = currentTry;
  if (currentTry.step === 'precheck') {
    const { onDisk } = currentTry;
    return enterStep(state, { step: 'swap', assign, onDisk, before: null, absent: true }, now);
  }
  if (currentTry.step === 'fire') return endAsApplied(state, currentTry, 'Booted', now);
  if (currentTry.step !== 'verify') return null;

  // An app that watches its files is first contacted in `verify`, so it may have been down all
  // along. Any other app was still up in `fire`, so the reload may have crashed it.
  const appWatchesFiles = isReloadedBySwap(state.journal, assign);
  return appWatchesFiles ? endAsApplied(state, currentTry, 'Booted', now) : null;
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

/** The precheck may take long, for example to load a model. Later steps get the rest of the timeout. */
function shortenTimeout(assign: Assign, precheckMs: number): Assign {
  if (precheckMs < MIN_TIMEOUT_MS) return assign;
  return { ...assign, timeoutMs: Math.max(MIN_TIMEOUT_MS, assign.timeoutMs - precheckMs) };
}

/** Records that this try reloads the app, so that the same try never reloads it twice. */
function recordReload(state: SidecarState, { content, attempt }: Assign): SidecarState {
  const { fired } = state.journal;
  const tryId = `${content} ${attempt}`;
  if (fired.includes(tryId)) return state;
  return {
    ...state,
    journal: { ...state.journal, fired: [...fired, tryId].slice(-MAX_FIRED_TRIES) },
  };
}
