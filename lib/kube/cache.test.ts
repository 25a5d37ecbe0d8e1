/**
 * Tests the cache behind a watch, and the interner, which saves memory by sharing equal field
 * values between objects.
 */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type Change, createCache, createInterner } from './cache.ts';

const object = (name: string, version: string, uid = `uid-of-${name}`) => ({
  metadata: { name, namespace: 'shop', uid, resourceVersion: version },
});

/** A cache that stores `uid@resourceVersion`. `changes` returns the changes since its last call. */
function start() {
  const changes: Change<string>[] = [];
  const cache = createCache(
    ({ metadata }: ReturnType<typeof object>) => `${metadata.uid}@${metadata.resourceVersion}`,
    (change) => changes.push(change),
  );
  return { cache, changes: () => changes.splice(0).map(({ kind, key }) => `${kind} ${key}`) };
}

test('an object is added, changed and removed under namespace/name', () => {
  const { cache, changes } = start();
  cache.put(object('a', '1'));
  cache.put(object('a', '2'));
  assert.equal(cache.get('shop/a'), 'uid-of-a@2');
  cache.drop(object('a', '3'));
  assert.deepEqual(
    [changes(), cache.list()],
    [['added shop/a', 'changed shop/a', 'removed shop/a'], []],
  );
});

test('listing an unchanged object emits no change', () => {
  const { cache, changes } = start();
  cache.put(object('a', '1'));
  changes();
  cache.put(object('a', '1'));
  cache.keepOnly(new Set(['shop/a']));
  assert.deepEqual(changes(), []);
});

test('the same name with another uid is removed, then added', () => {
  const { cache, changes } = start();
  cache.put(object('a', '1', 'first'));
  cache.put(object('a', '1', 'second'));
  assert.deepEqual(changes(), ['added shop/a', 'removed shop/a', 'added shop/a']);
});

test('a late delete of a replaced object does not remove its successor', () => {
  const { cache } = start();
  cache.put(object('a', '2', 'second'));
  cache.drop(object('a', '1', 'first'));
  assert.equal(cache.get('shop/a'), 'second@2');
});

test('objects that are missing from a list are removed', () => {
  const { cache, changes } = start();
  for (const name of ['a', 'b', 'c']) cache.put(object(name, '1'));
  changes();
  cache.keepOnly(new Set(['shop/b']));
  assert.deepEqual(
    [changes(), cache.list()],
    [['removed shop/a', 'removed shop/c'], ['uid-of-b@1']],
  );
});

test('listing a namespace excludes other namespaces, even with the same prefix', () => {
  const { cache } = start();
  const objectIn = (namespace: string, name: string) => ({
    metadata: { ...object(name, '1').metadata, namespace, uid: `${namespace}-${name}` },
  });
  for (const [namespace, name] of [
    ['shop', 'a'],
    ['shop-2', 'b'],
    ['shop', 'c'],
  ] as const)
    cache.put(objectIn(namespace, name));
  assert.deepEqual(cache.list('shop'), ['shop-a@1', 'shop-c@1']);
  cache.keepOnly(new Set(['shop-2/b']));
  assert.deepEqual([cache.list('shop'), cache.list()], [[], ['shop-2-b@1']]);
});

test('the strip function gets the previous value only for the same uid', () => {
  const versions = ({ metadata }: ReturnType<typeof object>, before: readonly string[] = []) => [
    ...before,
    metadata.resourceVersion,
  ];
  const cache = createCache<ReturnType<typeof object>, readonly string[]>(versions, () => {});
  cache.put(object('a', '1'));
  cache.put(object('a', '2'));
  assert.deepEqual(cache.get('shop/a'), ['1', '2']);
  cache.put(object('a', '3', 'another'));
  assert.deepEqual(cache.get('shop/a'), ['3']);
});

const labels = (app: string) => ({ labels: { app }, name: 'web' });

test('equal field values are shared between objects, and the objects stay distinct', () => {
  const intern = createInterner();
  const [a, b, c] = ['web', 'web', 'api'].map((app) => intern(labels(app), 'labels'));
  assert.equal(a?.labels, b?.labels);
  assert.deepEqual([a, c], [labels('web'), labels('api')]);
  assert.notEqual(a, b);
});

test('equal lists are shared, and a string is never confused with the list that it encodes', () => {
  const intern = createInterner();
  const list = intern({ of: ['a'] as readonly string[] }, 'of');
  assert.equal(intern({ of: ['a'] as readonly string[] }, 'of').of, list.of);
  assert.equal(intern({ of: '["a"]' }, 'of').of, '["a"]');
});

test('a field that is absent or null stays so', () => {
  const intern = createInterner();
  const pod: { node: string | null; owner?: string } = { node: null };
  assert.deepEqual(intern(pod, 'node'), { node: null });
  assert.equal('owner' in intern(pod, 'owner'), false);
});

test('the interner evicts unused values and keeps frequently used ones', () => {
  const intern = createInterner(2);
  const first = intern(labels('web'), 'labels').labels;
  for (const app of ['a', 'b', 'c']) {
    intern(labels(app), 'labels');
    assert.equal(intern(labels('web'), 'labels').labels, first);
  }
  for (const app of ['d', 'e', 'f', 'g']) intern(labels(app), 'labels');
  assert.notEqual(intern(labels('web'), 'labels').labels, first);
});

test('the list of a namespace is reused until an object changes', () => {
  const { cache } = start();
  cache.put(object('a', '1'));
  cache.put(object('b', '1'));
  const first = cache.list('shop');
  assert.equal(cache.list('shop'), first);
  cache.put(object('a', '2'));
  assert.deepEqual(cache.list('shop'), ['uid-of-a@2', 'uid-of-b@1']);
  cache.drop(object('a', '3'));
  assert.deepEqual(cache.list('shop'), ['uid-of-b@1']);
  assert.deepEqual(first, ['uid-of-a@1', 'uid-of-b@1']);
});
