/** Reads the head of a request and answers it on a plain socket, without Node's HTTP server. */

import { type IncomingHttpHeaders, STATUS_CODES } from 'node:http';
import type { Socket } from 'node:net';

/**
 * The request line and the headers. Header names are in lower case. Of a repeated header, the last
 * one counts.
 */
export type RequestHead = {
  readonly method: string;
  readonly url: string;
  readonly headers: IncomingHttpHeaders;
};

/** The same limit as in Node's HTTP server. */
const MAX_HEAD_BYTES = 16 * 1024;
const MAX_HEADERS = 100;
const REQUEST_LINE = /^([A-Z]+) (\S+) HTTP\/1\.[01]$/;

/**
 * Reads the head of a connection's first request. Calls `onHead` once, with the head or with the
 * reason why there is none. The socket is then paused, and its bytes can be read again from the
 * start. The listener limits the time. Node's HTTP server is not safe before authentication: it
 * parses all bytes of a read at once, and 2,500 requests take 200 ms of CPU.
 */
export function readHead(
  socket: Socket,
  onHead: (head: RequestHead | 'too large' | 'malformed') => void,
): void {
  let received = Buffer.alloc(0);
  const onEnd = () => socket.destroy();
  const onData = (chunk: Buffer) => {
    const searchFrom = Math.max(0, received.length - 3);
    received = Buffer.concat([received, chunk]);
    const end = received.subarray(0, MAX_HEAD_BYTES).indexOf('\r\n\r\n', searchFrom);
    if (end === -1 && received.length < MAX_HEAD_BYTES) return;
    socket.off('data', onData).off('end', onEnd).pause().unshift(received);
    onHead(end === -1 ? 'too large' : parseHead(received.toString('latin1', 0, end)));
  };
  socket.on('error', destroySocket).on('data', onData).on('end', onEnd).resume();
}

/**
 * This is not a closure, because a closure would keep the request and its token in memory as long
 * as the connection.
 */
function destroySocket(this: Socket): void {
  this.destroy();
}

function parseHead(text: string): RequestHead | 'too large' | 'malformed' {
  const [requestLine = '', ...lines] = text.split('\r\n');
  const [, method, url] = REQUEST_LINE.exec(requestLine) ?? [];
  if (lines.length > MAX_HEADERS) return 'too large';
  if (method === undefined || url === undefined || !lines.every((line) => line.includes(':')))
    return 'malformed';
  const headers = lines.map((line) => [
    line.slice(0, line.indexOf(':')).toLowerCase(),
    line.slice(line.indexOf(':') + 1).trim(),
  ]);
  return { method, url, headers: Object.fromEntries(headers) as IncomingHttpHeaders };
}

/**
 * `type` is the content type. Default: plain text. `reason` follows the status. Default: the usual
 * words for the status.
 */
export type HttpReply = {
  readonly status: number;
  readonly body: string;
  readonly type?: string;
  readonly reason?: string;
};

/** Sends the answer, and closes the connection. */
export function sendAnswer(
  socket: Socket,
  { status, body, type = 'text/plain', reason = STATUS_CODES[status] }: HttpReply,
): void {
  const headers = `connection: close\r\ncontent-type: ${type}\r\ncontent-length: ${Buffer.byteLength(body)}`;
  socket.end(`HTTP/1.1 ${status} ${reason}\r\n${headers}\r\n\r\n${body}`, () => socket.destroy());
}
