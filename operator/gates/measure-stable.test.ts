import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ReloadPolicy } from '../../crds/reload-policy.ts';
import { type Gate, type Outcome, unknown } from '../../lib/gates/gate.ts';
import type { Measure } from '../../lib/model/situation.ts';
import { withStableMeasured } from './measure-stable.ts';

const USUAL: Measure = {
  rollout: 1,
  wave: 0,
  since: 0,
  candidate: 'r2',
  canary: ['a'],
  control: ['b', 'c'],
};
const URGENT: Measure = { ...USUAL, alsoOn: 'r1' };
const FAILED: Outcome = { kind: 'job', state: 'failed', words: '' };

/** Measures once with a gate that returns `outcomes` in turn, and ends the bake. */
async function measureOnce(measure: Measure, ...outcomes: Outcome[]) {
  const [asked, left]: [string[], string[]] = [[], []];
  const inner: Gate = {
    name: 'any',
    spec: {},
    firstMs: 0,
    everyMs: 0,
    measure: async ({ measure: { candidate, canary } }) => {
      asked.push(`${candidate} on ${canary.join()}`);
      return outcomes.shift() ?? assert.fail('the gate was measured too often');
    },
    leave: async (bake) => void left.push(bake.measure.candidate),
  };
  const gate = withStableMeasured(
    () => inner,
    () => 7,
  );
  const bake = { policy: {} as ReloadPolicy, measure };
  const outcome = await gate.measure(bake, new AbortController().signal);
  await gate.leave?.(bake);
  return { outcome, asked, left };
}

for (const bad of [
  FAILED,
  { kind: 'values', values: [3] },
  { kind: 'answers', asked: ['a'], wrong: [{ pod: 'a', message: '503' }] },
  unknown('no answer'),
] satisfies Outcome[])
  test(`for an urgent edit, a bad result of the kind ${bad.kind} is measured on stable, too`, async () => {
    assert.deepEqual(await measureOnce(URGENT, bad, bad), {
      outcome: { ...bad, onStable: { ...bad, at: 7 } },
      asked: ['r2 on a', 'r1 on b'],
      left: ['r2', 'r1'],
    });
  });

test('a failed Job is not reported while the Job for stable is running', async () => {
  const running: Outcome = { ...FAILED, state: 'running' };
  assert.deepEqual((await measureOnce(URGENT, FAILED, running)).outcome, running);
});

for (const [measure, outcome, why] of [
  [USUAL, FAILED, 'the edit is not urgent'],
  [{ ...URGENT, control: [] }, FAILED, 'no pod runs stable'],
  [URGENT, { ...FAILED, state: 'succeeded' }, 'the canary has passed'],
] as const)
  test(`stable is not measured if ${why}`, async () => {
    assert.deepEqual((await measureOnce(measure, outcome)).asked, ['r2 on a']);
  });
