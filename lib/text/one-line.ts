import type { z } from 'zod';
import { copyOf, cut } from './cut.ts';
import type { Sources } from '../../crds/source.ts';

/** The first line of what others wrote: safe in a log, a status and a terminal, and not too long for them. */
export function firstLine(text: string, max: number): string {
  // Escaped, it is no shorter: of a megabyte, only so much is looked at.
  const line = text
    .trimStart()
    .slice(0, max + 1)
    .trimEnd();
  return cut(escaped(line.split(/\r?\n/, 1)[0] ?? ''), max);
}

/** All of what others wrote, in one line: nothing in it steers a terminal or turns the direction of text. SQS refuses noncharacters, such as U+FFFF. */
export function oneLine(text: string): string {
  return text.replace(/[\p{Cc}\p{Cf}\p{Zl}\p{Zp}\p{NChar}]+/gu, ' ').trim();
}

/**
 * Control characters, those that turn the text's direction, noncharacters and halves of emoji, as `\u{1b}`: a log line stays one line, and a terminal stays as it is.
 * For all that others wrote.
 */
export function escaped(text: string): string {
  return text.replace(/[\p{Cc}\p{Cf}\p{Cs}\p{Zl}\p{Zp}\p{NChar}]/gu, (char) => `\\u{${char.codePointAt(0)?.toString(16)}}`);
}

/** The first `max` characters, escaped. The rest of the text is not kept in memory. */
export function escapedStart(text: string, max: number): string {
  return escaped(copyOf(text.slice(0, max)));
}

/** `ECONNREFUSED` of the network, else what the error says. */
export function reasonOf(error: unknown): string {
  if (!(error instanceof Error)) return firstLine(String(error), 120);
  const { code } = error as { code?: unknown };
  const isOfNetwork = typeof code === 'string' && /^E[A-Z_]+$/.test(code) && !code.startsWith('ERR_');
  return isOfNetwork ? code : firstLine(error.message || (typeof code === 'string' ? code : error.name), 120);
}

/** What stable and the candidate are made of. */
export type QuotedStatus = { readonly revisions?: readonly { readonly sources: readonly { readonly kind: string }[] }[] | undefined };
type Quoted = { readonly spec: { readonly sources: z.output<typeof Sources> }; readonly status?: QuotedStatus | undefined };

/**
 * Whether the words of the policy's apps and tests may be repeated: in status, Events, logs and metrics, and by the CLI. Whoever has a Secret may repeat it, whole
 * or in pieces, and nobody can find all of them in a text. What stable or the candidate is made of counts too: a Secret that was taken out of spec.sources.
 */
export function mayQuote({ spec, status }: Quoted): boolean {
  if (spec.sources.some(({ secret }) => secret !== undefined)) return false;
  return (status?.revisions ?? []).every(({ sources }) => sources.every(({ kind }) => kind !== 'Secret'));
}

/**
 * A sidecar's reason without what the app said: `POST 127.0.0.1:80/reload answered 500: bad password x` ends at the 500. A sidecar quotes
 * an app unless a Secret is among its sources. It does not know of a Secret that the pod has otherwise.
 */
export function withoutQuotes(message: string): string {
  return message.replace(/( answered \d{3}): .*$/s, '$1').replace(/( answered (?:in |no JSON \()?)"(?:[^"\\]|\\.)*(?:"|$)/gs, '$1…');
}

/**
 * One line that is safe in a log, a status and a terminal: the first line, without control characters, at most `limit` characters. A first line that ends
 * with a colon only announces the next one, as in `yaml: unmarshal errors:`. So both are said.
 */
export function summaryLine(text: string, limit = 200): string {
  const [first = '', next = ''] = text.trim().split(/\r?\n/, 2);
  const line = first.endsWith(':') ? `${first} ${next.trim()}`.trimEnd() : first;
  const plain = line.replace(/[\p{Cc}\p{Cf}\u2028\u2029]/gu, (char) => `\\u${char.codePointAt(0)?.toString(16).padStart(4, '0')}`);
  return cut(plain, limit);
}

/** 3000 is `3s`, 240 is `0.2s`. */
export function seconds(ms: number): string {
  return `${Math.max(0, Math.round(ms / 100) / 10)}s`;
}

/** What an unexpected failure says of itself: the sentence of a file operation begins with its code (`ENOSPC: no space left on device, …`). */
export function errorSummary(error: unknown): string {
  return summaryLine(error instanceof Error ? error.message : String(error));
}
