/**
 * Moves a try from one step to the next. The functions are pure: they return the new state and the effects.
 * A "try" is one attempt to apply an assignment, which is the revision that the operator wants this pod to run.
 * - Success: stage → receive → precheck (find the app) → swap (switch the files) → fire (reload the app) → verify.
 * - Failure after the swap: back (restore the last good files) → precheckBack → fireBack → verifyBack.
 * - A newer assignment (`state.next`) after the swap: leave (restore the last good files, and send no ack).
 * `journal.booted` means that the app may have started. `journal.unsure` means that the app may not run the last good files.
 */

import { endAsApplied, beginTry, endAsRefused, isReloadedBySwap } from './tries.ts';
import type { Journal, Placed, Process, Seen, Try } from '../state/journal.ts';
import type { Assign } from '../../lib/protocol/protocol.ts';
import { enter, type Decision, type WorkResult, stay, type SidecarState } from '../state/work.ts';

/** Handles the result of a step's work: enters the next step, or ends the try with an ack. */
export function advance(state: SidecarState, currentTry: Try, result: WorkResult, now: number): Decision {
  if (result.kind === 'failed') {
    if (result.absent && !currentTry.assign.appRuns) return onAppAbsent(state, currentTry, result.because, now);
    return failTry(state, currentTry, result.because, result.appReached, now);
  }
  const { journal } = state;
  switch (currentTry.step) {
    case 'stage':
      if (result.kind !== 'staged') return stay(state);
      if (result.lacking.length > 0)
        return enter(state, { ...currentTry, step: 'receive', placed: result.placed, lacking: result.lacking }, now);
      return afterStaging(state, currentTry.assign, result.placed, now);
    case 'receive':
      return afterStaging(state, currentTry.assign, currentTry.placed, now);
    case 'precheck':
      if (state.next !== null) return leaveTry(state, currentTry, false, now);
      return enter(
        isReloadedBySwap(journal, currentTry.assign) ? recordReload(state, currentTry.assign) : state,
        {
          step: 'swap',
          assign: shortenTimeout(currentTry.assign, now - currentTry.since),
          placed: currentTry.placed,
          before: result.kind === 'seen' ? separateDraining(journal, result.before) : null,
        },
        now,
      );
    case 'swap':
      if (state.next !== null) return leaveTry(state, currentTry, isReloadedBySwap(journal, currentTry.assign), now);
      if (!journal.booted || currentTry.absent) return startNext(endAsApplied(state, currentTry, 'Booted', null, null, now), now);
      return enter(recordReload(state, currentTry.assign), { ...currentTry, step: 'fire', since: now }, now);
    case 'fire': {
      const firedAt = result.kind === 'fired' ? result.at : null;
      if (state.next !== null) return leaveTry(state, currentTry, true, now);
      if (currentTry.assign.handle.verify === null) {
        const proof = result.kind === 'fired' && result.proved ? 'Confirmed' : 'Delivered';
        return startNext(endAsApplied(state, currentTry, proof, firedAt, now - currentTry.since, now), now);
      }
      return enter(state, { ...currentTry, step: 'verify', firedAt, resumed: false }, now);
    }
    case 'verify':
      return startNext(
        endAsApplied(
          markDraining(state, currentTry.before),
          currentTry,
          'Confirmed',
          currentTry.firedAt,
          currentTry.resumed ? null : now - currentTry.since,
          now,
        ),
        now,
      );
    case 'back':
      if (!currentTry.fired)
        return startNext(
          endAsRefused(state, currentTry, `the files are those of ${describeLastGood(journal)} again`, journal.unsure, now),
          now,
        );
      // The next assignment reloads the app anyway.
      if (state.next !== null)
        return startNext(endAsRefused(state, currentTry, `the files are those of ${describeLastGood(journal)} again`, true, now), now);
      return enter(state, { ...currentTry, step: 'precheckBack' }, now);
    case 'precheckBack':
      return enter(
        state,
        { ...currentTry, step: 'fireBack', before: result.kind === 'seen' ? separateDraining(journal, result.before) : null, since: now },
        now,
      );
    case 'fireBack':
      if (currentTry.assign.handle.verify !== null) return enter(state, { ...currentTry, step: 'verifyBack' }, now);
      return startNext(endAsRefused(state, currentTry, `told the app to go back to ${describeLastGood(journal)}`, false, now), now);
    case 'verifyBack':
      return startNext(
        endAsRefused(markDraining(state, currentTry.before), currentTry, `back on ${describeLastGood(journal)}`, false, now),
        now,
      );
    case 'leave':
      return startNext(endLeaving(state, currentTry.fired), now);
  }
}

