import assert from 'node:assert/strict';
import { test } from 'node:test';
import { cut } from '../lib/text/cut.ts';
import { LISTED_MESSAGE_MAX, messageField } from './kind.ts';

test('a message that is too long is accepted once it is truncated', () => {
  assert.equal(messageField(LISTED_MESSAGE_MAX).safeParse('x'.repeat(181)).success, false);
  assert.equal(
    messageField(LISTED_MESSAGE_MAX).safeParse(cut('x'.repeat(181), LISTED_MESSAGE_MAX)).success,
    true,
  );
});
