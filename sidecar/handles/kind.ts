import type { Fields } from './frame-fields.ts';
import type { Placed, Seen } from '../state/journal.ts';
import type { SourcePath, Verify } from '../../lib/protocol/protocol.ts';
import type { Quote } from '../log/json-log.ts';
import type { WorkResult } from '../state/work.ts';

/** What handles and proofs need of the machine. */
export type HandleContext = {
  /** `/proc` of the pod. */
  readonly proc: string;
  /** The sidecar's own pid. */
  readonly self: number;
  /** Monotonic ms. */
  readonly now: () => number;
  /** ms since 1970. */
  readonly wallClock: () => number;
  readonly kill: (pid: number, signal: string) => void;
  /** The files that the app is to run. */
  readonly placed: Placed;
  /** It ran them before: nothing may hold the way back but the app itself. */
  readonly isBack: boolean;
  /** The files that the app has or had and that are on the disk still, the newest first. */
  readonly known: () => readonly Placed[];
  /** A file's text, as it was placed. */
  readonly read: (placed: Placed, source: SourcePath, key: string) => string;
  readonly quote: Quote;
  /** Where logins and certificates are mounted. */
  readonly logins: string;
  /** Where the volume is mounted that a handle `writes`. */
  readonly models: string;
};

export type Found = Extract<WorkResult, { kind: 'seen' | 'failed' }>;
export type Fired = Extract<WorkResult, { kind: 'fired' | 'failed' }>;

/** What the sidecar does for a kind of handle: a way to tell an app of new files. The kind's fields are in crds/handles/. */
export type HandleRunner<Spec extends object> = {
  /** The swap of the files is what tells the app. */
  readonly swapTells?: true;
  /** Reads from a frame what the kind's `tell` returned. */
  readonly read: (fields: Fields) => Spec;
  /** In words, such as `SIGHUP`. */
  readonly name: (handle: Spec) => string;
  /** Is there somebody to tell? Before any file is touched. */
  readonly look: (
    handle: WithVerify<Spec>,
    containerId: string | null,
    context: HandleContext,
    timeoutMs: number,
    signal: AbortSignal,
  ) => Found | Promise<Found>;
  readonly fire: (
    handle: Spec,
    before: Seen | null,
    timeoutMs: number,
    signal: AbortSignal,
    context: HandleContext,
  ) => Fired | Promise<Fired>;
  /**
   * For an app that forgets what it was told when it starts again. Asked every few seconds while nothing else is under way: brings the app to what its files
   * say, and answers with what it did, if anything. `sinceMs`: how long these files have been in place.
   */
  readonly keep?: (handle: Spec, sinceMs: number, context: HandleContext, signal: AbortSignal) => Promise<string | null>;
};

export type WithVerify<Spec> = Spec & { readonly verify: Verify | null };

/** Lets the compiler infer `Told` from `read`. */
export function handleRunner<Spec extends object>(runner: HandleRunner<Spec>): HandleRunner<Spec> {
  return runner;
}

/** The text of a key in the files that the app is to run. Throws a sentence unless exactly one source has the key. */
export function readKeyText(key: string, { placed, read }: Pick<HandleContext, 'placed' | 'read'>, field: string): string {
  const [file, other] = placed.files.filter((each) => each.key === key);
  if (file === undefined) throw new Error(`no source has the key ${key}, which ${field} names`);
  if (other !== undefined) throw new Error(`${file.source} and ${other.source} both have the key ${key}`);
  return read(placed, file.source, key);
}
