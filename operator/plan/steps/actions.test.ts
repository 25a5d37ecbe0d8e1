import assert from 'node:assert/strict';
import { test } from 'node:test';
import { aFleet, aPolicy, type Fleet } from '../../../test/fleet/index.ts';
import type { Actions } from '../../../lib/model/situation.ts';

const NOTHING: Actions = { abort: null, pause: null, promote: null, approve: null };

/** Rollout 1 of r2 is under way, and somebody says these actions. */
function hearing(actions: Partial<Actions>): Fleet {
  const fleet = aFleet(
    3,
    aPolicy({ waves: aPolicy().waves.map((wave, i) => ({ ...wave, approval: i > 0 })) }),
  );
  fleet.reconcile();
  fleet.source = { kind: 'present', revision: 'r2' };
  fleet.reconcile();
  fleet.actions = { ...NOTHING, ...actions };
  assert.equal(fleet.reconcile().progress.heard.length, 1);
  return fleet;
}

/** Whether that reason is what status keeps of it already. */
function isKnown(recorded: string, said: string): boolean {
  const fleet = hearing({ pause: { by: 'alice', reason: said } });
  assert.ok(fleet.progress);
  fleet.progress = {
    ...fleet.progress,
    heard: fleet.progress.heard.map((it) => ({ ...it, reason: recorded })),
  };
  return fleet.reconcile().progress.heard[0]?.reason === recorded;
}

test('of a long reason status keeps the beginning: the same one is not heard anew, and another one is', () => {
  assert.deepEqual(
    [
      ['lunch', 'lunch'],
      ['lunch…', 'lunch with bob'],
      ['lunch', 'lunch with bob'],
      ['lunch…', 'lunc, as they say'],
      ['lunch…', 'dinner'],
    ].map(([recorded = '', said = '']) => isKnown(recorded, said)),
    [true, true, false, false, false],
  );
});

test('a pause that is taken back is progress, since the deadline counts from its end; an approval that is taken back is none', () => {
  const taken = (actions: Partial<Actions>) => {
    const fleet = hearing(actions);
    fleet.now += 1_000;
    fleet.actions = NOTHING;
    const { progress } = fleet.reconcile();
    assert.deepEqual(progress.heard, []);
    return progress.progressedAt;
  };
  assert.equal(taken({ pause: { by: 'alice', reason: null } }), 1_001_000);
  assert.equal(taken({ approve: { by: 'alice', reason: null, wave: 2 } }), null);
});
