/** `handle.restartOn`: some keys are reloaded, and others are read only as an app starts. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { createRestartingFleet, type Fleet } from '../../../test/fleet/index.ts';
import { replacesNow } from './reload.ts';

const starts = new Map([
  ['r1', 'port 80'],
  ['r2', 'port 80'],
  ['r3', 'port 81'],
]);
for (const [stable, candidate, running, isReplaced, why] of [
  ['r1', 'r2', ['r1'], false, 'the edit is of what the app reloads'],
  ['r1', 'r3', ['r1'], true, 'the edit is of what the app reads as it starts'],
  ['r1', null, ['r1', 'r3'], true, 'a pod has yet to come back from such an edit'],
  ['r1', 'r2', ['r3'], true, 'it has the edit before, which was superseded'],
  ['r1', null, ['r1'], false, 'nothing changes'],
  ['r1', null, ['other'], true, 'nobody knows what it started with'],
  [null, null, ['r1'], false, 'there is nothing to compare with'],
] as const)
  test(`a pod is ${isReplaced ? 'replaced' : 'told'}: ${why}`, () =>
    assert.equal(
      replacesNow({
        startOf: (revision) => starts.get(revision),
        progress: { stable, candidate },
        running,
        hasDetached: false,
      }),
      isReplaced,
    ));

const waves = [
  { upTo: 1, bakeMs: 5_000, approval: false, spread: null },
  { upTo: '100%', bakeMs: 5_000, approval: false, spread: null },
] as const;

async function aFleet(): Promise<Fleet> {
  const fleet = createRestartingFleet(4, 'good 1, port 80', 'Deployment', { waves });
  fleet.hasRestartOn = true;
  fleet.reconcile();
  assert.ok(await fleet.runs(20, () => fleet.serving.length === 4), fleet.message);
  await fleet.runs(5);
  fleet.told.length = 0;
  return fleet;
}

const isDone = (fleet: Fleet) => () =>
  fleet.progress?.outcome === 'Succeeded' &&
  fleet.with(fleet.text) === 4 &&
  fleet.pods.length === 4;
const acts = (fleet: Fleet) =>
  fleet.told.flatMap(({ what }) => /^(reload|detach|evict|delete) /.exec(what)?.[1] ?? []);

test('an edit of what the app reloads replaces no pod', async () => {
  const fleet = await aFleet();
  fleet.text = 'good 2, port 80';
  assert.ok(await fleet.runs(60, isDone(fleet)), JSON.stringify(fleet.told));
  assert.deepEqual(acts(fleet), Array(4).fill('reload'));
});

test('an edit of what it reads only as it starts replaces one pod, then all, and reloads none', async () => {
  const fleet = await aFleet();
  const steps = new Set<number>();
  fleet.check = () => {
    steps.add(fleet.with('good 2, port 81'));
    assert.ok(fleet.serving.length >= 4, 'all that are wanted serve');
  };
  fleet.text = 'good 2, port 81';
  assert.ok(await fleet.runs(200, isDone(fleet)), JSON.stringify(fleet.told));
  assert.deepEqual(acts(fleet), Array(4).fill('detach'));
  assert.ok(steps.has(1));
  assert.equal(fleet.progress?.rollout, 1, 'it is one rollout');

  fleet.told.length = 0;
  fleet.text = 'good 3, port 81';
  assert.ok(await fleet.runs(60, isDone(fleet)), JSON.stringify(fleet.told));
  assert.deepEqual(acts(fleet), Array(4).fill('reload'), 'and the next edit is reloaded again');
});

test('a pod that does not start on the edit is the only one, and its successor is on stable', async () => {
  const fleet = await aFleet();
  fleet.text = 'bad 2, port 81';
  assert.ok(
    await fleet.runs(
      200,
      () => fleet.progress?.outcome === 'RolledBack' && fleet.pods.length === 4,
    ),
    JSON.stringify(fleet.told),
  );
  await fleet.runs(5);
  assert.equal(fleet.with('good 1, port 80'), 4);
  assert.deepEqual(acts(fleet), ['detach', 'delete']);
});

test('a pod that started on an edit that was superseded is replaced, and not told', async () => {
  const fleet = await aFleet();
  fleet.text = 'good 2, port 81';
  assert.ok(await fleet.runs(20, () => fleet.with(fleet.text) === 1));
  fleet.text = 'good 3, port 80';
  assert.ok(await fleet.runs(300, isDone(fleet)), JSON.stringify(fleet.told));
  for (const pod of fleet.pods) assert.match(fleet.startedOn.get(pod.uid) ?? '', /, port 80$/);
});

test('another leader, which has heard of no sidecar yet, replaces no pod for that', async () => {
  const fleet = await aFleet();
  fleet.text = 'good 2, port 80';
  assert.ok(await fleet.runs(60, isDone(fleet)));
  fleet.told.length = 0;
  fleet.takeOver(true);
  await fleet.runs(60);
  assert.deepEqual(acts(fleet), []);

  fleet.text = 'good 2, port 81';
  assert.ok(await fleet.runs(20, () => fleet.with(fleet.text) === 1));
  fleet.takeOver(true);
  assert.ok(await fleet.runs(200, isDone(fleet)), JSON.stringify(fleet.told));
  assert.deepEqual(acts(fleet), Array(4).fill('detach'));
});
