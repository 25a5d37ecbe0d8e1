/**
 * Restores the last good files after a try (one attempt to apply a revision) has failed, or a newer
 * assignment has arrived. advance.ts describes the steps of a try.
 *
 * After a failure, the steps are `back` (swap the files back) and, if the app may have loaded the
 * refused files (`fired`), `precheckBack`, `fireBack` and `verifyBack` to reload it again.
 * A try ends as `unsure` if the app may still be running other files than the last good ones.
 */

import { clause, joinMessages, type Message } from '../../lib/model/clauses.ts';
import { isRollback } from '../../lib/protocol/protocol.ts';
import {
  type AppProcesses,
  type FailedTry,
  type Journal,
  type StagedTry,
  type Try,
  type TryAt,
} from '../state/journal.ts';
import { type Decision, type Failure, type SidecarState, withEffects } from '../state/work.ts';
import { markDraining } from './draining.ts';
import { enterStep, isReloadedBySwap, passesUntold } from './enter-step.ts';
import { endAsApplied, endAsRefused, forgetTry, markUnsure, startNext } from './tries.ts';

/**
 * Handles a failed step. Before the swap it only refuses the assignment. After the swap it also
 * restores the last good files.
 */
export function failTry(
  state: SidecarState,
  currentTry: Try,
  failure: Omit<Failure, 'kind'>,
  now: number,
): Decision {
  const { assign } = currentTry;
  const { message, appReached, login } = failure;
  const swapReloads = isReloadedBySwap(state.journal, assign);
  const failed = toFailedTry(currentTry, failure);
  const refuse = () => endAsRefused(state, failed, null, state.journal.unsure, now);
  switch (currentTry.step) {
    case 'stage':
    case 'receive':
      return refuse();
    case 'precheck':
      if (!currentTry.swapped) return refuse();
      return goBack(state, currentTry, { ...failed, fired: swapReloads }, now);
    case 'swap':
      // With several volumes, the first ones may already be swapped.
      return goBack(state, currentTry, { ...failed, fired: swapReloads }, now);
    case 'fire': {
      const timesOutAt = currentTry.since + assign.timeoutMs;
      const fired = appReached || swapReloads;
      return goBack(state, currentTry, { ...failed, timesOutAt, fired }, now);
    }
    case 'verify': {
      const { firedAt, resumed } = currentTry;
      const isUnknown = resumed && !swapReloads;
      // A rollback stays even if the login fails: going back would load the refused edit.
      if (login && !isUnknown && isRollback(assign))
        return endAsApplied(state, currentTry, 'Delivered', now, { firedAt, tookMs: null });
      const explained = isUnknown
        ? `unknown: the sidecar was restarted while it told the app, and ${message}`
        : message;
      const refusedTry = { ...failed, message: explained, firedAt, fired: true };
      return goBack(state, currentTry, refusedTry, now);
    }
    case 'back':
    case 'precheckBack':
    case 'fireBack':
    case 'verifyBack':
      return failGoingBack(state, currentTry, failure, now);
    case 'leave':
      return endLeaving(state, true, now);
  }
}

function toFailedTry(
  { assign }: Try,
  { message, appReached, absent, hasAppExited, login, obstacle }: Omit<Failure, 'kind'>,
): FailedTry {
  return {
    assign,
    message,
    firedAt: null,
    ...(login && { isLoginFailure: true }),
    ...(hasAppExited && { isAppDown: true }),
    ...(absent && !appReached && { hasMissedApp: true }),
    ...(obstacle && { obstacle }),
  };
}

function failGoingBack(
  state: SidecarState,
  currentTry: TryAt<'back' | 'precheckBack' | 'fireBack' | 'verifyBack'>,
  { message, absent, login }: Omit<Failure, 'kind'>,
  now: number,
): Decision {
  const lastGood = describeLastGood(state.journal);
  const restored = clause('Back', `the files are those of ${lastGood} again`);
  // An app that is down cannot be told to go back. It will start with the restored files.
  if (currentTry.isAppDown && currentTry.step !== 'back')
    return endAsRefused(state, currentTry, restored, true, now);
  // A closed port in `verifyBack` may be a mistake in `handle.verify`.
  if (absent && currentTry.step !== 'verifyBack') {
    const after = joinMessages(['then the app was down', restored]);
    return endAsRefused(state, { ...currentTry, isAppDown: true }, after, true, now);
  }
  const isOnlyUnverified = login !== undefined && currentTry.step === 'verifyBack';
  const after = isOnlyUnverified
    ? sayTold(lastGood)
    : clause('Plain', `going back to ${lastGood} failed: ${message}`);
  return endAsRefused(state, currentTry, after, true, now);
}

function sayTold(lastGood: string): Message {
  return clause('Plain', `told the app to go back to ${lastGood}`);
}

