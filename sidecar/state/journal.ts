/**
 * The journal lets a restarted sidecar continue where it stopped.
 * A "try" is one attempt to apply an assignment, which is the revision that the operator wants this
 * pod to run. To "swap" is to switch the app's files. To "fire" is to tell the app to reload them.
 */

import fs from 'node:fs';
import path from 'node:path';
import {
  type Assign,
  type Attempt,
  type Epoch,
  type FileEntry,
  type Handle,
  type Obstacle,
  type Proof,
  type Refusal,
} from '../../lib/protocol/protocol.ts';

/**
 * The sidecar's persistent state. It is written to the disk before any effect that depends on it.
 */
export type Journal = {
  /**
   * The highest epoch seen. Epochs order the assignments of all leaders, so an assignment with a
   * lower one is refused.
   */
  readonly epoch: Epoch | null;
  /**
   * True once the startup probe has passed. From then on the app may be running, and new files need
   * a reload.
   */
  readonly booted: boolean;
  /**
   * The last good files: the last revision that was applied. A refusal restores them. Null until
   * the pod has files.
   */
  readonly good: LastGood | null;
  /** The good files before `good`. They stay on the disk, so a rollback needs no transfer. */
  readonly previous: DiskRevision | null;
  /**
   * Files that are in place instead of `good`, although the app was not told to load them. They may
   * have a typo, so a refusal never restores them.
   */
  readonly untold: DiskRevision | null;
  /**
   * True if the app may be running other files than `good`. Then an assignment of these files
   * reloads the app.
   */
  readonly unsure: boolean;
  /** The try that is running. */
  readonly try: Try | null;
  /** The workers that a verified reload replaced. They may drain for a long time. */
  readonly draining: readonly Process[];
  /** The last try, if it was refused. */
  readonly refused: Refused | null;
  /**
   * The latest tries that reloaded the app, as `<content digest> <attempt>`. They are never
   * repeated.
   */
  readonly fired: readonly string[];
};

/** One revision's files on the disk: a timestamped folder in each volume. */
export type DiskRevision = {
  /** The digest of all files. */
  readonly content: string;
  /** Null for files from the bootstrap volume. */
  readonly revision: string | null;
  readonly files: readonly FileEntry[];
  readonly folders: readonly { readonly volume: string; readonly name: string }[];
};

/**
 * The last good files. `at` is when they were applied, in ms of the monotonic clock. `firedAt` is
 * the wall-clock time of the reload.
 */
export type LastGood = DiskRevision & {
  /** How the sidecar knows that the app has these files. */
  readonly proof: Proof;
  readonly at: number;
  readonly attempt: Attempt | null;
  readonly firedAt: number | null;
  readonly tookMs: number | null;
  /**
   * Set only for handles with a `keep` task, which runs between reloads. For example, `model` loads
   * the model again after its server has restarted.
   */
  readonly handle?: Handle;
};

type Refused = Pick<Assign, 'content' | 'revision' | 'attempt'> &
  Pick<FailedTry, 'firedAt'> &
  Refusal & { readonly at: number };

/** One try to apply an assignment, in its current step. Only one step runs at a time. */
export type Try =
  | { readonly step: 'stage'; readonly assign: Assign }
  | (StagedTry & { readonly step: 'receive'; readonly missingFiles: readonly FileEntry[] })
  /**
   * Checks that the app can be reloaded. `swapped`: the try resumed after a restart, so its files
   * may already be in place.
   */
  | (StagedTry & { readonly step: 'precheck'; readonly swapped: boolean; readonly since: number })
  /**
   * Recorded before the swap, so the old or the new files may be in place. `absent`: the app is not
   * running. `untold`: the app runs, but cannot be told.
   */
  | (StagedTry & {
      readonly step: 'swap';
      readonly before: AppProcesses | null;
      readonly absent?: boolean;
      readonly untold?: Untold;
    })
  /** The intent to reload the app. It is recorded before the reload. */
  | (StagedTry & Reloading & { readonly step: 'fire' })
  /**
   * `resumed`: the try resumed after a restart of the sidecar. Then it is unknown whether the app
   * was reloaded.
   */
  | (StagedTry &
      Reloading & {
        readonly step: 'verify';
        readonly firedAt: number | null;
        readonly resumed: boolean;
      })
  /** After a refusal, restores the last good files. `fired`: the app must also be reloaded. */
  | (FailedTry & { readonly step: 'back'; readonly fired: boolean })
  | (FailedTry & { readonly step: 'precheckBack' })
  /** The intent to reload the app with the last good files. */
  | (FailedTry & Reloading & { readonly step: 'fireBack' })
  | (FailedTry & Reloading & { readonly step: 'verifyBack' })
  /** A newer assignment came after the swap. Restores the last good files, and sends no ack. */
  | { readonly step: 'leave'; readonly assign: Assign; readonly fired: boolean };

/** A try that is at one of these steps. */
export type TryAt<Step extends Try['step']> = Extract<Try, { readonly step: Step }>;

export type StagedTry = {
  readonly assign: Assign;
  readonly onDisk: DiskRevision;
  /** The port of `verify` was closed before the reload, so the new files have not closed it. */
  readonly wasPortClosed?: true;
};

/** Why an app could not be told to reload. */
export type Untold = { readonly message: string; readonly obstacle: Obstacle };

/** `before`: the app's processes before the reload. `since`: when the reload began. */
type Reloading = { readonly before: AppProcesses | null; readonly since: number };

/**
 * A try that has failed, and returns to the last good files. `message` is the message for the
 * operator.
 */
