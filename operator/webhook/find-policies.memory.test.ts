/**
 * In V8, a slice of a string can keep the whole string in memory. The webhook remembers the names
 * of expired waits, so 40 names cut from strings of 1 MB could retain 40 MB.
 */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { turnedClock } from '../../lib/process/testing/turned-clock.ts';
import { heldBytes } from '../../test/support/held-bytes.ts';
import { createBoundedWait } from './find-policies.ts';

test('an expired wait does not retain the large string that its name was sliced from', async () => {
  const wait = createBoundedWait(turnedClock());
  const before = heldBytes();
  for (let i = 0; i < 40; i++)
    await wait(
      'shop',
      `${'h'.repeat(1_000_000)}-a-name-of-some-length-${i}`.slice(1_000_000),
      0,
      () => false,
    );
  const grownMb = (heldBytes() - before) / 1e6;
  assert.ok(grownMb < 10, `${grownMb} MB`);
  // Keeps `wait` reachable during the measurement, so that its memory is counted.
  await wait('shop', 'last', 0, () => true);
});
