/**
 * Tests the limits on handshakes of the link, the operator's server for sidecars. `join` connects a
 * sidecar from 127.0.0.1, and `cut` waits until a socket is closed.
 */

import assert from 'node:assert/strict';
import { once } from 'node:events';
import { connect, type Socket } from 'node:net';
import { test } from 'node:test';
import { WebSocket } from 'ws';
import { LISTENER_LIMITS } from '../../lib/http/connection-queue.ts';
import { anAssignment, aSidecar, cut, leading, tokenOf, until } from './testing/a-link.ts';

/** Limits high enough that no connection is throttled. */
const HIGH_LIMITS = {
  ...LISTENER_LIMITS,
  perSecond: 100,
  burst: 100,
  maxHandshakes: 10,
  maxHandshakesPerAddress: 10,
  timeoutMs: 5_000,
};

/** At one connection a second, this time admits two queued connections and not three. */
const TWO_TURNS_MS = 2_500;

test('pending handshakes are limited in number and duration, and their queue is bounded', async () => {
  const { link, clock, counted, join } = await leading({
    limits: { ...HIGH_LIMITS, maxHandshakes: 1, maxWaiting: 1 },
  });
  const idle = await connectIdle(link.port);
  const queued = join('1');
  await connectIdle(link.port).then(cut);
  assert.deepEqual(counted, ['refused busy']);
  clock.turn(5_000);
  await cut(idle);
  await queued;
  await link.close();
});

test('one address cannot take all handshake slots, and regains a slot when its connection closes', async () => {
  const { link, clock, join, dial, counted } = await leading({
    limits: { ...HIGH_LIMITS, maxHandshakesPerAddress: 2 },
  });
  const idle = [await connectIdle(link.port), await connectIdle(link.port)];
  const thirdConnection = join('1');
  // A later connection from another address is accepted first.
  await aSidecar(dial(tokenOf('2'), { localAddress: '127.0.0.2' })).opened;
  assert.equal(link.report('1'), undefined);
  clock.turn(5_000);
  for (const socket of idle) await cut(socket);
  await thirdConnection;
  assert.ok(!counted.includes('refused busy'));
  await link.close();
});

test('addresses take turns, and each address has a bounded queue', async () => {
  const { link, clock, counted, join } = await leading({
    limits: { ...HIGH_LIMITS, perSecond: 1, burst: 1, maxWaitingPerAddress: 5 },
  });
  const greedy = [];
  for (let i = 0; i < 8; i++) greedy.push(await connectIdle(link.port, '127.0.0.2'));
  // One connection is accepted, five wait, and two are rejected.
  await until(() => counted.length === 2);
  assert.deepEqual(counted, ['refused busy', 'refused busy']);
  const joined = join('1');
  // Connections are accepted in order. When a later one is rejected, the sidecar's is in the queue.
  await connectIdle(link.port, '127.0.0.2').then(cut);
  clock.turn(TWO_TURNS_MS);
  await until(() => link.report('1') !== undefined);
  await joined;
  assert.equal(greedy.filter(({ closed }) => !closed).length, 6);
  for (const socket of greedy) socket.destroy();
  await link.close();
});

test('when all handshake slots are taken, the address that holds the most gives one up', async () => {
  const { link, clock, counted, join } = await leading({
    limits: { ...HIGH_LIMITS, maxHandshakes: 3 },
  });
  const idle = [];
  for (let i = 0; i < 3; i++) idle.push(await connectIdle(link.port, '127.0.0.2'));
  clock.turn(1_000);
  await join('1');
  await cut(idle[0] ?? assert.fail());
  assert.deepEqual([idle[1]?.closed, idle[2]?.closed], [false, false]);
  assert.ok(!counted.includes('refused busy'));
  for (const socket of idle) socket.destroy();
  await link.close();
});

test('an established stream holds no handshake slot and has no handshake timeout', async () => {
  const { link, clock, join, counted } = await leading({
    limits: { ...HIGH_LIMITS, maxHandshakes: 1, maxWaiting: 1 },
  });
  const first = await join('1');
  await until(() => link.report('1') !== undefined);
  await join('2');
  clock.turn(5_000);
  link.assign('1', anAssignment('r1', {}), () => Buffer.alloc(0));
  assert.equal((await first.assigned()).revision, 'r1');
  assert.ok(!counted.includes('refused busy'));
  await link.close();
});

test('connections over the rate limit wait before their TLS handshake starts', async () => {
  const { link, clock, dial, join } = await leading({
    limits: { ...HIGH_LIMITS, perSecond: 1, burst: 1 },
  });
  await join('1');
  const second = dial(tokenOf('2'));
  const upgraded = once(second, 'upgrade');
  await connectIdle(link.port);
  assert.equal(second.readyState, WebSocket.CONNECTING);
  clock.turn(980);
  assert.equal(second.readyState, WebSocket.CONNECTING);
  clock.turn(20);
  await upgraded;
  await link.close();
});

test('a client that disconnects while queued does not block others', async () => {
  const { link, clock, join } = await leading({
    limits: { ...HIGH_LIMITS, perSecond: 1, burst: 1, maxWaiting: 2 },
  });
  await join('1');
  const gone = await connectIdle(link.port, '127.0.0.2');
  const joined = join('2');
  // A third connection is rejected, so both are in the queue.
  await connectIdle(link.port).then(cut);
  gone.destroy();
  await once(gone, 'close');
  clock.turn(TWO_TURNS_MS);
  await until(() => link.report('2') !== undefined);
  await joined;
  await link.close();
});

// The link's clock stands still. Node ends a TLS handshake after 120 s, so the test must give up
// earlier.
test('an abandoned connection is closed without waiting for the handshake timeout', {
  timeout: 110_000,
}, async (t) => {
  const { link, url } = await leading();
  t.after(link.close);
  await cut(connect(Number(new URL(url).port), '127.0.0.1').end());
});

/** Opens a connection that sends nothing. */
async function connectIdle(port: number, localAddress?: string): Promise<Socket> {
  const socket = connect({
    port,
    host: '127.0.0.1',
    ...(localAddress === undefined ? {} : { localAddress }),
  });
  socket.on('error', () => {});
  await once(socket, 'connect');
  return socket;
}
