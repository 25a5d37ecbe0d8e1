import assert from 'node:assert/strict';
import { test } from 'node:test';
import { restMs } from './loop.ts';

for (const [pods, leadershipMs, expected, message] of [
  [3, 3_600_000, 0.3, 'a small fleet is looked at whenever something happens'],
  [10_000, 3_600_000, 1_000, 'a large one not more often than passes over it are cheap'],
  [10_000, 5_000, 2_000, 'and less often while it comes back to a new leader'],
] as const) {
  test(`${pods} pods, ${leadershipMs / 1000} s after the leader began: ${expected} ms, since ${message}`, () => {
    assert.equal(Math.round(restMs(pods, leadershipMs) * 100) / 100, expected);
  });
}
