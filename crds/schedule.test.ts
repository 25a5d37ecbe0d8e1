/** A share is a number of pods or a percentage of them, as in `upTo: 1` or `upTo: 25%`. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { shareField } from './schedule.ts';

for (const share of [0, 1, 100_000, '1%', '100%'])
  test(`${share} is a share`, () =>
    assert.equal(shareField('maxFailures', { atLeast: 0 }).safeParse(share).success, true));

for (const value of ['0%', '101%', '010%', 100_001, -1, 1.5, 'many', ''])
  test(`"${value}" is not a share`, () =>
    assert.equal(shareField('maxFailures', { atLeast: 0 }).safeParse(value).success, false));

test('a share of 0 is accepted only if the field allows it', () => {
  assert.equal(shareField('maxFailures', { atLeast: 0 }).safeParse(0).success, true);
  assert.equal(shareField('upTo', { atLeast: 1 }).safeParse(0).success, false);
});
