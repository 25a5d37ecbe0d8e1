import assert from 'node:assert/strict';
import { test } from 'node:test';
import { restMs } from './loop.ts';

for (const [members, reignMs, expected, because] of [
  [3, 3_600_000, 0.3, 'a small fleet is looked at whenever something happens'],
  [10_000, 3_600_000, 1_000, 'a large one not more often than passes over it are cheap'],
  [10_000, 5_000, 2_000, 'and less often while it comes back to a new leader'],
] as const) {
  test(`${members} members, ${reignMs / 1000} s after the leader began: ${expected} ms, since ${because}`, () => {
    assert.equal(Math.round(restMs(members, reignMs) * 100) / 100, expected);
  });
}
