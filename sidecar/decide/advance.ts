/**
 * Moves a try from step to step. tries.ts begins and ends it, and go-back.ts has the way back.
 * The functions are pure: they return the new state and the effects.
 * A "try" is one attempt to apply an assignment, which is the revision that the operator wants this pod to run.
 * - Success: stage → receive → precheck (find the app) → swap (switch the files) → fire (reload the app) → verify.
 * - Failure after the swap: back (restore the last good files) → precheckBack → fireBack → verifyBack.
 * - A newer assignment (`state.next`) after the swap: leave (restore the last good files, and send no ack).
 * `journal.booted` means that the app may have started. `journal.unsure` means that the app may not run the last good files.
 * `content` is the digest of a revision's files.
 */

import { type DiskRevision, type AppProcesses, type Try, type TryAt } from '../state/journal.ts';
import type { Assign } from '../../lib/protocol/protocol.ts';
import { enter, type Decision, type WorkResult, stay, type SidecarState } from '../state/work.ts';
import { markDraining, separateDraining } from './draining.ts';
import { advanceBack, endLeaving, failTry, leaveTry } from './go-back.ts';
import { endAsApplied, isReloadedBySwap } from './tries.ts';

/** Handles the result of a step's work: enters the next step, or ends the try with an ack. */
export function advance(
  state: SidecarState,
  currentTry: Try,
  result: WorkResult,
  now: number,
): Decision {
  if (result.kind === 'failed') {
    const isAppAbsent = result.absent && !currentTry.assign.appRuns;
    const absent = isAppAbsent ? onAppAbsent(state, currentTry, now) : null;
    return absent ?? failTry(state, currentTry, result.message, result.appReached, now);
  }
  const processes = result.kind === 'seen' ? separateDraining(state.journal, result.before) : null;
  switch (currentTry.step) {
    case 'stage':
      return receiveMissingFiles(state, currentTry, result, now);
    case 'receive':
      return afterStaging(state, currentTry.assign, currentTry.onDisk, now);
    case 'precheck':
      return afterPrecheck(state, currentTry, processes, now);
    case 'swap':
      return afterSwap(state, currentTry, now);
    case 'fire':
      return afterFire(state, currentTry, result, now);
    case 'verify': {
      const { before, firedAt, resumed, since } = currentTry;
      return endAsApplied(markDraining(state, before), currentTry, 'Confirmed', now, {
        firedAt,
        tookMs: resumed ? null : now - since,
      });
    }
    case 'back':
    case 'precheckBack':
    case 'fireBack':
    case 'verifyBack':
      return advanceBack(state, currentTry, processes, now);
    case 'leave':
      return endLeaving(state, currentTry.fired, now);
  }
}

function receiveMissingFiles(
  state: SidecarState,
  currentTry: TryAt<'stage'>,
  result: WorkResult,
  now: number,
): Decision {
  if (result.kind !== 'staged') return stay(state);
  const { onDisk, missingFiles } = result;
  if (missingFiles.length === 0) return afterStaging(state, currentTry.assign, onDisk, now);
  return enter(state, { ...currentTry, step: 'receive', onDisk, missingFiles }, now);
}

function afterPrecheck(
  state: SidecarState,
  currentTry: TryAt<'precheck'>,
  processes: AppProcesses | null,
  now: number,
): Decision {
  const { journal } = state;
  const { assign } = currentTry;
  if (state.next !== null) return leaveTry(state, currentTry, false, now);
  const swap = {
    assign: shortenTimeout(assign, now - currentTry.since),
    onDisk: currentTry.onDisk,
    before: processes,
  };
  return enter(
    isReloadedBySwap(journal, assign) ? recordReload(state, assign) : state,
    { step: 'swap', ...swap },
    now,
  );
}

function afterSwap(state: SidecarState, currentTry: TryAt<'swap'>, now: number): Decision {
  const { journal } = state;
  const { assign } = currentTry;
  if (state.next !== null)
    return leaveTry(state, currentTry, isReloadedBySwap(journal, assign), now);
  if (!journal.booted || currentTry.absent) return endAsApplied(state, currentTry, 'Booted', now);
  return enter(recordReload(state, assign), { ...currentTry, step: 'fire', since: now }, now);
}

function afterFire(
  state: SidecarState,
  currentTry: TryAt<'fire'>,
  result: WorkResult,
  now: number,
): Decision {
  const { assign } = currentTry;
  const firedAt = result.kind === 'fired' ? result.at : null;
  if (state.next !== null) return leaveTry(state, currentTry, true, now);
  if (assign.handle.verify !== null)
    return enter(state, { ...currentTry, step: 'verify', firedAt, resumed: false }, now);
  const proof = result.kind === 'fired' && result.proved ? 'Confirmed' : 'Delivered';
  return endAsApplied(state, currentTry, proof, now, {
    firedAt,
    tookMs: now - currentTry.since,
  });
}

/** The app is not running, and will start with the files that are in place. Returns null if the step has failed all the same. */
function onAppAbsent(state: SidecarState, currentTry: Try, now: number): Decision | null {
  const { assign } = currentTry;
  if (currentTry.step === 'precheck')
    return enter(
      state,
      { step: 'swap', assign, onDisk: currentTry.onDisk, before: null, absent: true },
      now,
    );
  // In the step `verify`, the app was down until the timeout.
  const isDone =
    currentTry.step === 'fire' ||
    (currentTry.step === 'verify' && isReloadedBySwap(state.journal, assign));
  return isDone ? endAsApplied(state, currentTry, 'Booted', now) : null;
}

/** The sidecar checks the app before it changes any file. An app that has not started needs no check and no reload. */
function afterStaging(
  state: SidecarState,
  assign: Assign,
  onDisk: DiskRevision,
  now: number,
): Decision {
  if (!state.journal.booted)
    return enter(state, { step: 'swap', assign, onDisk, before: null }, now);
  return enter(state, { step: 'precheck', assign, onDisk, swapped: false, since: now }, now);
}

/** The step `precheck` may take long, for example to load a model. Later steps get the rest of the timeout. */
function shortenTimeout(assign: Assign, tookMs: number): Assign {
  return tookMs < MIN_TIMEOUT_MS
    ? assign
    : { ...assign, timeoutMs: Math.max(MIN_TIMEOUT_MS, assign.timeoutMs - tookMs) };
}

const MIN_TIMEOUT_MS = 1000;
const MAX_FIRED_TRIES = 64;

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
