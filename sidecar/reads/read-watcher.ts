/**
 * Watches which files the app reads, and keeps the ledger. inotify names no process, so the sidecar
 * says here when it reads the files itself, or runs a command that may.
 *
 * A node has few inotify instances. The watcher holds one only while the app starts, and after a
 * swap until the app has read the files or the time is over.
 */

import fs from 'node:fs';
import path from 'node:path';
import { MIN_READ_WATCH_MS, type Reads } from '../../lib/protocol/reads.ts';
import { nullIfFails } from '../files/folder.ts';
import { nameOf } from '../files/layout.ts';
import { listAppPaths, swap } from '../files/swap.ts';
import { type Folders, locateRevision } from '../files/volume-folders.ts';
import {
  type DiskRevision,
  filesInPlace,
  type Journal,
  storedRevisions,
} from '../state/journal.ts';
import { type Inotify, LOST, openInotify } from './inotify.ts';
import {
  afterFire,
  afterReads,
  afterReady,
  afterSwap,
  afterTime,
  beginLedger,
  type Ledger,
  listAwaited,
  loadsUntil,
  toReport,
} from './ledger.ts';

/** Node cannot wait for an inotify instance, so the watcher polls while it has one. */
const POLL_MS = 500;
/** The ledger is beside the journal. It is not synced: without it, nothing is known. */
const LEDGER_FILE = 'reads-1.json';

type Dependencies = {
  readonly folders: Folders;
  /** The folder of the journal. */
  readonly state: string;
  /** A monotonic clock, in ms. */
  readonly now: () => number;
  /** The report has changed by a read, or because the time for one is over. */
  readonly onChange: () => void;
  readonly open?: () => Inotify | null;
};

/** What a read means while a command runs in the app's container. */
type CommandReads = 'ignored' | 'doubtful';

export type ReadWatcher = ReturnType<typeof createReadWatcher>;

export function createReadWatcher(dependencies: Dependencies) {
  const { folders, now, onChange, open = openInotify } = dependencies;
  const file = path.join(dependencies.state, LEDGER_FILE);
  const watches = createWatches(folders, open, () => poll());
  /** Both are null until the app may have started. */
  let ledger: Ledger | null = null;
  let shown: DiskRevision | null = null;
  let saved: Ledger | null = null;
  let drainedAt = 0;
  let watchMs = MIN_READ_WATCH_MS;
  const commands = { ignored: 0, doubtful: 0 };

  const update = (change: (before: Ledger) => Ledger): void => {
    ledger &&= change(ledger);
  };
  /** Any caller may be the one that finds news. `onChange` polls, too, so it runs afterwards. */
  const announce = (change: (before: Ledger) => Ledger): void => {
    const before = ledger;
    update(change);
    if (ledger !== before) queueMicrotask(onChange);
  };
  const takeReads = (): void => {
    const [{ read, maybeRead }, since] = [watches.drain(), drainedAt];
    drainedAt = now();
    if (commands.ignored > 0) return;
    announce((it) => afterReads(it, read, commands.doubtful > 0 ? 'doubtful' : drainedAt, since));
    announce((it) => afterReads(it, maybeRead, 'doubtful'));
  };
  const watchAwaited = (): void => {
    if (ledger === null || shown === null) return;
    const { startEndsAt, startReads, reload } = ledger;
    if (startEndsAt === null && reload === null) return watches.close();
    const awaited = new Set(listAwaited(ledger));
    const isWanted = (name: string) =>
      awaited.has(name) || (startEndsAt !== null && !(name in startReads));
    const { unwatched, isBlind } = watches.add(shown, isWanted);
    ledger = afterReads(ledger, unwatched, 'doubtful');
    const when = startEndsAt === null ? 'lastTime' : 'atStart';
    if (ledger.blind !== 'atStart') ledger = { ...ledger, blind: isBlind ? when : null };
  };
  const save = (): void => {
    if (ledger === saved) return;
    saved = ledger;
    nullIfFails(() => fs.writeFileSync(file, JSON.stringify(ledger), { mode: 0o600 }));
  };
  const poll = (): void => {
    takeReads();
    announce((it) => afterTime(it, now()));
    if (ledger?.startEndsAt === null && ledger.reload === null) watches.close();
    save();
  };
  /** Applies an event, after the reads that came before it. */
  const note = (change: (before: Ledger) => Ledger): void => {
    takeReads();
    update(change);
    poll();
  };
  const show = (onDisk: DiskRevision): void => {
    // The swap has read the old files to compare them.
    watches.forget();
    const from = shown;
    shown = onDisk;
    if (from === null) return;
    const list = (it: DiskRevision) => ({
      content: it.content,
      files: locateRevision(folders, it).map((location) => location.file),
    });
    update((it) => afterSwap(it, { from: list(from), to: list(onDisk) }, now(), watchMs));
    watchAwaited();
  };

  return {
    /** Continues after a restart of the sidecar. */
    resume(journal: Journal): void {
      if (!journal.booted) return void nullIfFails(() => fs.rmSync(file));
      const stored = nullIfFails(() => JSON.parse(fs.readFileSync(file, 'utf8')) as Ledger | null);
      const staged = journal.try !== null && 'onDisk' in journal.try ? [journal.try.onDisk] : [];
      const candidates = [...staged, ...storedRevisions(journal)];
      shown = candidates.find(({ content }) => content === stored?.content) ?? null;
      if (stored !== null && shown !== null) ledger = stored;
      else {
        shown = filesInPlace(journal);
        ledger = shown && { ...beginLedger(shown.content, now()), startEndsAt: null };
      }
      // The app may have reloaded while nobody was watching.
      if (journal.try !== null) update((it) => afterReads(it, listAwaited(it), 'doubtful'));
      watchAwaited();
    },
    /** Call this before the app may start. */
    begin(onDisk: DiskRevision): void {
      shown = onDisk;
      ledger = beginLedger(onDisk.content, now());
      watchAwaited();
      save();
    },
    /** The app's start ends in `leftMs`, which is negative if the pod has long been Ready. */
    endStart: (leftMs: number): void => note((it) => afterReady(it, now() + leftMs)),
    /** How long to wait for reads after the next swaps. */
    setWatchMs(ms: number): void {
      watchMs = ms;
    },
    /** Swaps the files. The watches are in place before the app can see the new ones. */
    swap: (onDisk: DiskRevision): void => {
      takeReads();
      try {
        swap(folders, onDisk, () => ledger && show(onDisk));
      } catch (error) {
        // The swap may have read the files before it failed.
        watches.forget();
        throw error;
      } finally {
        // The swap may have created files in a folder that is mounted by subPath.
        watchAwaited();
        save();
      }
    },
    /** The app was told to reload. */
    noteFired: (isBySwap: boolean): void => note((it) => afterFire(it, isBySwap)),
    /** The app has shown that it runs these files, or all of them. So no read is missing. */
    excuse: (names: readonly string[] | 'all'): void =>
      note((it) => afterReads(it, names === 'all' ? listAwaited(it) : names, 'doubtful')),
    /** Runs work that may read the app's files. */
    async during<T>(reads: CommandReads, work: () => T | Promise<T>): Promise<T> {
      takeReads();
      commands[reads] += 1;
      try {
        return await work();
      } finally {
        takeReads();
        commands[reads] -= 1;
        watchAwaited();
      }
    },
    /** See {@link loadsUntil}. */
    loadTimeLeftMs(timeoutMs: number): number {
      poll();
      return ledger === null ? 0 : loadsUntil(ledger, timeoutMs) - now();
    },
    /** Null before the app may have started. */
    report(): Reads | null {
      poll();
      return ledger && toReport(ledger, now());
    },
  };
}

