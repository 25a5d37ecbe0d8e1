import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate } from 'node:timers/promises';
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { createCache, createInterner } from '../kube/cache.ts';
import { type Pod, type RawPod, stripPod } from './pods.ts';
import { aLargePod, many } from './testing/large-pod.ts';
import { stripWorkload } from './workloads.ts';

const LONG = 'x'.repeat(20_000);

test('ten thousand large pods that are made and deleted leave nothing behind', async () => {
  const intern = createInterner();
  const cache = createCache<RawPod, Pod>(
    (raw, before) =>
      intern(
        stripPod(raw, before),
        'labels',
        'owner',
        'refersTo',
        'startsOn',
        'optional',
        'variables',
        'leftOut',
      ),
    () => {},
  );
  const churn = (from: number, to: number) => {
    for (let i = from; i < to; i++) {
      const pod = aLargePod(i, LONG, 10);
      cache.put(pod);
      cache.drop(pod);
    }
  };
  const start = await heap();
  churn(0, 2_000);
  const before = await heap();
  churn(2_000, 10_000);
  const grown = (await heap()) - before;
  assert.ok(grown < 2, `${grown.toFixed(1)} MB more`);
  assert.ok(before - start < 50, `the first 2,000 left ${(before - start).toFixed(1)} MB`);
});

/**
 * A string of half a megabyte: the € makes V8 use two bytes per character. In V8, a slice of a
 * string can keep the whole string in memory, which is what these tests look for.
 */
const aText = (i: number) => JSON.parse(JSON.stringify(`${i}€${'x'.repeat(250_000)}`)) as string;
const META = { name: 'web', namespace: 'shop', uid: '1', resourceVersion: '1' };

for (const [what, keep] of [
  ['annotations', (i) => stripPod(aLargePod(i, aText(i), 1))],
  [
    'the PodScheduled message of a pod',
    (i) =>
      stripPod({
        metadata: META,
        status: { conditions: [aCondition('PodScheduled', 'False', i)] },
      }),
  ],
  [
    'the ReplicaFailure message of a Deployment',
    (i) =>
      stripWorkload('Deployment', {
        metadata: META,
        status: { conditions: [aCondition('ReplicaFailure', 'True', i)] },
      }),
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

/** The used heap in MB, after garbage collection. */
async function heap(): Promise<number> {
  setFlagsFromString('--expose-gc');
  // The target of a WeakRef stays alive until the current turn of the event loop ends.
  await setImmediate();
  (runInNewContext('gc') as () => void)();
  return process.memoryUsage().heapUsed / 1e6;
}
