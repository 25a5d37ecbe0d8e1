import assert from 'node:assert/strict';
import { test } from 'node:test';
import { aCluster, aPolicy } from '../../../test/node-only/fake-cluster/index.ts';
import { viewOf } from '../steps/index.ts';
import { openBakeMs } from './waves.ts';

test('an open wave that was removed from the policy uses the bake time of the last wave', () => {
  const fake = aCluster(3);
  const { progress } = fake.reconcile();
  const open = { upTo: '30%', openedAt: 0, passedAt: null, pods: 1, approvedBy: null } as const;
  // The policy has no wave of 30%. Its waves (1, 50% and 100%) bake for 1, 2 and 3 seconds.
  const policy = aPolicy({
    waves: aPolicy().waves.map((wave, i) => ({ ...wave, bakeMs: (i + 1) * 1_000 })),
  });
  assert.equal(
    openBakeMs(viewOf({ ...fake.situation(), policy }, { ...progress, waves: [open] })),
    3_000,
  );
});
