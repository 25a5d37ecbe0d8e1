/** Marks the changed part of a line, and spells out a difference that nobody could see. */

import { type Block, matchExactly } from './match-lines.ts';

/** A piece of a line. `text` is safe in a terminal. */
export type DiffPart = { readonly text: string; readonly isChanged?: true };
type Line = readonly DiffPart[];

/** A word, or any other single character. */
const TOKEN = /(?:(?!\p{DI})[\p{L}\p{N}\p{M}_]){1,64}|[^]/gu;
/** A search takes time with the square of its edits, so only a long line may have many. */
const TOKEN_EDITS = { short: 20, long: 200 };
/** Lines that share less than this are different lines, and get no marks. */
const MIN_SHARED = 0.3;
/** Of a long unchanged part, this many characters are shown beside a change. */
const SHOWN_BESIDE = 100;

const INVISIBLE = /[\s\p{C}\p{DI}]/gu;
/** Joiners and variation selectors are a part of Persian words and of emoji. Tabs do no harm. */
const UNSAFE = /(?![\t\u200c\u200d])[\p{Cc}\p{Cf}\p{Cs}\p{Zl}\p{Zp}\p{NChar}]/gu;
const SYMBOLS: Readonly<Record<string, string>> = { ' ': '·', '\t': '→', '\r': '␍' };

/** Compares each removed line with the added line that most likely replaces it. */
export function markChanges(
  removed: readonly string[],
  added: readonly string[],
): { readonly removed: readonly Line[]; readonly added: readonly Line[] } {
  const [oldLines, newLines] = [new Map<number, Line>(), new Map<number, Line>()];
  const keys = [
    visibleText,
    // The first word is often the name of a setting.
    (line: string) => /[\p{L}\p{N}_.-]+/u.exec(line)?.[0] ?? '',
    () => '',
  ];
  for (const keyOf of removed.length === 1 && added.length === 1 ? keys.slice(-1) : keys) {
    const free = [...added.keys()].filter((j) => !newLines.has(j)).toReversed();
    const byKey = Map.groupBy(free, (j) => keyOf(added[j] ?? ''));
    for (const [i, line] of removed.entries()) {
      const j = oldLines.has(i) ? undefined : byKey.get(keyOf(line))?.pop();
      if (j === undefined) continue;
      const [before, after] = markPair(line, added[j] ?? '');
      oldLines.set(i, before);
      newLines.set(j, after);
    }
  }
  return {
    removed: removed.map((line, i) => oldLines.get(i) ?? unmarked(line)),
    added: added.map((line, j) => newLines.get(j) ?? unmarked(line)),
  };
}

function markPair(before: string, after: string): readonly [Line, Line] {
  const blocks = matchTokens(before.match(TOKEN) ?? [], after.match(TOKEN) ?? []);
  const shared = blocks.flatMap((it) => ('same' in it ? it.same : [])).join('').length;
  const looksEqual = visibleText(before) === visibleText(after);
  const isOneBlank = before.trim() === '' || after.trim() === '';
  if (!looksEqual && (isOneBlank || shared < MIN_SHARED * Math.min(before.length, after.length)))
    return [unmarked(before), unmarked(after)];
  const toLine = (side: 'removed' | 'added') =>
    blocks.flatMap((block, i): DiffPart | [] => {
      const isLast = i === blocks.length - 1;
      if ('same' in block) return { text: showSame(block.same.join(''), i === 0, isLast) };
      const text = block[side].join('');
      return text === '' ? [] : { text: showChanged(text, looksEqual), isChanged: true };
    });
  return [toLine('removed'), toLine('added')];
}

/** A line of 1 MiB usually differs in one place, so its equal ends are taken off first. */
function matchTokens(before: readonly string[], after: readonly string[]): readonly Block[] {
  const shortest = Math.min(before.length, after.length);
  let [head, tail] = [0, 0];
  while (head < shortest && before[head] === after[head]) head += 1;
  while (head + tail < shortest && before.at(-1 - tail) === after.at(-1 - tail)) tail += 1;
  const removed = before.slice(head, before.length - tail);
  const added = after.slice(head, after.length - tail);
  const isOnePlace = removed.length <= 1 || added.length <= 1;
  const { short, long } = TOKEN_EDITS;
  const maxEdits = Math.min(long, Math.max(short, Math.round(Math.sqrt(removed.length))));
  const middle = isOnePlace ? null : matchExactly(removed, added, maxEdits);
  return [
    ...(head > 0 ? [{ same: before.slice(0, head) }] : []),
    ...(middle ?? [{ removed, added }]),
    ...(tail > 0 ? [{ same: before.slice(before.length - tail) }] : []),
  ];
}

function visibleText(line: string): string {
  return line.replace(INVISIBLE, '').normalize('NFKC');
}

/** In lines that look equal, an `é` may be one character or two. */
function showChanged(text: string, looksEqual: boolean): string {
  if (looksEqual) return text.replace(/[^!-~]/gu, spell);
  return visibleText(text) === '' ? text.replace(INVISIBLE, spell) : text.replace(UNSAFE, spell);
}

function showSame(whole: string, isFirst: boolean, isLast: boolean): string {
  const text = isLast ? whole.replace(/\r$/, '') : whole;
  if (text.length <= 3 * SHOWN_BESIDE) return text.replace(UNSAFE, spell);
  const start = text.slice(0, isFirst && !isLast ? SHOWN_BESIDE / 2 : SHOWN_BESIDE);
  const end = isLast ? '' : text.slice(-SHOWN_BESIDE);
  // A cut may leave half of an emoji.
  return `${start}…${end}`.replace(/\p{Cs}/gu, '').replace(UNSAFE, spell);
}

/** An unchanged line. A long one is cut. */
export function showContext(line: string): string {
  return showSame(line, true, true);
}

/** A line that is new or gone as a whole. Only its trailing space is spelled out. */
function unmarked(line: string): Line {
  const text = line.replace(/\r$/, '');
  const { length } = text.trimEnd();
  const trailing = text.slice(length).replace(INVISIBLE, spell);
  return [{ text: text.slice(0, length).replace(UNSAFE, spell) + trailing }];
}

function spell(char: string): string {
  const code = char.codePointAt(0)?.toString(16).toUpperCase().padStart(4, '0');
  return SYMBOLS[char] ?? `<U+${code}>`;
}
