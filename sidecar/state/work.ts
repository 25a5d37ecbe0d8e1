/**
 * What the sidecar's pure state machine (decide/) and its runtime (runtime/) say to each other:
 * 1. The state machine returns a `Decision`: its new state, and a list of `Effect`s.
 * 2. The runtime saves the state, and runs the effects. An effect can start one piece of `Work`.
 * 3. The work ends with a `WorkResult`, from which the state machine makes its next decision.
 *
 * An assignment (`Assign`) names the revision that the operator wants this pod to run. An `Ack` is
 * the answer.
 */

import type { LoginFault } from '../../crds/access.ts';
import type { Ack, Assign, FileEntry, Obstacle } from '../../lib/protocol/protocol.ts';
import type { AppProcesses, DiskRevision, Journal } from './journal.ts';

export type SidecarState = {
  /** The part of the state that survives a restart of the sidecar. */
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
  /** Takes the extra time from an open reload request, because a newer assignment is waiting. */
  | { readonly do: 'hurry' }
  | { readonly do: 'ack'; readonly ack: Ack }
  /** Removes all revisions from the disk, except those in `keep` and the one that the app sees. */
  | { readonly do: 'collect'; readonly keep: readonly DiskRevision[] };

/** Each piece of work ends with exactly one WorkResult, within its timeout. */
export type Work = Stage | Receive | Precheck | Swap | Fire | Verify;

/** Creates folders for the assigned revision, which the app does not see yet. Result: `staged`. */
type Stage = {
  readonly kind: 'stage';
  readonly assign: Assign;
  /** Files that these revisions already have need no download. */
  readonly reuse: readonly DiskRevision[];
};

/** Gets the remaining files from the operator. Result: `received`. */
type Receive = {
  readonly kind: 'receive';
  readonly assign: Assign;
  readonly missingFiles: readonly FileEntry[];
};

/** Checks that the app can be reloaded, for example that its process exists. Result: `seen`. */
type Precheck = AppWork & {
  readonly kind: 'precheck';
  /** The app goes back to files that it has run before. */
  readonly isRollback: boolean;
};

/** Switches the files that the app sees. Result: `swapped`. */
type Swap = {
  readonly kind: 'swap';
  readonly to: DiskRevision;
  /** The files were just staged, so their digests need no second check. */
  readonly checked: boolean;
};

/** Tells the app to reload, for example with a signal. Result: `fired`. */
type Fire = AppWork &
  ProcessesBefore & { readonly kind: 'fire'; readonly since: number } & Pick<
    Assign,
    'openRequestMs'
  >;

/** Waits until the app shows that it has reloaded. Result: `proved`. */
type Verify = AppWork &
  ProcessesBefore & {
    readonly kind: 'verify';
    /** The sidecar has restarted, so it first checks that the files are in place. */
    readonly resumed: boolean;
    /** The part of the timeout that `fire` has used. `timeoutMs` is the rest. */
    readonly usedMs: number;
    /** The files that the app had before. Absent on the way back to them. */
    readonly previous?: DiskRevision | null;
  };

/** The fields of all work that involves the app. */
type AppWork = {
  readonly assign: Assign;
  /**
   * The files that the app should load. After a failure, these are the last good files, not the
   * assigned ones.
   */
  readonly onDisk: DiskRevision;
  readonly timeoutMs: number;
};

type ProcessesBefore = {
  /** The app's processes before the reload. Null unless the reload uses a signal. */
  readonly before: AppProcesses | null;
};

export type WorkResult =
  | {
      readonly kind: 'staged';
      readonly onDisk: DiskRevision;
      readonly missingFiles: readonly FileEntry[];
    }
  | { readonly kind: 'received' }
  | (ProcessesBefore & { readonly kind: 'seen'; readonly wasPortClosed?: true })
  | { readonly kind: 'swapped' }
  | {
      readonly kind: 'fired';
      /** Wall-clock time, for reports only. */
      readonly at: number;
      /** The app has already confirmed the reload. */
      readonly proved?: true;
    }
  /** `isSameAsBefore`: the old files would have passed, too. */
  | { readonly kind: 'proved'; readonly isSameAsBefore?: true }
  | Failure;

/** Any kind of work can end with this result. */
export type Failure = {
  readonly kind: 'failed';
  readonly message: string;
  /** The app may have received the signal or the request. */
  readonly appReached: boolean;
  /** The app's process or port was not found. */
  readonly absent?: boolean;
  /** The process that got the signal has exited since. */
  readonly hasAppExited?: true;
  /** `handle.check` has not passed, so the app was not told. */
  readonly isByCheck?: true;
  readonly login?: LoginFault;
  /** The app could not be told. A start of the app may explain that. */
  readonly obstacle?: Obstacle;
};

/** An app does not act on a request without a valid login. */
export function failedLogin(login: LoginFault, message: string): Failure {
  return { ...failed(message), login };
}

export function failed(message: string, { appReached = false, absent = false } = {}): Failure {
  return { kind: 'failed', message, appReached, ...(absent && { absent }) };
}

/** The state with these changes to its journal. */
export function withJournal(state: SidecarState, changes: Partial<Journal>): SidecarState {
  return { ...state, journal: { ...state.journal, ...changes } };
}

/** A decision without effects. */
export function stay(state: SidecarState): Decision {
  return { state, effects: [] };
}

/** Adds effects that run before those of the decision. */
export function withEffects(first: readonly Effect[], decision: Decision): Decision {
  return { ...decision, effects: [...first, ...decision.effects] };
}
