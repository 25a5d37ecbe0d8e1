/** The progress says which gates have failed, so that nobody has to read its message. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  aRestartingCluster,
  type FakeCluster,
  measureGates,
} from '../../../test/node-only/fake-cluster/index.ts';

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
    const fake = await aRestartingCluster(3, 'good 1', 'Deployment', { waves, gates, onFailure });
    await failGates(fake);
    assert.deepEqual(fake.progress?.gateFailures, [
      { gate: 'smoke', message: 'its Job failed: ' },
      { gate: 'orders', message: 'its Job failed: ' },
    ]);
  });

test('the next rollout forgets the gates that failed', async () => {
  const fake = await aRestartingCluster(3, 'good 1', 'Deployment', { waves, gates });
  await failGates(fake);
  fake.text = 'good 3';
  assert.ok(await fake.runs(300, () => fake.progress?.rollout === 2), fake.message);
  assert.deepEqual(fake.progress?.gateFailures, []);
});

async function failGates(fake: FakeCluster): Promise<void> {
  fake.text = 'good 2';
  assert.ok(await fake.runs(300, () => fake.last?.measure != null));
  measureGates(fake, () => true);
  fake.reconcile();
  await fake.runs(60);
}
