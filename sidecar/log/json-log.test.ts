import assert from 'node:assert/strict';
import { test } from 'node:test';
import { createJsonLog, createQuote } from './json-log.ts';

test("an app's response is quoted only if none of its sources is a Secret", () => {
  assert.equal(createQuote(['configmaps/web'])('unknown key "timeot"'), '⟦unknown key "timeot"⟧');
  assert.equal(
    createQuote(['configmaps/web', 'secrets/db'])('{"got":{"user":"x","password":"hunter2"}}'),
    null,
  );
});

test('a log entry is one line of JSON without control characters', () => {
  const lines: string[] = [];
  createJsonLog((line) => void lines.push(line))('warn', 'a\nb\u001b[2J\u009b\u2028', {
    message: 'c\rd',
  });
  assert.match(lines[0] ?? '', /^[\x20-\x7e]+\n$/);
  assert.equal(JSON.parse(lines[0] ?? '').msg, 'a\nb\u001b[2J\u009b\u2028');
});

test('the log shows a quote without its marks', () => {
  const lines: string[] = [];
  createJsonLog((line) => void lines.push(line))('warn', 'answered 500: ⟦unknown key⟧');
  assert.equal(JSON.parse(lines[0] ?? '').msg, 'answered 500: unknown key');
});
