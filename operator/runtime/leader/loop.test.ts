/** `restMs` is the pause after a policy's reconcile, normally 0.1 ms for each of its pods. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { restMs } from './loop.ts';

for (const [pods, leadershipMs, expected, why] of [
  [3, 3_600_000, 0.3, 'a small workload is reconciled almost immediately'],
  [10_000, 3_600_000, 1_000, 'a large workload is throttled in proportion to its size'],
  [10_000, 5_000, 2_000, 'the interval doubles while pods reconnect to a new leader'],
] as const) {
  test(`${pods} pods, ${leadershipMs / 1000} s after the leader began: ${expected} ms, since ${why}`, () => {
    assert.equal(Math.round(restMs(pods, leadershipMs) * 100) / 100, expected);
  });
}
