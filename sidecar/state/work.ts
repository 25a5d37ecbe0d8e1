/**
 * The types that connect the sidecar's pure state machine (decide/) with the code that runs its effects (runtime/).
 * A "try" is one attempt to apply an assignment, which is the revision that the operator wants this pod to run.
 * Each step of a try is one piece of `Work`. To "fire" is to tell the app to reload, for example with a signal.
 */

import {
  type Journal,
  type DiskRevision,
  type AppProcesses,
  type Try,
  storedRevisions,
  type StagedTry,
} from './journal.ts';
import type { Ack, Assign, FileEntry } from '../../lib/protocol/protocol.ts';

export type SidecarState = {
  readonly journal: Journal;
  /** The newest assignment that waits for the current step to end. */
  readonly next: Assign | null;
  /** Identifies the running work. A result with another ticket belongs to abandoned work. */
  readonly ticket: number;
};

/** The new state, and the effects to run after that state is saved. */
export type Decision = { readonly state: SidecarState; readonly effects: readonly Effect[] };

export type Effect =
  | { readonly do: 'work'; readonly ticket: number; readonly work: Work }
  /** Stops the running work, and removes the staged files. */
  | { readonly do: 'abandon' }
  | { readonly do: 'ack'; readonly ack: Ack }
  /** Removes the timestamped folders that are neither in `keep` nor the target of `..data`. */
  | { readonly do: 'collect'; readonly keep: readonly DiskRevision[] };

/** Each piece of work ends with exactly one WorkResult, within its timeout. */
export type Work =
  | { readonly kind: 'stage'; readonly assign: Assign; readonly reuse: readonly DiskRevision[] }
  | {
      readonly kind: 'receive';
      readonly assign: Assign;
      readonly missingFiles: readonly FileEntry[];
    }
  | (StagedTry & {
      readonly kind: 'precheck';
      readonly isRollback: boolean;
      readonly timeoutMs: number;
    })
  /** `checked`: the digests of the files were just checked, during staging. */
  | { readonly kind: 'swap'; readonly to: DiskRevision; readonly checked: boolean }
  | (AppWork & { readonly kind: 'fire' })
  /** `resumed` is true after a restart of the sidecar. Then the sidecar first checks that these files are in place. */
  | (AppWork & { readonly kind: 'verify'; readonly resumed: boolean });

export type WorkResult =
  | {
      readonly kind: 'staged';
      readonly onDisk: DiskRevision;
      readonly missingFiles: readonly FileEntry[];
    }
  | { readonly kind: 'received' }
  /** The precheck has passed. `before` has the processes of the app, if the reload uses a signal. */
  | { readonly kind: 'seen'; readonly before: AppProcesses | null }
  | { readonly kind: 'swapped' }
  /** `at` is wall-clock time, for reports only. `proved`: the handle has confirmed the reload, so no `verify` is needed. */
  | { readonly kind: 'fired'; readonly at: number; readonly proved?: true }
  | { readonly kind: 'proved' }
  | Failure;

/** `appReached`: the app may have got the signal or the request. `absent`: the app's process or port was not found. */
export type Failure = {
  readonly kind: 'failed';
  readonly message: string;
  readonly appReached: boolean;
  readonly absent?: boolean;
};

export function failed(message: string, { appReached = false, absent = false } = {}): Failure {
  return { kind: 'failed', message, appReached, ...(absent && { absent }) };
}

/** The timeout to reload and verify after a refusal. The operator waits two seconds longer than the policy's timeout. */
const ROLLBACK_TIMEOUT_MS = 1500;

/** A decision without effects. */
export function stay(state: SidecarState): Decision {
  return { state, effects: [] };
}

/** Adds effects that run before those of the decision. */
export function withEffects(first: readonly Effect[], decision: Decision): Decision {
  return { ...decision, effects: [...first, ...decision.effects] };
}

/** What a handle needs to reload the app, or to check it. `before` has the app's processes, if the reload uses a signal. */
type AppWork = StagedTry & { readonly before: AppProcesses | null; readonly timeoutMs: number };

/** Enters a step of a try. The work depends only on the step, so it can resume from the journal. */
export function enter(state: SidecarState, currentTry: Try, now: number): Decision {
  const ticket = state.ticket + 1;
  const journal = { ...state.journal, try: currentTry };
  return {
    state: { ...state, ticket, journal },
    effects: [{ do: 'work', ticket, work: workForStep(currentTry, journal, now) }],
  };
}

function workForStep(currentTry: Try, journal: Journal, now: number): Work {
  const lastGood = journal.good ?? NO_FILES;
  const { assign } = currentTry;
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
        isRollback: onDisk.content === journal.previous?.content,
        timeoutMs: assign.timeoutMs,
      };
    }
    case 'precheckBack':
      return {
        kind: 'precheck',
        assign,
        onDisk: lastGood,
        isRollback: true,
        timeoutMs: assign.timeoutMs,
      };
    case 'swap':
      return { kind: 'swap', to: currentTry.onDisk, checked: true };
    case 'fire':
      return {
        kind: 'fire',
        assign,
        onDisk: currentTry.onDisk,
        before: currentTry.before,
        timeoutMs: assign.timeoutMs,
      };
    case 'verify': {
      const timeoutMs = currentTry.resumed
        ? assign.timeoutMs
        : assign.timeoutMs - (now - currentTry.since);
      return {
        kind: 'verify',
        assign,
        onDisk: currentTry.onDisk,
        before: currentTry.before,
        timeoutMs,
        resumed: currentTry.resumed,
      };
    }
    case 'back':
    case 'leave':
      return { kind: 'swap', to: lastGood, checked: false };
    case 'fireBack':
      return {
        kind: 'fire',
        assign,
        onDisk: lastGood,
        before: currentTry.before,
        timeoutMs: ROLLBACK_TIMEOUT_MS,
      };
    case 'verifyBack': {
      const timeoutMs = ROLLBACK_TIMEOUT_MS - (now - currentTry.since);
      return {
        kind: 'verify',
        assign,
        onDisk: lastGood,
        before: currentTry.before,
        timeoutMs,
        resumed: false,
      };
    }
  }
}

/** A placeholder: the steps that go back run only if there are last good files. */
const NO_FILES: DiskRevision = { content: '', revision: null, files: [], folders: [] };
