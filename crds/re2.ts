// Validates the regular expressions that users write in a policy, and detects those that would be
// slow to compile.

import { RE2JS } from 're2js';
import { z } from 'zod';
import { ruled } from './rule.ts';

const MUST_BE_RE2 =
  'must be a valid RE2 regular expression; lookarounds and backreferences are not supported';

/**
 * The schema of a regular expression in RE2 syntax. RE2 matches in linear time, so no text can
 * block the operator.
 */
export function expression(field: string) {
  return ruled(z.string().min(1).max(256), {
    // This rule is true for every valid expression. An invalid expression raises an error, which ||
    // or && could hide.
    cel: "''.matches(self) in [true, false]",
    message: `${field} ${MUST_BE_RE2}`,
    // Compiling can take 50 ms, and each replica parses every policy. The API server has already
    // checked those policies. `checkExpressions` checks policies that come from files.
    holds: () => true,
  });
}

/**
 * A refinement for a policy that the API server has not seen: compiles each `expect.matches`,
 * `errors.pattern` and `verify.log` in it.
 */
export function checkExpressions(
  value: unknown,
  context: z.RefinementCtx,
  path: readonly (string | number)[] = [],
): void {
  if (typeof value === 'string' && isExpressionField(path) && !isRe2(value))
    context.addIssue({ code: 'custom', path: [...path], message: `${path.at(-1)} ${MUST_BE_RE2}` });
  if (typeof value !== 'object' || value === null) return;
  for (const [key, inner] of Array.isArray(value) ? value.entries() : Object.entries(value))
    checkExpressions(inner, context, [...path, key]);
}

function isExpressionField(path: readonly (string | number)[]): boolean {
  return ['expect.matches', 'errors.pattern', 'verify.log'].includes(path.slice(-2).join('.'));
}

/**
 * Two things make RE2 slow to compile: counts such as `{1000}`, and large character classes that
 * ignore case.
 */
const MAX_EXPANDED_LENGTH = 2_256;
const MAX_CASE_INSENSITIVE_CLASSES = 3;

/**
 * Returns true if compiling could take seconds, as for `a{0,1000}|` repeated many times. The API
 * server accepts such expressions.
 */
export function isSlowToCompile(text: string): boolean {
  // Large classes look like `\pL`, `k-\x{10ffff}` or `A-ſ`.
  const caseInsensitiveClasses = /\(\?[a-zA-Z]*i/.test(text)
    ? [...text.matchAll(/\\[pP]|-(?:\\x|[\u{80}-\u{10ffff}])/gu)].length
    : 0;
  return (
    expandedLength(text) > MAX_EXPANDED_LENGTH ||
    caseInsensitiveClasses > MAX_CASE_INSENSITIVE_CLASSES
  );
}

/**
 * Matches one token of an expression. The alternatives are, in order:
 * - `nothing`: an empty quote, or flags such as `(?i)`. A count after it repeats the token before.
 * - `least` and `most`: a count, such as `{2,5}`.
 * - `quoted`: literal text between `\Q` and `\E`.
 * - An escape, such as `\p{Greek}` or `\d`.
 * - A character class. Its alternatives must not overlap, or an unclosed class would take
 *   exponential time.
 * - Any other character.
 */
const TOKEN =
  /(?<nothing>\\Q\\E|\(\?[a-zA-Z-]*\))|\{(?<least>\d+)(?:,(?<most>\d*))?\}|(?<quoted>\\Q.*?(?:\\E|$))|\\[pPx]\{[^}]*\}|\\.|\[\^?\]?(?:\[:\^?[a-z]+:\]|\\.|(?!\[:\^?[a-z]+:\])[^\]\\])*\]|./gsu;

/** An upper bound for the number of letters, classes and operators, with all counts written out. */
function expandedLength(text: string): number {
  if (hasAmbiguousClass(text)) return worstCaseLength(text);
  const lengthAtOpenGroups: number[] = [];
  let length = 0;
  /** The length of the token or group that a count would repeat. */
  let repeatableLength = 1;
  for (const { 0: token, groups: { nothing, least, most, quoted } = {} } of text.matchAll(TOKEN)) {
    if (nothing !== undefined) continue;
    if (least !== undefined) {
      const times = repeatCount(least, most);
      length += repeatableLength * (times - 1);
      repeatableLength *= times;
      continue;
    }
    if (token === '(') lengthAtOpenGroups.push(length);
    length += quoted?.length ?? 1;
    if (token === ')') repeatableLength = length - (lengthAtOpenGroups.pop() ?? 0);
    else repeatableLength = '*+?'.includes(token) ? repeatableLength + 1 : 1;
  }
  return length;
}

/** In `[+-[:alpha:]`, the second `[` ends a range. TOKEN would miss the end of such a class. */
function hasAmbiguousClass(text: string): boolean {
  // A dash at the start of a class is a literal, not a range.
  const tokens = (text.match(TOKEN) ?? []).map((token) => token.replace(/^\[\^?-/, ''));
  return tokens.join('').includes('-[:');
}

/** The expanded length if every count repeated the whole expression. */
function worstCaseLength(text: string): number {
  return [...text.matchAll(/\{(\d+)(?:,(\d*))?\}/g)].reduce(
    (product, [, least, max]) => product * repeatCount(least, max),
    text.length,
  );
}

function repeatCount(least = '1', max = '0'): number {
  return Math.max(1, Number(least), Number(max));
}

function isRe2(text: string): boolean {
  // The expression is not compiled here. Its gate reports later that it is too slow.
  if (isSlowToCompile(text)) return true;
  try {
    RE2JS.compile(text);
    return true;
  } catch {
    return false;
  }
}
