/**
 * Sends the operator invalid or truncated WebSocket frames. It must close that stream, with no
 * other effect.
 *
 * A conversation has valid messages (`before`), an `ending` such as a protocol violation, and more
 * messages that must be ignored (`after`). If `spoil` is set, it also corrupts random bytes, so the
 * test cannot predict which messages arrive.
 */

import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { test } from 'node:test';
import { connect, type TLSSocket } from 'node:tls';
import { LISTENER_LIMITS } from '../../../lib/http/connection-queue.ts';
import { LINK_PATH, SUBPROTOCOL } from '../../../lib/protocol/protocol.ts';
import { MAX_FRAME_BYTES } from '../../../operator/link/sidecar-frames.ts';
import { aHello, aLink, aPod, tokenOf, until } from '../../../operator/link/testing/a-link.ts';
import { FRAMES, fuzzConversations } from './rounds.ts';
import { aConversation, bytesOf, type Message } from './wire.ts';

/** Fewer frames, because each conversation needs a TLS handshake. */
const FRAME_COUNT = FRAMES / 5;
const PODS = 64;
const EXPIRES_IN_A_YEAR = { exp: Date.now() / 1000 + 365 * 86_400 };

/** A hello that reports revision `r<n>`. */
function message(n: number): Message {
  const running = {
    content: createHash('sha256').update(`${n}`).digest('hex'),
    revision: `r${n}`,
    proof: 'Booted',
    agoMs: 0,
  } as const;
  return { bytes: Buffer.from(JSON.stringify(aHello({ running }))), isBinary: false };
}

test(`the operator survives ${FRAME_COUNT} raw WebSocket frames without leaking memory, and closes the stream at a broken one`, async (t) => {
  const operator = await aLink({ limits: { ...LISTENER_LIMITS, burst: Infinity } });
  t.after(() => operator.link.close());
  for (let n = 0; n < PODS; n++) operator.pods.set(`${n}`, aPod(`${n}`));
  operator.link.lead(1);
  let connections = 0;

  const { frames, grownMb } = await fuzzConversations(
    aConversation('client', MAX_FRAME_BYTES),
    async (conversation) => {
      for (const list of [operator.counted, operator.logged, operator.changed]) list.length = 0;
      const uid = `${connections++ % PODS}`;
      const socket = await aStream(
        operator.link.port,
        operator.tls,
        tokenOf(uid, EXPIRES_IN_A_YEAR),
      );
      const closed = once(socket, 'close');
      for (const piece of bytesOf('client', conversation, message)) socket.write(piece);
      socket.end();
      await closed;
      await until(() => operator.counted.some((what) => what.startsWith('ended ')));

      const { before, ending, after, spoil } = conversation;
      if (spoil === null) {
        assert.equal(
          operator.link.report(uid)?.running?.revision,
          before.length === 0 ? undefined : `r${before.length - 1}`,
        );
        assert.deepEqual(
          operator.counted.at(-1),
          ending.how === 'fault' ? 'ended error' : 'ended closed',
        );
      }
      assert.equal(
        operator.counted.filter((what) => what.startsWith('ended ')).length,
        1,
        'it ends once',
      );
      for (const { message: text, fields } of operator.logged)
        assert.match(text + JSON.stringify(fields), /^[\x20-\x7e]{1,500}$/);
      operator.link.forget(uid);
      operator.clock.turn(1_000);
      return before.length + 1 + after.length;
    },
    FRAME_COUNT,
  );
  t.diagnostic(
    `${frames} frames in ${connections} streams, live memory grew by ${grownMb.toFixed(1)} MB`,
  );
  assert.ok(grownMb < 20, `live memory grew by ${grownMb} MB`);
  assert.equal(operator.streams(), 0);
});

/** Connects as a sidecar, and returns the raw socket after the WebSocket upgrade. */
async function aStream(
  port: number,
  tls: { readonly ca: string; readonly servername: string },
  token: string,
): Promise<TLSSocket> {
  const socket = connect({ host: '127.0.0.1', port, ...tls });
  socket.on('error', () => {}); // The peer may disconnect during a write.
  const request = [
    `GET ${LINK_PATH} HTTP/1.1`,
    'host: link.test',
    'connection: upgrade',
    'upgrade: websocket',
    'sec-websocket-version: 13',
    `sec-websocket-key: ${Buffer.alloc(16).toString('base64')}`,
    `sec-websocket-protocol: ${SUBPROTOCOL}`,
    `authorization: Bearer ${token}`,
  ];
  socket.write(`${request.join('\r\n')}\r\n\r\n`);
  const [answer] = (await once(socket, 'data')) as [Buffer];
  assert.match(answer.toString('latin1'), /^HTTP\/1\.1 101 /);
  socket.resume();
  return socket;
}
