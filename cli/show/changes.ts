/**
 * Renders the differences between two versions of ConfigMaps and Secrets, for `kubectl reload diff`
 * and `plan`.
 */

// An older Node has no `util.diff`. A named import would fail before the version check can explain
// why.
import * as util from 'node:util';
import type { SourceFile } from '../../lib/sources/content.ts';
import { oneLine } from '../../lib/text/one-line.ts';
import type { Colour, Paint } from './screen.ts';

const CONTEXT_LINES = 3;
/**
 * Longer files are not compared line by line, because the time grows with the square of the
 * changes.
 */
const MAX_LINES = 5000;

/** Anything with files, such as the content of a source. */
export type Comparable = {
  readonly kind: string;
  readonly name: string;
  readonly files: readonly SourceFile[];
  readonly digest?: string | null;
  /** The copy was deleted, so only the digest is known. */
  readonly isGone?: boolean;
};

export type DiffLine = { readonly kind: Colour | 'same'; readonly text: string };

/** The text is empty if there are no differences. */
export function renderChanges(
  from: readonly Comparable[],
  to: readonly Comparable[],
  paint: Paint,
): string {
  return listChanges(from, to)
    .map(({ kind, text }) => `${kind === 'same' ? text : paint(kind, text)}\n`)
    .join('');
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
    const [oldFiles, newFiles] = [older?.files ?? [], newer?.files ?? []];
    const keys = [...new Set([...oldFiles, ...newFiles].map(({ key }) => key))].toSorted();
    return keys.flatMap((key) => {
      const [before, after] = [oldFiles, newFiles].map((files) =>
        files.find((file) => file.key === key),
      );
      if (before && after && before.bytes.equals(after.bytes)) return [];
      const text = `${name}, ${key}: ${describeSizes(before, after)}`;
      return [{ kind: 'bold', text }, ...(isSecret ? [] : diffLines(before, after))];
    });
  });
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
  const [a, b] = [splitLines(before), splitLines(after)];
  if (a === null || b === null) return [{ kind: 'same', text: '  no text' }];
  if (a.length + b.length > MAX_LINES)
    return [{ kind: 'same', text: `  ${a.length} → ${b.length} lines: too many to compare` }];
  // Each entry is [sign, line]. The sign is 1 for a removed line, -1 for an added line, else 0.
  const all = util.diff(a, b);
  const isNearChange = (index: number) =>
    all
      .slice(Math.max(0, index - CONTEXT_LINES), index + CONTEXT_LINES + 1)
      .some(([sign]) => sign !== 0);
  return all.flatMap(([sign, line], i): DiffLine[] => {
    if (sign < 0) return [{ kind: 'green', text: `+ ${sanitizeLine(line)}` }];
    if (sign > 0) return [{ kind: 'red', text: `- ${sanitizeLine(line)}` }];
    // An unchanged line is shown only near a change. Each run of omitted lines becomes one `…`.
    if (isNearChange(i)) return [{ kind: 'same', text: `  ${sanitizeLine(line)}` }];
    const startsOmittedRun = i === 0 || isNearChange(i - 1);
    return startsOmittedRun ? [{ kind: 'dim', text: '  …' }] : [];
  });
}

/** Returns null for a binary file. */
function splitLines(file: SourceFile | undefined): string[] | null {
  if (!file) return [];
  const text = file.bytes.toString('utf8');
  if (text.includes('\0') || !Buffer.from(text, 'utf8').equals(file.bytes)) return null;
  return text.replace(/\n$/, '').split('\n');
}

/** Keeps the indent, and removes characters that control a terminal. */
function sanitizeLine(line: string): string {
  const indent = /^[\t ]*/.exec(line)?.[0] ?? '';
  return indent + oneLine(line);
}
