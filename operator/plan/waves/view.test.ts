import assert from 'node:assert/strict';
import { test } from 'node:test';
import { INITIAL_PROGRESS } from '../../../lib/model/progress.ts';
import { aCluster, aRestartingCluster } from '../../../test/node-only/fake-cluster/index.ts';
import { MAX_MISSING } from '../pods/index.ts';
import { loadState } from '../state/index.ts';
import { viewOf } from '../steps/index.ts';
import { withState } from './view.ts';

test('placeholders for missing pods are capped, even if a Deployment wants millions', async () => {
  const fake = await aRestartingCluster(2);
  fake.workload = { ...fake.workload, wanted: 2_000_000 };
  const situation = fake.situation();
  const [owner] = situation.workloads;
  assert.ok(owner);
  const workloads = [owner, { ...owner, name: 'Deployment api' }];
  assert.equal(
    viewOf({ ...situation, workloads }, fake.progress ?? INITIAL_PROGRESS).pods.length,
    2 + MAX_MISSING,
  );
});

test('a view follows its state, and is built again only if more than the reasons changed', () => {
  const fake = aCluster(20);
  fake.reconcile();
  fake.source = { kind: 'present', revision: 'r2' };
  const { progress } = fake.reconcile();
  const situation = fake.situation();
  const first = viewOf(situation, progress);
  assert.equal(first.order.length, 20);
  assert.equal(withState(first, loadState({ ...progress, reasons: [] })).order, first.order);

  const other = { ...progress, candidate: 'r3' };
  const next = withState(first, loadState(other));
  assert.notDeepEqual(next.order, first.order);
  assert.deepEqual(next.order, viewOf(situation, other).order);
  assert.deepEqual(next.answers, viewOf(situation, other).answers);
});

test('pods are sorted again only if the new state moves one of them', () => {
  const fake = aCluster(20);
  fake.reconcile();
  fake.source = { kind: 'present', revision: 'r2' };
  const { progress } = fake.reconcile();
  const observed = fake.situation();
  const name = viewOf(observed, progress).order[5]?.name;
  const bornAt = observed.now + 5_000;
  const pods = observed.pods.map((pod) => (pod.name === name ? { ...pod, bornAt } : pod));
  const first = viewOf({ ...observed, pods }, progress);
  assert.equal(first.order.at(-1)?.name, name, 'a pod that is younger than the rollout goes last');

  const orderIfStartedAt = (startedAt: number) =>
    withState(first, loadState({ ...progress, startedAt })).order;
  assert.equal(orderIfStartedAt(bornAt - 3_000), first.order);
  assert.equal(orderIfStartedAt(bornAt + 3_000)[5]?.name, name);
});
