import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as status from '../../../crds/message.ts';
import { aFleet, apply, askedMembers, refuse } from '../../../test/fleet/index.ts';
import { cut } from '../../../lib/text/cut.ts';
import { BECAUSE_MAX, LISTED_BECAUSE_MAX } from './roll-back.ts';
import { sayReasons } from '../reasons.ts';

test('a reason is cut to what status keeps of one', () => {
  assert.deepEqual([BECAUSE_MAX, LISTED_BECAUSE_MAX], [status.BECAUSE_MAX, status.LISTED_BECAUSE_MAX]);
});

test('a long reason stands whole in what the rollout says, also when its members are back; quarantine keeps its beginning', () => {
  const fleet = aFleet(2);
  fleet.reconcile();
  for (const member of askedMembers(fleet)) apply(fleet, member);
  fleet.source = { kind: 'present', revision: 'r2' };
  fleet.reconcile();
  for (const member of askedMembers(fleet)) refuse(fleet, member, 'no such upstream '.repeat(40));
  const { progress } = fleet.reconcile();
  const said = sayReasons(progress.reasons);
  assert.equal(said.length, BECAUSE_MAX);
  assert.equal(progress.quarantined[0]?.because, cut(said, LISTED_BECAUSE_MAX));
  fleet.reconcile();
  const rested = fleet.reconcile().progress;
  assert.deepEqual(fleet.reconcile().progress, rested, 'nothing is written any more');
  assert.deepEqual(rested.reasons[0], progress.reasons[0]);
});
