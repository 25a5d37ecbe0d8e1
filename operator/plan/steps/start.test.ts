import assert from 'node:assert/strict';
import { test } from 'node:test';
import { aCluster, aPolicy } from '../../../test/node-only/fake-cluster/index.ts';
import { plan } from './plan.ts';

test('a recreated policy continues the rollout numbers of its existing Reloads', () => {
  const fake = aCluster(3);
  fake.reconcile();
  fake.source = { kind: 'present', revision: 'r2' };
  const after = plan({ ...fake.situation(), lastReload: 7 });
  assert.equal(fake.progress?.rollout, 0);
  assert.equal(after.progress.rollout, 8);
  assert.deepEqual(
    after.assignments.filter(({ revision }) => revision === 'r2').map(({ attempt }) => attempt),
    ['8.1'],
  );
});

test('an edit with an unknown time skips the quiet period', () => {
  const fake = aCluster(
    3,
    aPolicy({
      trigger: { quietMs: 2_000, maxWaitMs: 30_000, minIntervalMs: 0, renewalIntervalMs: 0 },
    }),
  );
  fake.reconcile();
  fake.source = { kind: 'present', revision: 'r2' };
  assert.equal(plan({ ...fake.situation(), edited: null }).progress.candidate, 'r2');
});

// Policies that share a source take turns with an edit. Here it is the turn of the policy api.
for (const [kind, pollMs] of [
  ['claimed', 3_000],
  ['begun', 30_000],
  ['refused', 30_000],
] as const)
  test(`an edit that another policy has ${kind} waits, and polls after ${pollMs} ms`, () => {
    const fake = aCluster(3);
    fake.reconcile();
    fake.now += 60_000;
    fake.source = { kind: 'present', revision: 'r2' };
    const { progress, wakeAt } = plan({ ...fake.situation(), turn: { kind, policy: 'api' } });
    assert.deepEqual([progress.candidate, wakeAt], [null, fake.now + pollMs]);
  });
