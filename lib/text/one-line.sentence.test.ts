import assert from 'node:assert/strict';
import { test } from 'node:test';
import { createJsonLog } from '../../sidecar/log/json-log.ts';
import { readOptions } from '../../sidecar/options.ts';
import { summaryLine, seconds } from './one-line.ts';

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

test('a log entry is one line of JSON without control characters', () => {
  const lines: string[] = [];
  createJsonLog((line) => void lines.push(line))('warn', 'a\nb\u001b[2J\u009b\u2028', {
    message: 'c\rd',
  });
  assert.match(lines[0] ?? '', /^[\x20-\x7e]+\n$/);
  assert.equal(JSON.parse(lines[0] ?? '').msg, 'a\nb\u001b[2J\u009b\u2028');
});

test('options have defaults, and an error names the invalid option', () => {
  const { operator, root, healthPort } = readOptions({});
  assert.deepEqual(
    [operator, root, healthPort],
    ['fleet-reload.fleet-reload-system.svc:8443', '/fleet', 9902],
  );
  assert.throws(
    () => readOptions({ FLEETRELOAD_OPERATOR: 'https://x' }),
    /FLEETRELOAD_OPERATOR must be HOST:PORT/,
  );
  assert.throws(
    () => readOptions({ FLEETRELOAD_HEALTH_PORT: 'x' }),
    /FLEETRELOAD_HEALTH_PORT must be/,
  );
});
