import assert from 'node:assert/strict';
import { Readable } from 'node:stream';
import { test } from 'node:test';
import { setImmediate } from 'node:timers/promises';
import { aBake } from '../../lib/gates/testing/a-bake.ts';
import { turnedClock } from '../../lib/process/testing/turned-clock.ts';
import { createLogLineFinder } from './log-line-finder.ts';

/** The node's clock is an hour behind ours. The app's lines are at so many ms after the trigger. */
function aSearch(appLines: (readonly [number, string])[], pattern = 'settings reloaded') {
  const clock = turnedClock();
  const swappedAt = clock.now();
  const stamp = (ms: number) => new Date(swappedAt - 3_600_000 + ms).toISOString();
  const assigned = JSON.stringify({ event: 'Assigned', revision: 'r2', ts: stamp(0) });
  const seen = { news: 0, reads: 0, isDown: false };
  const watch = async (_: string, { query }: { query: Record<string, never> }) => {
    seen.reads += 1;
    if (seen.isDown) throw new Error('timed out');
    const lines = query['container'] === 'app' ? appLines : [[0, assigned] as const];
    const log = lines
      .filter(([ms]) => ms <= clock.now() - swappedAt)
      .filter(([ms]) => Date.parse(stamp(ms)) >= (Date.parse(query['sinceTime'] ?? '') || 0))
      .map(([ms, text]) => `${stamp(ms)} ${text}\n`);
    return Readable.from([Buffer.from(log.join('').slice(0, query['limitBytes']))]);
  };
  const context = {
    kube: { watch },
    podOf: () => ({ name: 'web-1', managed: true }),
    inTurn: (work: () => unknown) => work(),
  };
  const finder = createLogLineFinder(() => context as never, { clock, onNews: () => seen.news++ });
  const { policy } = aBake();
  const wanted = { pattern, containers: ['app'], revision: 'r2', swappedAt };
  const after = async (seconds: number, timeoutSeconds = 20) => {
    const find = () =>
      finder.find(policy, 'uid-1', { ...wanted, endsAt: swappedAt + 1000 * timeoutSeconds });
    for (let i = 0; i < 2 * seconds; i++) {
      find();
      clock.turn(500);
      for (let turn = 0; turn < 20; turn++) await setImmediate();
    }
    return find();
  };
  return { after, seen, finder };
}

const CHATTER = Array.from({ length: 3000 }, (_, i) => [i, 'x'.repeat(200)] as const);

for (const [lines, expected, why] of [
  [[[0, 'INFO settings reloaded']], 'Found', 'comes with the trigger'],
  [[[19_000, 'settings reloaded\r']], 'Found', 'comes just in time'],
  [[...CHATTER, [3000, 'settings reloaded']], 'Found', 'follows 600 KB of other lines'],
  [[[-100, 'settings reloaded']], 'Missing', 'is that of the reload before'],
  [[[100, '"GET /settings reloaded HTTP/1.1" 404']], 'Missing', 'was written by a client'],
  [[[100, 'could not parse the settings']], 'Missing', 'never comes'],
] as const)
  test(`a line that ${why} is ${expected}`, async () => {
    const { after, seen } = aSearch([...lines]);
    assert.deepEqual([await after(30), seen.news], [expected, 1]);
  });

test('a line is awaited until the timeout, and no log is read after the result', async () => {
  const { after, seen } = aSearch([]);
  assert.equal(await after(19), 'Awaited');
  assert.equal(await after(10), 'Missing');
  const { reads } = seen;
  await after(60);
  assert.equal(seen.reads, reads);
});

test('a late read of the files opens the search again', async () => {
  const { after } = aSearch([[55_000, 'settings reloaded']]);
  assert.equal(await after(56), 'Missing');
  assert.equal(await after(2, 75), 'Found');
});

test('a log that cannot be read is not a missing line', async () => {
  const { after, seen } = aSearch([[0, 'settings reloaded']]);
  seen.isDown = true;
  assert.equal(await after(30), 'Unreadable');
});

test('a late search repeats a read that has failed', async () => {
  const { after, seen } = aSearch([[0, 'settings reloaded']]);
  seen.isDown = true;
  assert.equal(await after(2, 0), 'Awaited');
  seen.isDown = false;
  assert.equal(await after(10, 0), 'Found');
});

test('a pattern that is slow to compile is never compiled', async () =>
  assert.equal(await aSearch([[0, 'a']], 'a{0,1000}|'.repeat(20)).after(30), 'Unreadable'));

test('the end of the leadership ends the search', async () => {
  const { after, seen, finder } = aSearch([]);
  await after(2);
  finder.stop();
  const { reads } = seen;
  await after(30);
  assert.deepEqual([seen.reads, seen.news], [reads, 0]);
});
