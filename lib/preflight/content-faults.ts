/**
 * Finds edits that look like accidents: an emptied file or source, or content that grew or shrank a
 * lot. `stable` is the content that last passed all checks.
 */

import { SIZE_LIMITS } from '../../crds/preflight.ts';
import type { ReloadPolicySpec } from '../../crds/reload-policy.ts';
import { type Message } from '../model/clauses.ts';
import { listMessages, sentence } from '../model/words.ts';
import type { SourceContent, SourceFile } from '../sources/content.ts';
import { firstLine } from '../text/one-line.ts';

type Source = Pick<SourceContent, 'kind' | 'name' | 'files'>;
type Limits = Pick<ReloadPolicySpec['preflight'], 'maxGrowth' | 'maxShrink' | 'allow'>;

/** A file up to this size may grow by any factor: three more lines can double a small file. */
const SMALL_BYTES = 16 * 1024;
/** A longer file never counts as blank. */
const BLANK_BYTES = 1024;
/** A source up to this size may shrink by any factor. */
const MAY_SHRINK_BYTES = 1024;
const MAX_QUOTED_LINES = 2;
const MAX_QUOTE_LENGTH = 40;
/**
 * How many lines one search for an undone change counts, in all keys and versions together. Each
 * reconcile searches, and 4 MiB of short lines would take 5 s and 200 MB.
 */
const MAX_COUNTED_LINES = 60_000;

/**
 * Returns what is suspicious in an edit, compared with stable, or null. The message has key names
 * and sizes, never content. Added and removed sources are not checked: they come from an edit of
 * the policy.
 */
export function compareWithStable(
  stable: readonly Source[],
  next: readonly Source[],
  limits: Limits,
): Message | null {
  const found = stable.flatMap((before) => {
    const after = next.find(({ kind, name }) => kind === before.kind && name === before.name);
    if (after === undefined) return [];
    const own = before.kind === 'Secret' ? limitsOfSecret(limits) : limits;
    return [...findEmptiedOrGrown(before, after, own), ...findShrinkage(before, after, own)];
  });
  return found.length === 0 ? null : listMessages(found);
}

/**
 * A Secret that empties or shrinks may revoke logins, and one that grows may list revoked keys. So
 * only a limit that the user has made stricter than its default applies to a Secret.
 */
function limitsOfSecret({ maxGrowth, maxShrink }: Limits): Limits {
  const isStricter = (limit: string, usual: string) => percentIn(limit) < percentIn(usual);
  return {
    maxGrowth: isStricter(maxGrowth, SIZE_LIMITS.maxGrowth) ? maxGrowth : 'Infinity%',
    maxShrink: isStricter(maxShrink, SIZE_LIMITS.maxShrink) ? maxShrink : '100%',
    allow: ['Empty'],
  };
}

function percentIn(limit: string): number {
  return Number.parseFloat(limit);
}

const LEAVES_EMPTY = 'the edit leaves it empty. If that is intended, add Empty to preflight.allow';

function findEmptiedOrGrown(
  before: Source,
  after: Source,
  { maxGrowth, allow }: Limits,
): readonly string[] {
  if (after.files.length === 0 && before.files.length > 1 && !allow.includes('Empty'))
    return [`${before.kind} ${before.name}: ${LEAVES_EMPTY}`];
  const files = new Map(after.files.map((file) => [file.key, file]));
  const maxGrowthFactor = 1 + percentIn(maxGrowth) / 100;
  return before.files.flatMap((oldFile) => {
    const label = `${before.kind} ${before.name}, key ${oldFile.key}`;
    const newFile = files.get(oldFile.key);
    // A removed key is an ordinary edit: the first pod shows whether it was needed.
    if (newFile === undefined) return [];
    if (isBlank(newFile) && !isBlank(oldFile))
      return allow.includes('Empty') || isOneLine(oldFile) ? [] : [`${label}: ${LEAVES_EMPTY}`];
    const isSmall = newFile.bytes.length <= SMALL_BYTES;
    const hasGrownTooMuch = newFile.bytes.length / oldFile.bytes.length > maxGrowthFactor;
    if (isSmall || !hasGrownTooMuch) return [];
    const size = `from ${oldFile.bytes.length} to ${newFile.bytes.length} bytes`;
    return [
      `${label}: the edit makes it grow ${size}, by more than preflight.maxGrowth, which is ${maxGrowth}`,
    ];
  });
}

/**
 * Blank keys do not count here, because `findEmptiedOrGrown` judges them. Removed keys count only
 * if several are removed.
 */
