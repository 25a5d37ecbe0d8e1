/**
 * The stories of `make suite NAME=twin` share a cluster, so they wait for each other before an
 * outage.
 */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { createBarrier } from './barrier.ts';

test('an outage happens once, after every story has reached or left the barrier', async () => {
  const { meet, leave } = createBarrier(3);
  let count = 0;
  const outage = async () => ++count;
  const waiting = [meet(outage), meet(outage)];
  assert.equal(count, 0);
  leave();
  assert.deepEqual(await Promise.all(waiting), [1, 1]);
});
