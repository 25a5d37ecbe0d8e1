import assert from 'node:assert/strict';
import { once } from 'node:events';
import { connect, type Socket } from 'node:net';
import { test } from 'node:test';
import { WebSocket } from 'ws';
import { LISTENER_LIMITS } from '../../lib/http/listener.ts';
import { anAssignment, aSidecar, cut, leading, tokenOf, until } from './testing/a-link.ts';

/** Nobody is slowed down by the rate. */
const WIDE = {
  ...LISTENER_LIMITS,
  perSecond: 100,
  burst: 100,
  maxHandshakes: 10,
  maxHandshakesPerAddress: 10,
  timeoutMs: 5_000,
};

test('connections that become no stream are bounded in number and in time, and so are those that wait for their place', async () => {
  const { link, clock, counted, join } = await leading({
    limits: { ...WIDE, maxHandshakes: 1, maxWaiting: 1 },
  });
  const idle = await strangerOf(link.port);
  const waits = join('1');
  await strangerOf(link.port).then(cut);
  assert.deepEqual(counted, ['refused busy']);
  clock.turn(5_000);
  await cut(idle);
  await waits;
  await link.close();
});

test('one address cannot fill the entrance, and has its place back when a connection goes or becomes a stream', async () => {
  const { link, clock, join, dial, counted } = await leading({
    limits: { ...WIDE, maxHandshakesPerAddress: 2 },
  });
  const idle = [await strangerOf(link.port), await strangerOf(link.port)];
  const itsThird = join('1');
  // It came later, and is in sooner.
  await aSidecar(dial(tokenOf('2'), { localAddress: '127.0.0.2' })).opened;
  assert.equal(link.report('1'), undefined);
  clock.turn(5_000);
  for (const socket of idle) await cut(socket);
  await itsThird;
  assert.ok(!counted.includes('refused busy'));
  await link.close();
});

test('addresses take turns, however many of one wait, and so many of one may wait', async () => {
  const { link, clock, counted, join } = await leading({
    limits: { ...WIDE, perSecond: 1, burst: 1, maxWaitingPerAddress: 5 },
  });
  const greedy = [];
  for (let i = 0; i < 8; i++) greedy.push(await strangerOf(link.port, '127.0.0.2'));
  // The first one is in, five wait.
  await until(() => counted.length === 2);
  assert.deepEqual(counted, ['refused busy', 'refused busy']);
  const own = join('1');
  await until(() => link.report('1') !== undefined || (clock.turn(100), false));
  await own;
  assert.equal(greedy.filter(({ closed }) => !closed).length, 6);
  for (const socket of greedy) socket.destroy();
  await link.close();
});

test('where the entrance is full, the address that holds most of it makes room for another', async () => {
  const { link, clock, counted, join } = await leading({ limits: { ...WIDE, maxHandshakes: 3 } });
  const idle = [];
  for (let i = 0; i < 3; i++) idle.push(await strangerOf(link.port, '127.0.0.2'));
  clock.turn(1_000);
  await join('1');
  await cut(idle[0] ?? assert.fail());
  assert.deepEqual([idle[1]?.closed, idle[2]?.closed], [false, false]);
  assert.ok(!counted.includes('refused busy'));
  for (const socket of idle) socket.destroy();
  await link.close();
});

test('a stream holds no place in the entrance, and is not timed by it', async () => {
  const { link, clock, join, counted } = await leading({
    limits: { ...WIDE, maxHandshakes: 1, maxWaiting: 1 },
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

test('more connections than the rate wait for their turn, and no TLS is spoken with them before it', async () => {
  const { link, clock, dial, join } = await leading({
    limits: { ...WIDE, perSecond: 1, burst: 1 },
  });
  await join('1');
  const second = dial(tokenOf('2'));
  const spoken = once(second, 'upgrade');
  await strangerOf(link.port);
  assert.equal(second.readyState, WebSocket.CONNECTING);
  clock.turn(980);
  assert.equal(second.readyState, WebSocket.CONNECTING);
  clock.turn(20);
  await spoken;
  await link.close();
});

test('who gives up while it waits holds up nobody', async () => {
  const { link, clock, join } = await leading({
    limits: { ...WIDE, perSecond: 1, burst: 1, maxWaiting: 2 },
  });
  await join('1');
  const gone = await strangerOf(link.port, '127.0.0.2');
  const own = join('2');
  gone.destroy();
  await once(gone, 'close');
  await until(() => link.report('2') !== undefined || (clock.turn(100), false));
  await own;
  await link.close();
});

test('a dial that was given up is closed at once, and not at the timeout of its handshake', {
  timeout: 10_000,
}, async (t) => {
  const { link, url } = await leading();
  t.after(link.close);
  await cut(connect(Number(new URL(url).port), '127.0.0.1').end());
});

/** A connection that says nothing. */
async function strangerOf(port: number, localAddress?: string): Promise<Socket> {
  const socket = connect({
    port,
    host: '127.0.0.1',
    ...(localAddress === undefined ? {} : { localAddress }),
  });
  socket.on('error', () => {});
  await once(socket, 'connect');
  return socket;
}
