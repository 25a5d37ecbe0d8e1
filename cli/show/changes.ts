/**
 * Renders the differences between two versions of ConfigMaps and Secrets, for `kubectl reload diff`
 * and `plan`.
 */

import { isUtf8 } from 'node:buffer';
import type { SourceFile } from '../../lib/sources/content.ts';
import { type DiffPart, markChanges, showContext } from './mark-changes.ts';
import { matchLines } from './match-lines.ts';
import { type Paint, plain } from './screen.ts';

const CONTEXT_LINES = 3;

/** Anything with files, such as the content of a source. */
export type Comparable = {
  readonly kind: string;
  readonly name: string;
  readonly files: readonly SourceFile[];
  readonly digest?: string | null;
  /** The copy was deleted, so only the digest is known. */
  readonly isGone?: boolean;
};

/** `red` is a removed line, and `green` an added one. Their `parts` together are their `text`. */
export type DiffLine = {
  readonly kind: 'bold' | 'red' | 'green' | 'same' | 'dim';
  readonly text: string;
  readonly parts?: readonly DiffPart[];
};

/** The text is empty if there are no differences. */
export function renderChanges(
  from: readonly Comparable[],
  to: readonly Comparable[],
  paint: Paint,
): string {
  return renderDiff(listChanges(from, to), paint);
}

/** Without colours, a line of carets marks the changed part. */
export function renderDiff(lines: readonly DiffLine[], paint: Paint): string {
  const render = ({ kind, text, parts = [{ text }] }: DiffLine) => {
    if (kind === 'same') return text;
    if (paint !== plain)
      return parts
        .map((it) => paint(kind, it.isChanged ? paint('inverse', it.text) : it.text))
        .join('');
    if (!parts.some(({ isChanged }) => isChanged)) return text;
    const carets = parts.map((it) => it.text.replace(/[^\t]/gu, it.isChanged ? '^' : ' '));
    return `${text}\n?${carets.join('').slice(1).trimEnd()}`;
  };
  return lines.map((line) => `${render(line)}\n`).join('');
}

/** The differences by source and key. Secrets show only key names and sizes. */
export function listChanges(from: readonly Comparable[], to: readonly Comparable[]): DiffLine[] {
  return [...new Set([...from, ...to].map(nameOf))].flatMap((name): DiffLine[] => {
    const [older, newer] = [from, to].map((sources) => sources.find((it) => nameOf(it) === name));
    if (older?.isGone || newer?.isGone)
      return older?.digest === newer?.digest
        ? []
        : [{ kind: 'bold', text: `${name}: changed, and its copy is no longer kept` }];
    const isSecret = (older ?? newer)?.kind === 'Secret';
    const [oldFiles, newFiles] = [indexFiles(older), indexFiles(newer)];
    const keys = [...new Set([...oldFiles.keys(), ...newFiles.keys()])].toSorted();
    return keys.flatMap((key) => {
      const [before, after] = [oldFiles.get(key), newFiles.get(key)];
      if (before && after && before.bytes.equals(after.bytes)) return [];
      const text = `${name}, ${key}: ${describeSizes(before, after)}`;
      return [{ kind: 'bold', text }, ...(isSecret ? [] : diffLines(before, after))];
    });
  });
}

function indexFiles(source: Comparable | undefined): ReadonlyMap<string, SourceFile> {
  return new Map(source?.files.map((file) => [file.key, file]));
}

function nameOf({ kind, name }: Comparable): string {
  return `${kind} ${name}`;
}

function describeSizes(before: SourceFile | undefined, after: SourceFile | undefined): string {
  if (!after) return `removed, ${formatSize(before)}`;
  if (!before) return `new, ${formatSize(after)}`;
  const from = before.bytes.length === after.bytes.length ? '' : `${before.bytes.length} → `;
  return `changed, ${from}${formatSize(after)}`;
}

function formatSize(file: SourceFile | undefined): string {
  const { length = 0 } = file?.bytes ?? {};
  return `${length} ${length === 1 ? 'byte' : 'bytes'}`;
}

function diffLines(before: SourceFile | undefined, after: SourceFile | undefined): DiffLine[] {
  if (before?.bytes.includes(0) || after?.bytes.includes(0))
    return [{ kind: 'same', text: '  no text' }];
  // Latin-1 has a character for each byte, so it shows any text that is not UTF-8.
  const [old, current] = [decode(before), decode(after)];
  const notes = [
    old.isLatin1 && 'the old file is not UTF-8, and is shown as Latin-1',
    current.isLatin1 && 'the new file is not UTF-8, and is shown as Latin-1',
    old.text !== '' && current.text !== '' && sayLastBreak(old.text, current.text),
  ];
  return [
    ...diffTexts(old.text, current.text),
    ...notes.flatMap((note): DiffLine | [] => (note ? { kind: 'dim', text: `  (${note})` } : [])),
  ];
}

function decode(file: SourceFile | undefined) {
  const isLatin1 = file !== undefined && !isUtf8(file.bytes);
  return { isLatin1, text: file?.bytes.toString(isLatin1 ? 'latin1' : 'utf8') ?? '' };
}

function sayLastBreak(before: string, after: string): string | null {
  if (before.endsWith('\n') === after.endsWith('\n')) return null;
  return `the line break at the end is ${after.endsWith('\n') ? 'new' : 'removed'}`;
}

/** The changed lines with their context. Each run of omitted lines becomes one `…`. */
export function diffTexts(before: string, after: string): DiffLine[] {
  const all = matchLines(splitLines(before), splitLines(after)).flatMap(
    (block): readonly (DiffLine | string)[] => {
      if ('same' in block) return block.same;
      const { removed, added } = markChanges(block.removed, block.added);
      return [...removed.map((it) => toLine('red', it)), ...added.map((it) => toLine('green', it))];
    },
  );
  const isNearChange = (index: number) =>
    all
      .slice(Math.max(0, index - CONTEXT_LINES), index + CONTEXT_LINES + 1)
      .some((it) => typeof it !== 'string');
  return all.flatMap((line, i): DiffLine | [] => {
    if (typeof line !== 'string') return line;
    if (isNearChange(i)) return { kind: 'same', text: `  ${showContext(line)}` };
    return i === 0 || isNearChange(i - 1) ? { kind: 'dim', text: '  …' } : [];
  });
}

function toLine(kind: 'red' | 'green', marked: readonly DiffPart[]): DiffLine {
  const parts = [{ text: kind === 'red' ? '- ' : '+ ' }, ...marked];
  return { kind, text: parts.map(({ text }) => text).join(''), parts };
}

function splitLines(text: string): readonly string[] {
  return text === '' ? [] : text.replace(/\n$/, '').split('\n');
}
