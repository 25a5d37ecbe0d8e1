/** An app's output may contain a Secret. `mayQuote` decides whether it may be shown. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ReloadPolicy } from '../../crds/reload-policy.ts';
import { escaped, mayQuote, oneLine } from './one-line.ts';

const policy = (sources: object, revisions: object[] = []) =>
  ({ spec: { sources }, status: { revisions } }) as unknown as ReloadPolicy;
const web = { configMap: { name: 'web' } };

for (const [why, given, expected] of [
  ['its sources are ConfigMaps', policy([web]), true],
  ['a Secret is among its sources', policy([web, { secret: { name: 'db' } }]), false],
  [
    'a revision in use still has a Secret',
    policy([web], [{ name: 'r1', sources: [{ kind: 'Secret', name: 'db' }] }]),
    false,
  ],
] as const)
  test(`an app ${expected ? 'may' : 'may not'} be quoted where ${why}`, () =>
    assert.equal(mayQuote(given), expected));

test('U+FFFE and U+FFFF are kept out: SQS refuses a message that has them', () => {
  assert.equal(oneLine('a\ufffe\uffffb'), 'a b');
  assert.equal(escaped('a\uffff'), 'a\\u{ffff}');
});

test('a joiner stays inside a Persian word or an emoji, and nowhere else', () => {
  for (const word of ['می\u200cروم', '👩🏽\u200d💻']) assert.equal(oneLine(word), word);
  assert.equal(oneLine('ad\u200dmin می\u200c\u202eروم'), 'ad min می روم');
});
