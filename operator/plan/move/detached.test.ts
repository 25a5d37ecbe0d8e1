/**
 * Tests when a detached pod is deleted, and when it returns to its ReplicaSet.
 *
 * The fleet is a simulated workload (test/node-only/fleet). Setting `fleet.text` edits its
 * ConfigMap, and `fleet.with(text)` counts the pods on that content. `fleet.runs(n, isDone)`
 * simulates up to n seconds, and returns whether `isDone` became true.
 */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { aRestartingFleet } from '../../../test/node-only/fleet/index.ts';

// `size` is the ReplicaSet's `spec.replicas` at the time when the successor is Ready.
for (const [size, deleted, why] of [
  [1, 1, 'goes when its successor is Ready'],
  [0, 0, 'stays if the ReplicaSet is about to delete that successor'],
] as const)
  test(`a detached pod ${why}`, async () => {
    const fleet = await aRestartingFleet(1, 'good 1', 'Deployment');
    fleet.text = 'good 2';
    assert.ok(await fleet.runs(60, () => fleet.serving.length === 2));
    fleet.templates = fleet.templates.map((set) => ({ ...set, size }));
    fleet.reconcile();
    assert.equal(fleet.last?.restarts?.deleteDetached.length, deleted);
  });

test("a detached pod returns if a quota also stops the controller's own rolling update", async () => {
  const fleet = await aRestartingFleet(2, 'good 1', 'Deployment');
  const countDetached = () => fleet.pods.filter(({ isDetached }) => isDetached).length;
  fleet.cluster.quota = true;
  fleet.isLeaving = true;
  assert.ok(await fleet.runs(60, () => countDetached() === 1));
  fleet.release('v2');
  await fleet.runs(20);
  assert.deepEqual([countDetached(), fleet.serving.length], [0, 2]);
});

for (const [replicas, unavailable] of [
  [2, 0],
  [1, 1],
] as const)
  test(`one of ${replicas} pods returns from a full quota, and is replaced when there is room`, async () => {
    const fleet = await aRestartingFleet(replicas, 'good 1', 'Deployment');
    const hasDetached = () => fleet.pods.some(({ isDetached }) => isDetached);
    fleet.isGenerated = true;
    fleet.workload = { ...fleet.workload, unavailable };
    fleet.cluster.maxPods = replicas;
    fleet.text = 'good 2';
    assert.ok(await fleet.runs(10, hasDetached));
    assert.ok(await fleet.runs(70, () => !hasDetached()));
    assert.equal(fleet.serving.length, replicas);
    assert.match(fleet.message, /no room for an extra pod.*exceeded quota/);
    fleet.cluster.maxPods = Infinity;
    assert.ok(await fleet.runs(300, () => fleet.with('good 2') === replicas));
  });
