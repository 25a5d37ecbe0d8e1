/** The last argument of each delay function is the random jitter: 1 gives the longest delay. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import fc from 'fast-check';
import { notLeaderDelayMs, reconnectDelayMs } from './operator-stream.ts';

test('the first five retries come within 2 s each, later ones within 10 s, and one for the leader within 0.5 s', () => {
  assert.deepEqual(
    [0, 4, 5, 6, 7, 1000].map((tries) => reconnectDelayMs(tries, 1)),
    [2000, 2000, 4000, 8000, 10_000, 10_000],
  );
  assert.deepEqual([0, 1].map(notLeaderDelayMs), [100, 500]);
});

test('of 10,000 pods that lose the operator at once, no more than 500 dial in any tenth of a second', () => {
  for (const failedTries of [0, 1, 2, 3, 50]) {
    const dials = Array.from({ length: 10_000 }, (_, i) =>
      reconnectDelayMs(failedTries, i / 10_000),
    );
    const inTenths = Map.groupBy(dials, (ms) => Math.floor(ms / 100));
    for (const [tenth, dialsInTenth] of inTenths)
      assert.ok(dialsInTenth.length <= 500, `${dialsInTenth.length} after ${tenth / 10} s`);
  }
});

test('the reconnect delay is uniformly distributed and never exceeds 10 s', () => {
  const chance = fc.nat(2 ** 31 - 1).map((n) => n / 2 ** 31);
  fc.assert(
    fc.property(fc.nat(2_000), chance, (failedTries, random) => {
      const [pause, longest] = [
        reconnectDelayMs(failedTries, random),
        reconnectDelayMs(failedTries, 1),
      ];
      assert.ok(pause >= 0 && pause <= longest && longest <= 10_000);
      assert.ok(longest >= 2_000, 'never a blink only');
      assert.equal(reconnectDelayMs(failedTries, random / 2), pause / 2);
    }),
  );
});
