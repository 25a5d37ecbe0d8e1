/**
 * `handle.restartOn`: some keys are reloaded, and others are read only as an app starts.
 *
 * `fake` is a simulated workload (test/node-only/fake-cluster). Setting `fake.text` edits its
 * ConfigMap, and `fake.with(text)` counts the pods on that content. `fake.runs(n, isDone)`
 * simulates up to n seconds, and returns whether `isDone` became true. In `good 1, port 80`, the
 * first part is reloadable, and the port is read only at startup.
 */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  aCluster as aScriptedCluster,
  askedPods,
  createRestartingCluster,
  type FakeCluster,
  refuse,
} from '../../../test/node-only/fake-cluster/index.ts';
import { replacesNow } from './choose-driver.ts';

const startupKeysByRevision = new Map([
  ['r1', 'port 80'],
  ['r2', 'port 80'],
  ['r3', 'port 81'],
]);
for (const [stable, candidate, running, isReplaced, why] of [
  ['r1', 'r2', ['r1'], false, 'the edit changes only reloadable keys'],
  ['r1', 'r3', ['r1'], true, 'the edit changes a key that is read at startup'],
  ['r1', null, ['r1', 'r3'], true, 'it still has to roll back a startup key'],
  ['r1', 'r2', ['r3'], true, 'it has the startup keys of a superseded edit'],
  ['r1', null, ['r1'], false, 'nothing changes'],
  ['r1', null, ['other'], true, 'its startup keys are unknown'],
  [null, null, ['r1'], false, 'there is nothing to compare with'],
] as const)
  test(`a pod is ${isReplaced ? 'replaced' : 'reloaded'}: ${why}`, () =>
    assert.equal(
      replacesNow({
        startOf: (revision) => startupKeysByRevision.get(revision),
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

async function aCluster(): Promise<FakeCluster> {
  const fake = createRestartingCluster(4, 'good 1, port 80', 'Deployment', { waves });
  fake.hasRestartOn = true;
  fake.reconcile();
  assert.ok(await fake.runs(20, () => fake.serving.length === 4), fake.message);
  await fake.runs(5);
  fake.logEntries.length = 0;
  return fake;
}

const isDone = (fake: FakeCluster) => () =>
  fake.progress?.outcome === 'Succeeded' && fake.with(fake.text) === 4 && fake.pods.length === 4;
const podActions = (fake: FakeCluster) =>
  fake.logEntries.flatMap(({ what }) => /^(reload|detach|evict|delete) /.exec(what)?.[1] ?? []);

test('an edit of reloadable keys replaces no pod', async () => {
  const fake = await aCluster();
  fake.text = 'good 2, port 80';
  assert.ok(await fake.runs(60, isDone(fake)), JSON.stringify(fake.logEntries));
  assert.deepEqual(podActions(fake), Array(4).fill('reload'));
});

test('an edit of a startup key replaces one pod, then the rest, and reloads none', async () => {
  const fake = await aCluster();
  const updatedPodCounts = new Set<number>();
  fake.check = () => {
    updatedPodCounts.add(fake.with('good 2, port 81'));
    assert.ok(fake.serving.length >= 4, 'the desired number of pods is serving');
  };
  fake.text = 'good 2, port 81';
  assert.ok(await fake.runs(200, isDone(fake)), JSON.stringify(fake.logEntries));
  assert.deepEqual(podActions(fake), Array(4).fill('detach'));
  assert.ok(updatedPodCounts.has(1));
  assert.equal(fake.progress?.rollout, 1, 'it is one rollout');

  fake.logEntries.length = 0;
  fake.text = 'good 3, port 81';
  assert.ok(await fake.runs(60, isDone(fake)), JSON.stringify(fake.logEntries));
  assert.deepEqual(
    podActions(fake),
    Array(4).fill('reload'),
    'and the next edit is reloaded again',
  );
});

test('an edit that prevents startup reaches one pod, which is replaced by a pod on stable', async () => {
  const fake = await aCluster();
  fake.text = 'bad 2, port 81';
  assert.ok(
    await fake.runs(200, () => fake.progress?.outcome === 'RolledBack' && fake.pods.length === 4),
    JSON.stringify(fake.logEntries),
  );
  await fake.runs(5);
  assert.equal(fake.with('good 1, port 80'), 4);
  assert.deepEqual(podActions(fake), ['detach', 'delete']);
});

test('a pod that started on a superseded edit is replaced, not reloaded', async () => {
  const fake = await aCluster();
  fake.text = 'good 2, port 81';
  assert.ok(await fake.runs(20, () => fake.with(fake.text) === 1));
  fake.text = 'good 3, port 80';
  assert.ok(await fake.runs(300, isDone(fake)), JSON.stringify(fake.logEntries));
  for (const pod of fake.pods) assert.match(fake.startedOn.get(pod.uid) ?? '', /, port 80$/);
});

test('a new leader does not replace pods just because their sidecars have not connected yet', async () => {
  const fake = await aCluster();
  fake.text = 'good 2, port 80';
  assert.ok(await fake.runs(60, isDone(fake)));
  fake.logEntries.length = 0;
  fake.takeOver(true);
  await fake.runs(60);
  assert.deepEqual(podActions(fake), []);

  fake.text = 'good 2, port 81';
  assert.ok(await fake.runs(20, () => fake.with(fake.text) === 1));
  fake.takeOver(true);
  assert.ok(await fake.runs(200, isDone(fake)), JSON.stringify(fake.logEntries));
  assert.deepEqual(podActions(fake), Array(4).fill('detach'));
});

// docs/guides/logins.md advises this for an app that rejects each reload.
test('restartOn also replaces pods that are older than the setting, and have no pin', async () => {
  const fake = createRestartingCluster(4, 'good 1, port 80', 'Deployment', { waves });
  Object.assign(fake, { hasRestartOn: true, onlyReloads: true });
  fake.reconcile();
  await fake.runs(30);
  fake.onlyReloads = false;
  fake.text = 'good 2, port 81';
  assert.ok(await fake.runs(300, isDone(fake)), fake.message);
  assert.deepEqual(podActions(fake), Array(4).fill('detach'));
});

test('restartOn ends the hold of a failed login', () => {
  const fake = aScriptedCluster(4);
  fake.reconcile();
  fake.source = { kind: 'present', revision: 'r2' };
  fake.reconcile();
  for (const pod of askedPods(fake)) refuse(fake, pod, '401', { isLoginFailure: true });
  const isHeld = () => {
    fake.reconcile();
    return fake.progress?.reasons.some(({ reason }) => reason === 'LoginFailed');
  };
  assert.equal(isHeld(), true);
  fake.hasRestartOn = true;
  assert.equal(isHeld(), false);
  assert.equal(fake.progress?.phase, 'Progressing');
});
