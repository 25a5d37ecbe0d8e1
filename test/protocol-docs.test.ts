import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { ENDINGS, REFUSALS } from '../operator/link/counters.ts';

const page = readFileSync('docs/design/protocol.md', 'utf8');

test('docs/design/protocol.md lists every connection response and close reason', () => {
  const rows = [
    ...Object.entries(REFUSALS).map(
      ([name, { status, says }]) => `| ${status} \`${name}\` | ${says}`,
    ),
    ...Object.entries(ENDINGS).map(([name, { code, says }]) => `| ${code} \`${name}\` | ${says}`),
  ];
  assert.deepEqual(
    rows.filter((row) => !page.includes(row)),
    [],
  );
});

test('docs/design/protocol.md lists no response or close reason that does not exist', () => {
  const known = new Set([...Object.keys(REFUSALS), ...Object.keys(ENDINGS)]);
  const named = [...page.matchAll(/^\| \d+ `(\w+)` \|/gm)].map(([, name = '']) => name);
  assert.deepEqual(
    named.filter((name) => !known.has(name)),
    [],
  );
});
