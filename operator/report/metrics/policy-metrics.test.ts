/**
 * Tests two inputs of a policy's metrics: since when its pods have been running different revisions
 * (the *skew*), and when its rollout last made progress (the *last step*).
 */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Progress, TargetPod } from '../../../lib/model/situation.ts';
import { aCluster, aPolicy, change } from '../../../test/node-only/fake-cluster/index.ts';
import { lastStepOf, skewOf, takeSnapshot } from './policy-metrics.ts';

/** The revision that a pod runs, and since when. */
type Running = { readonly revision: string | null; readonly at: number };
const runs = (revision: string | null, at: number): Running => ({ revision, at });

const cases: readonly (readonly [
  fake: readonly Running[],
  revisionCount: number,
  skewedSince: number | null,
  why: string,
])[] = [
  [[runs('r1', 9), runs('r1', 9)], 1, null, 'all pods run the same revision'],
  [[runs('r1', 9), runs('r2', 10)], 2, 10, 'the skew starts when the canary applies'],
  [
    [runs('r2', 11), runs('r2', 10), runs('r1', 9)],
    2,
    10,
    'the skew keeps its start time while one pod lags',
  ],
  [
    [runs('r1', 9), runs('r2', 10), runs('r3', 12)],
    3,
    10,
    'a third revision does not reset the start time',
  ],
  [[runs('r1', 9), runs(null, 10)], 1, null, 'a pod without files is not counted'],
  [[], 0, null, 'there are no pods'],
];

for (const [fake, revisionCount, since, why] of cases)
  test(`running revisions: ${why}`, () => {
    assert.deepEqual(
      skewOf(
        fake.map(({ revision, at }) => pod({ running: { revision, at, proof: 'Confirmed' } })),
      ),
      {
        revisions: revisionCount,
        since,
      },
    );
  });

test('running revisions: unmanaged pods and pods without a report are not counted', () => {
  const other = { running: { revision: 'r2', at: 1, proof: 'Confirmed' } } as const;
  assert.equal(
    skewOf([pod({}), pod({ ...other, managed: false }), pod({ running: null })]).revisions,
    1,
  );
});

test('the last step of a rollout is the latest pod update, or the end of the current bake', () => {
  const fake = aCluster(2, aPolicy({}));
  const { progress } = fake.reconcile();
  const now = 5_000_000;
  change(fake, 'pod-1', { running: { revision: 'r2', at: now - 3000, proof: 'Confirmed' } });
  const situation = { ...fake.situation(), now };
  const rolling: Progress = {
    ...progress,
    candidate: 'r2',
    startedAt: now - 9000,
    bakeStartedAt: null,
  };
  assert.equal(lastStepOf(situation, rolling), now - 3000);
  const baked = lastStepOf(situation, { ...rolling, bakeStartedAt: now - 1000 }) ?? 0;
  assert.ok(baked > now, `${baked}`);
});

test('between rollouts, the last step is the latest pod update, or null without pods', () => {
  const fake = aCluster(2, aPolicy({}));
  const { progress } = fake.reconcile();
  change(fake, 'pod-2', { running: { revision: 'r1', at: 4_000_000, proof: 'Confirmed' } });
  const resting: Progress = { ...progress, candidate: null, stableSince: 1000 };
  assert.equal(lastStepOf({ ...fake.situation(), now: 5_000_000 }, resting), 4_000_000);
  assert.equal(lastStepOf({ ...fake.situation(), pods: [] }, resting), null);
});

test('a finding has a series, unless its change has failed', () => {
  const fake = aCluster(2, aPolicy({}));
  const plan = fake.reconcile();
  const wave = { upTo: 1, pods: 1, openedAt: 1, approvedBy: null, finding: 'MoreErrors' } as const;
  const waves = [2000, 5000].map((passedAt) => ({ ...wave, passedAt }));
  const findingsAfter = (outcome: Progress['outcome']) =>
    takeSnapshot(fake.situation(), { ...plan, progress: { ...plan.progress, waves, outcome } }, {})
      .findings;
  assert.deepEqual(findingsAfter('Succeeded'), { MoreErrors: 5000 });
  assert.deepEqual(findingsAfter('RolledBack'), {});
});

function pod(overrides: Partial<TargetPod>): TargetPod {
  return {
    managed: true,
    phase: 'running',
    running: { revision: 'r1', at: 1, proof: 'Confirmed' },
    ...overrides,
  } as TargetPod;
}
