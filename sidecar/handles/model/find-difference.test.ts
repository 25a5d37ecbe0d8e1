/**
 * `findDifference` compares the predictions of two versions of a model, and describes the first
 * difference. Here the tolerance for numbers is 0.15, and the root of each path is called `it`.
 */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { findDifference } from './find-difference.ts';

const cases: readonly (readonly [before: unknown, now: unknown, where: string | null])[] = [
  [[{ name: 'y', data: [1, 2] }], [{ name: 'y', data: [1.1, 1.9] }], null],
  [
    [{ name: 'y', data: [1, 2] }],
    [{ name: 'y', data: [1, 2.2] }],
    'it[0].data[1] is 2.2 in place of 2',
  ],
  [[1, 2], [1], 'it has 1 values in place of 2'],
  [{ label: 'fraud' }, { label: 'fine' }, 'it.label is "fine" in place of "fraud"'],
  [{ label: 'fraud' }, {}, 'it.label is not there in place of "fraud"'],
  [null, [1], 'it is [1] in place of null'],
  ['1', 1, 'it is 1 in place of "1"'],
];
for (const [before, now, where] of cases)
  test(`${JSON.stringify(before)} and ${JSON.stringify(now)}: ${where ?? 'agree'}`, () =>
    assert.equal(findDifference(before, now, 0.15, 'it'), where));
