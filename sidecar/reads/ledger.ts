/**
 * The ledger records which files the app read at its start, and which of the changed files it has
 * read since. The functions are pure, and times are monotonic. A file's name is its source and its
 * key, such as `configmaps/web/app.conf`.
 */

import type { FileEntry } from '../../lib/protocol/protocol.ts';
import {
  type FileRead,
  MAX_REPORTED_FILES,
  MAX_SAME_PERIODS,
  type Period,
  READ_STATES,
  type Reads,
} from '../../lib/protocol/reads.ts';
import { nameOf } from '../files/layout.ts';

export type Ledger = {
  /** The files that are in place. */
  readonly content: string;
  /** The files that the app read at its start, and when. */
  readonly startReads: Readonly<Record<string, number>>;
  /** Null once the start has ended. */
  readonly startEndsAt: number | null;
  /** The files of the last swap, and earlier ones that the app has yet to read. */
  readonly changes: Readonly<Record<string, Change>>;
  /** The last swap has changed, added and removed no file. */
  readonly isSame?: boolean;
  /** What the app may have loaded of the files of `startReads` that a swap has deleted. */
  readonly deleted?: Readonly<Record<string, Loaded>>;
  /** Null once the sidecar has stopped waiting for reads after the last swap. */
  readonly reload: Reload | null;
  /** The files of `startReads` that the app has skipped in a reload, and not read since. */
  readonly startOnly: readonly string[];
  /** When the sidecar had no inotify. Without the reads of the start, nothing is ever known. */
  readonly blind: 'atStart' | 'lastTime' | null;
};

type Loaded = {
  /** The digests of the versions that the app may have loaded. */
  readonly loaded: readonly string[];
  /** When the file first differed from them. */
  readonly firstAt: number;
  /** The versions that were in place since then. A container may have restarted on one of them. */
  readonly past: readonly (Period & { readonly digest: string })[];
};

type Change = Loaded & {
  readonly digest: string;
  readonly at: number;
  readonly isRestored: boolean;
  readonly isEarlier: boolean;
  /** When the app read the file. `doubtful` if it may have. */
  readonly read: number | 'doubtful' | null;
};

type Reload = {
  readonly endsAt: number;
  /** The files of `startReads` that nobody has read since the swap. */
  readonly skipped: readonly string[];
  /** The app has got a signal, a request or a command, so it had a reason to read all files. */
  readonly isTold: boolean;
};

/** The files of a revision that the pod's volumes show. */
export type Shown = { readonly content: string; readonly files: readonly FileEntry[] };

/** An app that is never Ready, such as a standby, has started after this time. */
const MAX_START_MS = 900_000;
/** Kubernetes reports whole seconds, by another clock than the operator's. */
const READY_SLACK_MS = 5_000;
const MAX_LOADED_VERSIONS = 4;

/** The app may start now. */
export function beginLedger(content: string, now: number): Ledger {
  const empty = { startReads: {}, changes: {}, reload: null, startOnly: [], blind: null };
  return { ...empty, content, startEndsAt: now + MAX_START_MS };
}

/** The operator may have been away when the pod became Ready. Later reads were for requests. */
export function afterReady(ledger: Ledger, endsAt: number): Ledger {
  const early = Object.entries(ledger.startReads).filter(([, at]) => at <= endsAt + READY_SLACK_MS);
  const startEndsAt = ledger.startEndsAt === null ? null : Math.min(ledger.startEndsAt, endsAt);
  return { ...ledger, startReads: Object.fromEntries(early), startEndsAt };
}

/** A swap to the same content repeats a reload, so the last changes stay the last ones. */
export function afterSwap(
  ledger: Ledger,
  { from, to }: { readonly from: Shown; readonly to: Shown },
  now: number,
  watchMs: number,
): Ledger {
  const digests = new Map(from.files.map((file) => [nameOf(file), file.sha256]));
  const findLoaded = (name: string): Loaded => {
    const change = ledger.changes[name];
    const loaded = listLoaded(change, digests.get(name));
    if (change?.read !== null) return ledger.deleted?.[name] ?? { loaded, firstAt: now, past: [] };
    const past = [...change.past, { digest: change.digest, from: change.at, to: now }];
    return { loaded, firstAt: change.firstAt, past: past.slice(-2 * MAX_SAME_PERIODS) };
  };
  const followFile = (name: string, sha256: string): Change | undefined => {
    const [before, change] = [digests.get(name), ledger.changes[name]];
    if (before === sha256) {
      if (from.content === to.content) return change;
      if (change?.read !== null) return undefined;
      // An app may read a file at its first request, and keep that content.
      const mayBeCached = change.loaded.length > 0 && !change.isRestored;
      return name in ledger.startReads || mayBeCached ? { ...change, isEarlier: true } : undefined;
    }
    const known = findLoaded(name);
    const isRestored = known.loaded.includes(sha256);
    return { ...known, digest: sha256, at: now, isRestored, isEarlier: false, read: null };
  };
  const changes = to.files.flatMap((file) => {
    const change = followFile(nameOf(file), file.sha256);
    return change === undefined ? [] : [[nameOf(file), change] as const];
  });
  const present = new Set(to.files.map(nameOf));
  const readAtStart = Object.keys(ledger.startReads);
  const skipped = readAtStart.filter((name) => present.has(name));
  // The rollback of a misspelt key brings back a file that the app is still running.
  const deleted = Object.fromEntries(
    readAtStart.filter((name) => !present.has(name)).map((name) => [name, findLoaded(name)]),
  );
  const reload = { endsAt: now + watchMs, skipped, isTold: false };
  const hasSameFiles =
    present.size === digests.size && to.files.every((it) => digests.get(nameOf(it)) === it.sha256);
  return {
    ...ledger,
    content: to.content,
    changes: Object.fromEntries(changes),
    ...(from.content !== to.content && { isSame: hasSameFiles }),
    deleted,
    reload,
  };
}

