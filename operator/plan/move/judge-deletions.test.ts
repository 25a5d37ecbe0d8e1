/**
 * A new template without config is left to its controller. But the controller's first delete waits
 * for a pod that is already away.
 */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  aRestartingCluster,
  type FakeCluster,
} from '../../../test/node-only/fake-cluster/index.ts';

/** We have just taken a pod for the last wave of an edit, when a new image arrives. */
async function interruptWave(): Promise<FakeCluster> {
  const fake = await aRestartingCluster(3, 'good 1', 'StatefulSet', { timeoutMs: 300_000 });
  fake.text = 'good 2';
  assert.ok(await fake.runs(200, () => fake.with('good 2') === 2 && fake.ready.length === 3));
  fake.app.startsInMs = 20_000;
  while (fake.ready.length === 3) {
    fake.now += 1_000;
    fake.reconcile();
  }
  fake.release('v2');
  return fake;
}

/** The answer for a Ready pod, while the controller does nothing. */
function judgeAfter(fake: FakeCluster, seconds: number) {
  fake.now += seconds * 1_000;
  fake.reconcile();
  return fake.reconcile().deletions.get(fake.ready[0]?.name ?? '');
}

test('a controller takes no second pod until the pod that we took is Ready again', async () => {
  const fake = await interruptWave();
  assert.equal(judgeAfter(fake, 3), 'refused', 'the pod is missing');
  await fake.runs(10);
  assert.equal(judgeAfter(fake, 0), 'refused', 'the pod is starting');
  assert.ok(await fake.runs(15, () => fake.ready.length === 3));
  assert.equal(judgeAfter(fake, 0), 'allowed');
});

test('a pod that never becomes Ready holds the controller for one minute', async () => {
  const fake = await interruptWave();
  const endsAt = fake.now + 60_000;
  fake.app.startsInMs = Infinity;
  await fake.runs(59);
  assert.equal(judgeAfter(fake, 0), 'refused');
  assert.equal(fake.last?.wakeAt, endsAt);
  assert.equal(judgeAfter(fake, 1), 'allowed');
});

const FAULTS: Record<string, (fake: FakeCluster) => unknown> = {
  crashes: ({ app }) => (app.newPodsExit = true),
  'finds no node': ({ cluster }) => (cluster.node = false),
  'exceeds the quota': ({ cluster }) => (cluster.quota = true),
};
for (const [fault, inject] of Object.entries(FAULTS))
  test(`a pod that ${fault} does not hold the controller`, async () => {
    const fake = await interruptWave();
    inject(fake);
    await fake.runs(4);
    assert.equal(judgeAfter(fake, 0), 'allowed');
  });

test('a rolling update that is under way is left to its controller', async () => {
  const fake = await aRestartingCluster(3, 'good 1', 'StatefulSet');
  fake.app.startsInMs = 5_000;
  fake.release('v2');
  const countUpdated = () => fake.pods.filter((pod) => pod.templateHash === 'v2').length;
  assert.ok(await fake.runs(30, () => countUpdated() === 2));
  assert.equal(fake.ready.length, 2);
  assert.equal(judgeAfter(fake, 0), 'allowed');
});
