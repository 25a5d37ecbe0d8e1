import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { weighJson } from './json-weight.ts';

setFlagsFromString('--expose-gc');
const collect = runInNewContext('gc') as () => void;

const listOf = (item: (i: number) => string) => `[${Array.from({ length: 20_000 }, (_, i) => item(i)).join(',')}]`;
const nested = (key: (depth: number) => string) => `${[0, 1, 2, 3, 4].map((depth) => `{"${key(depth)}":`).join('')}0}}}}}`;

for (const [what, text] of [
  ['empty objects', listOf(() => '{}')],
  ['lists in lists', listOf(() => '[[[[0]]]]')],
  ['keys that are numbers', listOf(() => nested(() => '34'))],
  ['such keys with escapes', listOf(() => nested(() => '\\u00334'))],
  ['keys that no other object has', listOf((i) => nested((depth) => `k${i}x${depth}`))],
] as const)
  test(`parsed, a text of ${what} takes at most twice its weight`, () => {
    const json = Buffer.from(text);
    collect();
    const before = process.memoryUsage().heapUsed;
    const parsed: unknown = JSON.parse(text);
    collect();
    const times = (process.memoryUsage().heapUsed - before) / weighJson(json);
    assert.ok(Array.isArray(parsed) && times < 2, `${times} times`);
  });
