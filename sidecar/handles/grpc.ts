/** The sidecar's minimal gRPC client for the app in the same pod. It uses no TLS. */

import { once } from 'node:events';
import { connect } from 'node:net';
import { errorSummary, seconds } from '../../lib/text/one-line.ts';
import { appendQuote, type Quote } from '../../lib/text/quote.ts';

/** A larger answer counts as a failure. */
const MAX_ANSWER_BYTES = 64 * 1024;
/** A message starts with one byte for "compressed", and four for its length. */
const PREFIX_BYTES = 5;

export const WIRE_TYPES = { varint: 0n, lengthDelimited: 2n };

export function tag(number: number, wireType: bigint): Buffer {
  return varint((BigInt(number) << 3n) | wireType);
}

/** Encodes a length-delimited field: a string, bytes, or a nested message. */
export function field(number: number, value: string | Buffer): Buffer {
  const bytes = Buffer.from(value as string);
  return Buffer.concat([
    tag(number, WIRE_TYPES.lengthDelimited),
    varint(BigInt(bytes.length)),
    bytes,
  ]);
}

export function varint(value: bigint): Buffer {
  const bytes: number[] = [];
  for (let rest = value; ; rest >>= 7n) {
    const isLast = rest < 128n;
    bytes.push(Number(rest & 127n) | (isLast ? 0 : 128));
    if (isLast) return Buffer.from(bytes);
  }
}

export function withPrefix(message: Buffer): Buffer {
  const prefix = Buffer.alloc(PREFIX_BYTES);
  prefix.writeUInt32BE(message.length, 1);
  return Buffer.concat([prefix, message]);
}

type CallContext = {
  readonly signal: AbortSignal;
  readonly quote: Quote;
  readonly userAgent?: string;
};

/**
 * Makes a unary call to the pod's loopback, and returns the answer with its prefix. Throws unless
 * the status is OK. HTTP/2 needs much memory, so it is loaded on first use.
 */
export async function callGrpc(
  port: number,
  path: string,
  message: Buffer,
  timeoutMs: number,
  { signal, quote, userAgent }: CallContext,
): Promise<Buffer> {
  const http2 = await import('node:http2');
  const failure = (what: string) =>
    new Error(`${path.slice(path.lastIndexOf('/') + 1)} at port ${port} ${what}`);
  const abortedOrTimedOut = AbortSignal.any([
    signal,
    AbortSignal.timeout(Math.max(1, Math.floor(timeoutMs))),
  ]);
  let isConnected = false;
  // The session would close its socket politely, which an app can delay.
  const socket = connect(port, '127.0.0.1', () => (isConnected = true));
  const session = http2.connect(`http://127.0.0.1:${port}`, {
    createConnection: () => socket,
    settings: { enablePush: false },
  });
  const call = session.request({
    ':method': 'POST',
    ':path': path,
    'content-type': 'application/grpc',
    te: 'trailers',
    'user-agent': userAgent,
  });
  // `once` below reports the call's first error. These listeners keep the other copies of that
  // error, and any later ones, from crashing the process.
  for (const emitter of [socket, session, call]) emitter.on('error', () => {});
  const headers: Record<string, unknown> = {};
  for (const event of ['response', 'trailers'])
    call.on(event, (more: object) => Object.assign(headers, more));
  let answer = Buffer.alloc(0);
  call.on('data', (piece: Buffer) => {
    if (answer.length + piece.length <= MAX_ANSWER_BYTES) answer = Buffer.concat([answer, piece]);
    else call.destroy(new Error(`the answer has more than ${MAX_ANSWER_BYTES / 1024} KiB`));
  });
  try {
    await once(call.end(withPrefix(message)), 'end', { signal: abortedOrTimedOut });
  } catch (error) {
    if (abortedOrTimedOut.aborted)
      throw failure(signal.aborted ? 'was left' : `did not answer within ${seconds(timeoutMs)}`);
    const cause = error instanceof Error ? (error.cause ?? error) : error;
    throw failure(
      isConnected
        ? `broke off: ${errorSummary(error)}`
        : `could not be called: ${errorSummary(cause)}`,
    );
  } finally {
    session.destroy();
    socket.destroy();
  }
  const { 'grpc-status': status, 'grpc-message': text } = headers;
  if (status === '0') return answer;
  const words = typeof text === 'string' ? text : '';
  throw failure(appendQuote(`answered status ${String(status)}`, words, quote));
}
