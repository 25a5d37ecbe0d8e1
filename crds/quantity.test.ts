import assert from 'node:assert/strict';
import { test } from 'node:test';
import { parseQuantity } from './quantity.ts';

for (const [quantity, expected] of [
  ['500m', 0.5],
  ['2k', 2000],
  ['1.5Ki', 1536],
  ['20Gi', 21_474_836_480],
  ['1e3', 1000],
  [7, 7],
  ['much', 0],
  [undefined, 0],
] as const)
  test(`the quantity ${quantity} is ${expected}`, () => {
    assert.equal(parseQuantity(quantity), expected);
  });
