import assert from 'node:assert/strict';
import { test } from 'node:test';
import { KubeError } from '../kube/errors.ts';
import { digestOf, type RevisionContent, revisionOf, type SourceKind } from './content.ts';
import { createStables } from './stable.ts';
import { aStore, at, contentOf, key } from './testing/a-store.ts';
import { owner, versionsOf, web } from './testing/stable-objects.ts';

const tls = { kind: 'Secret' as const, name: 'tls', keys: null, optional: false };

function bothOf(text: string, secret = text): RevisionContent {
  const of = (kind: SourceKind, name: string, said: string) => {
    const files = [{ key: 'k', bytes: Buffer.from(said) }];
    return { kind, name, digest: digestOf(files, key), files };
  };
  return revisionOf([of('ConfigMap', 'web', text), of('Secret', 'tls', secret)]);
}

test('of two policies with one source each has what its pods start on; when the older one is gone, the other one writes both', async () => {
  const store = aStore();
  const { isStableWritten, loadStable, writeStable } = createStables(store, key, versionsOf(store));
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

test('a source that another policy has too does not keep the others from being written', async () => {
  const store = aStore();
  const { writeStable } = createStables(store, key, versionsOf(store));
  assert.equal(await writeStable(owner('a'), contentOf('good')), null);
  assert.equal(await writeStable(owner('b', 'web'), bothOf('mine')), null);
  assert.ok(store.objects.has(at('tls-stable', 'secrets')));
});

test("a user's own object of that name is never rewritten", async () => {
  const store = aStore();
  store.put(at('web-stable'), { metadata: { name: 'web-stable' }, data: {} });
  assert.match(
    String(
      (
        await createStables(store, key, versionsOf(store)).writeStable(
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
  test(`what the API server refuses to ${verb} is said, with its words`, async () => {
    const store = aStore();
    if (verb === 'replace')
      await createStables(store, key, versionsOf(store)).writeStable(owner('a'), contentOf('good'));
    const { writeStable } = createStables(
      { ...store, [verb]: throws(status, reason) },
      key,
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
  [429, 'TooManyRequests', 'it was too much for now'],
  [409, 'Conflict', 'somebody wrote in between, which is no answer to what we asked'],
] as const) {
  test(`what pods start on is tried again where ${why}`, async () => {
    const store = aStore();
    const { writeStable } = createStables(
      { ...store, create: throws(status, reason) },
      key,
      versionsOf(store),
    );
    await assert.rejects(writeStable(owner('a'), contentOf('good')), { reason });
  });
}

test('what pods start on is read for a policy that knows no stable, once for each version', async () => {
  const store = aStore();
  let reads = 0;
  const counted = { ...store, get: <T>(path: string) => (reads++, store.get<T>(path)) };
  const { writeStable, loadStable } = createStables(counted, key, versionsOf(store));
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

test('a policy that has another name now takes up what pods started on, if no policy has the old name', async () => {
  const store = aStore();
  const { writeStable, loadStable } = createStables(store, key, versionsOf(store));
  await writeStable(owner('a'), contentOf('good'));
  assert.equal(await loadStable(owner('b'), [web]), null);
  assert.equal(
    (await loadStable({ ...owner('b'), isGone: (policy) => policy === 'a' }, [web]))?.content.name,
    contentOf('good').name,
  );
});

test('a required source that has none makes it none, an optional one is empty', async () => {
  const store = aStore();
  const { writeStable, loadStable } = createStables(store, key, versionsOf(store));
  await writeStable(owner('a'), contentOf('good'));
  assert.equal(await loadStable(owner('a'), [web, tls]), null);
  const loaded = await loadStable(owner('a'), [web, { ...tls, optional: true }]);
  assert.equal(loaded?.content.content, contentOf('good').content);
  assert.equal(
    await loadStable(owner('a'), [{ ...tls, optional: true }]),
    null,
    'nothing at all is no stable',
  );
});

test('of a policy that is gone, neither what it read nor what it wrote is remembered', async () => {
  const store = aStore();
  const { writeStable, loadStable, isStableWritten, forgetStable } = createStables(
    store,
    key,
    versionsOf(store),
  );
  await writeStable(owner('a'), contentOf('good'));
  const loaded = await loadStable(owner('a'), [web]);
  assert.equal(await loadStable(owner('a'), [web]), loaded);
  forgetStable(`${owner('a').namespace}/a`);
  assert.notEqual(await loadStable(owner('a'), [web]), loaded);
  assert.equal(isStableWritten(owner('a'), contentOf('good')), false);
});

test("another policy's, or a user's, is not this one's stable", async () => {
  const store = aStore();
  const { writeStable, loadStable } = createStables(store, key, versionsOf(store));
  await writeStable(owner('b'), contentOf('good'));
  assert.equal(await loadStable(owner('a'), [web]), null);
  store.put(at('web-stable'), { metadata: { name: 'web-stable' }, data: { 'app.conf': 'mine' } });
  assert.equal(await loadStable(owner('a'), [web]), null);
});

test('objects of two revisions, half written or edited by hand, are no stable', async () => {
  const store = aStore();
  const { writeStable, loadStable } = createStables(store, key, versionsOf(store));
  await writeStable(owner('a'), bothOf('one'));
  assert.equal((await loadStable(owner('a'), [web, tls]))?.content.name, bothOf('one').name);
  const before = store.objects.get(at('web-stable')) ?? {};
  await writeStable(owner('a'), bothOf('two'));
  const after = store.objects.get(at('web-stable'));
  store.put(at('web-stable'), before);
  assert.equal(await loadStable(owner('a'), [web, tls]), null, 'half written');
  store.put(at('web-stable'), { ...after, data: { k: 'by hand' } });
  assert.equal(await loadStable(owner('a'), [web, tls]), null, 'edited');
});

test('the edited object of an only source is not taken for a restore', async () => {
  const store = aStore();
  const { writeStable, loadStable } = createStables(store, key, versionsOf(store));
  await writeStable(owner('a'), contentOf('good'));
  const written = store.objects.get(at('web-stable'));
  store.put(at('web-stable'), { ...written, data: { 'app.conf': 'by hand' } });
  assert.equal(await loadStable(owner('a'), [web]), null);
});

test('where one source alone became another, both say that they are together', async () => {
  const store = aStore();
  const { writeStable, loadStable } = createStables(store, key, versionsOf(store));
  await writeStable(owner('a'), bothOf('one'));
  await writeStable(owner('a'), bothOf('one', 'two'));
  assert.equal((await loadStable(owner('a'), [web, tls]))?.content.name, bothOf('one', 'two').name);
});

test('a restore with another digest key finds stable, and that the live content was refused', async () => {
  const store = aStore();
  const { sources } = contentOf('bad');
  await createStables(store, key, versionsOf(store)).writeStable(owner('a'), contentOf('good'), {
    sources,
    hold: { kind: 'refused', specs: ['s1'] },
  });
  const found = await createStables(store, Buffer.alloc(32, 8), versionsOf(store)).loadStable(
    owner('a'),
    [web],
  );
  assert.deepEqual(
    [found?.content.content, found?.hasOtherKey, found?.hold],
    [contentOf('good').content, true, { kind: 'refused', specs: ['s1'] }],
  );
  assert.equal(found?.live.get('ConfigMap/web'), sources[0]?.digest);
});

test('what was written for another policy is no stable', async () => {
  const store = aStore();
  const { loadStable, writeStable } = createStables(store, key, versionsOf(store));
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

test('what pods start on is written again where somebody else wrote or deleted it, and looked at no more than that', async () => {
  const store = aStore();
  const { isStableWritten, writeStable } = createStables(store, key, versionsOf(store));
  const good = contentOf('good');
  assert.equal(isStableWritten(owner('a'), good), false);
  await writeStable(owner('a'), good);
  assert.equal(isStableWritten(owner('a'), good), true);
  store.put(at('web-stable'), { data: { 'app.conf': 'evil' }, metadata: { name: 'web-stable' } });
  assert.equal(isStableWritten(owner('a'), good), false);
  store.objects.delete(at('web-stable'));
  assert.equal(isStableWritten(owner('a'), good), false);
});

test('what cannot be written for one source keeps no other from being written', async () => {
  const store = aStore();
  store.put(at('web-stable'), { metadata: { name: 'web-stable' }, data: {} });
  const problem = await createStables(store, key, versionsOf(store)).writeStable(
    owner('a'),
    bothOf('good'),
  );
  assert.equal(
    problem?.message,
    'ConfigMap web-stable is not ours, and pods may start on it: delete it',
  );
  assert.ok(store.objects.has(at('tls-stable', 'secrets')));
});

test('in place of a source that is not there an empty object is kept, so that nobody else says what pods start on', async () => {
  const store = aStore();
  const { isStableWritten, loadStable, writeStable } = createStables(store, key, versionsOf(store));
  const absent = { kind: 'Secret' as const, name: 'tls', digest: null, files: [] };
  const revision = revisionOf([...contentOf('good').sources, absent]);
  assert.equal(await writeStable(owner('a'), revision), null);
  assert.ok(store.objects.has(at('tls-stable', 'secrets')));
  assert.ok(isStableWritten(owner('a'), revision));
  assert.equal(
    (await loadStable(owner('a'), [web, { ...tls, optional: true }]))?.content.name,
    revision.name,
  );
  assert.equal(await loadStable(owner('a'), [web, tls]), null, 'it is required by now');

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
