import assert from 'node:assert/strict';
import { test } from 'node:test';
import { createRestartingCluster } from '../../../test/node-only/fake-cluster/index.ts';

test('no pod is detached while its ReplicaSet is about to delete one', async () => {
  const fake = createRestartingCluster(4, 'good 1', 'Deployment');
  fake.workload = { ...fake.workload, surge: 1, unavailable: 0 };
  fake.reconcile();
  await fake.runs(10);
  // Edit the ConfigMap, which starts a rollout.
  fake.text = 'good 2';
  fake.reconcile();
  fake.now += 3_000;
  // Scale down from 4 to 3. The ReplicaSet has its new size, but has not deleted a pod yet.
  fake.workload = { ...fake.workload, wanted: 3 };
  fake.templates = fake.templates.map((set) => ({ ...set, size: 3, desired: 3 }));

  fake.reconcile();
  assert.equal(fake.progress?.waves.length, 1);
  assert.equal(fake.pods.filter(({ isDetached }) => isDetached).length, 0);

  // Within two seconds the extra pod is gone, and the canary gets the edit.
  await fake.runs(2);
  assert.equal(fake.with('good 2'), 1);
});
