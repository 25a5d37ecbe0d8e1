import assert from 'node:assert/strict';
import { test } from 'node:test';
import { aCluster, aPolicy } from '../../../test/node-only/fake-cluster/index.ts';
import { viewOf } from '../steps/index.ts';
import { returnsAtOnce } from './reload-budget.ts';

test("a serving pod that never restarted goes back within the budget, even if its node's clock is ahead", () => {
  const fake = aCluster(1, aPolicy({}));
  const { progress } = fake.reconcile();
  const view = viewOf(fake.situation(), progress);
  const [pod] = view.pods;
  assert.ok(pod);
  const running = { revision: 'r2', at: fake.now, proof: 'Confirmed' } as const;
  const returnsAfter = (...startedAt: number[]) =>
    returnsAtOnce(view, { ...pod, ready: true, asked: null, running, startedAt });
  assert.equal(returnsAfter(fake.now + 60_000), false);
  assert.equal(returnsAfter(1_000, fake.now + 60_000), true);
});
