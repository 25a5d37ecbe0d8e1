/**
 * Tests the stable copies `<source>-stable`, which hold the last stable config for new sidecars to
 * start from. `owner('a')` is the policy a. `owner('b', 'web')` is the policy b, which shares the
 * source web with an older policy.
 */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { KubeError } from '../kube/errors.ts';
import { digestOf, type RevisionContent, revisionOf, type SourceKind } from './content.ts';
import { createStables } from './stable.ts';
import { aStore, at, contentOf, key, keys } from './testing/a-store.ts';
import { owner, versionsOf, web } from './testing/stable-objects.ts';

const tls = { kind: 'Secret' as const, name: 'tls', keys: null, optional: false };

function webAndTls(text: string, secret = text): RevisionContent {
  const aSource = (kind: SourceKind, name: string, value: string) => {
    const files = [{ key: 'k', bytes: Buffer.from(value) }];
    return { kind, name, digest: digestOf(files, key), files };
  };
  return revisionOf([aSource('ConfigMap', 'web', text), aSource('Secret', 'tls', secret)]);
}

test('two policies with one source have separate stable copies, and the newer one writes both once the older is gone', async () => {
  const store = aStore();
  const { isStableWritten, loadStable, writeStable } = createStables(
    store,
    keys,
    versionsOf(store),
  );
  const dataOf = (name: string) => (store.objects.get(at(name)) as { data: unknown }).data;
  const second = owner('b', 'web');
  assert.equal(await writeStable(owner('a'), contentOf('good')), null);
  assert.equal(await writeStable(second, contentOf('other')), null);
  assert.deepEqual(
    [dataOf('web-stable'), dataOf('web-for-b-stable')],
    [{ 'app.conf': 'good' }, { 'app.conf': 'other' }],
  );
  assert.ok(isStableWritten(second, contentOf('other')));
  assert.equal((await loadStable(second, [web]))?.content.name, contentOf('other').name);

  assert.ok(!isStableWritten(owner('b'), contentOf('other')));
  assert.equal(await writeStable(owner('b'), contentOf('next')), null);
  assert.deepEqual(
    [dataOf('web-stable'), dataOf('web-for-b-stable')],
    [{ 'app.conf': 'next' }, { 'app.conf': 'next' }],
  );
});

test('a shared source does not block the stable copies of other sources', async () => {
  const store = aStore();
  const { writeStable } = createStables(store, keys, versionsOf(store));
  assert.equal(await writeStable(owner('a'), contentOf('good')), null);
  assert.equal(await writeStable(owner('b', 'web'), webAndTls('mine')), null);
  assert.ok(store.objects.has(at('tls-stable', 'secrets')));
});

test('a user object with the name of a stable copy is never overwritten', async () => {
  const store = aStore();
  store.put(at('web-stable'), { metadata: { name: 'web-stable' }, data: {} });
  assert.match(
    String(
      (
        await createStables(store, keys, versionsOf(store)).writeStable(
          owner('a'),
          contentOf('good'),
        )
      )?.message,
    ),
    /is not ours/,
  );
});

for (const [verb, status, reason] of [
  ['create', 403, 'Forbidden'],
  ['replace', 422, 'Invalid'],
  ['get', 403, 'Forbidden'],
] as const) {
  test(`a refusal to ${verb} a stable copy is returned with the message from the API server`, async () => {
    const store = aStore();
    if (verb === 'replace')
      await createStables(store, keys, versionsOf(store)).writeStable(
        owner('a'),
        contentOf('good'),
      );
    const { writeStable } = createStables(
      { ...store, [verb]: throws(status, reason) },
      keys,
      versionsOf(store),
    );
    assert.equal(
      (await writeStable(owner('a'), contentOf('next')))?.message,
      `ConfigMap web-stable could not be written: ${status} ${reason}`,
    );
  });
}

for (const [status, reason, why] of [
  [null, 'ECONNREFUSED', 'nobody answered'],
  [429, 'TooManyRequests', 'the API server is throttling'],
  [409, 'Conflict', 'another write conflicts'],
] as const) {
  test(`writing a stable copy throws for a retry if ${why}`, async () => {
    const store = aStore();
    const { writeStable } = createStables(
      { ...store, create: throws(status, reason) },
      keys,
      versionsOf(store),
    );
    await assert.rejects(writeStable(owner('a'), contentOf('good')), { reason });
  });
}

