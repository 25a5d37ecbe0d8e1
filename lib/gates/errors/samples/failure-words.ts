/** The English words by which a log line or a metric says that something has failed. */

const anyOf = (...rows: readonly string[]) => new RegExp(`\\b(?:${rows.join('|')})\\b`);

const FAILURE = anyOf(
  'errs?|errors?|errored|fail(?:s|ed|ing|ures?)?|servfail|fatal|panic|exceptions?|unsuccessful',
  'refus(?:ed|ing)|den(?:y|ied|ying)|reject(?:s|ed|ing|ions?)?|abort(?:s|ed|ing)|forbidden',
  'unauthori[sz]ed|unauthenticated|not (?:authori[sz]ed|allowed|permitted)|violation',
  "unable|cannot|can't|can not|could not|couldn't|invalid|illegal|incorrect|malformed",
  'timeouts?|timed out|unavailable|unreachable|no route|out of memory|oom|[45]xx',
  'exceed(?:s|ed)|exhausted|too (?:large|many|big|long)|limit reached|discard(?:ed|ing)',
);
/** `unknown[10.0.0.7]` is Postfix's name for a client without reverse DNS. */
const DOUBT = anyOf(
  'not (?:found|exist|available|supported)|no such|unknown(?!\\[)|missing|unsupported|unexpected',
  'bad|wrong|mismatch|blocked|throttled|overflow|retry(?:ing)?|nxdomain|dropp(?:ed|ing)',
);
/** A word such as "no" or "0". The end of `postgres-0`, `10:00:00,0` or `kyverno` is not one. */
export const NEGATION = String.raw`(?<![\w.:/+=#-]|\d,)(?:no|0|zero|without) `;
const COUNTED = '(?:errors?|fail(?:ed|ures?)|dropped|timeouts?)';
/** A count of zero, or the setting of a timeout. The start of a date or an address is neither. */
export const NO_FAILURE = new RegExp(
  [
    String.raw`${NEGATION}${COUNTED}\b`,
    String.raw`\b${COUNTED}:? (?:0|<?nil>?|null|none)(?![\w.:])`,
    String.raw`\btimeout:? \d{1,9}m?s?\b(?![.:/-])`,
  ].join('|'),
  'g',
);

/** `AccessDenied` and `ACCESS_DENIED` both count. `0 errors` does not. */
export function hasFailureWord(text: string): boolean {
  return FAILURE.test(normalizeWords(text));
}

/** These words are also used for ordinary events, such as a key that is missing from a cache. */
export function hasDoubtfulWord(text: string): boolean {
  return DOUBT.test(normalizeWords(text));
}

const ANY_WORD = new RegExp(`${FAILURE.source}|${DOUBT.source}`, 'g');

/** The words of both kinds, in lower case. */
export function listFailureWords(text: string): readonly string[] {
  return normalizeWords(text).match(ANY_WORD) ?? [];
}

function normalizeWords(text: string): string {
  return text
    .replaceAll(/_(?!0\b)|(?<=[a-z])(?=[A-Z])/g, ' ')
    .toLowerCase()
    .replaceAll(NO_FAILURE, '');
}
