/**
 * Tests reading the sources of a policy. `web` is a required ConfigMap, and `extra` an optional
 * one. `edit` writes a ConfigMap, `read` reads sources for the policy shop/web, and `readBy` for a
 * named policy. `reads()` counts the requests to the API server.
 */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { KubeError } from '../kube/errors.ts';
import { type Reading, sourceReader } from './read.ts';
import { extra, start, web } from './testing/a-reader.ts';
import { aStore, at, keys } from './testing/a-store.ts';

const nameOrMessage = (reading: Reading) =>
  reading.kind === 'present' ? reading.revision.name : reading.message;

const revisionIn = (reading: Reading) =>
  reading.kind === 'present' ? reading.revision : assert.fail(reading.message);

test('an unchanged source is neither read nor hashed again', async () => {
  const { edit, read, reads } = start();
  edit('web', { a: '1' });
  const first = await read(web, extra);
  assert.equal(revisionIn(await read(web, extra)), revisionIn(first));
  assert.equal(reads(), 1);
  edit('web', { a: '2' });
  assert.notEqual(nameOrMessage(await read(web, extra)), nameOrMessage(first));
  edit('web', { a: '1' });
  assert.equal(nameOrMessage(await read(web, extra)), nameOrMessage(first));
});

test('a fresh read sees an edit that the watch has not delivered yet', async () => {
  const { edit, kube, read, reader } = start();
  edit('web', { a: '1' });
  const first = await read(web);
  const { get } = kube;
  kube.get = async <T>() =>
    ({ metadata: { name: 'web', namespace: 'shop', resourceVersion: '7' }, data: { a: '2' } }) as T;
  assert.equal(revisionIn(await read(web)), revisionIn(first));
  assert.notEqual(
    nameOrMessage(await reader.read('shop/web', [web], { isFresh: true })),
    nameOrMessage(first),
  );
  kube.get = get;
});

test('a fresh reading finds a source that the watch does not know yet, with its change, and the next reading keeps it', async () => {
  const { kube, read, reader } = start();
  const metadata = {
    name: 'extra',
    namespace: 'shop',
    resourceVersion: '7',
    annotations: { 'fleetreload.dev/change': '4f1c' },
  };
  const without = await read(extra);
  kube.get = async <T>() => ({ metadata, data: { a: '2' } }) as T;
  const fresh = await reader.read('shop/web', [extra], { isFresh: true });
  assert.deepEqual(fresh.kind === 'present' && fresh.changes, ['4f1c']);
  assert.equal(nameOrMessage(await read(extra)), nameOrMessage(fresh));
  kube.get = async () => null;
  assert.equal(nameOrMessage(await read(extra)), nameOrMessage(without));
});

test('another source, or other keys of the same one, make another revision', async () => {
  const { edit, read } = start();
  edit('web', { a: '1', b: '2' });
  const names = [await read(web, extra), await read(web), await read({ ...web, keys: ['a'] })].map(
    nameOrMessage,
  );
  edit('extra', { c: '3' });
  names.push(nameOrMessage(await read(web, extra)));
  assert.equal(new Set(names).size, 4);
});

test('a missing required source holds the policy until it exists', async () => {
  const { edit, read } = start();
  assert.equal(
    nameOrMessage(await read(web)),
    'ConfigMap web does not exist: the pods keep their config',
  );
  edit('web', { a: '1' });
  assert.equal((await read(web)).kind, 'present');
});

test('a failed read gives unknown and is not cached', async () => {
  const { edit, kube, read } = start();
  edit('web', { a: '1' });
  const { get } = kube;
  kube.get = () => Promise.reject(new KubeError('no answer', { status: null, reason: 'NoAnswer' }));
  assert.deepEqual(await read(web), { kind: 'unknown', message: 'no answer' });
  kube.get = get;
  assert.equal((await read(web)).kind, 'present');
});

test('a source of twenty policies is read once and shared in memory', async () => {
  const { edit, readBy, reads } = start();
  edit('web', { a: '1' });
  const readings = await Promise.all(Array.from({ length: 20 }, (_, i) => readBy(`web-${i}`, web)));
  assert.deepEqual([new Set(readings.map(revisionIn)).size, reads()], [1, 1]);
});

test('a source that no policy uses is evicted', async () => {
  const { edit, reader, readBy, reads } = start();
  edit('web', { a: '1' });
  edit('extra', { b: '2' });
  await readBy('a', web, extra);
  await readBy('b', web);
  await readBy('a', web);
  assert.equal(reads(), 2);
  await readBy('a', extra);
  assert.equal(reads(), 3, 'extra was evicted while unused');
  reader.forget('shop/b');
  await readBy('a', extra, web);
  assert.equal(reads(), 4, 'web was evicted while unused');
});

test('a source over the 64 MiB budget of its namespace is held until another is released', async () => {
  const { edit, reader, readBy } = start();
  const megabyte = 'x'.repeat(1024 * 1024);
  for (let i = 0; i <= 64; i++) {
    edit(`web-${i}`, { a: megabyte });
    const { kind } = await readBy(`${i}`, { ...web, name: `web-${i}` });
    assert.equal(kind, i < 64 ? 'present' : 'blocked');
  }
  assert.match(
    nameOrMessage(await readBy('64', { ...web, name: 'web-64' })),
    /^there is no room for ConfigMap web-64/,
  );
  reader.forget('shop/7');
  assert.equal((await readBy('64', { ...web, name: 'web-64' })).kind, 'present');
});

test('keys count against the budget even if their values are empty', async () => {
  const { edit, readBy } = start();
  const keys = Object.fromEntries(Array.from({ length: 5_000 }, (_, i) => [`${i}`, '']));
  const kinds: string[] = [];
  for (let i = 0; i < 27; i++) {
    edit(`web-${i}`, keys);
    kinds.push((await readBy(`${i}`, { ...web, name: `web-${i}` })).kind);
  }
  // A key counts as 512 bytes, so 26 sources of 5,000 keys fit into 64 MiB.
  assert.equal(kinds.indexOf('blocked'), 26);
});

test('a Secret with the mark of a renewing tool is listed as renewed, and a ConfigMap is not', async () => {
  const annotations = { 'cert-manager.io/certificate-name': 'web' };
  const readWith = (text: string) => {
    const object = { metadata: { resourceVersion: text, annotations }, data: { a: btoa(text) } };
    const reader = sourceReader({ get: async <T>() => object as T }, () => text, keys);
    return reader.read('shop/web', [web, { ...web, kind: 'Secret' }]);
  };
  const [first, second] = [await readWith('1'), await readWith('2')];
  assert.notEqual(nameOrMessage(first), nameOrMessage(second));
  assert.equal(revisionIn(first).sources.length, 2);
  assert.deepEqual(first.kind === 'present' && first.renewed, ['Secret/web']);
});

test('sources with too many keys together are refused before any key is digested', async () => {
  const store = aStore();
  const data = Object.fromEntries(Array.from({ length: 3_000 }, (_, i) => [`key-${i}`, '']));
  for (const name of ['web', 'extra'])
    store.objects.set(at(name), {
      metadata: { name, namespace: 'shop', resourceVersion: '1' },
      data,
    });
  // Computing any digest with this key would throw.
  const unusableKey = null as unknown as Buffer;
  const reading = await sourceReader(
    store,
    () => '1',
    () => unusableKey,
  ).read('shop/web', [web, extra]);
  assert.equal(
    nameOrMessage(reading),
    'the sources have 6000 keys together, and a revision is at most 5000',
  );
});
