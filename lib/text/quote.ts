/** An app may print a Secret. So its own words enter a message only through a `Quote`. */

import { summaryLine } from './one-line.ts';

/**
 * Returns the app's text for use in a message, or null if the text must not be shown. Shorten the
 * text first, because the result may have marks at both ends.
 */
export type Quote = (text: string) => string | null;

/** Returns `message: first line of the app's text`, or only `message` if nothing can be quoted. */
export function appendQuote(message: string, text: string, quote: Quote, limit?: number): string {
  const line = summaryLine(text, limit);
  const quoted = line === '' ? null : quote(line);
  return quoted === null ? message : `${message}: ${quoted}`;
}

/**
 * Encloses the app's text in marks: `answered 500: ⟦bad password⟧`. A sidecar does not know all
 * Secrets of its pod, so the operator must be able to find that text. The app's own marks are
 * removed, because they could end the quote early.
 */
export function markQuote(text: string): string {
  return `⟦${withoutMarks(text)}⟧`;
}

/** Restores the closing mark of a message that was cut, so that our own words can follow it. */
export function closeQuote(message: string): string {
  return message.lastIndexOf('⟦') > message.lastIndexOf('⟧') ? `${message}⟧` : message;
}

/** Returns the message as people read it, with its quotes. */
export function withoutMarks(message: string): string {
  return message.replace(/[⟦⟧]/g, '');
}

/** Replaces each marked quote with `…`. In a message that was cut, the closing mark may be lost. */
export function withoutQuotes(message: string): string {
  return message.replace(/⟦[^⟧]*⟧?/g, '…');
}
