/** The child process of floor.ts: a plain TLS server. It echoes pings, and sends 1 KiB to every client on request. */

import { createServer, type TLSSocket } from 'node:tls';
import { keepHeapSmall } from '../../lib/process/process.ts';
import { GROUPS } from '../../lib/protocol/protocol.ts';

export type FloorCommand = { readonly kind: 'serve'; readonly cert: string; readonly key: string } | { readonly kind: 'send' };

/** The size of a masked WebSocket ping. */
export const PING = Buffer.alloc(6, 'p');
/** The size of an ack. */
export const ANSWER = Buffer.alloc(300, 'a');
export const KILOBYTE = Buffer.alloc(1024, 'f');

const streams: TLSSocket[] = [];

keepHeapSmall();
process.on('message', (command: FloorCommand) => {
  if (command.kind === 'send') {
    for (const stream of streams) stream.write(KILOBYTE);
    return;
  }
  const server = createServer({ cert: command.cert, key: command.key, ecdhCurve: process.env.FLOOR_GROUPS ?? GROUPS }, (stream) => {
    streams.push(stream);
    stream.on('error', () => {});
    stream.on('data', (received: Buffer) => {
      if (received.length === PING.length) stream.write(PING);
    });
  });
  server.listen({ port: 0, host: '127.0.0.1', backlog: 4096 }, () => process.send?.(server.address()));
});
process.on('disconnect', () => process.exit());
