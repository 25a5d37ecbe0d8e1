/**
 * The interface that each kind of handle implements. A handle is the policy's way to make the app
 * reload, such as a signal. The sidecar calls `precheck`, swaps the app's files, and then calls
 * `fire`.
 */

import type { TokenCache } from '../../lib/http/oauth2.ts';
import type { SourcePath, Verify } from '../../lib/protocol/protocol.ts';
import type { Quote } from '../../lib/text/quote.ts';
import type { AppProcesses, DiskRevision } from '../state/journal.ts';
import type { WorkResult } from '../state/work.ts';
import type { Fields } from './frame-fields.ts';

/** Everything that handles and `verify` need from the pod. */
export type HandleContext = {
  /** `/proc` of the pod. */
  readonly proc: string;
  /** The sidecar's own pid. */
  readonly self: number;
  /** A monotonic clock, in ms. */
  readonly now: () => number;
  /** The time in ms since 1970. */
  readonly wallClock: () => number;
  readonly kill: (pid: number, signal: string | 0) => void;
  /** The files that the app should run. */
  readonly onDisk: DiskRevision;
  /** True if the app ran these files before. A rollback must not be blocked by optional checks. */
  readonly isRollback: boolean;
  /** The current and the previous revision on the disk, newest first. */
  readonly known: () => readonly DiskRevision[];
  /** Reads the text of one file of a revision. */
  readonly read: (onDisk: DiskRevision, source: SourcePath, key: string) => string;
  /**
   * Filters text from the app before it goes into a message, because the text may contain a Secret.
   */
  readonly quote: Quote;
  /** The folder where logins and certificates are mounted. */
  readonly logins: string;
  readonly tokens?: TokenCache;
  /** The folder where the volume for downloaded models is mounted. */
  readonly models: string;
  /** The folder where the volume for the handle `exec` is mounted. */
  readonly commands: string;
  /** When the reload began, by `now`. It stays the same if the sidecar restarts. */
  readonly since: number;
  /** The time for this step, and the signal that cancels it. */
  readonly timeoutMs: number;
  readonly signal: AbortSignal;
};

/** The part of the context that is the same for all tries. */
export type PodContext = Omit<
  HandleContext,
  'quote' | 'onDisk' | 'isRollback' | 'since' | 'timeoutMs' | 'signal'
>;

export type CheckContext = Pick<
  HandleContext,
  'proc' | 'self' | 'kill' | 'now' | 'commands' | 'logins'
>;

/** `seen` means that the precheck has passed. */
export type PrecheckResult = Extract<WorkResult, { kind: 'seen' | 'failed' }>;
export type FireResult = Extract<WorkResult, { kind: 'fired' | 'failed' }>;

/**
 * One way to make an app reload its files. The policy's fields for each kind are in crds/handles/.
 */
export type HandleRunner<Spec extends object> = {
  /** True if the app watches its files, so that the swap itself starts the reload. */
  readonly reloadsOnSwap?: true;
  /** A second `fire` with the same `since` has no effect, and returns the result of the first. */
  readonly isIdempotent?: true;
  /** `precheck` passes for an app that is still starting. `fire` then fails, as for a bad edit. */
  readonly isBlindToStart?: true;
  /** `fire` confirms that the app accepts the files. The app may still be loading them. */
  readonly confirmsEarly?: true;
  /** `fire` runs a command, so a read meanwhile may be that command's, or the app's. */
  readonly mayReadFiles?: (handle: Spec) => boolean;
  /** Whether `fire` gives the app the content of this key, so that the app need not read it. */
  readonly sendsKey?: (handle: Spec, key: string) => boolean;
  /** `findFault` repeats at this interval after it has passed, because a fault can come later. */
  readonly recheckMs?: number;
  /** Parses the fields of this kind in the operator's frame. Throws if one is invalid. */
  readonly read: (fields: Fields) => Spec;
  /** Names the reload in messages, such as `SIGHUP`. */
  readonly name: (handle: Spec) => string;
  /** Says why the handle could not be fired now, or returns null. It must not affect the app. */
  readonly findFault?: (
    handle: Spec,
    containerId: string | null,
    context: CheckContext,
  ) => string | null | Promise<string | null>;
  /** Checks that the app can be reloaded. It runs before any of the app's files change. */
  readonly precheck: (
    handle: Spec & { readonly verify: Verify | null },
    containerId: string | null,
    context: HandleContext,
  ) => PrecheckResult | Promise<PrecheckResult>;
  /** Tells the app to reload. `before` has the processes that `precheck` found, or is null. */
  readonly fire: (
    handle: Spec,
    before: AppProcesses | null,
    context: HandleContext,
  ) => FireResult | Promise<FireResult>;
  /**
   * For an app that loses its state when it restarts. The sidecar calls `keep` every few seconds
   * while it is idle. `keep` brings the app in line with its files. It returns a log message, or
   * null if it did nothing. `sinceMs` is the time since these files were applied.
   */
  readonly keep?: (handle: Spec, sinceMs: number, context: HandleContext) => Promise<string | null>;
};

/** Lets the compiler infer `Spec` from `read`. */
export function handleRunner<Spec extends object>(runner: HandleRunner<Spec>): HandleRunner<Spec> {
  return runner;
}

/**
 * Reads a key from the files that the app should run. Throws unless exactly one source has the key.
 */
export function readKeyText(
  key: string,
  { onDisk, read }: Pick<HandleContext, 'onDisk' | 'read'>,
  field: string,
): string {
  const [file, other] = onDisk.files.filter((each) => each.key === key);
  if (file === undefined) throw new Error(`no source has the key ${key}, which ${field} names`);
  if (other !== undefined)
    throw new Error(`${file.source} and ${other.source} both have the key ${key}`);
  return read(onDisk, file.source, key);
}
