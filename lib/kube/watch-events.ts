/** Reads the stream of a watch: one event in JSON on each line. */

import { setImmediate } from 'node:timers/promises';
import { isObject, parseJson } from '../text/json.ts';
import type { KubeObject } from './client.ts';
import { type ApiStatus, KubeError, refusalOf } from './errors.ts';

export type WatchEvent =
  | { readonly kind: 'put'; readonly object: KubeObject; readonly version: string }
  | { readonly kind: 'drop'; readonly object: KubeObject; readonly version: string }
  /** There were no other changes up to `version`. `whole` marks the end of a streaming list. */
  | { readonly kind: 'bookmark'; readonly version: string; readonly whole: boolean };

/**
 * Parses the events of a watch. Throws KubeError with the reason 'Garbled', or with the reason of
 * an ERROR line, such as 'Expired'. `requestLabel` names the request in messages.
 */
export async function* eventsOf(
  requestLabel: string,
  body: AsyncIterable<Uint8Array>,
): AsyncGenerator<WatchEvent | { readonly kind: 'too long' }> {
  for await (const line of linesOf(body)) {
    if (line === null) yield { kind: 'too long' };
    else if (line.trim() !== '') yield eventOf(requestLabel, line);
  }
}

type Line = {
  readonly type?: string;
  readonly object?: { readonly metadata?: Partial<KubeObject['metadata']> };
};

function eventOf(requestLabel: string, text: string): WatchEvent {
  const line = parseJson(text);
  if (!isObject(line)) throw garbled('is not a JSON object');
  const { type, object } = line as Line;
  if (type === 'ERROR') throw refusalOf(requestLabel, 500, (object ?? null) as ApiStatus | null);
  const { name, uid, resourceVersion: version, annotations } = object?.metadata ?? {};
  if (!version) throw garbled('has no resourceVersion');
  const whole = annotations?.['k8s.io/initial-events-end'] === 'true';
  if (type === 'BOOKMARK') return { kind: 'bookmark', version, whole };
  if (!name || !uid) throw garbled('has no name or uid');
  if (type === 'ADDED' || type === 'MODIFIED')
    return { kind: 'put', object: object as KubeObject, version };
  if (type === 'DELETED') return { kind: 'drop', object: object as KubeObject, version };
  throw garbled('has an unknown type');
}

/** The longest line of a watch. An object has up to 3 MB, and its managedFields as much. */
export const MAX_LINE_BYTES = 16 * 1024 * 1024;
const NEWLINE = 0x0a;

/**
 * Splits a stream into lines. It splits before decoding, because a chunk may end inside a UTF-8
 * character. An unfinished last line is dropped.
 *
 * One tenant's object must not end the watch, because each new watch would meet the same object. So
 * a line that is too long is yielded as null, and invalid UTF-8 becomes U+FFFD. The API server
 * sends such bytes in managedFields, if a client wrote them with protobuf.
 */
export async function* linesOf(
  body: AsyncIterable<Uint8Array>,
  maxBytes = MAX_LINE_BYTES,
): AsyncGenerator<string | null> {
  let parts: Uint8Array[] = [];
  let bytes = 0;
  for await (const chunk of body) {
    let from = 0;
    for (let to = chunk.indexOf(NEWLINE); to !== -1; to = chunk.indexOf(NEWLINE, from)) {
      const line =
        bytes + to - from > maxBytes
          ? null
          : Buffer.concat([...parts, chunk.subarray(from, to)]).toString('utf8');
      parts = [];
      bytes = 0;
      from = to + 1;
      yield line;
    }
    bytes += chunk.length - from;
    if (bytes > maxBytes) parts = [];
    else parts.push(chunk.subarray(from));
    // Yield to the event loop: a large list comes without a pause, and would delay Lease renewals
    // and pings.
    await setImmediate();
  }
}

/** The error for a watch line that cannot be read. `message` must not quote the line. */
function garbled(message: string): KubeError {
  return new KubeError(`a watch line ${message}`, { status: null, reason: 'Garbled' });
}
