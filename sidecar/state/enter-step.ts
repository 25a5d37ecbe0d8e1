/**
 * Says which work each step of a try needs. A try is one attempt to bring the app to the assigned
 * revision: decide/advance.ts describes its steps, and work.ts the kinds of work. The work follows
 * from the journal (the persistent state) alone, so a restarted sidecar can resume it.
 */

import {
  type DiskRevision,
  type Journal,
  storedRevisions,
  type Try,
  type TryAt,
} from './journal.ts';
import type { Decision, SidecarState, Work } from './work.ts';

/**
 * The timeout to reload and verify the last good files after a failure. It is short, because the
 * refusal is sent afterwards, and the operator waits only 5 s (ACK_GRACE_MS) beyond the timeout of
 * the policy.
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
  const journal = { ...state.journal, try: currentTry };
  return {
    state: { ...state, ticket, journal },
    effects: [{ do: 'work', ticket, work: workForStep(currentTry, journal, now) }],
  };
}

function workForStep(currentTry: Try, journal: Journal, now: number): Work {
  const { assign } = currentTry;
  const { timeoutMs } = assign;
  switch (currentTry.step) {
    case 'stage':
      return { kind: 'stage', assign, reuse: storedRevisions(journal) };
    case 'receive':
      return { kind: 'receive', assign, missingFiles: currentTry.missingFiles };
    case 'precheck': {
      const { onDisk } = currentTry;
      const isRollback = onDisk.content === journal.previous?.content;
      return { kind: 'precheck', assign, onDisk, isRollback, timeoutMs };
    }
    case 'swap':
      return { kind: 'swap', to: currentTry.onDisk, checked: true };
    case 'fire': {
      const { onDisk, before } = currentTry;
      return { kind: 'fire', assign, onDisk, before, timeoutMs };
    }
    case 'verify': {
      const { onDisk, before, resumed, since } = currentTry;
      // `fire` and `verify` share one timeout. It starts again if the sidecar restarts.
      const usedMs = resumed ? 0 : now - since;
      return { kind: 'verify', assign, onDisk, before, timeoutMs: timeoutMs - usedMs, resumed };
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
    case 'fireBack':
      return { kind: 'fire', ...target, before: currentTry.before, timeoutMs: ROLLBACK_TIMEOUT_MS };
    case 'verifyBack': {
      const timeoutMs = ROLLBACK_TIMEOUT_MS - (now - currentTry.since);
      return { kind: 'verify', ...target, before: currentTry.before, timeoutMs, resumed: false };
    }
  }
}
