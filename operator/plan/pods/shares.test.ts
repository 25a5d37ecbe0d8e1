import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Share } from '../../../lib/model/situation.ts';
import { allowedFailures, allowedUnavailable, countReached } from './shares.ts';

const cases: [
  rule: typeof countReached,
  share: Share,
  fleet: number,
  targetPods: number,
  why: string,
][] = [
  [countReached, 1, 25, 1, 'a count is a count'],
  [countReached, '10%', 25, 3, 'a wave rounds up'],
  [countReached, '10%', 1, 1, 'so a canary is never empty'],
  [countReached, '100%', 25, 25, 'everyone is everyone'],
  [countReached, 5, 3, 3, 'a count larger than the fleet is the fleet'],
  [countReached, '50%', 0, 0, 'an empty fleet has nobody to ask'],
  [allowedUnavailable, '25%', 10, 2, 'what may be unavailable rounds down'],
  [allowedUnavailable, '25%', 3, 1, 'and is at least 1, or nothing would ever move'],
  [allowedFailures, '5%', 10, 0, 'what may fail rounds down'],
  [allowedFailures, 2, 1, 2, 'a count of failures is a count'],
];

for (const [rule, share, fleet, pods, why] of cases) {
  test(`${rule.name} of ${share} in ${fleet} pods is ${pods}: ${why}`, () =>
    assert.equal(rule(share, fleet), pods));
}
