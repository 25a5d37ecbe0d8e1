/**
 * A workload that is deleted and created again starts on the live content, unless that content was
 * refused for its pod spec. `a` and `b` stand for digests of pod specs, and `formerSpecs` is that
 * of the deleted workload.
 */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Progress, Quarantined } from '../../../lib/model/progress.ts';
import { aCluster } from '../../../test/node-only/fake-cluster/index.ts';
import { plan } from './plan.ts';

/** Stable was r1, the sources have r2, and a new workload has the pod spec `specs`. */
function planForNew(specs: string, changes: Partial<Progress>, formerSpecs?: string): Progress {
  const fake = aCluster(1);
  const { progress } = plan(fake.situation());
  return plan({
    ...fake.situation(),
    pods: [],
    progress: { ...progress, rollout: 1, outcome: 'RolledBack', ...changes },
    source: { kind: 'present', revision: 'r2' },
    kept: ['r1', 'r2'],
    newWorkload: { specs, formerSpecs },
  }).progress;
}

/** r2 is in quarantine, after a rollout with the pod spec `specs`. */
const inQuarantine = (reason: Quarantined['reason'], specs?: string) => ({
  quarantined: [{ revision: 'r2', reason, message: '', at: 0, rollout: 1, specs }],
});
const rolling = { candidate: 'r2', outcome: null };
const paused = { ...rolling, failed: { reason: 'GateFailed', message: '' } } as const;

for (const [specs, before, formerSpecs, stable, why] of [
  ['a', {}, 'a', 'r2', 'the content was never tried'],
  ['a', inQuarantine('Undecided', 'a'), 'a', 'r2', 'the last rollout was undecided'],
  ['b', inQuarantine('GateFailed', 'a'), 'a', 'r2', 'the content failed in another pod spec'],
  ['a', inQuarantine('GateFailed', 'a'), 'b', 'r1', 'this target failed'],
  ['b', inQuarantine('GateFailed', 'a'), 'b', 'r1', 'the content was kept from this pod spec'],
  ['a', inQuarantine('Undone', 'a'), 'a', 'r1', 'a person refused this target'],
  ['a', inQuarantine('GateFailed'), undefined, 'r1', 'the content failed in an unknown pod spec'],
  ['a', paused, 'a', 'r1', 'this target failed, and waits for a person'],
] as const)
  test(`a new workload starts on ${stable} if ${why}`, () => {
    assert.equal(planForNew(specs, before, formerSpecs).stable, stable);
  });

test('a new workload aborts the rollout of the deleted one and keeps the rollout number', () => {
  const { stable, candidate, outcome, rollout } = planForNew('a', rolling, 'a');
  assert.deepEqual([stable, candidate, outcome, rollout], ['r2', null, 'Aborted', 1]);
});
