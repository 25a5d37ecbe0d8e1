/**
 * A pod becomes unhealthy in the middle of a rollout, for a reason of its own, and stays so.
 *
 * `fake` is a simulated workload (test/node-only/fake-cluster). Setting `fake.text` edits its
 * ConfigMap, and `fake.with(text)` counts the pods on that content. `fake.runs(n, isDone)`
 * simulates up to n seconds, and returns whether `isDone` became true. Pods in `app.stuck` are
 * unready, and so are all pods while `app.dependency` is false.
 */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  aRestartingCluster,
  type FakeCluster,
  runKubelet,
} from '../../../test/node-only/fake-cluster/index.ts';

const waves = [
  { upTo: 1, bakeMs: 5_000, approval: false, spread: null },
  { upTo: '100%', bakeMs: 5_000, approval: false, spread: null },
] as const;

/** Four pods, of which the second wave has replaced some. One of the others becomes unhealthy. */
async function aClusterWithBrokenPod(): Promise<FakeCluster> {
  const fake = await aRestartingCluster(4, 'good 1', 'Deployment', { waves });
  fake.text = 'good 2';
  assert.ok(await fake.runs(60, () => fake.progress?.wave === 1));
  const [pod] = fake.pods
    .filter(({ isDetached }) => !isDetached)
    .filter((it) => fake.textOf(it) === 'good 1');
  fake.app.stuck.add(pod?.uid ?? '');
  runKubelet(fake);
  fake.check = () => assert.ok(fake.serving.length >= 3, 'all others serve');
  return fake;
}

test('an edit reaches the other pods of a Deployment', async () => {
  const fake = await aClusterWithBrokenPod();
  assert.ok(
    await fake.runs(100, () => fake.progress?.outcome === 'Succeeded'),
    JSON.stringify(fake.logEntries),
  );
  assert.ok(
    await fake.runs(100, () => fake.with('good 2') === 4 && fake.serving.length === 4),
    JSON.stringify(fake.logEntries),
  );
});

test('an unhealthy pod blocks neither the rollback nor the next edit', async () => {
  const fake = await aClusterWithBrokenPod();
  fake.text = 'good 1';
  assert.ok(
    await fake.runs(100, () => fake.progress?.outcome === 'RolledBack'),
    JSON.stringify(fake.logEntries),
  );
  fake.text = 'good 3';
  assert.ok(
    await fake.runs(100, () => fake.progress?.outcome === 'Succeeded'),
    JSON.stringify(fake.logEntries),
  );
});

test('an unschedulable pod from a scale-up does not keep an edit from the other pods', async () => {
  const fake = await aRestartingCluster(4, 'good 1', 'Deployment', { waves });
  fake.text = 'good 2';
  assert.ok(await fake.runs(60, () => fake.progress?.wave === 1));
  fake.freeze = 'no place for the new pod';
  fake.workload = { ...fake.workload, wanted: 5 };
  await fake.runs(1);
  const { uid = '' } = fake.pods.at(-1) ?? {};
  fake.app.stuck.add(uid);
  fake.change(uid, {
    trouble: { cause: 'outside', message: 'it cannot be scheduled', words: null },
  });
  fake.freeze = null;
  assert.ok(
    await fake.runs(200, () => fake.progress?.outcome === 'Succeeded'),
    fake.message + JSON.stringify(fake.logEntries),
  );
});

test('an undecided edit is retried after ten minutes, even if one pod stays unhealthy', async () => {
  const fake = await aRestartingCluster(4, 'good 1', 'Deployment', { waves });
  fake.text = 'good 2';
  assert.ok(await fake.runs(10, () => fake.with('good 2') === 1));
  fake.app.dependency = false;
  assert.ok(await fake.runs(60, () => fake.progress?.quarantined[0]?.reason === 'Undecided'));
  fake.app.dependency = true;
  fake.app.stuck.add('web-1');
  await fake.runs(300);
  assert.equal(fake.with('good 2'), 0);
  assert.ok(await fake.runs(500, () => fake.progress?.outcome === 'Succeeded'), fake.message);
});
