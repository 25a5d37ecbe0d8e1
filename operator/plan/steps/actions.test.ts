/**
 * Tests how the planner records the actions that people request, such as a pause or an approval.
 * `fleet.say` requests an action, or withdraws it if the value is null.
 */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Actions } from '../../../lib/model/situation.ts';
import { aFleet, aPolicy, type Fleet } from '../../../test/node-only/fleet/index.ts';

const NO_ACTIONS: Actions = { abort: null, pause: null, promote: null, approve: null };

/** A fleet in rollout 1 of r2, after these actions were acknowledged. */
function fleetWithActions(actions: Partial<Actions>): Fleet {
  const fleet = aFleet(
    3,
    aPolicy({ waves: aPolicy().waves.map((wave, i) => ({ ...wave, approval: i > 0 })) }),
  );
  fleet.reconcile();
  fleet.source = { kind: 'present', revision: 'r2' };
  fleet.reconcile();
  fleet.actions = { ...NO_ACTIONS, ...actions };
  assert.equal(fleet.reconcile().progress.actions.length, 1);
  return fleet;
}

/** Whether a pause reason counts as the one that is already recorded in the status. */
function isKnown(recorded: string, reason: string): boolean {
  const fleet = fleetWithActions({ pause: { by: 'alice', reason: reason } });
  assert.ok(fleet.progress);
  fleet.progress = {
    ...fleet.progress,
    actions: fleet.progress.actions.map((it) => ({ ...it, reason: recorded })),
  };
  return fleet.reconcile().progress.actions[0]?.reason === recorded;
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
    const fleet = fleetWithActions(actions);
    fleet.now += 1_000;
    fleet.actions = NO_ACTIONS;
    const { progress } = fleet.reconcile();
    assert.deepEqual(progress.actions, []);
    return progress.progressedAt;
  };
  // The clock of the fleet starts at 1_000_000, and the pause is withdrawn 1 s later.
  assert.equal(progressedAtAfterWithdrawing({ pause: { by: 'alice', reason: null } }), 1_001_000);
  assert.equal(
    progressedAtAfterWithdrawing({ approve: { by: 'alice', reason: null, wave: 2 } }),
    null,
  );
});

test('a refused approval leaves the accepted one in force, until approvals are withdrawn', () => {
  const fleet = fleetWithActions({ approve: { by: 'alice', reason: null, wave: 2 } });
  const recorded = () =>
    fleet.reconcile().progress.actions.map(({ by, refused }) => [by, refused === null]);
  for (const by of ['bob', 'carol', 'carol']) {
    fleet.say({ approve: { by, reason: null, wave: 3 } });
    assert.deepEqual(recorded(), [
      ['alice', true],
      [by, false],
    ]);
  }
  fleet.say({ approve: null });
  assert.deepEqual(recorded(), []);
});
