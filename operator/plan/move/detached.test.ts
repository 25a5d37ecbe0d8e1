/**
 * Tests when a detached pod is deleted, and when it returns to its ReplicaSet.
 *
 * `fake` is a simulated workload (test/node-only/fake-cluster). Setting `fake.text` edits its
 * ConfigMap, and `fake.with(text)` counts the pods on that content. `fake.runs(n, isDone)`
 * simulates up to n seconds, and returns whether `isDone` became true.
 */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { aRestartingCluster } from '../../../test/node-only/fake-cluster/index.ts';

// `size` is the ReplicaSet's `spec.replicas` at the time when the successor is Ready.
for (const [size, deleted, why] of [
  [1, 1, 'goes when its successor is Ready'],
  [0, 0, 'stays if the ReplicaSet is about to delete that successor'],
] as const)
  test(`a detached pod ${why}`, async () => {
    const fake = await aRestartingCluster(1, 'good 1', 'Deployment');
    fake.text = 'good 2';
    assert.ok(await fake.runs(60, () => fake.serving.length === 2));
    fake.templates = fake.templates.map((set) => ({ ...set, size }));
    fake.reconcile();
    assert.equal(fake.last?.restarts?.deleteDetached.length, deleted);
  });

test("a detached pod returns if a quota also stops the controller's own rolling update", async () => {
  const fake = await aRestartingCluster(2, 'good 1', 'Deployment');
  const countDetached = () => fake.pods.filter(({ isDetached }) => isDetached).length;
  fake.cluster.quota = true;
  fake.isLeaving = true;
  assert.ok(await fake.runs(60, () => countDetached() === 1));
  fake.release('v2');
  await fake.runs(20);
  assert.deepEqual([countDetached(), fake.serving.length], [0, 2]);
});

for (const [replicas, unavailable] of [
  [2, 0],
  [1, 1],
] as const)
  test(`one of ${replicas} pods returns from a full quota, and is replaced when there is room`, async () => {
    const fake = await aRestartingCluster(replicas, 'good 1', 'Deployment');
    const hasDetached = () => fake.pods.some(({ isDetached }) => isDetached);
    fake.isGenerated = true;
    fake.workload = { ...fake.workload, unavailable };
    fake.cluster.maxPods = replicas;
    fake.text = 'good 2';
    assert.ok(await fake.runs(10, hasDetached));
    assert.ok(await fake.runs(70, () => !hasDetached()));
    assert.equal(fake.serving.length, replicas);
    assert.match(fake.message, /no room for an extra pod.*exceeded quota/);
    fake.cluster.maxPods = Infinity;
    assert.ok(await fake.runs(300, () => fake.with('good 2') === replicas));
  });
