import assert from 'node:assert/strict';
import { test } from 'node:test';
import { cut } from './cut.ts';

test('a reason that fits stays as it is', () => assert.equal(cut('abc', 3), 'abc'));
test('a longer one is cut and says so', () => assert.equal(cut('abcd', 3), 'ab…'));
test('an emoji is never cut through', () => assert.equal(cut('a😀bc', 3), 'a…'));
test('what was cut once is not cut again', () => assert.equal(cut(cut('abcd', 3), 3), 'ab…'));
test('the size can be in bytes, of which … takes three', () =>
  assert.equal(
    cut('äöüäö', 8, (part) => Buffer.byteLength(part)),
    'äö…',
  ));
