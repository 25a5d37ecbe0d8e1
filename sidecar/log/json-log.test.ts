import assert from 'node:assert/strict';
import { test } from 'node:test';
import { createQuote } from './json-log.ts';

test("an app's response is quoted only if none of its sources is a Secret", () => {
  assert.equal(createQuote(['configmaps/web'])('unknown key "timeot"'), 'unknown key "timeot"');
  assert.equal(
    createQuote(['configmaps/web', 'secrets/db'])('{"got":{"user":"x","password":"hunter2"}}'),
    null,
  );
});
