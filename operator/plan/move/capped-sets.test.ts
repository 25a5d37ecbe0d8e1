/**
 * During a release, the ReplicaSets of superseded templates are scaled to zero, unless the
 * Deployment still needs their pods to satisfy `maxUnavailable`.
 */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { TargetPod } from '../../../lib/model/situation.ts';
import type { Release } from '../state/index.ts';
import { capOtherSets } from './capped-sets.ts';

/** One replica is being released from B to C. Its only pod is still in A, and is not Available. */
function sizeOfOldestSet(readyAt: number | null): number | undefined {
  const templates = [
    { name: 'C', size: 0 },
    { name: 'B', size: 1 },
    { name: 'A', size: 1 },
  ];
  const [template, from] = templates;
  const owner = { wanted: 1, unavailable: 0, templates };
  const release = { owner, template, from, stage: 'open', triedWith: 'r2' } as unknown as Release;
  const pod = { template: 'A', ready: false, pin: { readyAt, trouble: null } } as TargetPod;
  return capOtherSets(release, [pod], 1).capped.at(-1)?.size;
}

test('an older set keeps the only serving pod during its minReadySeconds', () => {
  assert.equal(sizeOfOldestSet(3_000), 1);
});

test('an older set gives up a pod that is still starting', () => {
  assert.equal(sizeOfOldestSet(null), 0);
});
