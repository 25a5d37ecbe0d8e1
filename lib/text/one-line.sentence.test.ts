import assert from 'node:assert/strict';
import { test } from 'node:test';
import { seconds, summaryLine } from './one-line.ts';

for (const [text, line] of [
  ['  first\nsecond', 'first'],
  [
    'yaml: unmarshal errors:\n  line 2: field recievers not found\nthird',
    'yaml: unmarshal errors: line 2: field recievers not found',
  ],
  ['errors:', 'errors:'],
  ['a\u001b[31mred\u0007', 'a\\u001b[31mred\\u0007'],
  ['right\u202eleft', 'right\\u202eleft'],
  ['x'.repeat(300), `${'x'.repeat(199)}…`],
  ['', ''],
] as const) {
  test(`${JSON.stringify(text.slice(0, 20))} is safe as ${JSON.stringify(line.slice(0, 20))}`, () =>
    assert.equal(summaryLine(text), line));
}

test('durations are rounded to tenths of a second', () =>
  assert.deepEqual([3000, 240, 2999, -5].map(seconds), ['3s', '0.2s', '3s', '0s']));