function findShrinkage(before: Source, after: Source, { maxShrink }: Limits): readonly string[] {
  const sizes = new Map(
    after.files.map((file) => [file.key, isBlank(file) ? 0 : file.bytes.length]),
  );
  const areSeveralRemoved =
    sizes.size > 0 && before.files.filter(({ key }) => !sizes.has(key)).length > 1;
  const isCounted = ({ key }: SourceFile) => {
    const newSize = sizes.get(key);
    return newSize === undefined ? areSeveralRemoved : newSize > 0;
  };
  const oldBytes = before.files.filter(isCounted).reduce((sum, { bytes }) => sum + bytes.length, 0);
  const newBytes = [...sizes.values()].reduce((sum, size) => sum + size, 0);
  const minBytes = oldBytes * (1 - percentIn(maxShrink) / 100);
  if (oldBytes <= MAY_SHRINK_BYTES || newBytes >= minBytes) return [];
  const size = `from ${oldBytes} to ${newBytes} bytes`;
  return [
    `${before.kind} ${before.name}: the edit makes it shrink ${size}, by more than preflight.maxShrink, which is ${maxShrink}`,
  ];
}

function isBlank({ bytes }: SourceFile): boolean {
  return bytes.length <= BLANK_BYTES && bytes.toString().trim() === '';
}

/**
 * Charts often switch a setting off by an empty value, as with `helm upgrade --set banner=`. But a
 * whole line such as `rate: 5`, with its line break, is a config file.
 */
function isOneLine({ bytes }: SourceFile): boolean {
  const text = bytes.toString().trimStart();
  const isConfigLine = /^[\w.-]+(?:: | ?=)/.test(text) && text.endsWith('\n');
  return !isConfigLine && !/[\r\n]/.test(text.trimEnd());
}

/**
 * Detects that an edit brings back a change that a person has undone. That change went from `base`
 * to `undone`. Returns the names of its parts if `next` has all of them, and otherwise null. Keys
 * are compared line by line, and JSON member by member, so other edits of the same key hide
 * nothing. Keys beyond {@link MAX_COUNTED_LINES} are compared as a whole. A Secret's lines are
 * never quoted.
 */
export function findUndoneChange(
  base: readonly Source[],
  undone: readonly Source[],
  next: readonly Source[],
): string | null {
  const names: string[] = [];
  const countLines = createLineCounter();
  for (const source of undone) {
    const baseFiles = filesOf(base, source);
    const undoneFiles = filesOf(undone, source);
    const nextFiles = filesOf(next, source);
    for (const key of new Set([...baseFiles.keys(), ...undoneFiles.keys()])) {
      const texts = {
        base: baseFiles.get(key),
        undone: undoneFiles.get(key),
        next: nextFiles.get(key),
      };
      if (texts.base === texts.undone) continue;
      const quotes = quoteRepeatedChange(texts, countLines);
      if (quotes === null) return null;
      names.push(
        `${source.kind} ${source.name}, key ${key}${source.kind === 'Secret' ? '' : quotes}`,
      );
    }
  }
  return names.length === 0 ? null : sentence(names);
}

/** Three versions of one key's text. Undefined means that the version lacks the key. */
type KeyVersions = Readonly<Record<'base' | 'undone' | 'next', string | undefined>>;

/** Quotes the first changed lines, as in ` +"a: 2" -"a: 1"`. Null if `next` lacks the change. */
function quoteRepeatedChange(
  { base, undone, next }: KeyVersions,
  countLines: CountLines,
): string | null {
  const baseLines = countLines(base);
  const undoneLines = countLines(undone);
  const nextLines = countLines(next);
  if (baseLines === null || undoneLines === null || nextLines === null)
    return next === undone ? '' : null;
  /** 1 if the line was added since `base`, -1 if it was removed, and 0 otherwise. */
  const change = (counts: ReadonlyMap<string, number>, line: string) =>
    Math.sign((counts.get(line) ?? 0) - (baseLines.get(line) ?? 0));
  const changed = [...new Set([...undoneLines.keys(), ...baseLines.keys()])].filter(
    (line) => change(undoneLines, line) !== 0,
  );
  const hasSameChange = (line: string) => change(nextLines, line) === change(undoneLines, line);
  // A change of order or indentation alone leaves the counts equal, so the texts are compared.
  const isRepeated = changed.length === 0 ? next === undone : changed.every(hasSameChange);
  if (!isRepeated) return null;

  const quote = (line: string) =>
    ` ${change(undoneLines, line) > 0 ? '+' : '-'}"${firstLine(line, MAX_QUOTE_LENGTH)}"`;
  return changed.slice(0, MAX_QUOTED_LINES).map(quote).join('');
}

function filesOf(sources: readonly Source[], { kind, name }: Source): ReadonlyMap<string, string> {
  return new Map(
    sources
      .find((it) => it.kind === kind && it.name === name)
      ?.files.map(({ key, bytes }) => [key, bytes.toString()]),
  );
}

/** Counts how often each line occurs. Null once the calls together have too many lines. */
type CountLines = (text: string | undefined) => ReadonlyMap<string, number> | null;

function createLineCounter(): CountLines {
  let linesLeft = MAX_COUNTED_LINES;
  return (text = '') => {
    // Punctuation ends a line too: JSON may be on a single line.
    const lines = text.split(/[\n,;{}]+/, linesLeft);
    linesLeft -= lines.length;
    if (linesLeft === 0) return null;
    const counts = new Map<string, number>();
    for (const line of lines.map((it) => it.trim()))
      if (line !== '') counts.set(line, (counts.get(line) ?? 0) + 1);
    return counts;
  };
}
