import assert from 'node:assert/strict';
import { test } from 'node:test';
import { compareWithKnown } from './expected-failures.ts';

/**
 * Stands in for test/known-failures.ts. `breaks` lists the rules that a check is known to break.
 */
const KNOWN = [{ name: 'listed', breaks: ['I1', 'I14'], fault: 'two pods get the edit' }] as const;

// Each row: a check's name, the rules that it broke in this run, the verdict, and the test's title.
for (const [name, broken, kind, title] of [
  ['other', [], 'passed', 'a check that is not listed may pass'],
  ['other', ['I1'], 'failed', 'a check that is not listed may not fail'],
  ['listed', ['I1'], 'known', 'a listed check may break its listed rules'],
  ['listed', ['I1', 'I2'], 'failed', 'a listed check may not break another rule'],
  ['listed', [], 'failed', 'a listed check that passes fails the run'],
] as const) {
  test(title, () => assert.equal(compareWithKnown(KNOWN, name, broken).kind, kind));
}
