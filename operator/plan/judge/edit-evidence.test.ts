import assert from 'node:assert/strict';
import { test } from 'node:test';
import { findEvidence } from '../../../lib/model/progress.ts';
import type { Policy } from '../../../lib/model/situation.ts';
import { aRestartingCluster } from '../../../test/node-only/fake-cluster/index.ts';

const WAVE = { bakeMs: 5_000, approval: false, spread: null };
const waves = [
  { ...WAVE, upTo: 1 },
  { ...WAVE, upTo: '100%' },
] as const;

async function create(policy: Partial<Policy> = {}) {
  const fake = await aRestartingCluster(2, 'good 1', 'Deployment', { waves, ...policy });
  const edit = async (text: string) => {
    fake.text = text;
    await fake.runs(300);
  };
  const ofStable = () => fake.progress && findEvidence(fake.progress, fake.progress.stable);
  return { fake, edit, ofStable };
}

test('an edit is checked only if the policy had the check when its rollout began', async () => {
  const { fake, edit, ofStable } = await create();
  await edit('good 2');
  fake.policy = { ...fake.policy, hasPreflightCommand: true };
  await fake.runs(10);
  assert.deepEqual(Object.keys(ofStable() ?? {}), ['revision']);
  await edit('good 3');
  assert.equal(ofStable()?.isChecked, true);
  // Preflight does not run for an edit that was stable before.
  await edit('good 2');
  assert.deepEqual(Object.keys(ofStable() ?? {}), ['revision']);
});

test('the record of stable outlasts any number of failed edits, and the list stays short', async () => {
  const { fake, edit, ofStable } = await create({ hasPreflightCommand: true });
  await edit('good 2');
  for (let i = 3; i < 12; i++) await edit(`bad ${i}`);
  assert.deepEqual([ofStable()?.isChecked, fake.progress?.evidence.length], [true, 7]);
});
