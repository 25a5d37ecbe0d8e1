/**
 * Tests how long an unready pod counts as starting instead of down. T is the current time, `bornAt`
 * is when the pod was created, and `startedAt` lists the starts of its app.
 */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { aCluster, aPolicy, change } from '../../../test/node-only/fake-cluster/index.ts';
import { areAllPodsDown, startDeadlines } from './state.ts';

const T = 1_000_000;
// An app has 25 s to start: a timeout of 20 s, plus 5 s for its answer to arrive.
const situationWithUnreadyPod = (bornAt: number, startedAt: readonly number[]) => {
  const fake = aCluster(1, aPolicy({ timeoutMs: 20_000 }));
  change(fake, 'pod-1', { ready: false, bornAt, startedAt });
  return { ...fake.situation(), now: T };
};

for (const [why, bornAt, startedAt, until] of [
  [
    'after a slow image pull, the timeout counts from the start of the app',
    T - 600_000,
    [T - 5_000],
    T + 20_000,
  ],
  [
    'until the app starts, the timeout counts from the creation of the pod',
    T - 5_000,
    [],
    T + 20_000,
  ],
  ['restarts do not extend the timeout', T - 600_000, [T - 300_000, T - 5_000], null],
  ['it was just created on a node whose clock is behind', T, [T - 30_000], null],
  ['its timeout expires exactly now', T - 600_000, [T - 25_000], null],
] as const) {
  test(`a pod that is not Ready is ${until === null ? 'not starting any more' : 'starting'}: ${why}`, () => {
    const situation = situationWithUnreadyPod(bornAt, startedAt);
    assert.deepEqual(startDeadlines(situation), until === null ? [] : [until]);
    assert.equal(areAllPodsDown(situation), until === null);
  });
}
