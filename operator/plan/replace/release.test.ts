/** A pod template changes, and its config with it or not: docs/releases.md has the table. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Pod } from '../../../lib/kube/pods.ts';
import { aRestartingFleet, type Fleet, runKubelet } from '../../../test/fleet/index.ts';

const waves = [
  { upTo: 1, bakeMs: 5_000, approval: false, spread: null },
  { upTo: '100%', bakeMs: 5_000, approval: false, spread: null },
] as const;

/** With what the pods of a template were made, all that ever were. */
function createContents(fleet: Fleet): (spec: string) => readonly string[] {
  const seen = new Map<string, Set<string>>();
  fleet.check = () => {
    for (const pod of fleet.pods) {
      const texts = seen.get(pod.templateHash ?? '') ?? new Set();
      seen.set(pod.templateHash ?? '', texts.add(fleet.textOf(pod)));
    }
    assert.ok(fleet.serving.length >= fleet.workload.wanted, 'all that are wanted serve');
  };
  return (spec) => [...(seen.get(spec) ?? [])];
}

const isDone = (fleet: Fleet, text: string) => () => fleet.progress?.outcome === 'Succeeded' && fleet.with(text) === fleet.workload.wanted;

test('a release brings its config: new pods start with it, and old ones keep theirs, also when they are made again', async () => {
  const fleet = await aRestartingFleet(4, 'good 1', 'Deployment', { waves });
  const contentsOf = createContents(fleet);
  fleet.text = 'good 2';
  fleet.release('v2 needs 2');
  await fleet.runs(2);
  const old = fleet.pods.find(({ templateHash }) => templateHash === 'v1');
  fleet.check = () => {};
  fleet.change(old?.uid ?? '', { terminating: true });
  assert.ok(await fleet.runs(100, isDone(fleet, 'good 2')), JSON.stringify(fleet.told.slice(-20)));
  assert.deepEqual([contentsOf('v1'), contentsOf('v2 needs 2')], [['good 1'], ['good 2']]);
  assert.ok(!fleet.told.some(({ what }) => /^(release|evict|delete) /.test(what)), 'its Deployment alone replaces pods');
});

test('the config comes first: the canary among the old pods goes back', async () => {
  const fleet = await aRestartingFleet(4, 'good 1', 'Deployment', { waves });
  const contentsOf = createContents(fleet);
  fleet.text = 'good 2';
  assert.ok(await fleet.runs(5, () => fleet.with('good 2') === 1));
  fleet.release('v2 needs 2');
  assert.ok(await fleet.runs(100, isDone(fleet, 'good 2')), JSON.stringify(fleet.told.slice(-20)));
  assert.deepEqual(contentsOf('v2 needs 2'), ['good 2']);
});

test('the config comes a second before its template, as Helm applies them: no old pod is replaced for it', async () => {
  const fleet = await aRestartingFleet(4, 'good 1', 'Deployment', { waves });
  const contentsOf = createContents(fleet);
  fleet.text = 'good 2';
  await fleet.runs(1);
  fleet.release('v2 needs 2');
  assert.ok(await fleet.runs(100, isDone(fleet, 'good 2')), JSON.stringify(fleet.told.slice(-20)));
  assert.deepEqual([contentsOf('v1'), contentsOf('v2 needs 2')], [['good 1'], ['good 2']]);
});

test('the template comes first: its pods wait for their config, and no longer than that', async () => {
  const fleet = await aRestartingFleet(4, 'good 1', 'Deployment', { waves });
  fleet.release('v2 needs 2');
  await fleet.runs(20);
  assert.equal(fleet.serving.length, 4);
  fleet.text = 'good 2';
  assert.ok(await fleet.runs(5, () => fleet.serving.some(({ templateHash }) => templateHash === 'v2 needs 2')));
  assert.ok(await fleet.runs(100, isDone(fleet, 'good 2')), JSON.stringify(fleet.told.slice(-20)));
});

test('the spec alone changes: new pods start on stable, and nobody else is replaced', async () => {
  const fleet = await aRestartingFleet(4, 'good 1', 'Deployment', { waves });
  const contentsOf = createContents(fleet);
  fleet.release('v2');
  await fleet.runs(30);
  assert.deepEqual([contentsOf('v2'), fleet.pods.length, fleet.progress?.rollout], [['good 1'], 4, 0]);
});

test('a release that fails leaves the old pods as they are, and the next one is the fix', async () => {
  const fleet = await aRestartingFleet(4, 'good 1', 'Deployment', { waves });
  createContents(fleet);
  fleet.text = 'bad 2';
  fleet.release('v2');
  await fleet.runs(30);
  assert.equal(fleet.progress?.phase, 'Paused');
  assert.match(fleet.message, /ended with exit code 1.*undo the release, or release a fix/);
  assert.deepEqual([fleet.with('good 1'), fleet.with('bad 2')], [4, 1]);
  fleet.text = 'good 3';
  fleet.release('v3');
  assert.ok(await fleet.runs(100, isDone(fleet, 'good 3')), JSON.stringify(fleet.told.slice(-20)));
});