export type FailedTry = {
  readonly assign: Assign;
  readonly message: string;
  readonly firedAt: number | null;
  readonly isLoginFailure?: true;
  /** The app was told to reload, and then its process was gone or its port was closed. */
  readonly isAppDown?: true;
  /** The try did not find the app's process or port, so the app was told nothing. */
  readonly hasMissedApp?: true;
  readonly obstacle?: Obstacle;
  /** When the time of the failed reload would have ended. Absent if the app was not reloaded. */
  readonly timesOutAt?: number;
};

/**
 * The process that gets a signal, and its children before the signal. Pids are reused, so each has
 * its start time too.
 */
export type AppProcesses = Process & {
  readonly name: string;
  readonly workers: readonly Process[];
  /**
   * The children that an earlier reload replaced. They may stay for days, and prove nothing about
   * the next reload.
   */
  readonly draining: readonly Process[];
  /**
   * True if only children with the master's name count as workers. Other children may be
   * short-lived helpers.
   */
  readonly sameName: boolean;
};
export type Process = { readonly pid: number; readonly startTime: string };

export const EMPTY_JOURNAL: Journal = {
  epoch: null,
  booted: false,
  good: null,
  previous: null,
  untold: null,
  unsure: false,
  draining: [],
  try: null,
  refused: null,
  fired: [],
};

/** The revisions that are on the disk, newest first. */
export function storedRevisions({ untold, good, previous }: Journal): readonly DiskRevision[] {
  return [untold, good, previous].filter((onDisk) => onDisk !== null);
}

/** The files that the app sees between two tries. */
export function filesInPlace({ untold, good }: Journal): DiskRevision | null {
  return untold ?? good;
}

export function isSameProcess(a: Process, b: Process): boolean {
  return a.pid === b.pid && a.startTime === b.startTime;
}

/**
 * Returns the part of the journal that must be on the disk. A try that has not reached the swap is
 * dropped, because the operator sends its assignment again. A step that only observes is stored as
 * the step before it, such as `verify` as `fire`, so entering it needs no write.
 */
export function toDurable(journal: Journal): Journal {
  return { ...journal, try: journal.try === null ? null : durableTry(journal.try) };
}

/** True if the try has changed neither the app nor the files that it reads. */
export function isUntouched(currentTry: Try): boolean {
  return (
    currentTry.step === 'stage' ||
    currentTry.step === 'receive' ||
    (currentTry.step === 'precheck' && !currentTry.swapped)
  );
}

function durableTry(currentTry: Try): Try | null {
  switch (currentTry.step) {
    case 'stage':
    case 'receive':
    case 'precheck':
      return null;
    case 'verify': {
      const { assign, onDisk, before, since } = currentTry;
      return { step: 'fire', assign, onDisk, before, since };
    }
    case 'precheckBack':
      return { ...currentTry, step: 'back', fired: true };
    case 'verifyBack':
      return { ...currentTry, step: 'fireBack' };
    case 'swap':
    case 'fire':
    case 'back':
    case 'fireBack':
    case 'leave':
      return currentTry;
  }
}

/**
 * The file has `{ version, journal, lists }`. `lists` has each list of files once, by the digest of
 * the files (`content`). Returns null if the file is missing, unreadable, or of another version.
 */
export function readJournal(folder: string): Journal | null {
  try {
    const { version, journal, lists } = JSON.parse(
      fs.readFileSync(path.join(folder, JOURNAL_FILE), 'utf8'),
    );
    if (version !== JOURNAL_VERSION) return null;
    const restored: Journal = { ...EMPTY_JOURNAL, ...journal };
    for (const revision of revisionsIn(restored))
      if (revision.content in lists) Object.assign(revision, { files: lists[revision.content] });
    return restored;
  } catch {
    return null;
  }
}

/**
 * Serializes a journal without its lists of files. The lists may be long and repeated, and
 * `content` identifies each one.
 */
export function withoutLists(journal: Journal): string {
  return JSON.stringify(journal, (key, value) => (key === 'files' ? [] : value));
}

/** Every part of the journal that has a list of files. */
export function revisionsIn({
  good,
  previous,
  untold,
  try: currentTry,
}: Journal): readonly Pick<DiskRevision, 'content' | 'files'>[] {
  const staged = currentTry !== null && 'onDisk' in currentTry ? currentTry.onDisk : null;
  return [good, previous, untold, currentTry?.assign, staged].filter(
    (revision) => revision != null,
  );
}

/** Writes atomically, and returns after the file is synced to the disk. */
export function writeJournal(folder: string, journal: Journal): void {
  const lists = JSON.stringify(
    Object.fromEntries(revisionsIn(journal).map(({ content, files }) => [content, files])),
  );
  writeAtomically(
    path.join(folder, JOURNAL_FILE),
    `{"version":${JOURNAL_VERSION},"journal":${withoutLists(journal)},"lists":${lists}}`,
  );
}

export function writeAtomically(file: string, text: string): void {
  withSync(fs.openSync(`${file}.tmp`, 'w', 0o600), (fd) => fs.writeFileSync(fd, text));
  fs.renameSync(`${file}.tmp`, file);
  withSync(fs.openSync(path.dirname(file), 'r'), () => {});
}

/** Runs `work`, and then syncs and closes the file or folder. */
function withSync(fd: number, work: (fd: number) => void): void {
  try {
    work(fd);
    fs.fsyncSync(fd);
  } finally {
    fs.closeSync(fd);
  }
}

const JOURNAL_FILE = 'journal.json';
const JOURNAL_VERSION = 1;
