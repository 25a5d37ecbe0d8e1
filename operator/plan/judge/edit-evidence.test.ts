import assert from 'node:assert/strict';
import { test } from 'node:test';
import { findEvidence } from '../../../lib/model/progress.ts';
import type { Policy } from '../../../lib/model/situation.ts';
import {
  aRestartingCluster,
  type FakeCluster,
  measureGates,
} from '../../../test/node-only/fake-cluster/index.ts';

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
  assert.equal(ofStable()?.isValid, true);
  // Preflight does not run for an edit that was stable before. Its start is left out here.
  fake.progress &&= { ...fake.progress, evidence: [] };
  await edit('good 2');
  assert.deepEqual(Object.keys(ofStable() ?? {}), ['revision']);
});

test('the record of stable outlasts any number of failed edits, and the list stays short', async () => {
  const { fake, edit, ofStable } = await create({ hasPreflightCommand: true });
  await edit('good 2');
  for (let i = 3; i < 12; i++) await edit(`bad ${i}`);
  assert.deepEqual([ofStable()?.isValid, fake.progress?.evidence.length], [true, 7]);
});

test('a revision on which a pod has started stays valid after a start on the next one', async () => {
  const { fake, edit } = await create();
  const first = fake.progress?.stable ?? null;
  await edit('good 2');
  assert.equal(fake.progress && findEvidence(fake.progress, first)?.isValid, true);
});

const REFUSAL = { kind: 'answers', name: 'refusal', failures: 1, isRejection: true } as const;

test('only a measured gate refusal accepts an edit', async () => {
  const { fake, edit, ofStable } = await create({ gates: [REFUSAL] });
  fake.check = () => measureGates(fake);
  await edit('good 2');
  assert.equal(ofStable()?.isAccepted, true);
  fake.check = () => promoteBake(fake);
  await edit('good 3');
  assert.deepEqual([fake.progress?.outcome, ofStable()?.isAccepted], ['Succeeded', undefined]);
});

for (const [how, onSecond, hasComplaint] of [
  ['a promotion keeps', promoteBake, true],
  ['a clean bake clears', measureGates, undefined],
] as const)
  test(`${how} the complaint of an earlier try`, async () => {
    const { fake, ofStable } = await create({ gates: [REFUSAL] });
    fake.text = 'good 2';
    await fake.runs(300, () => Boolean(fake.progress?.candidate));
    const revision = fake.progress?.candidate ?? '';
    fake.progress &&= { ...fake.progress, evidence: [{ revision, hasComplaint: true }] };
    fake.check = () => onSecond(fake);
    await fake.runs(300);
    assert.deepEqual([fake.progress?.stable, ofStable()?.hasComplaint], [revision, hasComplaint]);
  });

function promoteBake(fake: FakeCluster): void {
  if (fake.progress?.bakeStartedAt) fake.say({ promote: { by: 'ann', reason: null, wave: null } });
}
