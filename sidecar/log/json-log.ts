import type { SourcePath } from '../../lib/protocol/protocol.ts';

export type Log = (
  level: 'info' | 'warn' | 'error',
  msg: string,
  fields?: Readonly<Record<string, unknown>> & { readonly event?: LogEvent },
) => void;

/** In a line's field `event`: what programs read, such as `kubectl reload get`. The message is for people. */
export type LogEvent = 'Connected' | 'Disconnected' | 'Assigned' | 'Applied' | 'Refused' | 'Held';

/** One JSON object a line. Whatever a message holds, it cannot begin a new line or speak to a terminal. */
export function jsonLog(write: (line: string) => void): Log {
  return (level, msg, fields = {}) => {
    const line = JSON.stringify({ ts: new Date().toISOString(), level, msg, ...fields });
    write(`${line.replace(/[\u007f-\u009f\u2028\u2029]/g, (char) => `\\u${char.charCodeAt(0).toString(16).padStart(4, '0')}`)}\n`);
  };
}

/** What an app said, as far as it may be repeated: null where nothing of it may. */
export type Quote = (text: string) => string | null;

/**
 * An app that refuses may repeat what it was given: a password out of a line of JSON, half of it, or in words of its own. Nobody can find all of that in a
 * text. So nothing is repeated of an app that has a Secret.
 */
export function quoting(sources: Iterable<SourcePath>): Quote {
  const hasSecret = [...sources].some((source) => source.startsWith('secrets/'));
  return hasSecret ? () => null : (text) => text;
}
