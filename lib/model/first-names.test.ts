import assert from 'node:assert/strict';
import { test } from 'node:test';
import { sayFirstNames, sayNames } from './first-names.ts';

for (const [names, uncounted, counted] of [
  ['a', 'a', 'a'],
  ['a b c', 'a, b, c', 'a, b, c'],
  ['a b c d e', 'a, b, c and more', 'a, b, c and 2 more'],
] as const)
  test(`the names ${names} are listed as "${counted}"`, () => {
    assert.equal(sayNames(names.split(' ')), uncounted);
    assert.equal(sayFirstNames(names.split(' ')), counted);
  });
