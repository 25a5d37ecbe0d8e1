/**
 * A pod can refer to a source by its own name (`isLive`), by an immutable copy `<source>-<digest>`
 * (`pinsOf`), or by a stable copy such as `<source>-stable` (`hasStable`). `indexReferences` looks
 * these up without scanning all references for each source.
 */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  indexReferences,
  isPinOf,
  isStableOf,
  pinnedName,
  stableName,
  stableNameFor,
} from './revisions.ts';

/** Source names that resemble the names of copies, or that are truncated in them. */
const NAMES = [
  'web',
  'web-for',
  'web-for-proxy',
  'web-stable',
  'web-0123456789abcdef',
  'a'.repeat(253),
  `${'a'.repeat(199)}-b`,
];
const OBJECTS = NAMES.flatMap((name) => [
  name,
  pinnedName(name, 'f'.repeat(16)),
  pinnedName(name, null),
  stableName(name),
  stableNameFor(name, 'proxy'),
  stableNameFor(name, 'for-proxy'),
]);

test('the index gives the same results as comparing each reference', () => {
  for (const object of OBJECTS) {
    const { isLive, pinsOf, hasStable } = indexReferences([`ConfigMap/${object}`]);
    for (const name of NAMES) {
      const answers = (['ConfigMap', 'Secret'] as const).map((kind) =>
        [isLive, hasStable, pinsOf].map((lookUp) => lookUp({ kind, name })),
      );
      const expected = [
        object === name,
        isStableOf(name, object),
        isPinOf(name, object) ? [`ConfigMap/${object}`] : [],
      ];
      assert.deepEqual(answers, [expected, [false, false, []]], `source ${name}, object ${object}`);
    }
  }
});

test('the stable copy of a source is found among many references', () => {
  const { hasStable } = indexReferences(
    ['d', 'b', 'f', 'h'].map((name) => `ConfigMap/${stableNameFor(name, 'proxy')}`),
  );
  const found = ['a', 'b', 'c', 'd', 'e', 'f', 'g', 'h', 'i'].filter((name) =>
    hasStable({ kind: 'ConfigMap', name }),
  );
  assert.deepEqual(found, ['b', 'd', 'f', 'h']);
});

test('the references are not read again for each source', () => {
  let reads = 0;
  const references = new Proxy(
    Array.from({ length: 256 }, (_, i) => `ConfigMap/a${i}`),
    { get: (list, key) => (reads++, Reflect.get(list, key)) },
  );
  const { isLive, pinsOf, hasStable } = indexReferences(references);
  for (let i = 0; i < 64; i++)
    for (const lookUp of [isLive, pinsOf, hasStable]) lookUp({ kind: 'ConfigMap', name: `b${i}` });
  assert.ok(reads < 10 * 256, `${reads} reads`);
});
