/**
 * Restores the last good files after a try (one attempt to apply a revision) has failed, or a newer
 * assignment has arrived. advance.ts describes the steps of a try.
 *
 * After a failure, the steps are `back` (swap the files back) and, if the app may have loaded the
 * refused files (`fired`), `precheckBack`, `fireBack` and `verifyBack` to reload it again.
 * A try ends as `unsure` if the app may still be running other files than the last good ones.
 */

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
import { enterStep, isPrevious, isReloadedBySwap } from './enter-step.ts';
import { endAsApplied, endAsRefused, forgetTry, markUnsure, startNext } from './tries.ts';

/**
 * Handles a failed step. Before the swap it only refuses the assignment. After the swap it also
 * restores the last good files.
 */
export function failTry(
  state: SidecarState,
  currentTry: Try,
  { message, appReached, login }: Omit<Failure, 'kind'>,
  now: number,
): Decision {
  const { assign } = currentTry;
  const swapReloads = isReloadedBySwap(state.journal, assign);
  const cause = { message, ...(login && { isLoginFailure: true as const }) };
  const refuse = () =>
    endAsRefused(state, { assign, ...cause, firedAt: null }, null, state.journal.unsure, now);
  switch (currentTry.step) {
    case 'stage':
    case 'receive':
      return refuse();
    case 'precheck':
      return currentTry.swapped
        ? goBack(state, currentTry, { ...cause, firedAt: null, fired: swapReloads }, now)
        : refuse();
    case 'swap':
      // With several volumes, the first ones may already be swapped.
      return goBack(state, currentTry, { ...cause, firedAt: null, fired: swapReloads }, now);
    case 'fire':
      return goBack(
        state,
        currentTry,
        { ...cause, firedAt: null, fired: appReached || swapReloads },
        now,
      );
    case 'verify': {
      const isUnknown = currentTry.resumed && !swapReloads;
      // A rollback stays even without a login to verify it: going back would load the refused edit.
      if (login === 'unavailable' && !isUnknown && isPrevious(state.journal, currentTry.onDisk))
        return endAsApplied(state, currentTry, 'Delivered', now, {
          firedAt: currentTry.firedAt,
          tookMs: null,
        });
      const explained = isUnknown
        ? `unknown: the sidecar was restarted while it told the app, and ${message}`
        : message;
      return goBack(
        state,
        currentTry,
        { ...cause, message: explained, firedAt: currentTry.firedAt, fired: true },
        now,
      );
    }
    case 'back':
    case 'precheckBack':
    case 'fireBack':
    case 'verifyBack':
      return endAsRefused(
        state,
        currentTry,
        `going back to ${describeLastGood(state.journal)} failed: ${message}`,
        true,
        now,
      );
    case 'leave':
      return endLeaving(state, true, now);
  }
}

type Refusal = Omit<FailedTry, 'assign'> & { readonly fired: boolean };

/**
 * Starts to restore the last good files. `refusal.fired`: the app may have loaded the refused
 * files.
 */
function goBack(
  state: SidecarState,
  { assign, onDisk }: StagedTry,
  refusal: Refusal,
  now: number,
): Decision {
  const { good: lastGood } = state.journal;
  const refusedTry = { ...refusal, assign };
  if (lastGood === null)
    return endAsRefused(state, refusedTry, 'there was nothing to go back to', refusal.fired, now);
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
  const { journal } = state;
  const { assign } = currentTry;
  const lastGood = describeLastGood(journal);
  const refuse = (
    recoveryMessage: string,
    { unsure }: { readonly unsure: boolean },
    finalState = state,
  ) => endAsRefused(finalState, currentTry, recoveryMessage, unsure, now);
  switch (currentTry.step) {
    case 'back':
      // If a newer assignment waits, the app is not reloaded here: that assignment reloads it
      // anyway.
      if (currentTry.fired && state.next === null)
        return enterStep(state, { ...currentTry, step: 'precheckBack' }, now);
      return refuse(`the files are those of ${lastGood} again`, {
        unsure: currentTry.fired || journal.unsure,
      });
    case 'precheckBack':
      return enterStep(
        state,
        { ...currentTry, step: 'fireBack', before: processes, since: now },
        now,
      );
    case 'fireBack':
      if (assign.handle.verify !== null)
        return enterStep(state, { ...currentTry, step: 'verifyBack' }, now);
      return refuse(`told the app to go back to ${lastGood}`, { unsure: false });
    case 'verifyBack':
      return refuse(
        `back on ${lastGood}`,
        { unsure: false },
        markDraining(state, currentTry.before),
      );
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
      if (currentTry.assign.handle.verify !== null)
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
