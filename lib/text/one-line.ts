/**
 * Makes text from apps, servers and users safe for a log, a status or a terminal, and decides
 * whether such text may be quoted at all.
 */

import type { z } from 'zod';
import type { Sources } from '../../crds/source.ts';
import { copyOf, cut } from './cut.ts';

/**
 * Returns the first line of untrusted text, escaped and cut to `max` characters. It is safe in a
 * log, a status and a terminal.
 */
export function firstLine(text: string, max: number): string {
  // Cut first: escaping never shortens a text, and the input may have a megabyte.
  const line = text
    .trimStart()
    .slice(0, max + 1)
    .trimEnd();
  return cut(escaped(line.split(/\r?\n/, 1)[0] ?? ''), max);
}

/** A joiner between two such characters is a part of a Persian word, or of an emoji. */
const JOINABLE = String.raw`[[\p{L}\p{M}\p{Emoji}]--\p{ASCII}]`;
const CONTROLS = new RegExp(
  String.raw`(?![\u200c\u200d](?<=${JOINABLE}.)${JOINABLE})[\p{Cc}\p{Cf}\p{Zl}\p{Zp}\p{NChar}]+`,
  'gv',
);

/**
 * Joins untrusted text into one line. Control characters become spaces. So do noncharacters, such
 * as U+FFFF, which SQS refuses.
 */
export function oneLine(text: string): string {
  return text.replace(CONTROLS, ' ').trim();
}

/**
 * Escapes untrusted text, as `\u{1b}`: control characters, direction marks, noncharacters and
 * halves of emoji. The result cannot break a log line or control a terminal.
 */
export function escaped(text: string): string {
  return text.replace(
    /[\p{Cc}\p{Cf}\p{Cs}\p{Zl}\p{Zp}\p{NChar}]/gu,
    (char) => `\\u{${char.codePointAt(0)?.toString(16)}}`,
  );
}

/** The first `max` characters, escaped. The rest of the text is not kept in memory. */
export function escapedStart(text: string, max: number): string {
  return escaped(copyOf(text.slice(0, max)));
}

const MAX_REASON_LENGTH = 120;

/**
 * Returns the code of a network error, such as `ECONNREFUSED`. For other errors it returns the
 * first line of the message.
 */
export function reasonOf(error: unknown): string {
  if (!(error instanceof Error)) return firstLine(String(error), MAX_REASON_LENGTH);
  const { code } = error as { code?: unknown };
  const isNetworkError =
    typeof code === 'string' && /^E[A-Z_]+$/.test(code) && !code.startsWith('ERR_');
  return isNetworkError
    ? code
    : firstLine(error.message || (typeof code === 'string' ? code : error.name), MAX_REASON_LENGTH);
}

/** The part of a policy's status that lists the sources of stable and the candidate. */
type QuotedStatus = {
  readonly revisions?:
    | readonly { readonly sources: readonly { readonly kind: string }[] }[]
    | undefined;
};
type Quoted = {
  readonly spec: { readonly sources: z.output<typeof Sources> };
  readonly status?: QuotedStatus | undefined;
};

/**
 * Whether output of the policy's apps and tests may be quoted in status, Events, logs, metrics and
 * the CLI. An app may print a Secret, whole or in pieces, and no filter finds every piece. So
 * nothing is quoted if a source is a Secret. The sources of stable and the candidate count too: a
 * Secret may have been removed from spec.sources.
 */
export function mayQuote({ spec, status }: Quoted): boolean {
  if (spec.sources.some(({ secret }) => secret !== undefined)) return false;
  return (status?.revisions ?? []).every(({ sources }) =>
    sources.every(({ kind }) => kind !== 'Secret'),
  );
}

/**
 * Like `firstLine`, for the output of an app. A first line that ends with a colon, such as
 * `yaml: unmarshal errors:`, is joined with the next line.
 */
export function summaryLine(text: string, limit = 200): string {
  const [first = '', next = ''] = text.trim().split(/\r?\n/, 2);
  const line = first.endsWith(':') ? `${first} ${next.trim()}`.trimEnd() : first;
  const plain = line.replace(
    /[\p{Cc}\p{Cf}\u2028\u2029]/gu,
    (char) => `\\u${char.codePointAt(0)?.toString(16).padStart(4, '0')}`,
  );
  return cut(plain, limit);
}

/** 3000 is `3s`, 240 is `0.2s`. */
export function seconds(ms: number): string {
  return `${Math.max(0, Math.round(ms / 100) / 10)}s`;
}

/**
 * Returns an error's message as one line. Unlike `reasonOf`, it keeps the text after a code:
 * `ENOSPC: no space left on device, …`.
 */
export function errorSummary(error: unknown): string {
  return summaryLine(error instanceof Error ? error.message : String(error));
}
