import assert from 'node:assert/strict';
import { test } from 'node:test';
import { createCache } from '../../../lib/kube/cache.ts';
import { type KubeObject, PODS } from '../../../lib/kube/client.ts';
import { type AnalysedKind, createAnalysisScope } from './analysis-scope.ts';

const aPod = (resourceVersion: string) => ({
  metadata: { namespace: 'shop', name: 'a', uid: 'u', resourceVersion },
});

/** The cache keeps of each pod whether it was analysed. The first list fails. */
function aScope() {
  const namespace = { isLabelled: false, lists: 0 };
  const complete = Promise.withResolvers<string>();
  const list = async () => {
    if (++namespace.lists === 1) throw new Error('the API server is away');
    return { metadata: {}, items: [aPod('1')] } as never;
  };
  const scope = createAnalysisScope({
    kube: { list },
    log: { warn: () => {} } as never,
    signal: new AbortController().signal,
    needsAnalysis: () => namespace.isLabelled,
    onComplete: complete.resolve,
  });
  const kind: AnalysedKind = { resource: PODS, stripAgain: (raw) => cache.stripAgain(raw) };
  const cache = createCache<KubeObject, boolean>(
    (raw) => scope.strip(kind, raw, Boolean),
    () => {},
  );
  return { namespace, scope, cache, completed: complete.promise };
}

test('a pod is analysed only after its namespace gets the label, also if a list fails', async () => {
  const { namespace, scope, cache, completed } = aScope();
  cache.put(aPod('1'));
  assert.deepEqual([cache.list('shop'), scope.isPending('shop')], [[false], false]);
  namespace.isLabelled = true;
  scope.update('shop');
  assert.ok(scope.isPending('shop'));
  await completed;
  assert.deepEqual([cache.list('shop'), scope.isPending('shop')], [[true], false]);
});

test('a pod whose watch is behind the list stays pending until its event', () => {
  const { namespace, scope, cache } = aScope();
  cache.put(aPod('1'));
  namespace.isLabelled = true;
  cache.stripAgain(aPod('2'));
  assert.ok(scope.isPending('shop'));
  cache.put(aPod('2'));
  assert.ok(!scope.isPending('shop'));
});
