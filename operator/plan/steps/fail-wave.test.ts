/** The progress says which gates have failed, so that nobody has to read its message. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { aRestartingFleet, type Fleet, measureGates } from '../../../test/node-only/fleet/index.ts';

const waves = [
  { upTo: 1, bakeMs: 60_000, approval: false, spread: null },
  { upTo: '100%', bakeMs: 60_000, approval: false, spread: null },
] as const;
const gates = [
  { kind: 'job', name: 'smoke' },
  { kind: 'job', name: 'orders' },
] as const;

for (const onFailure of ['Rollback', 'Pause'] as const)
  test(`the progress names each failed gate, with onFailure: ${onFailure}`, async () => {
    const fleet = await aRestartingFleet(3, 'good 1', 'Deployment', { waves, gates, onFailure });
    await failGates(fleet);
    assert.deepEqual(fleet.progress?.gateFailures, [
      { gate: 'smoke', message: 'its Job failed: ' },
      { gate: 'orders', message: 'its Job failed: ' },
    ]);
  });

test('the next rollout forgets the gates that failed', async () => {
  const fleet = await aRestartingFleet(3, 'good 1', 'Deployment', { waves, gates });
  await failGates(fleet);
  fleet.text = 'good 3';
  assert.ok(await fleet.runs(300, () => fleet.progress?.rollout === 2), fleet.message);
  assert.deepEqual(fleet.progress?.gateFailures, []);
});

async function failGates(fleet: Fleet): Promise<void> {
  fleet.text = 'good 2';
  assert.ok(await fleet.runs(300, () => fleet.last?.measure != null));
  measureGates(fleet, () => true);
  fleet.reconcile();
  await fleet.runs(60);
}