test('a stable copy is read once per resource version', async () => {
  const store = aStore();
  let reads = 0;
  const counted = { ...store, get: <T>(path: string) => (reads++, store.get<T>(path)) };
  const { writeStable, loadStable } = createStables(counted, keys, versionsOf(store));
  assert.equal(await loadStable(owner('a'), [web]), null);
  assert.equal(reads, 0, 'there is nothing to read');
  await writeStable(owner('a'), contentOf('good'));
  reads = 0;
  const loaded = await loadStable(owner('a'), [web]);
  assert.deepEqual(
    [loaded?.content.name, loaded?.content.content],
    [contentOf('good').name, contentOf('good').content],
  );
  await loadStable(owner('a'), [web]);
  assert.equal(reads, 1);
  await writeStable(owner('a'), contentOf('next'));
  assert.equal((await loadStable(owner('a'), [web]))?.content.name, contentOf('next').name);
});

test('a renamed policy adopts its stable copies if no policy has the old name', async () => {
  const store = aStore();
  const { writeStable, loadStable } = createStables(store, keys, versionsOf(store));
  await writeStable(owner('a'), contentOf('good'));
  assert.equal(await loadStable(owner('b'), [web]), null);
  assert.equal(
    (await loadStable({ ...owner('b'), isGone: (policy) => policy === 'a' }, [web]))?.content.name,
    contentOf('good').name,
  );
});

test('loadStable returns null if a required source has no stable copy, and treats an optional one as empty', async () => {
  const store = aStore();
  const { writeStable, loadStable } = createStables(store, keys, versionsOf(store));
  await writeStable(owner('a'), contentOf('good'));
  assert.equal(await loadStable(owner('a'), [web, tls]), null);
  const loaded = await loadStable(owner('a'), [web, { ...tls, optional: true }]);
  assert.equal(loaded?.content.content, contentOf('good').content);
  assert.equal(
    await loadStable(owner('a'), [{ ...tls, optional: true }]),
    null,
    'at least one copy must exist',
  );
});

test('forgetStable clears the read and write caches of a policy', async () => {
  const store = aStore();
  const { writeStable, loadStable, isStableWritten, forgetStable } = createStables(
    store,
    keys,
    versionsOf(store),
  );
  await writeStable(owner('a'), contentOf('good'));
  const loaded = await loadStable(owner('a'), [web]);
  assert.equal(await loadStable(owner('a'), [web]), loaded);
  forgetStable(`${owner('a').namespace}/a`);
  assert.notEqual(await loadStable(owner('a'), [web]), loaded);
  assert.equal(isStableWritten(owner('a'), contentOf('good')), false);
});

test('loadStable ignores objects of another policy or of a user', async () => {
  const store = aStore();
  const { writeStable, loadStable } = createStables(store, keys, versionsOf(store));
  await writeStable(owner('b'), contentOf('good'));
  assert.equal(await loadStable(owner('a'), [web]), null);
  store.put(at('web-stable'), { metadata: { name: 'web-stable' }, data: { 'app.conf': 'mine' } });
  assert.equal(await loadStable(owner('a'), [web]), null);
});

test('loadStable rejects copies that are half written or edited by hand', async () => {
  const store = aStore();
  const { writeStable, loadStable } = createStables(store, keys, versionsOf(store));
  await writeStable(owner('a'), webAndTls('one'));
  assert.equal((await loadStable(owner('a'), [web, tls]))?.content.name, webAndTls('one').name);
  const before = store.objects.get(at('web-stable')) ?? {};
  await writeStable(owner('a'), webAndTls('two'));
  const after = store.objects.get(at('web-stable'));
  store.put(at('web-stable'), before);
  assert.equal(await loadStable(owner('a'), [web, tls]), null, 'half written');
  store.put(at('web-stable'), { ...after, data: { k: 'by hand' } });
  assert.equal(await loadStable(owner('a'), [web, tls]), null, 'edited');
});

test('a hand-edited copy of a single source is not mistaken for a restore', async () => {
  const store = aStore();
  const { writeStable, loadStable } = createStables(store, keys, versionsOf(store));
  await writeStable(owner('a'), contentOf('good'));
  const written = store.objects.get(at('web-stable'));
  store.put(at('web-stable'), { ...written, data: { 'app.conf': 'by hand' } });
  assert.equal(await loadStable(owner('a'), [web]), null);
});

test('stable copies stay consistent when only one of two sources changes', async () => {
  const store = aStore();
  const { writeStable, loadStable } = createStables(store, keys, versionsOf(store));
  await writeStable(owner('a'), webAndTls('one'));
  await writeStable(owner('a'), webAndTls('one', 'two'));
  assert.equal(
    (await loadStable(owner('a'), [web, tls]))?.content.name,
    webAndTls('one', 'two').name,
  );
});