/** The app was not found, and the operator knows that it is not running. It will start with the files that are in place. */
function onAppAbsent(state: SidecarState, currentTry: Try, because: string, now: number): Decision {
  switch (currentTry.step) {
    case 'precheck':
      return enter(state, { step: 'swap', assign: currentTry.assign, placed: currentTry.placed, before: null, absent: true }, now);
    case 'fire':
      return startNext(endAsApplied(state, currentTry, 'Booted', null, null, now), now);
    case 'verify':
      // The app was down until the timeout.
      if (isReloadedBySwap(state.journal, currentTry.assign))
        return startNext(endAsApplied(state, currentTry, 'Booted', null, null, now), now);
      return failTry(state, currentTry, because, false, now);
    case 'stage':
    case 'receive':
    case 'swap':
    case 'back':
    case 'precheckBack':
    case 'fireBack':
    case 'verifyBack':
    case 'leave':
      return failTry(state, currentTry, because, false, now);
  }
}

/** Handles a failed step. Before the swap it only refuses the assignment. After the swap it also restores the last good files. */
export function failTry(state: SidecarState, currentTry: Try, because: string, appReached: boolean, now: number): Decision {
  switch (currentTry.step) {
    case 'stage':
    case 'receive':
      return startNext(endAsRefused(state, { assign: currentTry.assign, because, firedAt: null }, null, state.journal.unsure, now), now);
    case 'precheck':
      if (currentTry.swapped)
        return goBack(state, currentTry, { because, firedAt: null, fired: isReloadedBySwap(state.journal, currentTry.assign) }, now);
      return startNext(endAsRefused(state, { assign: currentTry.assign, because, firedAt: null }, null, state.journal.unsure, now), now);
    case 'swap':
      // With several volumes, the first ones may already be swapped.
      return goBack(state, currentTry, { because, firedAt: null, fired: isReloadedBySwap(state.journal, currentTry.assign) }, now);
    case 'fire':
      return goBack(
        state,
        currentTry,
        { because, firedAt: null, fired: appReached || isReloadedBySwap(state.journal, currentTry.assign) },
        now,
      );
    case 'verify': {
      const isUnknown = currentTry.resumed && !isReloadedBySwap(state.journal, currentTry.assign);
      const unknownMessage = `unknown: the sidecar was restarted while it told the app, and ${because}`;
      return goBack(state, currentTry, { because: isUnknown ? unknownMessage : because, firedAt: currentTry.firedAt, fired: true }, now);
    }
    case 'back':
    case 'precheckBack':
    case 'fireBack':
    case 'verifyBack':
      return startNext(
        endAsRefused(state, currentTry, `going back to ${describeLastGood(state.journal)} failed: ${because}`, true, now),
        now,
      );
    case 'leave':
      return startNext(endLeaving(state, true), now);
  }
}

/** The sidecar checks the app before it changes any file. An app that has not started needs no check and no reload. */
function afterStaging(state: SidecarState, assign: Assign, placed: Placed, now: number): Decision {
  if (!state.journal.booted) return enter(state, { step: 'swap', assign, placed, before: null }, now);
  return enter(state, { step: 'precheck', assign, placed, swapped: false, since: now }, now);
}

