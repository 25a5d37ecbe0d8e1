/**
 * Sends the sidecar invalid or truncated WebSocket frames. It must discard them, close the stream
 * and reconnect.
 *
 * A conversation has valid messages (`before`), an `ending` such as a protocol violation, and more
 * messages that must be ignored (`after`). If `spoil` is set, it also corrupts random bytes, so the
 * test cannot predict which messages arrive.
 */

import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { once } from 'node:events';
import https from 'node:https';
import type { AddressInfo } from 'node:net';
import type { Duplex } from 'node:stream';
import { test } from 'node:test';
import { MAX_TEXT_BYTES, SUBPROTOCOL } from '../../../lib/protocol/protocol.ts';
import { buildHello } from '../../../sidecar/link/operator-frames.ts';
import { createStream } from '../../../sidecar/link/operator-stream.ts';
import { EMPTY_JOURNAL } from '../../../sidecar/state/journal.ts';
import { testCa } from '../../../sidecar/testing/certificate.ts';
import { holdClock } from '../../support/held-clock.ts';
import { until } from '../../support/until.ts';
import { FRAMES, fuzzConversations } from './rounds.ts';
import { aConversation, bytesOf, type Message } from './wire.ts';

/** Fewer frames, because each conversation needs a TLS handshake. */
const FRAME_COUNT = FRAMES / 5;

/** A CA to trust, or a piece of a file. */
function message(n: number): Message {
  const isBinary = n % 3 === 2;
  return {
    bytes: Buffer.from(isBinary ? `piece ${n}` : JSON.stringify({ type: 'ca', pem: `PEM ${n}` })),
    isBinary,
  };
}

test(`the sidecar survives ${FRAME_COUNT} raw WebSocket frames without leaking memory, and closes the stream at a broken one`, async (t) => {
  const ca = await testCa();
  const server = https.createServer(await ca.issue(['127.0.0.1']));
  const nextConnection = streamsOf(server);
  server.listen(0, '127.0.0.1');
  await once(server, 'listening');
  const received: string[] = [];
  const warnings: string[] = [];
  // No timeout can end a stream, so the sidecar has to end it because of the frame.
  const clock = holdClock(t);
  let lost: () => unknown = () => {};
  const sidecar = createStream({
    operator: `127.0.0.1:${(server.address() as AddressInfo).port}`,
    container: null,
    token: () => 'token',
    ca: () => [ca.ca],
    hello: () => buildHello(EMPTY_JOURNAL, 0, null),
    onFrame: (frame) => void received.push(JSON.stringify(frame)),
    onBytes: (piece) => void received.push(Buffer.from(piece).toString()),
    onLost: () => lost(),
    log: (level, msg) => void (level !== 'info' && warnings.push(msg)),
    random: () => 0,
  });
  t.after(() => {
    sidecar.close();
    server.close();
    server.closeAllConnections();
  });

  const { frames, grownMb } = await fuzzConversations(
    aConversation('server', MAX_TEXT_BYTES),
    async (conversation) => {
      for (const list of [received, warnings]) list.length = 0;
      let isOver = false;
      lost = () => (isOver = true);
      clock.turn(0); // The sidecar reconnects after 0 ms.
      const stream = await nextConnection();
      for (const piece of bytesOf('server', conversation, message)) stream.write(piece);
      const { before, ending, after, spoil } = conversation;
      // The sidecar must close on a protocol error by itself. In other cases it may be waiting for
      // more bytes.
      if (ending.how !== 'fault' || spoil !== null) stream.end();
      try {
        await until('the sidecar has ended the stream', () => isOver);
      } finally {
        stream.destroy();
        await until('it is over', () => isOver);
      }

      if (spoil === null) {
        assert.deepEqual(
          received,
          before.map((_, n) => message(n).bytes.toString()),
        );
      }
      for (const line of warnings) assert.match(line, /^[\x20-\x7e]{1,300}$/);
      return before.length + 1 + after.length;
    },
    FRAME_COUNT,
  );
  t.diagnostic(`${frames} frames, live memory grew by ${grownMb.toFixed(1)} MB`);
  assert.ok(grownMb < 20, `live memory grew by ${grownMb} MB`);
});

/** Returns a function that waits for the next upgraded connection, as a raw socket. */
function streamsOf(server: https.Server): () => Promise<Duplex> {
  const open: Duplex[] = [];
  const waiting: ((stream: Duplex) => void)[] = [];
  server.on('upgrade', (request, stream: Duplex) => {
    stream.on('error', () => {}); // The peer may disconnect during a write.
    stream.on('end', () => stream.end());
    stream.resume();
    // The WebSocket handshake, with the fixed GUID from RFC 6455.
    const key = createHash('sha1')
      .update(`${request.headers['sec-websocket-key']}258EAFA5-E914-47DA-95CA-C5AB0DC85B11`)
      .digest('base64');
    const answer = [
      'connection: upgrade',
      'upgrade: websocket',
      `sec-websocket-accept: ${key}`,
      `sec-websocket-protocol: ${SUBPROTOCOL}`,
    ];
    stream.write(`HTTP/1.1 101 Switching Protocols\r\n${answer.join('\r\n')}\r\n\r\n`);
    const next = waiting.shift();
    if (next) next(stream);
    else open.push(stream);
  });
  return () => {
    const [next] = open.splice(0, 1);
    return next ? Promise.resolve(next) : new Promise((resolve) => waiting.push(resolve));
  };
}