function listLoaded(change: Change | undefined, inPlace: string | undefined): readonly string[] {
  if (change?.read === null) return change.loaded;
  const older = change?.read === 'doubtful' ? change.loaded : [];
  return [...older, ...(inPlace === undefined ? [] : [inPlace])].slice(-MAX_LOADED_VERSIONS);
}

/** An app that watches its files has no reason to read the unchanged ones. */
export function afterFire(ledger: Ledger, isBySwap: boolean): Ledger {
  const { reload } = ledger;
  if (reload === null) return ledger;
  return { ...ledger, reload: { ...reload, ...(isBySwap ? { skipped: [] } : { isTold: true }) } };
}

/**
 * `read` is the latest time of the reads, and `since` the earliest. `doubtful`: the app may have
 * read these files, or not.
 */
export function afterReads(
  ledger: Ledger,
  names: readonly string[],
  read: number | 'doubtful',
  since = 0,
): Ledger {
  if (names.length === 0) return ledger;
  const { reload, startEndsAt } = ledger;
  const changes = { ...ledger.changes };
  const startReads = { ...ledger.startReads };
  for (const name of names) {
    const change = changes[name];
    if (change !== undefined && !isRead(change)) changes[name] = { ...change, read };
    if (startEndsAt !== null && read !== 'doubtful') startReads[name] ??= since;
  }
  const readNames = new Set(names);
  const withoutRead = (list: readonly string[]) => list.filter((name) => !readNames.has(name));
  return {
    ...ledger,
    changes,
    startReads,
    reload: reload && { ...reload, skipped: withoutRead(reload.skipped) },
    startOnly: withoutRead(ledger.startOnly),
  };
}

/** Ends the start and the reload when their time is over, or nothing is left to wait for. */
export function afterTime(ledger: Ledger, now: number): Ledger {
  if (ledger.startEndsAt !== null && now >= ledger.startEndsAt)
    return afterTime({ ...ledger, startEndsAt: null }, now);
  const { reload } = ledger;
  if (reload === null || (now < reload.endsAt && listAwaited(ledger).length > 0)) return ledger;
  const unread = Object.entries(ledger.changes)
    .filter(([name, change]) => stateOf(ledger, name, change) === 'Unread')
    .map(([name]) => name);
  const skipped = reload.isTold ? reload.skipped : [];
  const startOnly = [...new Set([...unread, ...skipped, ...ledger.startOnly])];
  return { ...ledger, reload: null, startOnly };
}

/** The files whose next read would tell something about the last swap. */
export function listAwaited({ changes, reload }: Ledger): readonly string[] {
  if (reload === null) return [];
  const changed = Object.entries(changes).flatMap(([name, it]) => (isRead(it) ? [] : name));
  return [...changed, ...reload.skipped];
}

/**
 * Until when the app may be loading the last swap: `timeoutMs` after its last read, or as long as
 * the sidecar waits for a missing read. 0 if nothing is known.
 */
export function loadsUntil(ledger: Ledger, timeoutMs: number): number {
  const times = Object.entries(ledger.changes).map(([name, change]) => {
    if (change.isEarlier || !(name in ledger.startReads)) return 0;
    if (typeof change.read === 'number') return change.read + timeoutMs;
    return stateOf(ledger, name, change) === 'Unread' ? (ledger.reload?.endsAt ?? 0) : 0;
  });
  return Math.max(0, ...times);
}

export function toReport(ledger: Ledger, now: number): Reads {
  const changes = Object.entries(ledger.changes);
  const files = changes.map(([file, change]): FileRead => {
    const sameAgoMs = change.past
      .filter(({ digest }) => digest === change.digest)
      .slice(-MAX_SAME_PERIODS)
      .map(({ from, to }) => ({ from: now - from, to: now - to }));
    return {
      file,
      state: stateOf(ledger, file, change),
      agoMs: now - change.at,
      firstAgoMs: now - change.firstAt,
      ...(sameAgoMs.length > 0 && { sameAgoMs }),
      ...(change.isEarlier && { isEarlier: true }),
    };
  });
  const rank = ({ state }: FileRead) => READ_STATES.indexOf(state);
  const readTimes = changes.flatMap(([, it]) => (it.isEarlier ? [] : [it.read]));
  const areAllRead = readTimes.length > 0 && readTimes.every((at) => typeof at === 'number');
  return {
    content: ledger.content,
    files: files
      .sort((a, b) => rank(a) - rank(b) || a.agoMs - b.agoMs)
      .slice(0, MAX_REPORTED_FILES),
    ...(areAllRead && { readAgoMs: now - Math.max(...readTimes) }),
    startOnly: ledger.startOnly.toSorted().slice(0, MAX_REPORTED_FILES),
    ...(ledger.isSame && { isSame: true }),
    ...(ledger.blind !== null && { isBlind: true }),
  };
}

function stateOf({ startReads }: Ledger, name: string, change: Change): FileRead['state'] {
  if (isRead(change)) return 'Read';
  if (change.read === 'doubtful' || !(name in startReads)) return 'Unknown';
  return change.isRestored ? 'Restored' : 'Unread';
}

function isRead({ read }: Change): boolean {
  return typeof read === 'number';
}
