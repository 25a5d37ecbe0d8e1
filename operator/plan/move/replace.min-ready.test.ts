/**
 * A Ready pod within `minReadySeconds` is serving and has not failed, although it is not available
 * yet.
 *
 * The fleet is a simulated workload (test/node-only/fleet). Setting `fleet.text` edits its
 * ConfigMap, and `fleet.with(text)` counts the pods on that content. `fleet.runs(n, isDone)`
 * simulates up to n seconds, and returns whether `isDone` became true.
 */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { aRestartingFleet } from '../../../test/node-only/fleet/index.ts';

const waves = [
  { upTo: 1, bakeMs: 5_000, approval: false, spread: null },
  { upTo: '100%', bakeMs: 5_000, approval: false, spread: null },
] as const;
const deleted = ({ logEntries }: Awaited<ReturnType<typeof aRestartingFleet>>) =>
  logEntries.filter(({ what }) => what.startsWith('delete'));

test('during a rollback, a pod within minReadySeconds serves until its successor does', async () => {
  const fleet = await aRestartingFleet(4, 'good 1', 'Deployment', {
    waves,
    maxUnavailable: '100%',
  });
  fleet.workload = { ...fleet.workload, minReadyMs: 60_000, surge: 4 };
  await fleet.runs(61);
  fleet.text = 'good 2';
  assert.ok(await fleet.runs(300, () => fleet.with('good 2') === 4 && fleet.serving.length > 4));
  fleet.text = 'good 1';
  assert.ok(
    await fleet.runs(10, () => fleet.with('good 2') === 4 && fleet.with('good 1') > 3),
    JSON.stringify(fleet.logEntries.slice(-20)),
  );
  assert.deepEqual(deleted(fleet), []);
  assert.ok(await fleet.runs(200, () => fleet.with('good 2') === 0));
});

test('a pod within minReadySeconds is not deleted for lacking a pin', async () => {
  const fleet = await aRestartingFleet(4, 'good 1', 'Deployment', { waves });
  fleet.workload = { ...fleet.workload, minReadyMs: 300_000 };
  await fleet.runs(301);
  fleet.cluster.webhook = 'unreachable';
  fleet.change('web-1', { terminating: true });
  await fleet.runs(400);
  assert.deepEqual(deleted(fleet), []);
});
