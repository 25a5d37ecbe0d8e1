import assert from 'node:assert/strict';
import { test } from 'node:test';
import { because, LISTED_BECAUSE_MAX } from './message.ts';
import { cut } from '../lib/text/cut.ts';

test('the API takes what was cut', () => {
  assert.equal(because(LISTED_BECAUSE_MAX).safeParse('x'.repeat(181)).success, false);
  assert.equal(because(LISTED_BECAUSE_MAX).safeParse(cut('x'.repeat(181), LISTED_BECAUSE_MAX)).success, true);
});
