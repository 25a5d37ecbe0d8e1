import type { IncomingMessage, Server } from 'node:http';
import type { Socket } from 'node:net';
import { Server as TlsServer } from 'node:tls';

/** Node's parser of one connection. It is not documented; stop-reading.test.ts fails if Node changes it. */
type Parser = { onIncoming: (request: IncomingMessage & { readonly upgrade: boolean }, keepAlive: boolean) => number };

/** Tells the parser to skip the body, and to drop the rest of the bytes that it was given. */
const STOP = 2;

/**
 * Parses no body of a connection's last request, and serves no further request. If a further one comes in a later write, the connection is cut.
 * By default, the first request is the last one. `nth` counts from 1.
 *
 * Node parses all bytes of a read at once, also after `socket.destroy()`. One write can hold 2,500 requests, or 10,000 chunks of a body: 50 to 200 ms of CPU.
 */
export function stopReadingAfter(server: Server, isLast: (request: IncomingMessage, nth: number) => boolean = () => true): void {
  server.on(server instanceof TlsServer ? 'secureConnection' : 'connection', (socket: Socket & { readonly parser: Parser }) => {
    const { parser } = socket;
    const serve = parser.onIncoming;
    let requests = 0;
    parser.onIncoming = (request, keepAlive) => {
      const next = serve(request, keepAlive);
      if (request.upgrade || !isLast(request, ++requests)) return next;
      parser.onIncoming = () => (socket.destroy(), STOP);
      return STOP;
    };
  });
}
