/** A tenant sees the digests of its own objects. They must say nothing about any other Secret. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { deriveDigestKeys, type SourceKind } from './content.ts';
import { sourceReader } from './read.ts';
import { createRevisions } from './revisions.ts';
import { kinds, sourcePath } from './source-kinds.ts';
import { createStables } from './stable.ts';
import { aStore, key, sourceOf } from './testing/a-store.ts';
import { owner, web } from './testing/stable-objects.ts';

const keys = deriveDigestKeys(key);

/** Reads the same password from the source `web`, and stores both of its copies. */
async function keepPassword(namespace: string, kind: SourceKind) {
  const store = aStore();
  const body = kinds[kind].bodyOf(sourceOf('winter2026').files);
  store.put(sourcePath(kind, namespace, 'web'), body);
  const reading = await sourceReader(store, () => '1', keys).read(`${namespace}/web`, [
    { ...web, kind },
  ]);
  assert.ok(reading.kind === 'present');
  const { revision } = reading;
  for (const source of revision.sources)
    await createRevisions(store, keys, () => null).store(namespace, source);
  await createStables(store, keys, () => null).writeStable(
    { ...owner('web'), namespace },
    revision,
  );
  const shown = JSON.stringify([revision.name, ...store.objects]);
  return { store, revision, digests: new Set(shown.match(/[0-9a-f]{16}/g)) };
}

test('a right guess in another namespace or kind shares no digest, revision or signature with the Secret', async () => {
  const { digests } = await keepPassword('shop', 'Secret');
  assert.equal(digests.size, 3);
  assert.deepEqual((await keepPassword('shop', 'Secret')).digests, digests);
  for (const guess of [
    await keepPassword('blog', 'Secret'),
    await keepPassword('shop', 'ConfigMap'),
  ])
    assert.deepEqual(guess.digests.intersection(digests), new Set());
});

test('copies that are restored into another namespace get the digests of that namespace', async () => {
  const backup = await keepPassword('shop', 'ConfigMap');
  const { revision } = await keepPassword('blog', 'ConfigMap');
  const store = aStore();
  for (const [path, object] of backup.store.objects)
    store.put(path.replace('/shop/', '/blog/'), object);
  const stable = await createStables(store, keys, () => '1').loadStable(
    { ...owner('web'), namespace: 'blog' },
    [web],
  );
  assert.deepEqual([stable?.hasOtherKey, stable?.content.name], [true, revision.name]);
  const pinned = await createRevisions(store, keys, () => null).loadPin('blog', {
    ...web,
    digest: backup.revision.sources[0]?.digest,
  });
  assert.equal(pinned?.digest, revision.sources[0]?.digest);
});
