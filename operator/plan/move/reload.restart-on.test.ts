/**
 * `handle.restartOn`: some keys are reloaded, and others are read only as an app starts.
 *
 * The fleet is a simulated workload (test/node-only/fleet). Setting `fleet.text` edits its
 * ConfigMap, and `fleet.with(text)` counts the pods on that content. `fleet.runs(n, isDone)`
 * simulates up to n seconds, and returns whether `isDone` became true. In `good 1, port 80`, the
 * first part is reloadable, and the port is read only at startup.
 */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  aFleet as aScriptedFleet,
  askedPods,
  createRestartingFleet,
  type Fleet,
  refuse,
} from '../../../test/node-only/fleet/index.ts';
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

async function aFleet(): Promise<Fleet> {
  const fleet = createRestartingFleet(4, 'good 1, port 80', 'Deployment', { waves });
  fleet.hasRestartOn = true;
  fleet.reconcile();
  assert.ok(await fleet.runs(20, () => fleet.serving.length === 4), fleet.message);
  await fleet.runs(5);
  fleet.logEntries.length = 0;
  return fleet;
}

const isDone = (fleet: Fleet) => () =>
  fleet.progress?.outcome === 'Succeeded' &&
  fleet.with(fleet.text) === 4 &&
  fleet.pods.length === 4;
const podActions = (fleet: Fleet) =>
  fleet.logEntries.flatMap(({ what }) => /^(reload|detach|evict|delete) /.exec(what)?.[1] ?? []);

test('an edit of reloadable keys replaces no pod', async () => {
  const fleet = await aFleet();
  fleet.text = 'good 2, port 80';
  assert.ok(await fleet.runs(60, isDone(fleet)), JSON.stringify(fleet.logEntries));
  assert.deepEqual(podActions(fleet), Array(4).fill('reload'));
});

test('an edit of a startup key replaces one pod, then the rest, and reloads none', async () => {
  const fleet = await aFleet();
  const updatedPodCounts = new Set<number>();
  fleet.check = () => {
    updatedPodCounts.add(fleet.with('good 2, port 81'));
    assert.ok(fleet.serving.length >= 4, 'the desired number of pods is serving');
  };
  fleet.text = 'good 2, port 81';
  assert.ok(await fleet.runs(200, isDone(fleet)), JSON.stringify(fleet.logEntries));
  assert.deepEqual(podActions(fleet), Array(4).fill('detach'));
  assert.ok(updatedPodCounts.has(1));
  assert.equal(fleet.progress?.rollout, 1, 'it is one rollout');

  fleet.logEntries.length = 0;
  fleet.text = 'good 3, port 81';
  assert.ok(await fleet.runs(60, isDone(fleet)), JSON.stringify(fleet.logEntries));
  assert.deepEqual(
    podActions(fleet),
    Array(4).fill('reload'),
    'and the next edit is reloaded again',
  );
});

test('an edit that prevents startup reaches one pod, which is replaced by a pod on stable', async () => {
  const fleet = await aFleet();
  fleet.text = 'bad 2, port 81';
  assert.ok(
    await fleet.runs(
      200,
      () => fleet.progress?.outcome === 'RolledBack' && fleet.pods.length === 4,
    ),
    JSON.stringify(fleet.logEntries),
  );
  await fleet.runs(5);
  assert.equal(fleet.with('good 1, port 80'), 4);
  assert.deepEqual(podActions(fleet), ['detach', 'delete']);
});

test('a pod that started on a superseded edit is replaced, not reloaded', async () => {
  const fleet = await aFleet();
  fleet.text = 'good 2, port 81';
  assert.ok(await fleet.runs(20, () => fleet.with(fleet.text) === 1));
  fleet.text = 'good 3, port 80';
  assert.ok(await fleet.runs(300, isDone(fleet)), JSON.stringify(fleet.logEntries));
  for (const pod of fleet.pods) assert.match(fleet.startedOn.get(pod.uid) ?? '', /, port 80$/);
});

test('a new leader does not replace pods just because their sidecars have not connected yet', async () => {
  const fleet = await aFleet();
  fleet.text = 'good 2, port 80';
  assert.ok(await fleet.runs(60, isDone(fleet)));
  fleet.logEntries.length = 0;
  fleet.takeOver(true);
  await fleet.runs(60);
  assert.deepEqual(podActions(fleet), []);

  fleet.text = 'good 2, port 81';
  assert.ok(await fleet.runs(20, () => fleet.with(fleet.text) === 1));
  fleet.takeOver(true);
  assert.ok(await fleet.runs(200, isDone(fleet)), JSON.stringify(fleet.logEntries));
  assert.deepEqual(podActions(fleet), Array(4).fill('detach'));
});

// docs/guides/logins.md advises this for an app that rejects each reload.
test('restartOn also replaces pods that are older than the setting, and have no pin', async () => {
  const fleet = createRestartingFleet(4, 'good 1, port 80', 'Deployment', { waves });
  Object.assign(fleet, { hasRestartOn: true, onlyReloads: true });
  fleet.reconcile();
  await fleet.runs(30);
  fleet.onlyReloads = false;
  fleet.text = 'good 2, port 81';
  assert.ok(await fleet.runs(300, isDone(fleet)), fleet.message);
  assert.deepEqual(podActions(fleet), Array(4).fill('detach'));
});

test('restartOn ends the hold of a failed login', () => {
  const fleet = aScriptedFleet(4);
  fleet.reconcile();
  fleet.source = { kind: 'present', revision: 'r2' };
  fleet.reconcile();
  for (const pod of askedPods(fleet)) refuse(fleet, pod, '401', { isLoginFailure: true });
  const isHeld = () => {
    fleet.reconcile();
    return fleet.progress?.reasons.some(({ reason }) => reason === 'LoginFailed');
  };
  assert.equal(isHeld(), true);
  fleet.hasRestartOn = true;
  assert.equal(isHeld(), false);
  assert.equal(fleet.progress?.phase, 'Progressing');
});
