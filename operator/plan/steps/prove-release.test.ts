/** `releases: Canary`: how it can hurt, and that it does not. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { aRestartingFleet, type Fleet, runControllers } from '../../../test/fleet/index.ts';

const waves = [
  { upTo: 1, bakeMs: 20_000, approval: false, spread: null },
  { upTo: '100%', bakeMs: 5_000, approval: false, spread: null },
] as const;

async function aProvingFleet(policy: object = {}): Promise<Fleet> {
  const fleet = await aRestartingFleet(6, 'good 1', 'Deployment', { waves, ...policy });
  fleet.isProving = true;
  fleet.cluster.surge = 2;
  await fleet.runs(2);
  return fleet;
}

const of = (fleet: Fleet, spec: string) => fleet.pods.filter(({ templateHash, terminating }) => templateHash === spec && !terminating);
const running = (fleet: Fleet, spec: string) => of(fleet, spec).filter(({ isHeld }) => isHeld !== true);
const isOut = (fleet: Fleet, spec: string) => () => fleet.serving.length === 6 && running(fleet, spec).length === 6;
const story = (fleet: Fleet) => JSON.stringify(fleet.told.slice(-20), null, 1);

for (const text of ['good 1', 'good 2'])
  test(`one pod of a new version runs until it has proved itself, ${text === 'good 1' ? 'without' : 'with'} new config`, async () => {
    const fleet = await aProvingFleet();
    fleet.text = text;
    fleet.release('v2');
    let max = 0;
    const since = fleet.now;
    fleet.check = () => {
      if (fleet.now < since + 20_000) max = Math.max(max, running(fleet, 'v2').length);
    };
    await fleet.runs(15);
    assert.match(
      fleet.message,
      /the first pod of the new version of Deployment web is Ready and proves itself: the others wait for it until/,
    );
    assert.ok(await fleet.runs(100, isOut(fleet, 'v2')), story(fleet));
    assert.equal(max, 1);
    await fleet.runs(20);
    assert.deepEqual([fleet.progress?.phase, fleet.progress?.releases], ['Healthy', []], story(fleet));
  });

test('a release that fails costs one pod: its first one is deleted, the others wait, and the undo brings the old version back', async () => {
  const fleet = await aProvingFleet();
  fleet.text = 'bad 2';
  fleet.release('v2');
  await fleet.runs(90);
  assert.deepEqual([running(fleet, 'v2').length, of(fleet, 'v2').length > 0, fleet.serving.length >= 5], [0, true, true], story(fleet));
  assert.match(fleet.message, /kubectl rollout undo deployment\/web, or release a fix/);
  await fleet.runs(600);
  assert.equal(running(fleet, 'v2').length, 0, 'however long it takes');
  fleet.release('v1');
  assert.ok(await fleet.runs(60, isOut(fleet, 'v1')), story(fleet));
});

test('what failed and comes once more has to prove itself once more', async () => {
  const fleet = await aProvingFleet();
  fleet.text = 'bad 2';
  fleet.release('v2');
  await fleet.runs(90);
  fleet.release('v1');
  await fleet.runs(60);
  fleet.release('v2');
  let max = 0;
  fleet.check = () => (max = Math.max(max, running(fleet, 'v2').length));
  await fleet.runs(90);
  assert.ok(max <= 1, story(fleet));
});

test('a fix of a release that failed has to prove itself, too, and then goes out', async () => {
  const fleet = await aProvingFleet();
  fleet.text = 'bad 2';
  fleet.release('v2');
  await fleet.runs(90);
  fleet.text = 'good 3';
  fleet.release('v3');
  assert.ok(await fleet.runs(150, isOut(fleet, 'v3')), story(fleet));
});

test('somebody mends the config alone: the release has to prove itself once more, with that config', async () => {
  const fleet = await aProvingFleet();
  fleet.text = 'bad 2';
  fleet.release('v2');
  await fleet.runs(90);
  assert.equal(fleet.progress?.releases[0]?.state, 'Failed');
  fleet.text = 'good 3';
  await fleet.runs(12);
  assert.equal(running(fleet, 'v2').length, 1, story(fleet));
  assert.ok(await fleet.runs(150, isOut(fleet, 'v2')), story(fleet));
  assert.equal(fleet.with('good 3'), 6);
});

test('another release comes while the first pod of the last one starts: it has to prove itself as well', async () => {
  const fleet = await aProvingFleet();
  fleet.text = 'slow 2';
  fleet.release('v2');
  await fleet.runs(5);
  fleet.text = 'good 3';
  fleet.release('v3');
  await fleet.runs(15);
  assert.deepEqual([running(fleet, 'v3').length, fleet.progress?.releases[0]?.state], [1, 'Proving'], story(fleet));
  assert.ok(await fleet.runs(150, isOut(fleet, 'v3')), story(fleet));
});

test('an app that stops being Ready after a while is stopped, though no config came with it', async () => {
  const fleet = await aProvingFleet({ waves: [{ ...waves[0], bakeMs: 100_000 }, waves[1]] });
  fleet.release('v2');
  await fleet.runs(10);
  const [first] = running(fleet, 'v2');
  assert.ok(first);
  fleet.app.stuck.add(first.uid);
  await fleet.runs(40);
  assert.deepEqual([running(fleet, 'v2').length, fleet.progress?.phase], [0, 'Degraded'], story(fleet));
  assert.match(fleet.message, /was Ready, and did not stay so/);
});

test('nobody waits for more than two minutes after the first pod is Ready, however long the bake is', async () => {
  const fleet = await aProvingFleet({ waves: [{ ...waves[0], bakeMs: 3_600_000 }, waves[1]] });
  fleet.release('v2');
  assert.ok(await fleet.runs(10, () => running(fleet, 'v2').some(({ readySince }) => readySince !== undefined)));
  const readyAt = fleet.now;
  assert.ok(await fleet.runs(130, () => running(fleet, 'v2').length > 1), story(fleet));
  assert.ok(fleet.now - readyAt <= 120_000, `${fleet.now - readyAt} ms`);
});

test('a first pod on a broken node does not hold the release for ever', async () => {
  const fleet = await aProvingFleet();
  fleet.app.stuck.add('web-7');
  fleet.release('v2');
  await fleet.runs(60);
  assert.deepEqual(
    running(fleet, 'v2').map(({ uid }) => uid),
    ['web-7'],
  );
  assert.ok(await fleet.runs(60, () => running(fleet, 'v2').some(({ readySince }) => readySince !== undefined)), story(fleet));
  assert.ok(await fleet.runs(100, () => running(fleet, 'v2').length > 4), story(fleet));
});

test('a drain takes the first pod away: another one goes on for it, and the time does not begin anew', async () => {
  const fleet = await aProvingFleet({ waves: [{ ...waves[0], bakeMs: 3_600_000 }, waves[1]] });
  fleet.release('v2');
  await fleet.runs(60);
  const [first] = running(fleet, 'v2');
  fleet.change(first?.uid ?? '', { terminating: true });
  await fleet.runs(5);
  assert.equal(running(fleet, 'v2').length, 1, story(fleet));
  assert.ok(await fleet.runs(60, () => running(fleet, 'v2').length > 1), story(fleet));
});

test('more pods are wanted in the middle: those of the old version start at once', async () => {
  const fleet = await aProvingFleet();
  fleet.text = 'bad 2';
  fleet.release('v2');
  await fleet.runs(60);
  const [old] = of(fleet, 'v1');
  fleet.change(old?.uid ?? '', { terminating: true });
  await fleet.runs(3);
  assert.ok(fleet.serving.length >= 5, story(fleet));
  assert.ok(of(fleet, 'v1').every(({ isHeld }) => isHeld !== true));
});

test('a Deployment that lets pods be away is left alone, and the policy says what to set', async () => {
  const fleet = await aProvingFleet();
  fleet.workload = { ...fleet.workload, unavailable: 1 };
  fleet.release('v2');
  fleet.check = () => assert.ok(fleet.pods.every(({ isHeld }) => isHeld !== true));
  assert.ok(await fleet.runs(60, isOut(fleet, 'v2')), story(fleet));
  assert.match(fleet.message, /releases: Canary holds no pods: Deployment web needs strategy.rollingUpdate.maxUnavailable: 0/);
  assert.equal(fleet.progress?.phase, 'Healthy');
});

test('a policy that holds no releases any more remembers none', async () => {
  const fleet = await aProvingFleet();
  fleet.release('v2');
  await fleet.runs(5);
  assert.equal(fleet.progress?.releases.length, 1);
  fleet.isProving = false;
  fleet.reconcile();
  assert.deepEqual([fleet.progress?.releases, fleet.last?.holding], [[], undefined]);
});

test('a new leader goes on where the last one was', async () => {
  const fleet = await aProvingFleet();
  fleet.text = 'good 2';
  fleet.release('v2');
  await fleet.runs(10);
  fleet.takeOver();
  await fleet.runs(3);
  assert.equal(running(fleet, 'v2').length, 1, story(fleet));
  assert.ok(await fleet.runs(150, isOut(fleet, 'v2')), story(fleet));
});

test('a gate asks no pod that starts while the last wave bakes', async () => {
  const gates = [{ kind: 'answers', name: 'order', failures: 1 }] as const;
  const fleet = await aProvingFleet({ gates, waves: [waves[1]] });
  fleet.isProving = false;
  fleet.text = 'good 2';
  fleet.release('v2');
  assert.ok(await fleet.runs(90, () => fleet.last?.measure != null), story(fleet));
  fleet.workload = { ...fleet.workload, wanted: 7 };
  await runControllers(fleet);
  fleet.reconcile();
  const young = fleet.pods.filter(({ readySince }) => readySince === undefined).map(({ uid }) => uid);
  assert.ok(young.length > 0);
  assert.ok(young.every((uid) => !fleet.last?.measure?.canary.includes(uid)));
});
