import fs from 'node:fs';
import path from 'node:path';
import { EMPTY_JOURNAL, type Journal, type Placed } from './journal.ts';

/** Returns null if the journal is missing, unreadable, or of another version. */
export function readJournal(folder: string): Journal | null {
  try {
    const { version, journal, lists } = JSON.parse(fs.readFileSync(path.join(folder, FILE), 'utf8'));
    if (version !== VERSION) return null;
    const read: Journal = { ...EMPTY_JOURNAL, ...journal };
    for (const each of contentsIn(read)) if (each.content in lists) Object.assign(each, { files: lists[each.content] });
    return read;
  } catch {
    return null;
  }
}

/** Serializes a journal without its lists of files. The lists may be long and repeated, and `content` identifies each one. */
export function withoutLists(journal: Journal): string {
  return JSON.stringify(journal, (key, value) => (key === 'files' ? [] : value));
}

function contentsIn({ good, previous, try: t }: Journal): readonly Pick<Placed, 'content' | 'files'>[] {
  return [good, previous, t?.assign, t !== null && 'placed' in t ? t.placed : null].filter((it) => it != null);
}

/** Writes atomically, and returns after the file is synced to the disk. */
export function writeJournal(folder: string, journal: Journal): void {
  const lists = JSON.stringify(Object.fromEntries(contentsIn(journal).map(({ content, files }) => [content, files])));
  writeAtomically(path.join(folder, FILE), `{"version":${VERSION},"journal":${withoutLists(journal)},"lists":${lists}}`);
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

const FILE = 'journal.json';
const VERSION = 1;

function syncFolder(folder: string): void {
  const fd = fs.openSync(folder, 'r');
  try {
    fs.fsyncSync(fd);
  } finally {
    fs.closeSync(fd);
  }
}
