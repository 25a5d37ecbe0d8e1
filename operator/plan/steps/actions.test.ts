/**
 * Tests how the planner records the actions that people request, such as a pause or an approval.
 * `fake.say` requests an action, or withdraws it if the value is null.
 */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Actions } from '../../../lib/model/situation.ts';
import { aCluster, aPolicy, type FakeCluster } from '../../../test/node-only/fake-cluster/index.ts';

const NO_ACTIONS: Actions = { abort: null, pause: null, promote: null, approve: null };

/** A workload in rollout 1 of r2, after these actions were acknowledged. */
function workloadWithActions(actions: Partial<Actions>): FakeCluster {
  const fake = aCluster(
    3,
    aPolicy({ waves: aPolicy().waves.map((wave, i) => ({ ...wave, approval: i > 0 })) }),
  );
  fake.reconcile();
  fake.source = { kind: 'present', revision: 'r2' };
  fake.reconcile();
  fake.actions = { ...NO_ACTIONS, ...actions };
  assert.equal(fake.reconcile().progress.actions.length, 1);
  return fake;
}

/** Whether a pause reason counts as the one that is already recorded in the status. */
function isKnown(recorded: string, reason: string): boolean {
  const fake = workloadWithActions({ pause: { by: 'alice', reason: reason } });
  assert.ok(fake.progress);
  fake.progress = {
    ...fake.progress,
    actions: fake.progress.actions.map((it) => ({ ...it, reason: recorded })),
  };
  return fake.reconcile().progress.actions[0]?.reason === recorded;
}

test('a reason that was truncated in the status still matches its original, and no other reason', () => {
  assert.deepEqual(
    [
      ['lunch', 'lunch'],
      ['lunch…', 'lunch with bob'],
      ['lunch', 'lunch with bob'],
      ['lunch…', 'lunc, as they say'],
      ['lunch…', 'dinner'],
    ].map(([recorded = '', reason = '']) => isKnown(recorded, reason)),
    [true, true, false, false, false],
  );
});

test('withdrawing a pause resets the progress deadline, but withdrawing an approval does not', () => {
  const progressedAtAfterWithdrawing = (actions: Partial<Actions>) => {
    const fake = workloadWithActions(actions);
    fake.now += 1_000;
    fake.actions = NO_ACTIONS;
    const { progress } = fake.reconcile();
    assert.deepEqual(progress.actions, []);
    return progress.progressedAt;
  };
  // The fake clock starts at 1_000_000, and the pause is withdrawn 1 s later.
  assert.equal(progressedAtAfterWithdrawing({ pause: { by: 'alice', reason: null } }), 1_001_000);
  assert.equal(
    progressedAtAfterWithdrawing({ approve: { by: 'alice', reason: null, wave: 2 } }),
    null,
  );
});

test('a refused approval leaves the accepted one in force, until approvals are withdrawn', () => {
  const fake = workloadWithActions({ approve: { by: 'alice', reason: null, wave: 2 } });
  const recorded = () =>
    fake.reconcile().progress.actions.map(({ by, refused }) => [by, refused === null]);
  for (const by of ['bob', 'carol', 'carol']) {
    fake.say({ approve: { by, reason: null, wave: 3 } });
    assert.deepEqual(recorded(), [
      ['alice', true],
      [by, false],
    ]);
  }
  fake.say({ approve: null });
  assert.deepEqual(recorded(), []);
});
