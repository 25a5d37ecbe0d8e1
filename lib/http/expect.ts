/**
 * Checks an app's HTTP response against the status and body that a policy expects. The sidecar uses
 * this for `handle.http` and `verify.http`, and the operator for `gates.http`.
 */

import type { Expect } from '../../crds/access.ts';
import { atPath, parseJson, toText } from '../text/json.ts';
import { summaryLine } from '../text/one-line.ts';
import { appendQuote, type Quote } from '../text/quote.ts';

export const ANY_2XX: Expect = { status: null, jsonPath: null, matches: null };

export type Answered = { readonly status: number; readonly body: string };

export type JudgeOptions = {
  readonly quote: Quote;
  readonly match: (value: string) => Promise<MatchResult>;
};

export type MatchResult = 'matches' | 'differs' | 'too long';

/**
 * Returns what is wrong with an answer, such as `answered 500: out of memory`. Returns null if it
 * is as expected.
 */
export async function checkAnswer(
  { status, body }: Answered,
  expect: Expect,
  options: JudgeOptions,
): Promise<string | null> {
  const { quote, match } = options;
  const isExpected =
    expect.status === null ? status >= 200 && status < 300 : expect.status.includes(status);
  if (!isExpected) return describeWrongStatus({ status, body }, options);
  if (expect.jsonPath === null && expect.matches === null) return null;
  const value = expect.jsonPath === null ? body.trim() : valueAt(body, expect.jsonPath);
  if (value === null) return `answered ${status}, and there is nothing at ${expect.jsonPath}`;
  if (expect.matches === null) return null;
  switch (await match(value)) {
    case 'matches':
      return null;
    case 'differs': {
      const quoted = quote(`"${summaryLine(value, 60)}"`);
      return quoted === null
        ? 'answered with a body that does not match'
        : `answered ${quoted}, which does not match`;
    }
    case 'too long':
      return `answered ${value.length} characters, too many for this expression: use jsonPath, or a shorter one`;
  }
}

function describeWrongStatus({ status, body }: Answered, { quote }: JudgeOptions): string {
  if (status === 401) return 'answered 401, which asks for a login: name its Secret in auth';
  if (status >= 300 && status < 400) return `answered ${status}: redirects are not followed`;
  return appendQuote(`answered ${status}`, body, quote);
}

/**
 * RE2's time is the expression's size times the text's length. `(a[ab]{900}c|b[ab]{900}c)` takes
 * seconds for 64 KiB. This many steps take 0.1 to 0.2 s. An expression of size 64, such as the line
 * of a metric, can search the largest body. So a page that grows does not fail a usual check.
 */
const MAX_MATCH_STEPS = 64 * 65_536;

type Compiled = { programSize(): number; matcher(text: string): { find(): boolean } };

/** Whether an expression is found anywhere in a text. */
export function matchExpression(compiled: Compiled, text: string): MatchResult {
  if (compiled.programSize() * text.length > MAX_MATCH_STEPS) return 'too long';
  return compiled.matcher(text).find() ? 'matches' : 'differs';
}

/** Returns null if the body is not JSON, or has nothing at the path. */
function valueAt(body: string, path: string): string | null {
  const value = atPath(parseJson(body), path);
  return value === undefined ? null : (toText(value)?.trim() ?? null);
}
