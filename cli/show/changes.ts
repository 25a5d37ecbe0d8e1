// Not by its name, which an older Node does not have: it would end before it can be told so.
import * as util from 'node:util';
import type { SourceFile } from '../../lib/sources/content.ts';
import { oneLine } from '../../lib/text/one-line.ts';
import type { Paint } from './screen.ts';

/** So many lines around what changed. */
const CONTEXT_LINES = 3;
/** Longer files are not compared line by line: that takes the square of what changed. */
const MAX_LINES = 5000;

/** What has files: a source's content, say. */
export type Comparable = { readonly kind: string; readonly name: string; readonly files: readonly SourceFile[] };

/** What `to` has otherwise than `from`, source by source and key by key; empty where they are equal. Of Secrets only key names and sizes. */
export function renderChanges(from: readonly Comparable[], to: readonly Comparable[], paint: Paint): string {
  const names = [...new Set([...from, ...to].map(nameOf))];
  return names
    .flatMap((name) => {
      const [before, after] = [from, to].map((all) => all.find((it) => nameOf(it) === name)?.files ?? []);
      const keys = [...new Set([...(before ?? []), ...(after ?? [])].map(({ key }) => key))].toSorted();
      return keys.flatMap((key) => {
        const [a, b] = [before, after].map((files) => files?.find((file) => file.key === key));
        if (a && b && a.bytes.equals(b.bytes)) return [];
        const head = paint('bold', `${name}, ${key}: ${describeSizes(a, b)}`);
        return name.startsWith('Secret ') ? [head] : [head, ...diffLines(a, b, paint)];
      });
    })
    .map((line) => `${line}\n`)
    .join('');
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

function diffLines(before: SourceFile | undefined, after: SourceFile | undefined, paint: Paint): readonly string[] {
  const [a, b] = [splitLines(before), splitLines(after)];
  if (a === null || b === null) return ['  no text'];
  if (a.length + b.length > MAX_LINES) return [`  ${a.length} → ${b.length} lines: too many to compare`];
  const all = util.diff(a, b);
  // 1: only before; -1: only after.
  return all.flatMap(([sign, line], i) => {
    if (sign < 0) return [paint('green', `+ ${sanitizeLine(line)}`)];
    if (sign > 0) return [paint('red', `- ${sanitizeLine(line)}`)];
    const isNear = all.slice(Math.max(0, i - CONTEXT_LINES), i + CONTEXT_LINES + 1).some(([other]) => other !== 0);
    const isFirstLeftOut = i === 0 || all.slice(Math.max(0, i - 1 - CONTEXT_LINES), i + CONTEXT_LINES).some(([other]) => other !== 0);
    return isNear ? [`  ${sanitizeLine(line)}`] : isFirstLeftOut ? [paint('dim', '  …')] : [];
  });
}

/** Null for what is no text. */
function splitLines(file: SourceFile | undefined): string[] | null {
  if (!file) return [];
  const text = file.bytes.toString('utf8');
  if (text.includes('\0') || !Buffer.from(text, 'utf8').equals(file.bytes)) return null;
  return text.replace(/\n$/, '').split('\n');
}

/** Tabs and indents stay; what steers a terminal does not. */
function sanitizeLine(line: string): string {
  const indent = /^[\t ]*/.exec(line)?.[0] ?? '';
  return indent + oneLine(line);
}
