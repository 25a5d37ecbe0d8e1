/** An edit at zero replicas. The scenarios `releases/zero-*.txt` have the other stories. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { INITIAL_PROGRESS } from '../../../lib/model/progress.ts';
import { aRestartingCluster } from '../../../test/node-only/fake-cluster/index.ts';
import { chooseStart } from '../sources/index.ts';

async function editAtZero() {
  const fake = await aRestartingCluster(2);
  const scale = (wanted: number) => {
    fake.workload = { ...fake.workload, wanted };
    return fake.runs(5);
  };
  await scale(0);
  fake.text = 'good 2';
  await fake.runs(10);
  const leaderlessStart = () =>
    chooseStart(
      { progress: fake.progress ?? INITIAL_PROGRESS, isLiveKeptOut: false, templates: ['a'] },
      'a',
      'pinned',
    );
  return { fake, scale, leaderlessStart };
}

test('without a leader, pods start on an edit that came at zero replicas', async () => {
  const { scale, leaderlessStart } = await editAtZero();
  assert.equal(leaderlessStart(), 'candidate');
  await scale(1);
  assert.equal(leaderlessStart(), 'candidate');
});

test('without a leader, pods start on such an edit in a later freeze, too', async () => {
  const { fake, leaderlessStart } = await editAtZero();
  fake.freeze = 'the namespace is frozen';
  await fake.runs(2);
  assert.equal(leaderlessStart(), 'candidate');
});

test('an edit at zero replicas reaches pods that start after its window has closed', async () => {
  const { fake, scale } = await editAtZero();
  fake.window = { open: false, changesAt: fake.now + 86_400_000 };
  await fake.runs(2);
  await scale(3);
  assert.ok(await fake.runs(300, () => fake.progress?.outcome === 'Succeeded'));
});
