/** An app may print a Secret. So its own words enter a message only through a `Quote`. */

import { summaryLine } from './one-line.ts';

/** Returns the app's text for use in a message, or null if the text must not be shown. */
export type Quote = (text: string) => string | null;

/** Returns `message: first line of the app's text`, or only `message` if nothing can be quoted. */
export function appendQuote(message: string, text: string, quote: Quote): string {
  const line = summaryLine(text);
  const quoted = line === '' ? null : quote(line);
  return quoted === null ? message : `${message}: ${quoted}`;
}