/** The inotify instance and its watches. `poll` is called regularly while there is an instance. */
function createWatches(folders: Folders, open: () => Inotify | null, poll: () => void) {
  let instance: { readonly inotify: Inotify; readonly timer: NodeJS.Timeout } | null = null;
  const names = new Map<number, string>();
  const close = (): void => {
    clearInterval(instance?.timer);
    instance?.inotify.close();
    instance = null;
    names.clear();
  };
  return {
    /** Watching a file twice has no effect. Returns the files whose reads would be missed. */
    add(onDisk: DiskRevision, isWanted: (name: string) => boolean) {
      const wanted = listAppPaths(folders, onDisk).filter(({ file }) => isWanted(nameOf(file)));
      const giveUp = () => {
        close();
        return { unwatched: wanted.map(({ file }) => nameOf(file)), isBlind: true };
      };
      const inotify = instance?.inotify ?? open();
      if (inotify === null) return giveUp();
      instance ??= { inotify, timer: setInterval(poll, POLL_MS).unref() };
      const unwatched: string[] = [];
      for (const { file, path: appPath, isSubPath } of wanted) {
        // The kubelet opens a subPath to mount it, and the sidecar to write it.
        const id = inotify.watch(appPath, !isSubPath);
        // All processes of a user share the watches, and the app may need one to reload.
        if (id === 'Failed') return giveUp();
        if (typeof id === 'number') names.set(id, nameOf(file));
        // Linux reports no read of zero bytes.
        if (isSubPath && file.bytes === 0) unwatched.push(nameOf(file));
      }
      return { unwatched, isBlind: false };
    },
    drain() {
      const ids = instance?.inotify.drain() ?? [];
      const maybeRead = ids.includes(LOST) ? [...names.values()] : [];
      return { read: ids.flatMap((id) => names.get(id) ?? []), maybeRead };
    },
    forget(): void {
      instance?.inotify.drain();
      names.clear();
    },
    close,
  };
}
