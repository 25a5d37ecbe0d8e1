import { RE2JS } from 're2js';
import { z } from 'zod';
import { ruled } from './rule.ts';

const MUST_BE_RE2 = "must be a regular expression in RE2's syntax, without look-around and back references";

/** A regular expression in RE2's syntax: its time is bounded, whatever the text. The API server says besides what is wrong with it. */
export function expression(field: string) {
  return ruled(z.string().min(1).max(256), {
    // Always true; an expression that is none makes it an error, which neither || nor && may swallow.
    cel: "''.matches(self) in [true, false]",
    message: `${field} ${MUST_BE_RE2}`,
    // To compile may take 50 ms, and each replica reads every policy. The API server has checked those; `checkExpressions` is for files.
    holds: () => true,
  });
}

/** A refinement for a policy that the API server has not seen: compiles each `expect.matches` in it. */
export function checkExpressions(value: unknown, context: z.RefinementCtx, path: readonly (string | number)[] = []): void {
  if (typeof value === 'string' && path.slice(-2).join('.') === 'expect.matches' && !isRe2(value))
    context.addIssue({ code: 'custom', path: [...path], message: `matches ${MUST_BE_RE2}` });
  if (typeof value !== 'object' || value === null) return;
  for (const [key, inner] of Array.isArray(value) ? value.entries() : Object.entries(value))
    checkExpressions(inner, context, [...path, key]);
}

/** What makes RE2 slow to read an expression: counts, which repeat what they follow, and large classes of letters that are to match in either case. */
const EXPANDED_MAX = 2_256;
const FOLDED_MAX = 3;

/** Whether 256 characters may take seconds to read, such as `a{0,1000}|` over and over: the API server has time for that, and the operator has not. */
export function isLaborious(text: string): boolean {
  // `\pL`, `k-\x{10ffff}`, `A-ſ`
  const folded = /\(\?[a-zA-Z]*i/.test(text) ? [...text.matchAll(/\\[pP]|-(?:\\x|[\u{80}-\u{10ffff}])/gu)].length : 0;
  return expandedLength(text) > EXPANDED_MAX || folded > FOLDED_MAX;
}

/**
 * One token of an expression. Flags such as `(?i)` have no length: a count behind them repeats the token before them.
 * In a class, each character fits only one alternative. Otherwise a class without an end would take exponential time.
 */
const TOKEN =
  /(?<nothing>\\Q\\E|\(\?[a-zA-Z-]*\))|\{(?<least>\d+)(?:,(?<most>\d*))?\}|(?<quoted>\\Q.*?(?:\\E|$))|\\[pPx]\{[^}]*\}|\\.|\[\^?\]?(?:\[:\^?[a-z]+:\]|\\.|(?!\[:\^?[a-z]+:\])[^\]\\])*\]|./gsu;

/** An upper bound for the number of letters, classes and operators, with all counts written out. */
function expandedLength(text: string): number {
  // In `[+-[:alpha:]`, the second `[` ends a range. TOKEN would miss the end of that class, so assume that each count repeats everything.
  // A dash that is first in its class makes no range.
  if (
    (text.match(TOKEN) ?? [])
      .map((token) => token.replace(/^\[\^?-/, ''))
      .join('')
      .includes('-[:')
  )
    return [...text.matchAll(/\{(\d+)(?:,(\d*))?\}/g)].reduce((all, [, least, max]) => all * timesOf(least, max), text.length);
  const openedAt: number[] = [];
  let length = 0;
  /** The length of the token or group that a count would repeat. */
  let last = 1;
  for (const { 0: token, groups: { nothing, least, most, quoted } = {} } of text.matchAll(TOKEN)) {
    if (nothing !== undefined) continue;
    if (least !== undefined) {
      const times = timesOf(least, most);
      length += last * (times - 1);
      last *= times;
      continue;
    }
    if (token === '(') openedAt.push(length);
    length += quoted?.length ?? 1;
    if (token === ')') last = length - (openedAt.pop() ?? 0);
    else last = '*+?'.includes(token) ? last + 1 : 1;
  }
  return length;
}

function timesOf(least = '1', max = '0'): number {
  return Math.max(1, Number(least), Number(max));
}

function isRe2(text: string): boolean {
  // Its gate says so.
  if (isLaborious(text)) return true;
  try {
    RE2JS.compile(text);
    return true;
  } catch {
    return false;
  }
}
