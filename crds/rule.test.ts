import assert from 'node:assert/strict';
import { test } from 'node:test';
import { celText } from './rule.ts';

test('a regular expression is quoted for CEL with doubled backslashes and unescaped slashes', () => {
  assert.equal(celText(/^\/a\.b"$/), String.raw`"^/a\\.b\"$"`);
});
