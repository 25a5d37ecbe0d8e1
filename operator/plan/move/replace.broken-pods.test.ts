/**
 * A pod becomes unhealthy in the middle of a rollout, for a reason of its own, and stays so.
 *
 * The fleet is a simulated workload (test/node-only/fleet). Setting `fleet.text` edits its
 * ConfigMap, and `fleet.with(text)` counts the pods on that content. `fleet.runs(n, isDone)`
 * simulates up to n seconds, and returns whether `isDone` became true. Pods in `app.stuck` are
 * unready, and so are all pods while `app.dependency` is false.
 */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { aRestartingFleet, type Fleet, runKubelet } from '../../../test/node-only/fleet/index.ts';

const waves = [
  { upTo: 1, bakeMs: 5_000, approval: false, spread: null },
  { upTo: '100%', bakeMs: 5_000, approval: false, spread: null },
] as const;

/** Four pods, of which the second wave has replaced some. One of the others becomes unhealthy. */
async function aFleetWithBrokenPod(): Promise<Fleet> {
  const fleet = await aRestartingFleet(4, 'good 1', 'Deployment', { waves });
  fleet.text = 'good 2';
  assert.ok(await fleet.runs(60, () => fleet.progress?.wave === 1));
  const [pod] = fleet.pods
    .filter(({ isDetached }) => !isDetached)
    .filter((it) => fleet.textOf(it) === 'good 1');
  fleet.app.stuck.add(pod?.uid ?? '');
  runKubelet(fleet);
  fleet.check = () => assert.ok(fleet.serving.length >= 3, 'all others serve');
  return fleet;
}

test('an edit reaches the other pods of a Deployment', async () => {
  const fleet = await aFleetWithBrokenPod();
  assert.ok(
    await fleet.runs(100, () => fleet.progress?.outcome === 'Succeeded'),
    JSON.stringify(fleet.logEntries),
  );
  assert.ok(
    await fleet.runs(100, () => fleet.with('good 2') === 4 && fleet.serving.length === 4),
    JSON.stringify(fleet.logEntries),
  );
});

test('an unhealthy pod blocks neither the rollback nor the next edit', async () => {
  const fleet = await aFleetWithBrokenPod();
  fleet.text = 'good 1';
  assert.ok(
    await fleet.runs(100, () => fleet.progress?.outcome === 'RolledBack'),
    JSON.stringify(fleet.logEntries),
  );
  fleet.text = 'good 3';
  assert.ok(
    await fleet.runs(100, () => fleet.progress?.outcome === 'Succeeded'),
    JSON.stringify(fleet.logEntries),
  );
});

test('an unschedulable pod from a scale-up does not keep an edit from the other pods', async () => {
  const fleet = await aRestartingFleet(4, 'good 1', 'Deployment', { waves });
  fleet.text = 'good 2';
  assert.ok(await fleet.runs(60, () => fleet.progress?.wave === 1));
  fleet.freeze = 'no place for the new pod';
  fleet.workload = { ...fleet.workload, wanted: 5 };
  await fleet.runs(1);
  const { uid = '' } = fleet.pods.at(-1) ?? {};
  fleet.app.stuck.add(uid);
  fleet.change(uid, {
    trouble: { cause: 'outside', message: 'it cannot be scheduled', words: null },
  });
  fleet.freeze = null;
  assert.ok(
    await fleet.runs(200, () => fleet.progress?.outcome === 'Succeeded'),
    fleet.message + JSON.stringify(fleet.logEntries),
  );
});

test('an undecided edit is retried after ten minutes, even if one pod stays unhealthy', async () => {
  const fleet = await aRestartingFleet(4, 'good 1', 'Deployment', { waves });
  fleet.text = 'good 2';
  assert.ok(await fleet.runs(10, () => fleet.with('good 2') === 1));
  fleet.app.dependency = false;
  assert.ok(await fleet.runs(60, () => fleet.progress?.quarantined[0]?.reason === 'Undecided'));
  fleet.app.dependency = true;
  fleet.app.stuck.add('web-1');
  await fleet.runs(300);
  assert.equal(fleet.with('good 2'), 0);
  assert.ok(await fleet.runs(500, () => fleet.progress?.outcome === 'Succeeded'), fleet.message);
});
