import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as status from '../../../crds/kind.ts';
import { sayReasons } from '../../../lib/model/reasons.ts';
import { cut } from '../../../lib/text/cut.ts';
import { aFleet, apply, askedPods, refuse } from '../../../test/node-only/fleet/index.ts';
import { LISTED_MESSAGE_MAX, MESSAGE_MAX } from '../state/index.ts';

test('the planner and the status schema have the same message limits', () => {
  assert.deepEqual(
    [MESSAGE_MAX, LISTED_MESSAGE_MAX],
    [status.MESSAGE_MAX, status.LISTED_MESSAGE_MAX],
  );
});

test('a long failure reason survives the rollback, and the quarantine keeps a shorter prefix', () => {
  const fleet = aFleet(2);
  fleet.reconcile();
  for (const pod of askedPods(fleet)) apply(fleet, pod);
  fleet.source = { kind: 'present', revision: 'r2' };
  fleet.reconcile();
  for (const pod of askedPods(fleet)) refuse(fleet, pod, 'no such upstream '.repeat(40));
  const { progress } = fleet.reconcile();
  const message = sayReasons(progress.reasons);
  assert.equal(message.length, MESSAGE_MAX);
  assert.equal(progress.quarantined[0]?.message, cut(message, LISTED_MESSAGE_MAX));
  fleet.reconcile();
  const settled = fleet.reconcile().progress;
  assert.deepEqual(fleet.reconcile().progress, settled, 'the status no longer changes');
  assert.deepEqual(settled.reasons[0], progress.reasons[0]);
});
