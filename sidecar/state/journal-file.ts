/**
 * Stores the journal, which is the sidecar's persistent state, as `{ version, journal, lists }`.
 * `lists` has each list of files once, by the digest of the files (`content`).
 */

import fs from 'node:fs';
import path from 'node:path';
import { EMPTY_JOURNAL, type Journal, type Placed } from './journal.ts';

/** Returns null if the journal is missing, unreadable, or of another version. */
export function readJournal(folder: string): Journal | null {
  try {
    const { version, journal, lists } = JSON.parse(fs.readFileSync(path.join(folder, JOURNAL_FILE), 'utf8'));
    if (version !== VERSION) return null;
    const restored: Journal = { ...EMPTY_JOURNAL, ...journal };
    for (const revision of revisionsIn(restored))
      if (revision.content in lists) Object.assign(revision, { files: lists[revision.content] });
    return restored;
  } catch {
    return null;
  }
}

/** Serializes a journal without its lists of files. The lists may be long and repeated, and `content` identifies each one. */
export function withoutLists(journal: Journal): string {
  return JSON.stringify(journal, (key, value) => (key === 'files' ? [] : value));
}

function revisionsIn({ good: lastGood, previous, try: currentTry }: Journal): readonly Pick<Placed, 'content' | 'files'>[] {
  return [lastGood, previous, currentTry?.assign, currentTry !== null && 'placed' in currentTry ? currentTry.placed : null].filter(
    (revision) => revision != null,
  );
}

/** Writes atomically, and returns after the file is synced to the disk. */
export function writeJournal(folder: string, journal: Journal): void {
  const lists = JSON.stringify(Object.fromEntries(revisionsIn(journal).map(({ content, files }) => [content, files])));
  writeAtomically(path.join(folder, JOURNAL_FILE), `{"version":${VERSION},"journal":${withoutLists(journal)},"lists":${lists}}`);
}

export function writeAtomically(file: string, text: string): void {
  const temporary = `${file}.tmp`;
  const fd = fs.openSync(temporary, 'w', 0o600);
  try {
    fs.writeFileSync(fd, text);
    fs.fsyncSync(fd);
  } finally {
    fs.closeSync(fd);
  }
  fs.renameSync(temporary, file);
  syncFolder(path.dirname(file));
}

const JOURNAL_FILE = 'journal.json';
const VERSION = 1;

function syncFolder(folder: string): void {
  const fd = fs.openSync(folder, 'r');
  try {
    fs.fsyncSync(fd);
  } finally {
    fs.closeSync(fd);
  }
}