test('a StatefulSet that is undone waits for a pod that never gets Ready: the pod is deleted, and no other', async () => {
  const fleet = await aRestartingFleet(3, 'good 1', 'StatefulSet', { waves });
  fleet.pods = fleet.pods.map(({ readySince, firstReadyAt, ...pod }, i) => (i > 0 ? { ...pod, readySince, firstReadyAt } : pod) as Pod);
  const [broken] = fleet.pods;
  fleet.release('v2');
  fleet.change(broken?.uid ?? '', { templateHash: 'v2', begunAt: fleet.now, unreadySince: fleet.now });
  fleet.reconcile();
  fleet.reconcile();
  assert.deepEqual(fleet.last?.restarts?.replace, [], 'the release may still get well');
  fleet.release('v1');
  fleet.reconcile();
  assert.deepEqual(fleet.last?.restarts?.replace, [{ uid: broken?.uid, pod: broken?.name, way: 'delete' }]);
});

test('config follows its template while a database is away for a moment: no pod is deleted for that', async () => {
  const fleet = await aRestartingFleet(6, 'good 1', 'Deployment', { waves });
  fleet.release('v2');
  await fleet.runs(30);
  fleet.app.dependency = false;
  fleet.text = 'good 2';
  await fleet.runs(20);
  assert.deepEqual([fleet.with('good 1'), fleet.with('good 2')], [6, 0]);
  fleet.app.dependency = true;
  assert.ok(await fleet.runs(100, isDone(fleet, 'good 2')), fleet.message);
});

test('a StatefulSet is undone while a database is away for a moment: no pod is deleted for that', async () => {
  const fleet = await aRestartingFleet(3, 'good 1', 'StatefulSet', { waves });
  fleet.release('v2');
  fleet.pods = fleet.pods.map((pod) => ({ ...pod, templateHash: 'v2' }));
  fleet.app.dependency = false;
  runKubelet(fleet);
  fleet.release('v1');
  fleet.now += 10_000;
  fleet.reconcile();
  assert.deepEqual(fleet.last?.restarts?.replace, []);
  fleet.now += 30_000;
  fleet.reconcile();
  assert.deepEqual(fleet.told.slice(-1), [{ at: fleet.now, what: 'delete web-1' }], 'the controller waits for the first one');
  fleet.reconcile();
  assert.deepEqual(fleet.last?.restarts?.replace, []);
});

test('kubectl rollout undo brings back the config that the old template ran on', async () => {
  const fleet = await aRestartingFleet(4, 'good 1', 'Deployment', { waves });
  fleet.text = 'good 2';
  fleet.release('v2');
  assert.ok(await fleet.runs(100, isDone(fleet, 'good 2')));
  await fleet.runs(100);
  const contentsOf = createContents(fleet);
  fleet.release('v1');
  assert.ok(await fleet.runs(100, isDone(fleet, 'good 1')), JSON.stringify(fleet.told.slice(-20)));
  assert.deepEqual([contentsOf('v1'), contentsOf('v2')], [['good 1'], ['good 2']]);
  await fleet.runs(5);
  assert.match(fleet.message, /is held back: Deployment web went back to its template web-v1/);
});

test('kubectl rollout undo brings back the config of a release that was still proving itself when the next one came', async () => {
  const fleet = await aRestartingFleet(3, 'good 1', 'Deployment', { waves: [{ ...waves[0], bakeMs: 60_000 }, waves[1]] });
  const contentsOf = createContents(fleet);
  fleet.text = 'good 2';
  fleet.release('v2');
  assert.ok(await fleet.runs(30, () => fleet.with('good 2') === 3 && fleet.serving.length === 3));
  fleet.text = 'good 3';
  fleet.release('v3');
  assert.ok(await fleet.runs(30, () => fleet.with('good 3') > 0));
  fleet.release('v2');
  assert.ok(await fleet.runs(200, () => fleet.with('good 2') === 3 && fleet.pods.length === 3), JSON.stringify(fleet.told.slice(-20)));
  assert.deepEqual(contentsOf('v2'), ['good 2']);
});

test('kubectl rollout undo brings back the config of a release of which some pods served when the next one came', async () => {
  for (const seconds of [6, 12, 20, 30]) {
    const fleet = await aRestartingFleet(6, 'good 1', 'Deployment', { waves: [{ ...waves[0], bakeMs: 60_000 }, waves[1]] });
    const contentsOf = createContents(fleet);
    fleet.text = 'good 2';
    fleet.release('v2');
    await fleet.runs(seconds);
    assert.ok(fleet.with('good 2') > 0);
    fleet.text = 'good 3';
    fleet.release('v3');
    await fleet.runs(seconds);
    fleet.release('v2');
    assert.ok(
      await fleet.runs(200, () => fleet.with('good 2') === 6 && fleet.pods.length === 6),
      `${seconds}s: ${JSON.stringify(fleet.told.slice(-20))}`,
    );
    assert.deepEqual(contentsOf('v2'), ['good 2'], `${seconds}s`);
  }
});
