/** No sidecar of a generated policy has reported to a new leader. Is the live edit adopted? */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { withVerdict } from '../../../lib/model/testing/records.ts';
import { aCluster } from '../../../test/node-only/fake-cluster/index.ts';
import { plan } from './plan.ts';

for (const [live, stable] of [
  ['free', 'r2'],
  ['held', 'r1'],
  // An edit that the fleet has stopped is refused, and is not in this policy's quarantine.
  ['refused', 'r1'],
] as const)
  test(`with silent sidecars and a ${live} edit r2, stable is ${stable}`, () => {
    const situation = observeSilentPods('r2');
    const progress = { ...(situation.progress ?? assert.fail()), ...withVerdict(live) };
    assert.equal(plan({ ...situation, progress }).progress.stable, stable);
  });

function observeSilentPods(revision: string) {
  const fake = aCluster(3);
  fake.isGenerated = true;
  fake.source = { kind: 'present', revision: 'r1' };
  fake.reconcile();
  fake.now += 10_000;
  fake.takeOver();
  fake.now += 100_000;
  fake.source = { kind: 'present', revision };
  fake.noteEdit();
  return fake.situation();
}

for (const [writtenBeforeMs, stable, what] of [
  [201_000, 'r1', 'still has the edit that the last leader saw'],
  [5_000, 'r3', 'has only edits that the last leader never saw'],
] as const)
  test(`with silent sidecars, stable is ${stable} if r3 ${what}`, () => {
    const situation = observeSilentPods('r3');
    const seen = { revision: 'r2', at: situation.now - 200_000 };
    const progress = {
      ...(situation.progress ?? assert.fail()),
      edit: { ...withVerdict('free').edit, seen },
    };
    const oldestEditAt = situation.now - writtenBeforeMs;
    assert.equal(plan({ ...situation, progress, oldestEditAt }).progress.stable, stable);
  });
