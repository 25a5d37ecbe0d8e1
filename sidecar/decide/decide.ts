/**
 * The entry points of the sidecar's state machine: `step` handles an event, and `resume` continues
 * after a restart. All functions are pure. runtime/drive.ts runs the effects that they return.
 *
 * A "try" is one attempt to apply an assignment, which is the revision that the operator wants this
 * pod to run. advance.ts describes its steps. The journal is the persistent state:
 * - `good` has the last good files: the last revision that was applied.
 * - `unsure` means that the app may be running other files than those.
 * - `booted` means that the startup probe has passed, so the app may be running.
 */

import { type Assign, compareEpochs } from '../../lib/protocol/protocol.ts';
import { type DiskRevision, isUntouched, type Journal, storedRevisions } from '../state/journal.ts';
import {
  type Decision,
  type SidecarState,
  stay,
  type WorkResult,
  withEffects,
  withJournal,
} from '../state/work.ts';
import { advance, resumeTry } from './advance.ts';
import { failTry, leaveTry } from './go-back.ts';
import { ack, beginTry, isSameTry, withUntold } from './tries.ts';

/** An input of `step`. */
export type SidecarEvent =
  | { readonly kind: 'assign'; readonly assign: Assign }
  /** The work of a step has ended. An outdated `ticket` means that the work was abandoned. */
  | { readonly kind: 'done'; readonly ticket: number; readonly result: WorkResult }
  | { readonly kind: 'linkLost' }
  /** The startup probe has passed, so the app may be running from now on. */
  | { readonly kind: 'started' }
  /** No assignment came, so the files of the bootstrap volume were put in place. */
  | { readonly kind: 'bootstrapped'; readonly onDisk: DiskRevision }
  /** The operator is out of reach, so an edit of the live sources was put in place. */
  | { readonly kind: 'copiedLive'; readonly onDisk: DiskRevision }
  /** The journal could not be written, so the effects of the event `lost` were not run. */
  | { readonly kind: 'unwritable'; readonly message: string; readonly lost: SidecarEvent };

/**
 * The sidecar's state machine: returns the new state and the effects for an event. `now` is
 * monotonic, in ms. The caller writes the new journal to the disk before it runs the effects. A try
 * has these steps: stage → receive → precheck (find the app) → swap → fire (reload the app) →
 * verify → ack. A refusal after the swap restores the last good files, and reloads the app once
 * more.
 */
export function step(state: SidecarState, event: SidecarEvent, now: number): Decision {
  switch (event.kind) {
    case 'assign':
      return onAssign(state, event.assign, now);
    case 'done':
      if (event.ticket !== state.ticket || state.journal.try === null) return stay(state);
      return advance(state, state.journal.try, event.result, now);
    case 'linkLost':
      // No files can arrive without the link. The operator sends the assignment again after the
      // reconnect.
      return state.journal.try?.step === 'receive' ? dropTry(state, null, now) : stay(state);
    case 'started':
      return stay(withJournal(state, { booted: true }));
    case 'bootstrapped':
      return stay(onBootstrapped(state, event.onDisk, now));
    case 'copiedLive':
      return onCopiedLive(state, event.onDisk, now);
    case 'unwritable':
      return onUnwritable(state, event.message, event.lost, now);
  }
}

/**
 * The startup probe may pass if files are in place. Before the app's first start, it also waits for
 * a running swap.
 */
export function mayStart({ good: lastGood, booted, try: currentTry }: Journal): boolean {
  return lastGood !== null && (booted || currentTry === null || isUntouched(currentTry));
}

/**
 * Refuses an assignment from a former leader. Otherwise the assignment starts at once if the
 * current try has changed nothing yet. A repeat of the current try only updates its epoch. Any
 * other assignment is stored in `next`.
 */
function onAssign(state: SidecarState, assign: Assign, now: number): Decision {
  const { epoch, try: currentTry } = state.journal;
  if (epoch !== null && compareEpochs(assign.epoch, epoch) < 0) {
    const message = `epoch ${assign.epoch.join('.')} is lower than ${epoch.join('.')}, which this pod has seen: the assignment is from a former leader`;
    return {
      state,
      effects: [ack(state.journal, assign, { kind: 'refused', message, agoMs: 0, seen: epoch })],
    };
  }
  const withNewEpoch = withJournal({ ...state, next: null }, { epoch: assign.epoch });
  if (currentTry === null) return beginTry(withNewEpoch, assign, now);
  if (isUntouched(currentTry)) return dropTry(withNewEpoch, assign, now);
  if (currentTry.step !== 'leave' && isSameTry(currentTry.assign, assign)) {
    const repeated = { ...currentTry, assign: { ...currentTry.assign, epoch: assign.epoch } };
    return stay(withJournal(withNewEpoch, { try: repeated }));
  }
  // The step `verify` changes nothing, so it can stop at any time. Other steps must end first.
  if (currentTry.step === 'verify')
    return leaveTry({ ...withNewEpoch, next: assign }, currentTry, now);
  const waiting = stay({ ...withNewEpoch, next: assign });
  const hasOpenRequest =
    currentTry.step === 'fire' && currentTry.assign.openRequestMs !== undefined;
  return hasOpenRequest ? withEffects([{ do: 'hurry' }], waiting) : waiting;
}

/** Drops a try that has changed nothing, and starts the next assignment. */
function dropTry(state: SidecarState, next: Assign | null, now: number): Decision {
  const idle = withJournal({ ...state, ticket: state.ticket + 1 }, { try: null });
  return withEffects([{ do: 'abandon' }], next === null ? stay(idle) : beginTry(idle, next, now));
}

function onBootstrapped(state: SidecarState, onDisk: DiskRevision, now: number): SidecarState {
  const { journal } = state;
  if (journal.good !== null || journal.try !== null) return state;
  const lastGood = {
    ...onDisk,
    proof: 'Booted',
    at: now,
    attempt: null,
    firedAt: null,
    tookMs: null,
  } as const;
  return withJournal(state, { good: lastGood, unsure: journal.booted });
}

/** The app was not told to reload the copied files, so the next assignment reloads it. */
function onCopiedLive(state: SidecarState, onDisk: DiskRevision, now: number): Decision {
  const { journal } = state;
  const next = journal.booted
    ? { ...state, journal: withUntold(journal, onDisk) }
    : onBootstrapped(withJournal(state, { good: null }), onDisk, now);
  return { state: next, effects: [{ do: 'collect', keep: storedRevisions(next.journal) }] };
}

function onUnwritable(
  state: SidecarState,
  writeError: string,
  lostEvent: SidecarEvent,
  now: number,
): Decision {
  const message = `the sidecar could not write its journal: ${writeError}`;
  if (lostEvent.kind === 'assign')
    return {
      state,
      effects: [ack(state.journal, lostEvent.assign, { kind: 'refused', message, agoMs: 0 })],
    };
  const currentTry = state.journal.try;
  if (lostEvent.kind !== 'done' || lostEvent.ticket !== state.ticket || currentTry === null)
    return stay(state);
  const { result } = lostEvent;
  const appReached = result.kind === 'fired' || (result.kind === 'failed' && result.appReached);
  return failTry(state, currentTry, { message, appReached }, now);
}

/** Continues the try that was running when the sidecar stopped, without reloading the app twice. */
export function resume(journal: Journal, now: number): Decision {
  const state: SidecarState = { journal, next: null, ticket: 0 };
  return journal.try === null ? stay(state) : resumeTry(state, journal.try, now);
}
