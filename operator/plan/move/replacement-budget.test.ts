import assert from 'node:assert/strict';
import { test } from 'node:test';
import { createRestartingFleet } from '../../../test/node-only/fleet/index.ts';

test('no pod is detached while its ReplicaSet is about to delete one', async () => {
  const fleet = createRestartingFleet(4, 'good 1', 'Deployment');
  fleet.workload = { ...fleet.workload, surge: 1, unavailable: 0 };
  fleet.reconcile();
  await fleet.runs(10);
  // Edit the ConfigMap, which starts a rollout.
  fleet.text = 'good 2';
  fleet.reconcile();
  fleet.now += 3_000;
  // Scale down from 4 to 3. The ReplicaSet has its new size, but has not deleted a pod yet.
  fleet.workload = { ...fleet.workload, wanted: 3 };
  fleet.templates = fleet.templates.map((set) => ({ ...set, size: 3, desired: 3 }));

  fleet.reconcile();
  assert.equal(fleet.progress?.waves.length, 1);
  assert.equal(fleet.pods.filter(({ isDetached }) => isDetached).length, 0);

  // Within two seconds the extra pod is gone, and the canary gets the edit.
  await fleet.runs(2);
  assert.equal(fleet.with('good 2'), 1);
});