test('a restore with another digest key finds stable, and that the live content was refused', async () => {
  const store = aStore();
  const { sources } = contentOf('bad');
  await createStables(store, keys, versionsOf(store)).writeStable(owner('a'), contentOf('good'), {
    sources,
    hold: { kind: 'refused', specs: ['s1'] },
  });
  const found = await createStables(store, () => Buffer.alloc(32, 8), versionsOf(store)).loadStable(
    owner('a'),
    [web],
  );
  assert.deepEqual(
    [found?.content.content, found?.hasOtherKey, found?.hold],
    [contentOf('good').content, true, { kind: 'refused', specs: ['s1'] }],
  );
  assert.equal(found?.live.get('ConfigMap/web'), sources[0]?.digest);
});

for (const [live, hold, what] of [
  [webAndTls('bad', 'new'), { kind: 'refused', specs: [] }, "a ConfigMap's edit stays refused"],
  [webAndTls('good', 'new'), null, 'a refusal of the Secret alone is forgotten'],
] as const)
  test(`after a restore without the copies of Secrets, ${what}`, async () => {
    const store = aStore();
    const { writeStable, loadStable } = createStables(store, keys, versionsOf(store));
    const refused = { sources: live.sources, hold: { kind: 'refused', specs: [] } } as const;
    await writeStable(owner('a'), webAndTls('good', 'old'), refused);
    store.objects.delete(at('tls-stable').replace('configmaps', 'secrets'));
    const found = await loadStable(owner('a'), [web, tls], live.sources);
    assert.deepEqual([found?.content.name, found?.hold], [webAndTls('good', 'new').name, hold]);

    store.put(at('web-stable'), { ...store.objects.get(at('web-stable')), data: { k: 'by hand' } });
    assert.equal(await loadStable(owner('a'), [web, tls], live.sources), null);
  });

test('a relabelled stable copy of another policy is rejected', async () => {
  const store = aStore();
  const { loadStable, writeStable } = createStables(store, keys, versionsOf(store));
  await writeStable(owner('b'), contentOf('evil'));
  const { metadata, ...evil } = store.objects.get(at('web-stable')) as {
    metadata: { labels: object };
  };
  store.put(at('web-stable'), {
    ...evil,
    metadata: { ...metadata, labels: { ...metadata.labels, 'fleetreload.dev/policy': 'a' } },
  });
  assert.equal(await loadStable(owner('a'), [web]), null);
});

test('a stable copy no longer counts as written after it is overwritten or deleted', async () => {
  const store = aStore();
  const { isStableWritten, writeStable } = createStables(store, keys, versionsOf(store));
  const good = contentOf('good');
  assert.equal(isStableWritten(owner('a'), good), false);
  await writeStable(owner('a'), good);
  assert.equal(isStableWritten(owner('a'), good), true);
  store.put(at('web-stable'), { data: { 'app.conf': 'evil' }, metadata: { name: 'web-stable' } });
  assert.equal(isStableWritten(owner('a'), good), false);
  store.objects.delete(at('web-stable'));
  assert.equal(isStableWritten(owner('a'), good), false);
});

test('a failed write for one source does not block the others', async () => {
  const store = aStore();
  store.put(at('web-stable'), { metadata: { name: 'web-stable' }, data: {} });
  const problem = await createStables(store, keys, versionsOf(store)).writeStable(
    owner('a'),
    webAndTls('good'),
  );
  assert.equal(
    problem?.message,
    'ConfigMap web-stable is not ours, and pods may start on it: delete it',
  );
  assert.ok(store.objects.has(at('tls-stable', 'secrets')));
});

test('a missing source gets an empty stable copy, which reserves its name', async () => {
  const store = aStore();
  const { isStableWritten, loadStable, writeStable } = createStables(
    store,
    keys,
    versionsOf(store),
  );
  const absent = { kind: 'Secret' as const, name: 'tls', digest: null, files: [] };
  const revision = revisionOf([...contentOf('good').sources, absent]);
  assert.equal(await writeStable(owner('a'), revision), null);
  assert.ok(store.objects.has(at('tls-stable', 'secrets')));
  assert.ok(isStableWritten(owner('a'), revision));
  assert.equal(
    (await loadStable(owner('a'), [web, { ...tls, optional: true }]))?.content.name,
    revision.name,
  );
  assert.equal(await loadStable(owner('a'), [web, tls]), null, 'the source is now required');

  const empty = revisionOf([
    ...contentOf('good').sources,
    { ...absent, digest: digestOf([], key) },
  ]);
  await writeStable(owner('a'), empty);
  assert.equal((await loadStable(owner('a'), [web, tls]))?.content.name, empty.name);
});

function throws(status: number | null, reason: string): () => Promise<never> {
  return () => Promise.reject(new KubeError(`${status} ${reason}`, { status, reason }));
}
