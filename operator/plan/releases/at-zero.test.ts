/** An edit at zero replicas. The scenarios `releases/zero-*.txt` have the other stories. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { INITIAL_PROGRESS } from '../../../lib/model/progress.ts';
import { aRestartingFleet } from '../../../test/node-only/fleet/index.ts';
import { startWithoutLeader } from './without-leader.ts';

async function editAtZero() {
  const fleet = await aRestartingFleet(2);
  const scale = (wanted: number) => {
    fleet.workload = { ...fleet.workload, wanted };
    return fleet.runs(5);
  };
  await scale(0);
  fleet.text = 'good 2';
  await fleet.runs(10);
  const leaderlessStart = () =>
    startWithoutLeader(
      { progress: fleet.progress ?? INITIAL_PROGRESS, isLiveKeptOut: false, templates: ['a'] },
      'a',
    );
  return { fleet, scale, leaderlessStart };
}

test('without a leader, pods start on an edit that came at zero replicas', async () => {
  const { scale, leaderlessStart } = await editAtZero();
  assert.equal(leaderlessStart(), 'candidate');
  await scale(1);
  assert.equal(leaderlessStart(), 'candidate');
});

test('without a leader, pods start on such an edit in a later freeze, too', async () => {
  const { fleet, leaderlessStart } = await editAtZero();
  fleet.freeze = 'the namespace is frozen';
  await fleet.runs(2);
  assert.equal(leaderlessStart(), 'candidate');
});

test('an edit at zero replicas reaches pods that start after its window has closed', async () => {
  const { fleet, scale } = await editAtZero();
  fleet.window = { open: false, changesAt: fleet.now + 86_400_000 };
  await fleet.runs(2);
  await scale(3);
  assert.ok(await fleet.runs(300, () => fleet.progress?.outcome === 'Succeeded'));
});
