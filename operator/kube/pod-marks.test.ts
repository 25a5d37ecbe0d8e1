import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate } from 'node:timers/promises';
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { openCache, openOnce } from './cache.ts';
import { boundLabels, boundReferences, boundVariables } from './pod-marks.ts';
import { type Pod, type RawPod, stripPod } from './pods.ts';
import { stripWorkload } from './workloads.ts';

const many = <T>(count: number, make: (i: number) => T): T[] => Array.from({ length: count }, (_, i) => make(i));

/** Everything that people write of a pod is long, and there is much of it. `i`: no two are alike. */
function aLargePod(i: number, long: string, count: number): RawPod {
  const annotations = { 'fleetreload.dev/place': `${long}${i}`, 'fleetreload.dev/left-out': `${long}${i}`, more: `${long}${i}` };
  const env = many(count, (n) => ({ valueFrom: { configMapKeyRef: { name: `${i}-${n}`, key: `${long.slice(0, 1_000)}${n}` } } }));
  return {
    metadata: {
      name: `web-${i}`,
      namespace: 'shop',
      uid: `${i}`,
      resourceVersion: '1',
      labels: {
        app: 'web',
        ...Object.fromEntries(many(count, (n) => [`${long.slice(0, 1_000)}${i}-${n}`, `${n}`])),
        'pod-template-hash': 'abc',
      },
      annotations,
      ownerReferences: [{ controller: true, apiVersion: 'apps/v1', kind: 'ReplicaSet', name: `${long}${i}-abc` }],
    },
    spec: {
      initContainers: [{ name: 'fleet-reload' }],
      containers: many(count, (n) => ({
        name: `app-${n}`,
        env: n === 0 ? [...env, { valueFrom: { secretKeyRef: { name: long, key: 'a' } } }] : [],
      })),
    },
  };
}

test('of the largest pod 30 KB are kept', () => {
  const pod = stripPod(aLargePod(1, 'x'.repeat(250_000), 300));
  const kept = JSON.stringify(pod).length;
  assert.ok(kept < 30_000, `${kept} characters`);
  assert.equal(pod.labels['app'], 'web', 'selectors find it all the same');
  assert.equal(pod.owner, null);
});

test('an ordinary pod is kept as it is', () => {
  const labels = { 'app.kubernetes.io/name': 'web' };
  assert.equal(boundLabels(labels), labels);
  const references = ['ConfigMap/web', 'Secret/login'];
  assert.equal(boundReferences(references), references);
  assert.equal(boundVariables(references), references);
});

test('a pod that is pinned to 64 sources with long names is known by all of them', () => {
  const references = many(64, (i) => `ConfigMap/${'x'.repeat(95)}${i}-0123456789abcdef`);
  assert.equal(boundReferences(references), references);
});

test('a pod with more references than are kept still has a Secret, so that nobody quotes it', () => {
  const references = [...many(1_000, (i) => `ConfigMap/config-${i}`), 'Secret/login'];
  assert.ok(boundReferences(references).includes('Secret/login'));
});

test('a pod with more variables than are kept takes all keys of their objects', () => {
  assert.deepEqual(boundVariables(many(1_000, (i) => `ConfigMap/web/KEY_${i}`)), ['ConfigMap/web/*']);
});

const LONG = 'x'.repeat(20_000);

test('ten thousand large pods that are made and deleted leave nothing behind', async () => {
  const once = openOnce();
  const cache = openCache<RawPod, Pod>(
    (raw, before) => once(stripPod(raw, before), 'labels', 'owner', 'refersTo', 'startsOn', 'optional', 'variables', 'leftOut'),
    () => {},
  );
  const churn = (from: number, to: number) => {
    for (let i = from; i < to; i++) {
      const pod = aLargePod(i, LONG, 10);
      cache.put(pod);
      cache.drop(pod);
    }
  };
  // Other test files share this process, so only growth counts.
  const start = await heap();
  churn(0, 2_000);
  const before = await heap();
  churn(2_000, 10_000);
  const grown = (await heap()) - before;
  assert.ok(grown < 2, `${grown.toFixed(1)} MB more`);
  assert.ok(before - start < 50, `the first 2,000 left ${(before - start).toFixed(1)} MB`);
});

const aText = (i: number) => JSON.parse(JSON.stringify(`${i}€${'x'.repeat(250_000)}`)) as string;
const META = { name: 'web', namespace: 'shop', uid: '1', resourceVersion: '1' };

for (const [what, keep] of [
  ['annotations', (i) => stripPod(aLargePod(i, aText(i), 1))],
  ['why no node takes a pod', (i) => stripPod({ metadata: META, status: { conditions: [aCondition('PodScheduled', 'False', i)] } })],
  [
    'why a Deployment makes no pod',
    (i) => stripWorkload('Deployment', { metadata: META, status: { conditions: [aCondition('ReplicaFailure', 'True', i)] } }),
  ],
] satisfies readonly (readonly [string, (i: number) => object])[])
  test(`a text that is cut does not keep the whole text in memory: ${what}`, async () => {
    const before = await heap();
    const kept = many<object>(100, keep);
    const grown = (await heap()) - before;
    assert.ok(grown < 10, `${kept.length} texts of half a megabyte take ${grown.toFixed(1)} MB`);
  });

function aCondition(type: string, status: string, i: number) {
  return { type, status, message: aText(i) };
}

/** In MB. */
async function heap(): Promise<number> {
  setFlagsFromString('--expose-gc');
  // What a WeakRef gave out stays until the turn ends.
  await setImmediate();
  (runInNewContext('gc') as () => void)();
  return process.memoryUsage().heapUsed / 1e6;
}
