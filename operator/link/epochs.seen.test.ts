/** An epoch is [Lease transitions, sequence number]. `isBelievable` compares a pod's with ours. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { higherEpoch, isBelievable } from './epochs.ts';

test('epochs are compared by Lease transitions first', () => {
  assert.deepEqual(higherEpoch(null, [2, 9]), [2, 9]);
  assert.deepEqual(higherEpoch([2, 9], [3, 0]), [3, 0]);
  assert.deepEqual(higherEpoch([3, 0], [2, 9]), [3, 0]);
  assert.deepEqual(higherEpoch([3, 0], null), [3, 0]);
});

test('an epoch is trusted if it is at most 100 transitions ahead and not near the limit of the Lease', () => {
  assert.equal(isBelievable([105, 0], [5, 3]), true);
  assert.equal(isBelievable([106, 0], [5, 3]), false);
  assert.equal(isBelievable([1_000_000_001, 0], [1_000_000_000, 3]), false);
  assert.equal(isBelievable(null, [5, 3]), true);
});
