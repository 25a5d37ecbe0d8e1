/**
 * The only way into a step of a try. advance.ts describes the steps.
 *
 * `enterStep` keeps the two rules that make a crash safe, so its callers cannot break them. The
 * runtime saves the journal (the persistent state) before it starts the work.
 * 1. The journal has the step before the step's work begins. The work follows from the journal
 *    alone, so a restarted sidecar can resume it.
 * 2. The journal lists the try in `fired` before any work that reloads the app with the new files.
 *    A listed try never begins again: see `hasFired`.
 */

import { type Assign, type Handle, isRollback } from '../../lib/protocol/protocol.ts';
import { runnerFor } from '../handles/index.ts';
import {
  type DiskRevision,
  type Journal,
  storedRevisions,
  type Try,
  type TryAt,
} from '../state/journal.ts';
import type { Decision, SidecarState, Work } from '../state/work.ts';

/** The journal remembers this many tries that have reloaded the app. */
const MAX_FIRED_TRIES = 64;

/**
 * The timeout to reload and verify the last good files after a failure. It is short, because the
 * refusal is sent afterwards, and the operator waits only 5 s (ACK_GRACE_MS) beyond the timeout of
 * the policy. The reload also gets the time that the failed one has left over.
 */
const ROLLBACK_TIMEOUT_MS = 1500;

/** A placeholder: the steps that go back run only if there are last good files. */
const NO_FILES: DiskRevision = { content: '', revision: null, files: [], folders: [] };

/**
 * Records the step in the journal, and starts its work. The work gets a new ticket number, so that
 * late results of earlier work are ignored.
 */
export function enterStep(state: SidecarState, currentTry: Try, now: number): Decision {
  const ticket = state.ticket + 1;
  const journal = {
    ...state.journal,
    try: currentTry,
    fired: listFired(state.journal, currentTry),
    // A try that swaps ends on its own files, or on the last good ones.
    untold: currentTry.step === 'swap' ? null : state.journal.untold,
  };
  return {
    state: { ...state, ticket, journal },
    effects: [{ do: 'work', ticket, work: workForStep(currentTry, journal, now) }],
  };
}

/** The tries that may have reloaded the app, once the work of this step has begun. */
function listFired(journal: Journal, currentTry: Try): Journal['fired'] {
  const { assign } = currentTry;
  if (!reloadsApp(journal, currentTry) || hasFired(journal, assign)) return journal.fired;
  return [...journal.fired, formatTryId(assign)].slice(-MAX_FIRED_TRIES);
}

function reloadsApp(journal: Journal, currentTry: Try): boolean {
  if (currentTry.step !== 'swap') return currentTry.step === 'fire';
  const { assign, absent: isAppDown } = currentTry;
  return !isAppDown && isReloadedBySwap(journal, assign);
}

/** Whether a try of this assignment may have reloaded the app already. */
export function hasFired({ fired }: Journal, assign: Assign): boolean {
  return fired.includes(formatTryId(assign));
}

function formatTryId({ content, attempt }: Assign): string {
  return `${content} ${attempt}`;
}

/**
 * True if the app has started and watches its files. Then each swap is a reload, including the swap
 * back, so the journal must record the reload before the swap.
 */
export function isReloadedBySwap({ booted }: Journal, { handle }: Assign): boolean {
  return booted && runnerFor(handle).reloadsOnSwap === true;
}

/** `verify.http` without `equals` also passes for an app that was never told to reload. */
export function passesUntold(handle: Handle): boolean {
  const { verify } = handle;
  return verify?.kind === 'http' && verify.equals === null && !runnerFor(handle).reloadsOnSwap;
}

function workForStep(currentTry: Try, journal: Journal, now: number): Work {
  const { assign } = currentTry;
  const { timeoutMs, openRequestMs } = assign;
  switch (currentTry.step) {
    case 'stage':
      return { kind: 'stage', assign, reuse: storedRevisions(journal) };
    case 'receive':
      return { kind: 'receive', assign, missingFiles: currentTry.missingFiles };
    case 'precheck': {
      const { onDisk } = currentTry;
      return {
        kind: 'precheck',
        assign,
        onDisk,
        isRollback: isRollback(assign),
        timeoutMs,
      };
    }
    case 'swap':
      return { kind: 'swap', to: currentTry.onDisk, checked: true };
    case 'fire': {
      const { onDisk, before, since } = currentTry;
      const times = { since, timeoutMs, ...(openRequestMs && { openRequestMs }) };
      return { kind: 'fire', assign, onDisk, before, ...times };
    }
    case 'verify': {
      const { onDisk, before, resumed, since } = currentTry;
      // `fire` and `verify` share one timeout. It starts again if the sidecar restarts.
      const usedMs = resumed ? 0 : now - since;
      // A slow request may have used more than the whole timeout.
      const leastMs = openRequestMs === undefined ? -Infinity : timeoutMs / 2;
      const times = { timeoutMs: Math.max(leastMs, timeoutMs - usedMs), usedMs };
      return { kind: 'verify', assign, onDisk, before, ...times, resumed, previous: journal.good };
    }
    case 'back':
    case 'leave':
    case 'precheckBack':
    case 'fireBack':
    case 'verifyBack':
      return workToGoBack(currentTry, journal.good ?? NO_FILES, now);
  }
}

/** Going back is the same work as going forward, but with the last good files. */
function workToGoBack(
  currentTry: TryAt<'back' | 'leave' | 'precheckBack' | 'fireBack' | 'verifyBack'>,
  lastGood: DiskRevision,
  now: number,
): Work {
  const { assign } = currentTry;
  const target = { assign, onDisk: lastGood };
  switch (currentTry.step) {
    case 'back':
    case 'leave':
      return { kind: 'swap', to: lastGood, checked: false };
    case 'precheckBack':
      return { kind: 'precheck', ...target, isRollback: true, timeoutMs: assign.timeoutMs };
    case 'fireBack': {
      const { before, since, timesOutAt = now } = currentTry;
      const timeoutMs = Math.max(ROLLBACK_TIMEOUT_MS, timesOutAt - now);
      return { kind: 'fire', ...target, before, since, timeoutMs };
    }
    case 'verifyBack': {
      const { since, timesOutAt = 0 } = currentTry;
      const endsAt = Math.max(since + ROLLBACK_TIMEOUT_MS, timesOutAt);
      const timeoutMs = Math.min(ROLLBACK_TIMEOUT_MS, endsAt - now);
      const times = { timeoutMs, usedMs: ROLLBACK_TIMEOUT_MS - timeoutMs };
      return { kind: 'verify', ...target, before: currentTry.before, ...times, resumed: false };
    }
  }
}
