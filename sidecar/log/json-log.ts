/**
 * The sidecar's log. It uses no library, to keep the sidecar small. `createQuote` keeps Secrets
 * out of messages.
 */

import type { SourcePath } from '../../lib/protocol/protocol.ts';
import { markQuote, type Quote, withoutMarks } from '../../lib/text/quote.ts';

export type Log = (
  level: 'info' | 'warn' | 'error',
  msg: string,
  fields?: Readonly<Record<string, unknown>> & { readonly event?: LogEvent },
) => void;

/**
 * The values of the log field `event`. Programs such as `kubectl reload get` read this field, and
 * not the message.
 */
type LogEvent = 'Connected' | 'Disconnected' | 'Assigned' | 'Applied' | 'Refused' | 'Held';

/**
 * Writes one JSON object per line. Control characters are escaped, so a message cannot add lines or
 * control a terminal.
 */
export function createJsonLog(write: (line: string) => void): Log {
  return (level, msg, fields = {}) => {
    const entry = { ts: new Date().toISOString(), level, msg, ...fields };
    const line = withoutMarks(JSON.stringify(entry));
    write(
      `${line.replace(/[\u007f-\u009f\u2028\u2029]/g, (char) => `\\u${char.charCodeAt(0).toString(16).padStart(4, '0')}`)}\n`,
    );
  };
}

/**
 * An app's error may contain a part of a Secret in any form, and no filter can find every form.
 * So the sidecar never quotes an app that has a Secret among its sources.
 */
export function createQuote(sources: Iterable<SourcePath>): Quote {
  const hasSecret = [...sources].some((source) => source.startsWith('secrets/'));
  return hasSecret ? () => null : markQuote;
}
