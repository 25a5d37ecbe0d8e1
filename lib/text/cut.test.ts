import assert from 'node:assert/strict';
import { test } from 'node:test';
import { cut } from './cut.ts';

test('a text that fits is unchanged', () => assert.equal(cut('abc', 3), 'abc'));
test('a longer text is cut and ends with an ellipsis', () => assert.equal(cut('abcd', 3), 'ab…'));
test('an emoji is never cut through', () => assert.equal(cut('a😀bc', 3), 'a…'));
test('cutting is idempotent', () => assert.equal(cut(cut('abcd', 3), 3), 'ab…'));
test('the limit can be in bytes, and the ellipsis takes three', () =>
  assert.equal(
    cut('äöüäö', 8, (part) => Buffer.byteLength(part)),
    'äö…',
  ));
