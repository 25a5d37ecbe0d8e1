import assert from 'node:assert/strict';
import { test } from 'node:test';
import { aFleet, aPolicy, change } from '../../../test/node-only/fleet/index.ts';
import type { TargetPod, Progress } from '../../../lib/model/situation.ts';
import { lastStepOf, skewOf } from './policy-metrics.ts';

type Runs = readonly [revision: string | null, at: number];

const cases: readonly (readonly [
  fleet: readonly Runs[],
  live: number,
  since: number | null,
  message: string,
])[] = [
  [
    [
      ['r1', 9],
      ['r1', 9],
    ],
    1,
    null,
    'all pods run the same revision',
  ],
  [
    [
      ['r1', 9],
      ['r2', 10],
    ],
    2,
    10,
    'the skew starts when the canary applies',
  ],
  [
    [
      ['r2', 11],
      ['r2', 10],
      ['r1', 9],
    ],
    2,
    10,
    'the skew keeps its start time while one pod lags',
  ],
  [
    [
      ['r1', 9],
      ['r2', 10],
      ['r3', 12],
    ],
    3,
    10,
    'a third revision does not reset the start time',
  ],
  [
    [
      ['r1', 9],
      [null, 10],
    ],
    1,
    null,
    'a pod without files is not counted',
  ],
  [[], 0, null, 'there are no pods'],
];

for (const [fleet, live, since, message] of cases)
  test(`running revisions: ${message}`, () => {
    assert.deepEqual(
      skewOf(fleet.map(([revision, at]) => pod({ running: { revision, at, proof: 'Confirmed' } }))),
      {
        revisions: live,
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
  const fleet = aFleet(2, aPolicy({}));
  const { progress } = fleet.reconcile();
  const now = 5_000_000;
  change(fleet, 'pod-1', { running: { revision: 'r2', at: now - 3000, proof: 'Confirmed' } });
  const situation = { ...fleet.situation(), now };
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
  const fleet = aFleet(2, aPolicy({}));
  const { progress } = fleet.reconcile();
  change(fleet, 'pod-2', { running: { revision: 'r1', at: 4_000_000, proof: 'Confirmed' } });
  const resting: Progress = { ...progress, candidate: null, stableSince: 1000 };
  assert.equal(lastStepOf({ ...fleet.situation(), now: 5_000_000 }, resting), 4_000_000);
  assert.equal(lastStepOf({ ...fleet.situation(), pods: [] }, resting), null);
});

function pod(overrides: Partial<TargetPod>): TargetPod {
  return {
    managed: true,
    phase: 'running',
    running: { revision: 'r1', at: 1, proof: 'Confirmed' },
    ...overrides,
  } as TargetPod;
}
