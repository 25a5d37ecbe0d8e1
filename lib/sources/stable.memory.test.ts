/**
 * Checks how much memory stays in use after reading the stable copies `<source>-stable`.
 * `owner('a')` is the policy a. `loadStable` returns null if the copy is not that policy's own.
 */

import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { test } from 'node:test';
import { heldBytes } from '../../test/support/held-bytes.ts';
import { createStables } from './stable.ts';
import { aStore, contentOf, keys } from './testing/a-store.ts';
import { owner, versionsOf, web } from './testing/stable-objects.ts';

test('large foreign objects with the names of stable copies are not cached, and each policy reads only one', async () => {
  let reads = 0;
  const get = async () =>
    (reads++,
    {
      metadata: { name: 'a', resourceVersion: '1' },
      data: { a: randomBytes(500_000).toString('hex') },
    }) as never;
  const { loadStable } = createStables({ ...aStore(), get }, keys, () => '1');
  const before = heldBytes();
  for (let policy = 0; policy < 20; policy++) {
    const sources = Array.from({ length: 4 }, (_, i) => ({ ...web, name: `web-${policy}-${i}` }));
    assert.equal(await loadStable(owner(`p${policy}`), sources), null);
  }
  const keptMb = (heldBytes() - before) / 1e6;
  assert.ok(keptMb < 5, `${keptMb} MB are kept`);
  assert.equal(reads, 20);
});

test('a stable copy that forty policies read is not retained forty times', async () => {
  const store = aStore();
  const { loadStable, writeStable } = createStables(store, keys, versionsOf(store));
  await writeStable(owner('a'), contentOf('x'.repeat(1_000_000)));
  const before = heldBytes();
  for (let i = 0; i < 40; i++) assert.equal(await loadStable(owner(`other-${i}`), [web]), null);
  // A WeakRef keeps its object until the turn ends.
  await new Promise(setImmediate);
  const grownMb = (heldBytes() - before) / 1e6;
  assert.ok(grownMb < 10, `${grownMb} MB`);
  assert.notEqual(await loadStable(owner('a'), [web]), null);
});
