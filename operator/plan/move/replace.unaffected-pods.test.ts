/**
 * A pod that reads none of the edited sources takes no part in the rollout. It still counts for the
 * capacity of its workload. replace.broken-pods.test.ts explains the fleet.
 */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { aRestartingFleet, type Fleet } from '../../../test/node-only/fleet/index.ts';

const waves = [
  { upTo: 1, bakeMs: 5_000, approval: false, spread: null },
  { upTo: '100%', bakeMs: 5_000, approval: false, spread: null },
] as const;

/** Three Ready pods. All later pods read another ConfigMap, and need ten seconds to start. */
async function aFleetWithUnaffectedSuccessors(kind: 'Deployment' | 'StatefulSet'): Promise<Fleet> {
  const fleet = await aRestartingFleet(3, 'good 1', kind, { waves });
  assert.ok(await fleet.runs(30, () => fleet.serving.length === 3));
  const first = new Set(fleet.pods.map(({ uid }) => uid));
  const { driver } = fleet;
  fleet.driver = {
    ...driver,
    observe: () => {
      for (const { uid } of fleet.pods)
        if (!first.has(uid)) fleet.change(uid, { refersTo: ['ConfigMap/other'] });
      return driver.observe(fleet);
    },
  };
  fleet.app.startsInMs = 10_000;
  return fleet;
}

/** Replaces the last pod by one that does not become Ready. Returns the uid of that pod. */
async function breakLastPod(fleet: Fleet): Promise<string> {
  fleet.drain(fleet.pods.at(-1)?.uid ?? '');
  await fleet.runs(2);
  const { uid = '' } = fleet.pods.at(-1) ?? {};
  fleet.app.stuck.add(uid);
  await fleet.runs(120);
  assert.equal(fleet.serving.length, 2);
  return uid;
}

async function assertSucceeds(fleet: Fleet): Promise<void> {
  const hasSucceeded = await fleet.runs(200, () => fleet.progress?.outcome === 'Succeeded');
  assert.ok(hasSucceeded, JSON.stringify(fleet.logEntries));
}

test('a StatefulSet loses no second pod while an unaffected successor is starting', async () => {
  const fleet = await aFleetWithUnaffectedSuccessors('StatefulSet');
  fleet.check = () => assert.ok(fleet.serving.length >= 2, 'two pods serve');
  fleet.text = 'good 2';
  await assertSucceeds(fleet);
});

test('the next pod goes as soon as an unaffected successor has passed minReadySeconds', async () => {
  const fleet = await aFleetWithUnaffectedSuccessors('StatefulSet');
  fleet.workload = { ...fleet.workload, minReadyMs: 20_000 };
  await fleet.runs(30);
  fleet.text = 'good 2';
  assert.ok(await fleet.runs(30, () => fleet.serving.length === 2));
  assert.ok(await fleet.runs(15, () => fleet.serving.length === 3));
  assert.ok(await fleet.runs(22, () => fleet.serving.length === 2));
});

test('an edit waits for an unaffected pod that is down, says so, and then goes on', async () => {
  const fleet = await aFleetWithUnaffectedSuccessors('StatefulSet');
  const uid = await breakLastPod(fleet);
  fleet.check = () => assert.ok(fleet.serving.length >= 2, 'two pods serve');
  fleet.text = 'good 2';
  await fleet.runs(3_600);
  assert.match(fleet.message, /the next pod of StatefulSet web waits until web-2 is Ready/);
  fleet.app.stuck.delete(uid);
  await assertSucceeds(fleet);
});

test('a fix reaches a failing pod of a StatefulSet whose earlier pod is unaffected', async () => {
  const fleet = await aFleetWithUnaffectedSuccessors('StatefulSet');
  fleet.drain(fleet.pods.find(({ name }) => name === 'web-0')?.uid ?? '');
  await fleet.runs(20);
  fleet.app.stuck.add(fleet.pods.find(({ name }) => name === 'web-2')?.uid ?? '');
  await fleet.runs(60);
  fleet.check = () => assert.ok(fleet.serving.length >= 2, 'two pods serve');
  fleet.text = 'good 2';
  await assertSucceeds(fleet);
});

test('a Deployment keeps its surge and its capacity with unaffected successors', async () => {
  const fleet = await aFleetWithUnaffectedSuccessors('Deployment');
  fleet.workload = { ...fleet.workload, surge: 1, unavailable: 0 };
  fleet.check = () => {
    assert.ok(fleet.serving.length >= 3, 'three pods serve');
    assert.ok(fleet.pods.filter((pod) => !pod.terminating).length <= 4, 'one pod is extra');
  };
  fleet.text = 'good 2';
  await assertSucceeds(fleet);
});

test('with a surge, an unaffected pod that is down does not block an edit', async () => {
  const fleet = await aFleetWithUnaffectedSuccessors('Deployment');
  fleet.workload = { ...fleet.workload, surge: 1, unavailable: 0 };
  await breakLastPod(fleet);
  fleet.check = () => assert.ok(fleet.serving.length >= 2, 'two pods serve');
  fleet.text = 'good 2';
  await assertSucceeds(fleet);
});
