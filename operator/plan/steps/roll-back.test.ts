import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as status from '../../../crds/kind.ts';
import { sayReasons } from '../../../lib/model/reasons.ts';
import { cut } from '../../../lib/text/cut.ts';
import { aCluster, apply, askedPods, refuse } from '../../../test/node-only/fake-cluster/index.ts';
import { LISTED_MESSAGE_MAX, MESSAGE_MAX } from '../state/index.ts';

test('the planner and the status schema have the same message limits', () => {
  assert.deepEqual(
    [MESSAGE_MAX, LISTED_MESSAGE_MAX],
    [status.MESSAGE_MAX, status.LISTED_MESSAGE_MAX],
  );
});

test('a long failure reason survives the rollback, and the quarantine keeps a shorter prefix', () => {
  const fake = aCluster(2);
  fake.reconcile();
  for (const pod of askedPods(fake)) apply(fake, pod);
  fake.source = { kind: 'present', revision: 'r2' };
  fake.reconcile();
  for (const pod of askedPods(fake)) refuse(fake, pod, 'no such upstream '.repeat(40));
  const { progress } = fake.reconcile();
  const message = sayReasons(progress.reasons);
  assert.equal(message.length, MESSAGE_MAX);
  assert.equal(progress.quarantined[0]?.message, cut(message, LISTED_MESSAGE_MAX));
  fake.reconcile();
  const settled = fake.reconcile().progress;
  assert.deepEqual(fake.reconcile().progress, settled, 'the status no longer changes');
  assert.deepEqual(settled.reasons[0], progress.reasons[0]);
});
