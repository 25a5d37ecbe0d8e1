import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as status from '../../../crds/kind.ts';
import { aFleet, apply, askedPods, refuse } from '../../../test/fleet/index.ts';
import { cut } from '../../../lib/text/cut.ts';
import { MESSAGE_MAX, LISTED_MESSAGE_MAX } from './quarantine.ts';
import { sayReasons } from '../../../lib/model/reasons.ts';

test('a reason is cut to what status keeps of one', () => {
  assert.deepEqual(
    [MESSAGE_MAX, LISTED_MESSAGE_MAX],
    [status.MESSAGE_MAX, status.LISTED_MESSAGE_MAX],
  );
});

test('a long reason stands whole in what the rollout says, also when its pods are back; quarantine keeps its beginning', () => {
  const fleet = aFleet(2);
  fleet.reconcile();
  for (const pod of askedPods(fleet)) apply(fleet, pod);
  fleet.source = { kind: 'present', revision: 'r2' };
  fleet.reconcile();
  for (const pod of askedPods(fleet)) refuse(fleet, pod, 'no such upstream '.repeat(40));
  const { progress } = fleet.reconcile();
  const said = sayReasons(progress.reasons);
  assert.equal(said.length, MESSAGE_MAX);
  assert.equal(progress.quarantined[0]?.message, cut(said, LISTED_MESSAGE_MAX));
  fleet.reconcile();
  const rested = fleet.reconcile().progress;
  assert.deepEqual(fleet.reconcile().progress, rested, 'nothing is written any more');
  assert.deepEqual(rested.reasons[0], progress.reasons[0]);
});
