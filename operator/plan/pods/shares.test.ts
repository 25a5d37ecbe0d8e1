import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Share } from '../../../lib/model/situation.ts';
import { allowedFailures, allowedUnavailable, countReached } from './shares.ts';

const cases: [
  rule: typeof countReached,
  share: Share,
  total: number,
  targetPods: number,
  why: string,
][] = [
  [countReached, 1, 25, 1, 'an absolute number is used as it is'],
  [countReached, '10%', 25, 3, 'a wave rounds up'],
  [countReached, '10%', 1, 1, 'a canary is never empty'],
  [countReached, '100%', 25, 25, 'the last wave covers all pods'],
  [countReached, 5, 3, 3, 'a number is capped at the number of pods'],
  [countReached, '50%', 0, 0, 'there are no pods to reach'],
  [allowedUnavailable, '25%', 10, 2, 'maxUnavailable rounds down'],
  [allowedUnavailable, '25%', 3, 1, 'the minimum is 1, so that a rollout can progress'],
  [allowedFailures, '5%', 10, 0, 'allowed failures round down'],
  [allowedFailures, 2, 1, 2, 'an absolute number of failures is not capped'],
];

for (const [rule, share, total, pods, why] of cases) {
  test(`${rule.name} of ${share} in ${total} pods is ${pods}: ${why}`, () =>
    assert.equal(rule(share, total), pods));
}