/** Starts to restore the last good files. `fired`: the app may have loaded the refused files. */
function goBack(
  state: SidecarState,
  { assign, onDisk }: StagedTry,
  refusedTry: FailedTry & { readonly fired: boolean },
  now: number,
): Decision {
  const { good: lastGood } = state.journal;
  if (lastGood === null)
    return endAsRefused(
      state,
      refusedTry,
      'there was nothing to go back to',
      refusedTry.fired,
      now,
    );
  if (lastGood.content !== assign.content)
    return enterStep(state, { ...refusedTry, step: 'back' }, now);
  // The app refused the last good config itself. Another reload would only repeat the failure.
  if (!isReloadedBySwap(state.journal, assign))
    return enterStep(state, { ...refusedTry, step: 'back', fired: false }, now);
  // For an app that watches its files, swapping back would be such a reload. The new folders have
  // the same content, so they stay and become the last good files.
  const journal = { ...state.journal, good: { ...lastGood, ...onDisk } };
  return endAsRefused({ ...state, journal }, refusedTry, 'its files stay in place', true, now);
}

/** Takes the next step on the way back to the last good files. */
export function advanceBack(
  state: SidecarState,
  currentTry: TryAt<'back' | 'precheckBack' | 'fireBack' | 'verifyBack'>,
  processes: AppProcesses | null,
  now: number,
): Decision {
  const lastGood = describeLastGood(state.journal);
  switch (currentTry.step) {
    case 'back': {
      // If a newer assignment waits, the app is not reloaded here: that assignment reloads it
      // anyway.
      if (currentTry.fired && state.next === null)
        return enterStep(state, { ...currentTry, step: 'precheckBack' }, now);
      const unsure = currentTry.fired || state.journal.unsure;
      const after = clause('Back', `the files are those of ${lastGood} again`);
      return endAsRefused(state, currentTry, after, unsure, now);
    }
    case 'precheckBack': {
      const reloading = { before: processes, since: now };
      return enterStep(state, { ...currentTry, step: 'fireBack', ...reloading }, now);
    }
    case 'fireBack':
      if (currentTry.assign.handle.verify !== null)
        return enterStep(state, { ...currentTry, step: 'verifyBack' }, now);
      return endAsRefused(state, currentTry, sayTold(lastGood), false, now);
    case 'verifyBack': {
      const nextState = markDraining(state, currentTry.before);
      return endAsRefused(nextState, currentTry, clause('Back', `back on ${lastGood}`), false, now);
    }
  }
}

/** Continues on the way back after a restart of the sidecar. It never repeats `fireBack`. */
export function resumeBack(
  state: SidecarState,
  currentTry: TryAt<'back' | 'precheckBack' | 'fireBack' | 'verifyBack' | 'leave'>,
  now: number,
): Decision {
  const hasLastGood = state.journal.good !== null;
  switch (currentTry.step) {
    case 'back':
    case 'precheckBack': {
      if (!hasLastGood)
        return endAsRefused(state, currentTry, 'there was nothing to go back to', true, now);
      const fired = currentTry.step === 'precheckBack' || currentTry.fired;
      return enterStep(markUnsure(state), { ...currentTry, step: 'back', fired }, now);
    }
    case 'fireBack':
    case 'verifyBack': {
      const { handle } = currentTry.assign;
      if (handle.verify !== null && !passesUntold(handle))
        return enterStep(markUnsure(state), { ...currentTry, step: 'verifyBack', since: now }, now);
      const after = `the sidecar was restarted on the way back to ${describeLastGood(state.journal)}, so whether the app is back is unknown`;
      return endAsRefused(state, currentTry, after, true, now);
    }
    case 'leave':
      return hasLastGood ? enterStep(markUnsure(state), currentTry, now) : forgetTry(state);
  }
}

/**
 * A newer assignment came after the swap. Restores the last good files, and then starts the newer
 * one.
 */
export function leaveTry(
  state: SidecarState,
  { step, assign }: TryAt<'precheck' | 'swap' | 'fire' | 'verify'>,
  now: number,
): Decision {
  const hasSwapReloaded = step === 'swap' && isReloadedBySwap(state.journal, assign);
  const fired = hasSwapReloaded || step === 'fire' || step === 'verify';
  if (state.journal.good === null) return endLeaving(state, fired, now);
  return withEffects([{ do: 'abandon' }], enterStep(state, { step: 'leave', assign, fired }, now));
}

/** Ends a superseded try without an ack, and starts the newer assignment. */
export function endLeaving(state: SidecarState, fired: boolean, now: number): Decision {
  return startNext(
    { ...state, journal: { ...state.journal, try: null, unsure: state.journal.unsure || fired } },
    now,
  );
}

function describeLastGood({ good: lastGood }: Journal): string {
  return lastGood?.revision ?? 'the files it booted on';
}
