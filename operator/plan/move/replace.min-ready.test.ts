/**
 * A Ready pod within `minReadySeconds` is serving and has not failed, although it is not available
 * yet.
 *
 * `fake` is a simulated workload (test/node-only/fake-cluster). Setting `fake.text` edits its
 * ConfigMap, and `fake.with(text)` counts the pods on that content. `fake.runs(n, isDone)`
 * simulates up to n seconds, and returns whether `isDone` became true.
 */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { aRestartingCluster } from '../../../test/node-only/fake-cluster/index.ts';

const waves = [
  { upTo: 1, bakeMs: 5_000, approval: false, spread: null },
  { upTo: '100%', bakeMs: 5_000, approval: false, spread: null },
] as const;
const deleted = ({ logEntries }: Awaited<ReturnType<typeof aRestartingCluster>>) =>
  logEntries.filter(({ what }) => what.startsWith('delete'));

test('during a rollback, a pod within minReadySeconds serves until its successor does', async () => {
  const fake = await aRestartingCluster(4, 'good 1', 'Deployment', {
    waves,
    maxUnavailable: '100%',
  });
  fake.workload = { ...fake.workload, minReadyMs: 60_000, surge: 4 };
  await fake.runs(61);
  fake.text = 'good 2';
  assert.ok(await fake.runs(300, () => fake.with('good 2') === 4 && fake.serving.length > 4));
  fake.text = 'good 1';
  assert.ok(
    await fake.runs(10, () => fake.with('good 2') === 4 && fake.with('good 1') > 3),
    JSON.stringify(fake.logEntries.slice(-20)),
  );
  assert.deepEqual(deleted(fake), []);
  assert.ok(await fake.runs(200, () => fake.with('good 2') === 0));
});

test('a pod within minReadySeconds is not deleted for lacking a pin', async () => {
  const fake = await aRestartingCluster(4, 'good 1', 'Deployment', { waves });
  fake.workload = { ...fake.workload, minReadyMs: 300_000 };
  await fake.runs(301);
  fake.cluster.webhook = 'unreachable';
  fake.change('web-1', { terminating: true });
  await fake.runs(400);
  assert.deepEqual(deleted(fake), []);
});
