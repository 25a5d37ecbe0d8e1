/** Compares the result of a check with the list in `test/known-failures.ts`. */

import type { KnownFailure } from '../known-failures.ts';

/** Only `failed` fails a run. */
export type Verdict =
  | { readonly kind: 'passed' }
  | { readonly kind: 'known'; readonly message: string }
  | { readonly kind: 'failed'; readonly message: string };

/** `broken` has the names of the rules that the check `name` broke. It is empty after a pass. */
export function compareWithKnown(
  known: readonly KnownFailure[],
  name: string,
  broken: readonly string[],
): Verdict {
  const entry = known.find((it) => it.name === name);
  const unexpected = broken.filter((rule) => !entry?.breaks.includes(rule));
  if (unexpected.length > 0) {
    return { kind: 'failed', message: `"${name}" breaks ${unexpected.join(', ')}` };
  }
  if (entry === undefined) return { kind: 'passed' };
  if (broken.length > 0) return { kind: 'known', message: entry.fault };
  return {
    kind: 'failed',
    message: `"${name}" passes now. Delete its entry from test/known-failures.ts`,
  };
}
