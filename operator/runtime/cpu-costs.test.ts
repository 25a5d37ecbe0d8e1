import assert from 'node:assert/strict';
import { test } from 'node:test';
import { INITIAL_PROGRESS } from '../plan/progress.ts';
import type { Progress } from '../plan/situation.ts';
import { createCpuCosts } from './cpu-costs.ts';

const AT_REST: Progress = { ...INITIAL_PROGRESS, rollout: 1, stable: 'r1', outcome: 'Succeeded' };

/** Passes over one policy, which take so much CPU each: for how long the policy waits after each. */
function waitsAfter(passes: readonly (readonly [cpuMs: number, progress: Progress])[]): readonly number[] {
  let cpu = 0;
  const costs = createCpuCosts(() => cpu);
  return passes.map(([ms, progress]) => {
    costs.count('web', () => (cpu += ms));
    costs.settle('web', progress);
    return costs.awayMs('web');
  });
}

test('after three costly passes in a row a policy waits, longer and longer, until a pass is quick', () => {
  const passes = [300, 300, 100, 300, 300, 300, 300, 300, 100].map((ms) => [ms, AT_REST] as const);
  assert.deepEqual(waitsAfter(passes), [0, 0, 0, 0, 0, 5_000, 10_000, 20_000, 0]);
});

test('a policy waits for ten minutes at most, and for ten seconds while an edit rolls out', () => {
  const inRollout: Progress = { ...AT_REST, candidate: 'r2', outcome: null };
  const last = (progress: Progress) => waitsAfter(Array.from({ length: 30 }, () => [300, progress] as const)).at(-1);
  assert.deepEqual([last(AT_REST), last(inRollout)], [600_000, 10_000]);
});

test('pods that have to go back to stable never wait', () => {
  const goingBack: Progress = { ...AT_REST, rollout: 2, outcome: null };
  assert.deepEqual(waitsAfter([...Array.from({ length: 5 }, () => [300, AT_REST] as const), [300, goingBack]]).at(-1), 0);
});
