/**
 * Gives the fake cluster its gate measurements, which the planner sees in the next reconcile.
 */

import type { Gate, Measurement } from '../../../lib/model/situation.ts';
import type { FakeCluster } from './fake-cluster.ts';

/** Adds a result of that gate to the present bake. The results of an earlier bake are dropped. */
export function recordMeasurement(fake: FakeCluster, gate: string, measurement: Measurement): void {
  const { rollout = 0, wave = 0, bakeStartedAt } = fake.progress ?? {};
  const since = fake.last?.measure?.since ?? bakeStartedAt ?? 0;
  const { measured } = fake;
  const isSameBake =
    measured?.rollout === rollout && measured.wave === wave && measured.since === since;
  const measurements = new Map(isSameBake ? measured.measurements : []);
  measurements.set(gate, [...(measurements.get(gate) ?? []), measurement].slice(-10));
  fake.measured = { rollout, wave, since, measurements };
}

/**
 * Measures each gate once, if the last plan asks for measurements. `isWrong` says which canary pods
 * are faulty. If any is, the gates report a failure, and a metrics query returns `wrongValue`
 * instead of 1.
 */
export function measureGates(
  fake: FakeCluster,
  isWrong: (uid: string) => boolean = () => false,
  wrongValue = 2,
): void {
  const asked = fake.last?.measure?.canary;
  if (asked === undefined) return;
  const at = fake.now;
  const wrong = asked.filter(isWrong).map((pod) => ({ pod, message: `${pod} answered 500` }));
  // The real gate needs two rounds of 10 s, and a new leader begins without any.
  const hasTwoRounds = at >= fake.leaderSince + 20_000;
  const results: Record<Gate['kind'], Measurement> = {
    answers: { kind: 'answers', at, asked, wrong },
    values: { kind: 'values', at, values: [wrong.length > 0 ? wrongValue : 1] },
    errors: {
      kind: 'compared',
      at,
      state: wrong.length > 0 ? 'certain' : 'alike',
      ...(wrong.length === 0 && hasTwoRounds && { hasSeenEnough: true }),
      signals: ['AccessLog'],
      message: `${wrong.length} pods fail requests`,
    },
    job: { kind: 'job', at, state: wrong.length > 0 ? 'failed' : 'succeeded', words: '' },
  };
  for (const { name, kind } of fake.policy.gates) recordMeasurement(fake, name, results[kind]);
}
