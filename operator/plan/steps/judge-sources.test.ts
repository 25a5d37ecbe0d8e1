/** A Secret rolls out past an edit of the ConfigMap. The verdict is about that edit. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { aCluster, aRestartingCluster } from '../../../test/node-only/fake-cluster/index.ts';
import { chooseStart } from '../sources/index.ts';
import { plan } from './plan.ts';

for (const [hidesEdit, isWindowOpen, live] of [
  ['failed', true, 'refused'],
  ['untried', false, 'held'],
  ['untried', true, 'free'],
] as const)
  test(`an edit that is ${hidesEdit} behind a renewal is ${live} (open window: ${isWindowOpen})`, () => {
    const fake = aCluster(4);
    fake.source = { kind: 'present', revision: 'r1' };
    fake.reconcile();
    fake.now += 10_000;
    fake.window = { open: isWindowOpen, changesAt: fake.now + 1e7 };
    const source = { kind: 'present', revision: 'r2', isRenewal: true, hidesEdit } as const;
    const { progress } = plan({ ...fake.situation(), source });
    assert.deepEqual([progress.candidate, progress.edit?.verdict], ['r2', live]);
  });

for (const [freeze, start] of [
  [null, 'candidate'],
  ['audit', 'stable'],
] as const)
  test(`without a leader, a restart that brings a Secret past a refused edit gets ${start}`, async () => {
    const fake = await aRestartingCluster(4);
    fake.text = 'good 2';
    fake.release('v1#restarted');
    await fake.runs(4);
    fake.freeze = freeze;
    const situation = fake.situation();
    assert.ok(situation.source.kind === 'present');
    const source = { ...situation.source, hidesEdit: 'failed' } as const;
    const { progress } = plan({ ...situation, source });
    assert.equal(progress.edit?.verdict, 'refused');
    const known = { progress, isLiveKeptOut: true, templates: [] };
    assert.equal(chooseStart(known, progress.releases[0]?.template ?? null, 'pinned'), start);
    assert.equal(chooseStart(known, 'another', 'pinned'), 'stable');
  });
