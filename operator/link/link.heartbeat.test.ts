/**
 * Tests how the link, the operator's WebSocket server for sidecars, detects dead connections.
 * `join(uid)` connects a sidecar, `clock.turn(ms)` advances the time, and `counted` lists the
 * metrics that were incremented.
 */

import assert from 'node:assert/strict';
import { once } from 'node:events';
import { test } from 'node:test';
import { KEEPALIVE_MS } from '../../lib/http/listener.ts';
import { PING_MS } from '../../lib/protocol/protocol.ts';
import { keepaliveIn } from '../../test/support/keepalive.ts';
import { aHello, aLink, aSidecar, tokenOf, until } from './testing/a-link.ts';

test('a sidecar that does not answer a ping within half the interval is disconnected and reported as away', async () => {
  const { link, clock, dial, counted } = await aLink();
  link.lead(1);
  const sidecar = aSidecar(dial(tokenOf('1'), { autoPong: false }));
  await sidecar.opened;
  sidecar.say(aHello());
  await until(() => link.report('1') !== undefined);
  // Pings are spread over ten time slots, and the first stream has the first slot.
  clock.turn(PING_MS / 10 + PING_MS / 2 - 1);
  assert.equal(link.report('1')?.link.kind, 'connected');
  clock.turn(1);
  assert.deepEqual(link.report('1')?.link, { kind: 'away', since: clock.now() });
  assert.equal((await sidecar.closed).code, 1006);
  assert.ok(counted.includes('ended silent'));
  await link.close();
});

test('a sidecar that answers its pings stays connected', async () => {
  const { link, clock, join, counted } = await aLink();
  link.lead(1);
  const sidecar = await join('1');
  await until(() => link.report('1') !== undefined);
  for (let i = 1; i <= 5; i++) {
    const pinged = once(sidecar.stream, 'ping');
    clock.turn(PING_MS / 2);
    await pinged;
    await waitUntilRead(sidecar, counted, i);
    clock.turn(PING_MS / 2);
  }
  assert.equal(link.report('1')?.link.kind, 'connected');
  await link.close();
});

test('TCP keepalive is enabled to detect a lost node', async (t) => {
  const { link, join } = await aLink();
  t.after(() => link.close());
  link.lead(1);
  await join('1');
  // The kernel shows another timer while data is not yet acknowledged, so a second reading may
  // differ.
  let seconds: number | null = null;
  await until(() => (seconds = keepaliveIn({ localPort: link.port })) !== null);
  assert.ok((seconds ?? PING_MS) * 1_000 <= KEEPALIVE_MS);
});

test('streams are pinged in turn, and not all at once', async () => {
  const { link, clock, join } = await aLink();
  link.lead(1);
  const pinged: string[] = [];
  for (const uid of ['1', '2']) (await join(uid)).stream.on('ping', () => pinged.push(uid));
  await until(() => link.report('1') !== undefined && link.report('2') !== undefined);
  clock.turn(PING_MS / 10);
  await until(() => pinged.length > 0);
  assert.deepEqual(pinged, ['1']);
  clock.turn(PING_MS / 10);
  await until(() => pinged.length > 1);
  assert.deepEqual(pinged, ['1', '2']);
  await link.close();
});

/** Waits until the link has read all earlier frames, by sending a marker frame after them. */
async function waitUntilRead(
  sidecar: ReturnType<typeof aSidecar>,
  counted: readonly string[],
  times: number,
): Promise<void> {
  sidecar.say({ type: 'want', epoch: [0, 0], files: [] });
  await until(() => counted.filter((each) => each === 'ignored want').length === times);
}
