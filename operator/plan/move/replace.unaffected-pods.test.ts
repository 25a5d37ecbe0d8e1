/**
 * A pod that reads none of the edited sources takes no part in the rollout. It still counts for the
 * capacity of its workload. replace.broken-pods.test.ts explains `fake`.
 */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  aRestartingCluster,
  type FakeCluster,
} from '../../../test/node-only/fake-cluster/index.ts';

const waves = [
  { upTo: 1, bakeMs: 5_000, approval: false, spread: null },
  { upTo: '100%', bakeMs: 5_000, approval: false, spread: null },
] as const;

/** Three Ready pods. All later pods read another ConfigMap, and need ten seconds to start. */
async function aClusterWithUnaffectedSuccessors(
  kind: 'Deployment' | 'StatefulSet',
): Promise<FakeCluster> {
  const fake = await aRestartingCluster(3, 'good 1', kind, { waves });
  assert.ok(await fake.runs(30, () => fake.serving.length === 3));
  const first = new Set(fake.pods.map(({ uid }) => uid));
  const { driver } = fake;
  fake.driver = {
    ...driver,
    observe: () => {
      for (const { uid } of fake.pods)
        if (!first.has(uid)) fake.change(uid, { refersTo: ['ConfigMap/other'] });
      return driver.observe(fake);
    },
  };
  fake.app.startsInMs = 10_000;
  return fake;
}

/** Replaces the last pod by one that does not become Ready. Returns the uid of that pod. */
async function breakLastPod(fake: FakeCluster): Promise<string> {
  fake.drain(fake.pods.at(-1)?.uid ?? '');
  await fake.runs(2);
  const { uid = '' } = fake.pods.at(-1) ?? {};
  fake.app.stuck.add(uid);
  await fake.runs(120);
  assert.equal(fake.serving.length, 2);
  return uid;
}

async function assertSucceeds(fake: FakeCluster): Promise<void> {
  const hasSucceeded = await fake.runs(200, () => fake.progress?.outcome === 'Succeeded');
  assert.ok(hasSucceeded, JSON.stringify(fake.logEntries));
}

test('a StatefulSet loses no second pod while an unaffected successor is starting', async () => {
  const fake = await aClusterWithUnaffectedSuccessors('StatefulSet');
  fake.check = () => assert.ok(fake.serving.length >= 2, 'two pods serve');
  fake.text = 'good 2';
  await assertSucceeds(fake);
});

test('the next pod goes as soon as an unaffected successor has passed minReadySeconds', async () => {
  const fake = await aClusterWithUnaffectedSuccessors('StatefulSet');
  fake.workload = { ...fake.workload, minReadyMs: 20_000 };
  await fake.runs(30);
  fake.text = 'good 2';
  assert.ok(await fake.runs(30, () => fake.serving.length === 2));
  assert.ok(await fake.runs(15, () => fake.serving.length === 3));
  assert.ok(await fake.runs(22, () => fake.serving.length === 2));
});

test('an edit waits for an unaffected pod that is down, says so, and then goes on', async () => {
  const fake = await aClusterWithUnaffectedSuccessors('StatefulSet');
  const uid = await breakLastPod(fake);
  fake.check = () => assert.ok(fake.serving.length >= 2, 'two pods serve');
  fake.text = 'good 2';
  await fake.runs(3_600);
  assert.match(fake.message, /the next pod of StatefulSet web waits until web-2 is Ready/);
  fake.app.stuck.delete(uid);
  await assertSucceeds(fake);
});

test('a fix reaches a failing pod of a StatefulSet whose earlier pod is unaffected', async () => {
  const fake = await aClusterWithUnaffectedSuccessors('StatefulSet');
  fake.drain(fake.pods.find(({ name }) => name === 'web-0')?.uid ?? '');
  await fake.runs(20);
  fake.app.stuck.add(fake.pods.find(({ name }) => name === 'web-2')?.uid ?? '');
  await fake.runs(60);
  fake.check = () => assert.ok(fake.serving.length >= 2, 'two pods serve');
  fake.text = 'good 2';
  await assertSucceeds(fake);
});

test('a Deployment keeps its surge and its capacity with unaffected successors', async () => {
  const fake = await aClusterWithUnaffectedSuccessors('Deployment');
  fake.workload = { ...fake.workload, surge: 1, unavailable: 0 };
  fake.check = () => {
    assert.ok(fake.serving.length >= 3, 'three pods serve');
    assert.ok(fake.pods.filter((pod) => !pod.terminating).length <= 4, 'one pod is extra');
  };
  fake.text = 'good 2';
  await assertSucceeds(fake);
});

test('with a surge, an unaffected pod that is down does not block an edit', async () => {
  const fake = await aClusterWithUnaffectedSuccessors('Deployment');
  fake.workload = { ...fake.workload, surge: 1, unavailable: 0 };
  await breakLastPod(fake);
  fake.check = () => assert.ok(fake.serving.length >= 2, 'two pods serve');
  fake.text = 'good 2';
  await assertSucceeds(fake);
});
