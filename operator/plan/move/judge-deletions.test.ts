/**
 * A new template without config is left to its controller. But the controller's first delete waits
 * for a pod that is already away.
 */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { aRestartingFleet, type Fleet } from '../../../test/node-only/fleet/index.ts';

/** We have just taken a pod for the last wave of an edit, when a new image arrives. */
async function interruptWave(): Promise<Fleet> {
  const fleet = await aRestartingFleet(3, 'good 1', 'StatefulSet', { timeoutMs: 300_000 });
  fleet.text = 'good 2';
  assert.ok(await fleet.runs(200, () => fleet.with('good 2') === 2 && fleet.ready.length === 3));
  fleet.app.startsInMs = 20_000;
  while (fleet.ready.length === 3) {
    fleet.now += 1_000;
    fleet.reconcile();
  }
  fleet.release('v2');
  return fleet;
}

/** The answer for a Ready pod, while the controller does nothing. */
function judgeAfter(fleet: Fleet, seconds: number) {
  fleet.now += seconds * 1_000;
  fleet.reconcile();
  return fleet.reconcile().deletions.get(fleet.ready[0]?.name ?? '');
}

test('a controller takes no second pod until the pod that we took is Ready again', async () => {
  const fleet = await interruptWave();
  assert.equal(judgeAfter(fleet, 3), 'refused', 'the pod is missing');
  await fleet.runs(10);
  assert.equal(judgeAfter(fleet, 0), 'refused', 'the pod is starting');
  assert.ok(await fleet.runs(15, () => fleet.ready.length === 3));
  assert.equal(judgeAfter(fleet, 0), 'allowed');
});

test('a pod that never becomes Ready holds the controller for one minute', async () => {
  const fleet = await interruptWave();
  const endsAt = fleet.now + 60_000;
  fleet.app.startsInMs = Infinity;
  await fleet.runs(59);
  assert.equal(judgeAfter(fleet, 0), 'refused');
  assert.equal(fleet.last?.wakeAt, endsAt);
  assert.equal(judgeAfter(fleet, 1), 'allowed');
});

const FAULTS: Record<string, (fleet: Fleet) => unknown> = {
  crashes: ({ app }) => (app.newPodsExit = true),
  'finds no node': ({ cluster }) => (cluster.node = false),
  'exceeds the quota': ({ cluster }) => (cluster.quota = true),
};
for (const [fault, inject] of Object.entries(FAULTS))
  test(`a pod that ${fault} does not hold the controller`, async () => {
    const fleet = await interruptWave();
    inject(fleet);
    await fleet.runs(4);
    assert.equal(judgeAfter(fleet, 0), 'allowed');
  });

test('a rolling update that is under way is left to its controller', async () => {
  const fleet = await aRestartingFleet(3, 'good 1', 'StatefulSet');
  fleet.app.startsInMs = 5_000;
  fleet.release('v2');
  const countUpdated = () => fleet.pods.filter((pod) => pod.templateHash === 'v2').length;
  assert.ok(await fleet.runs(30, () => countUpdated() === 2));
  assert.equal(fleet.ready.length, 2);
  assert.equal(judgeAfter(fleet, 0), 'allowed');
});
