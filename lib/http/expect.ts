/** How an answer of the app is judged. The sidecar does it for `handle.http` and `verify.http`, and the operator for `gates.http`. */

import type { Expect } from '../../crds/access.ts';
import { summaryLine } from '../text/one-line.ts';

export const ANY_2XX: Expect = { status: null, jsonPath: null, matches: null };

export type Answered = { readonly status: number; readonly body: string };

export type Judge = {
  /** What the app said, as far as it may be repeated. */
  readonly quote: (text: string) => string | null;
  /** The Secret whose login was sent. */
  readonly login: string | null;
  readonly look: (value: string) => Promise<Looked>;
};

export type Looked = 'matches' | 'differs' | 'too long';

/** What is wrong with an answer, such as `answered 500: out of memory`; null where nothing is. */
export async function wrongWith({ status, body }: Answered, expect: Expect, { quote, login, look }: Judge): Promise<string | null> {
  const isExpected = expect.status === null ? status >= 200 && status < 300 : expect.status.includes(status);
  if (!isExpected) {
    if (status === 401 && login !== null) return `answered 401 to the login in Secret ${login}: correct the Secret`;
    if (status === 403 && login !== null)
      return `answered 403 to the login in Secret ${login}: correct the Secret, or give its user the right to do this`;
    if (status === 401) return 'answered 401, which asks for a login: name its Secret in auth';
    if (status >= 300 && status < 400) return `answered ${status}: redirects are not followed`;
    const said = summaryLine(quote(body) ?? '');
    return said === '' ? `answered ${status}` : `answered ${status}: ${said}`;
  }
  if (expect.jsonPath === null && expect.matches === null) return null;
  const value = expect.jsonPath === null ? body.trim() : valueAt(body, expect.jsonPath);
  if (value === null) return `answered ${status}, and there is nothing at ${expect.jsonPath}`;
  if (expect.matches === null) return null;
  switch (await look(value)) {
    case 'matches':
      return null;
    case 'differs': {
      const said = quote(value);
      return said === null ? 'answered what does not match' : `answered "${summaryLine(said, 60)}", which does not match`;
    }
    case 'too long':
      return `answered ${value.length} characters, too many for this expression: use jsonPath, or a shorter one`;
  }
}

/**
 * RE2's time is the expression's size times the text's length, and 256 characters such as `(a[ab]{900}c|b[ab]{900}c)` take seconds
 * for 64 KiB. This many steps take 0.05 s; `^(ok|warm)$` has the size 13, and may look at more than a body can be.
 */
const STEPS = 1_000_000;

type Compiled = {
  programSize(): number;
  matcher(text: string): { find(): boolean };
};

/** Whether an expression is found anywhere in a text. */
export function lookFor(compiled: Compiled, text: string): Looked {
  if (compiled.programSize() * text.length > STEPS) return 'too long';
  return compiled.matcher(text).find() ? 'matches' : 'differs';
}

/** Null: no JSON, or nothing there. */
function valueAt(body: string, path: string): string | null {
  try {
    const value = atPath(JSON.parse(body), path);
    if (value === undefined) return null;
    return typeof value === 'string' ? value.trim() : JSON.stringify(value);
  } catch {
    return null;
  }
}

/** The value at a small JSONPath, such as `$.a.b[0]['c']`; undefined where there is none. A path that is none of these throws. */
export function atPath(value: unknown, path: string): unknown {
  return stepsOf(path).reduce<unknown>(
    (at, key) => (typeof at === 'object' && at !== null && Object.hasOwn(at, key) ? Reflect.get(at, key) : undefined),
    value,
  );
}

function stepsOf(path: string): string[] {
  const steps: string[] = [];
  const rest = path.slice(1).replace(STEP, (_, name?: string, index?: string, quoted?: string) => {
    steps.push(name ?? index ?? quoted ?? '');
    return '';
  });
  if (!path.startsWith('$') || rest !== '')
    throw new Error(`jsonPath ${JSON.stringify(path.slice(0, 80))} is none: write such as $.a.b[0]['c']`);
  return steps;
}

const STEP = /\.([A-Za-z_$][\w$-]*)|\[(\d+)\]|\['([^']*)'\]/g;