/** The step `precheck` may take long, for example to load a model. Later steps get the rest of the timeout. */
function shortenTimeout(assign: Assign, tookMs: number): Assign {
  return tookMs < MIN_TIMEOUT_MS ? assign : { ...assign, timeoutMs: Math.max(MIN_TIMEOUT_MS, assign.timeoutMs - tookMs) };
}

const MIN_TIMEOUT_MS = 1000;
const MAX_FIRED_TRIES = 64;

/** Records that this try reloads the app, so that the same try never reloads it twice. */
function recordReload(state: SidecarState, { content, attempt }: Assign): SidecarState {
  const { fired } = state.journal;
  const tryId = `${content} ${attempt}`;
  if (fired.includes(tryId)) return state;
  return { ...state, journal: { ...state.journal, fired: [...fired, tryId].slice(-MAX_FIRED_TRIES) } };
}

type Swapped = { readonly assign: Assign; readonly placed: Placed };
type Refusal = { readonly because: string; readonly firedAt: number | null; readonly fired: boolean };

/** Starts to restore the last good files. `refusal.fired`: the app may have loaded the refused files. */
function goBack(state: SidecarState, { assign, placed }: Swapped, refusal: Refusal, now: number): Decision {
  const { good: lastGood } = state.journal;
  const refusedTry = { ...refusal, assign };
  if (lastGood === null) return startNext(endAsRefused(state, refusedTry, 'there was nothing to go back to', refusal.fired, now), now);
  if (lastGood.content !== assign.content) return enter(state, { ...refusedTry, step: 'back' }, now);
  // The app refused the last good config itself. Another reload would only repeat the failure.
  if (!isReloadedBySwap(state.journal, assign)) return enter(state, { ...refusedTry, step: 'back', fired: false }, now);
  const journal = { ...state.journal, good: { ...lastGood, ...placed } };
  return startNext(endAsRefused({ ...state, journal }, refusedTry, 'its files stay in place', true, now), now);
}

/**
 * A newer assignment came after the swap. Restores the last good files, and then starts the newer one.
 * `fired`: the app may have reloaded.
 */
export function leaveTry(state: SidecarState, { assign }: Try, fired: boolean, now: number): Decision {
  if (state.journal.good === null) return startNext(endLeaving(state, fired), now);
  const leaving = enter(state, { step: 'leave', assign, fired }, now);
  return { ...leaving, effects: [{ do: 'abandon' }, ...leaving.effects] };
}

function endLeaving(state: SidecarState, fired: boolean): Decision {
  return stay({ ...state, journal: { ...state.journal, try: null, unsure: state.journal.unsure || fired } });
}

/** After a try has ended, starts the assignment that arrived in the meantime. */
function startNext(ended: Decision, now: number): Decision {
  const { next } = ended.pod;
  if (next === null) return ended;
  const started = beginTry({ ...ended.pod, next: null }, next, now);
  return { pod: started.pod, effects: [...ended.effects, ...started.effects] };
}

function describeLastGood({ good: lastGood }: Journal): string {
  return lastGood?.revision ?? 'the files it booted on';
}

/*
 * An old worker stays until its last connection ends, which may take days.
 * Not every server renames such workers. So the journal records the workers from before a verified reload as draining.
 */

/** Moves the workers that the journal knows as draining from `workers` to `draining`. */
export function separateDraining({ draining }: Journal, found: Seen | null): Seen | null {
  if (found === null) return null;
  const isDraining = (worker: Process) => draining.some(({ pid, startTime }) => pid === worker.pid && startTime === worker.startTime);
  return {
    ...found,
    workers: found.workers.filter((worker) => !isDraining(worker)),
    draining: [...(found.draining ?? []), ...found.workers.filter(isDraining)],
  };
}

/** After a verified reload, all earlier workers count as draining. */
export function markDraining(state: SidecarState, before: Seen | null): SidecarState {
  if (before === null) return state;
  return { ...state, journal: { ...state.journal, draining: [...before.workers, ...(before.draining ?? [])] } };
}
