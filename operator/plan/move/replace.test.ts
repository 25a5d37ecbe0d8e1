/**
 * Tests rollouts that replace pods.
 *
 * The fleet is a simulated workload (test/node-only/fleet). Setting `fleet.text` edits its
 * ConfigMap, and `fleet.with(text)` counts the pods on that content. `fleet.runs(n, isDone)`
 * simulates up to n seconds, and returns whether `isDone` became true. `fleet.with('live')` counts
 * the pods without a pin. The app crashes on `bad` config, and never becomes Ready on `slow`
 * config.
 *
 * Pod uids count from web-1, so the StatefulSet pod named web-0 starts with the uid web-1.
 */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  aRestartingFleet,
  runControllers,
  runKubelet,
} from '../../../test/node-only/fleet/index.ts';

const waves = [
  { upTo: 1, bakeMs: 5_000, approval: false, spread: null },
  { upTo: '100%', bakeMs: 5_000, approval: false, spread: null },
] as const;

test('a good edit replaces one pod, and the rest after the bake', async () => {
  const fleet = await aRestartingFleet(4, 'good 1', 'Deployment', { waves });
  assert.equal(fleet.with('good 1'), 4);
  fleet.text = 'good 2';
  assert.ok(await fleet.runs(5, () => fleet.with('good 2') === 1));
  await fleet.runs(3);
  assert.deepEqual([fleet.with('good 2'), fleet.with('good 1')], [1, 3]);
  assert.ok(
    await fleet.runs(60, () => fleet.with('good 2') === 4 && fleet.pods.length === 4),
    JSON.stringify(fleet.logEntries.slice(-20)),
  );
  assert.ok(await fleet.runs(60, () => fleet.progress?.outcome === 'Succeeded'));
});

test('an edit that crashes the canary affects only that pod and is rolled back', async () => {
  const fleet = await aRestartingFleet(4, 'good 1', 'Deployment', { waves });
  let maxBadPods = 0;
  fleet.check = () => {
    maxBadPods = Math.max(maxBadPods, fleet.with('bad 2'));
    assert.ok(fleet.serving.length >= 4, 'the desired number of pods is serving');
  };
  fleet.text = 'bad 2';
  assert.ok(
    await fleet.runs(60, () => fleet.progress?.outcome === 'RolledBack'),
    JSON.stringify(fleet.logEntries.slice(-20)),
  );
  await fleet.runs(5);
  assert.equal(maxBadPods, 1);
  assert.equal(fleet.with('good 1'), 4);
  assert.match(
    fleet.progress?.quarantined[0]?.message ?? '',
    /failed on \w+: container app ended with exit code 1: bad/,
  );
});

test('the last wave waits until all successors are created and their apps have started', async () => {
  const fleet = await aRestartingFleet(2, 'good 1', 'Deployment', { waves });
  fleet.text = 'good 2';
  for (let i = 0; i < 60 && fleet.progress?.outcome !== 'Succeeded'; i++) {
    fleet.reconcile();
    fleet.reconcile();
    await runControllers(fleet);
    for (const { uid, begunAt = fleet.now } of fleet.pods) fleet.change(uid, { begunAt });
    fleet.reconcile();
    runKubelet(fleet);
    fleet.now += 1_000;
  }
  assert.deepEqual(
    [fleet.progress?.outcome, fleet.progress?.quarantined, fleet.with('good 2')],
    ['Succeeded', [], 2],
  );
});

test('StatefulSet pods are replaced one at a time, from the highest ordinal down', async () => {
  const fleet = await aRestartingFleet(3, 'good 1', 'StatefulSet', {
    waves,
    maxUnavailable: '100%',
  });
  let minServing = 3;
  fleet.check = () => {
    minServing = Math.min(minServing, fleet.serving.length);
  };
  fleet.text = 'good 2';
  assert.ok(
    await fleet.runs(100, () => fleet.progress?.outcome === 'Succeeded'),
    JSON.stringify(fleet.logEntries.slice(-20)),
  );
  const evicted = fleet.logEntries.flatMap(({ what }) => (what.startsWith('evict') ? [what] : []));
  assert.deepEqual(evicted, ['evict web-3', 'evict web-2', 'evict web-1']);
  assert.ok(minServing >= 2, `${minServing} served`);
});

for (const isOrdered of [false, true])
  test(`a StatefulSet uses its maxUnavailable after the canary (ordered: ${isOrdered})`, async () => {
    const fleet = await aRestartingFleet(7, 'good 1', 'StatefulSet', {
      waves: waves.slice(0, 1).concat(waves.slice(-1)),
      maxUnavailable: '100%',
    });
    fleet.workload = { ...fleet.workload, unavailable: 3, isOrdered };
    fleet.text = 'good 2';
    assert.ok(await fleet.runs(200, () => fleet.progress?.outcome === 'Succeeded'));
    const evictions = fleet.logEntries.filter(({ what }) => what.startsWith('evict'));
    const batches = [...Map.groupBy(evictions, ({ at }) => at).values()].map((it) => it.length);
    assert.deepEqual(batches, [1, 3, 3]);
  });

test('a StatefulSet rollout pauses and names the budget that blocks its evictions', async () => {
  const fleet = await aRestartingFleet(1, 'good 1', 'StatefulSet', { waves, deadlineMs: 60_000 });
  fleet.cluster.minAvailable = 1;
  fleet.text = 'good 2';
  await fleet.runs(200);
  assert.equal(fleet.with('good 1'), 1);
  assert.equal(fleet.progress?.phase, 'Paused');
  assert.match(fleet.message, /PodDisruptionBudget web/);
  fleet.cluster.minAvailable = 0;
  assert.ok(
    await fleet.runs(100, () => fleet.progress?.outcome === 'Succeeded'),
    JSON.stringify(fleet.logEntries.slice(-20)),
  );
});

test('a StatefulSet rollout pauses if only the leader is Ready, and names the pod that it waits for', async () => {
  const fleet = await aRestartingFleet(3, 'good 1', 'StatefulSet', { waves, deadlineMs: 60_000 });
  for (const { uid } of fleet.pods.slice(1)) fleet.app.stuck.add(uid);
  await fleet.runs(100);
  fleet.text = 'good 2';
  await fleet.runs(200);
  assert.deepEqual(
    [fleet.with('good 1'), fleet.progress?.phase, fleet.progress?.quarantined],
    [3, 'Paused', []],
    fleet.message,
  );
  assert.match(fleet.message, /the next pod of StatefulSet web waits until web-1 is Ready/);
  fleet.app.stuck.clear();
  assert.ok(
    await fleet.runs(100, () => fleet.progress?.outcome === 'Succeeded'),
    JSON.stringify(fleet.logEntries.slice(-20)),
  );
});

test('no pod is deleted if all pods are briefly not Ready when an edit arrives', async () => {
  const fleet = await aRestartingFleet(4, 'good 1', 'Deployment', { waves });
  await fleet.runs(100);
  fleet.app.dependency = false;
  fleet.text = 'good 2';
  await fleet.runs(20);
  assert.ok(
    !fleet.logEntries.some(({ what }) => what.startsWith('delete')),
    JSON.stringify(fleet.logEntries),
  );
  fleet.app.dependency = true;
  assert.ok(
    await fleet.runs(100, () => fleet.progress?.outcome === 'Succeeded'),
    JSON.stringify(fleet.logEntries.slice(-20)),
  );
});

test('20 pods that are created at once never exceed the wave', async () => {
  const fleet = await aRestartingFleet(2, 'good 1', 'Deployment', {
    waves: [{ ...waves[0], bakeMs: 60_000 }, waves[1]],
  });
  fleet.text = 'good 2';
  fleet.reconcile();
  fleet.workload = { ...fleet.workload, wanted: 22 };
  await fleet.runs(30);
  assert.deepEqual([fleet.with('good 2'), fleet.pods.length], [1, 22]);
});

for (const [what, fault, expected] of [
  ['node', { node: false }, /it cannot be scheduled/],
  ['quota', { quota: true }, /exceeded quota/],
] as const)
  test(`a missing ${what} holds the rollout, and quarantines nothing`, async () => {
    const fleet = await aRestartingFleet(3, 'good 1', 'Deployment', { waves, deadlineMs: 60_000 });
    Object.assign(fleet.cluster, fault);
    fleet.text = 'good 2';
    await fleet.runs(300);
    assert.equal(fleet.progress?.phase, 'Paused', fleet.message);
    assert.match(fleet.message, expected);
    assert.deepEqual(fleet.progress.quarantined, []);
    Object.assign(fleet.cluster, { node: true, quota: false });
    assert.ok(
      await fleet.runs(100, () => fleet.progress?.outcome === 'Succeeded'),
      JSON.stringify(fleet.logEntries.slice(-20)),
    );
  });

test('an eviction denied by an admission webhook pauses the rollout, and the status quotes the webhook', async () => {
  const fleet = await aRestartingFleet(2, 'good 1', 'StatefulSet', { waves, deadlineMs: 60_000 });
  const [last] = fleet.pods.filter(({ name }) => name === 'web-1');
  fleet.cluster.unreplaced.set(last?.uid ?? '', 'admission webhook "drain" denied the request');
  fleet.text = 'good 2';
  await fleet.runs(200);
  assert.deepEqual([fleet.progress?.phase, fleet.progress?.quarantined], ['Paused', []]);
  assert.match(
    fleet.message,
    /^web-1 cannot be replaced: admission webhook "drain" denied the request/,
  );
  fleet.cluster.unreplaced.clear();
  assert.ok(
    await fleet.runs(100, () => fleet.progress?.outcome === 'Succeeded'),
    JSON.stringify(fleet.logEntries.slice(-20)),
  );
});

test('a pod whose rollback an admission webhook blocks is reported until it has rolled back', async () => {
  const fleet = await aRestartingFleet(2, 'good 1', 'StatefulSet', { waves });
  fleet.text = 'bad 2';
  await fleet.runs(100, () => fleet.progress?.phase === 'Degraded' || fleet.with('bad 2') === 1);
  for (const { uid } of fleet.pods)
    fleet.cluster.unreplaced.set(uid, 'admission webhook "drain" denied the request');
  await fleet.runs(60);
  assert.match(
    fleet.message,
    /ended with exit code 1.*; web-1 cannot be replaced: admission webhook "drain" denied the request/,
  );
  fleet.cluster.unreplaced.clear();
  assert.ok(
    await fleet.runs(100, () => fleet.progress?.outcome === 'RolledBack'),
    JSON.stringify(fleet.logEntries.slice(-20)),
  );
  assert.doesNotMatch(fleet.message, /cannot be replaced/);
});

test('a rollout reports and waits for a StatefulSet pod that is stuck terminating, then continues', async () => {
  const fleet = await aRestartingFleet(3, 'good 1', 'StatefulSet', { waves, deadlineMs: 120_000 });
  fleet.cluster.lingering.add('web-1');
  fleet.change('web-1', { terminating: true, graceEndsAt: fleet.now });
  fleet.text = 'good 2';
  await fleet.runs(300);
  assert.match(
    fleet.message,
    /^StatefulSet web cannot create pods: web-0 was deleted, and is still there/,
  );
  fleet.cluster.lingering.clear();
  assert.ok(await fleet.runs(100, () => fleet.progress?.outcome === 'Succeeded'), fleet.message);
});

test('a pod gets its full startup timeout even if the node clocks are behind', async () => {
  const fleet = await aRestartingFleet(4, 'good 1', 'Deployment', { waves, timeoutMs: 10_000 });
  fleet.cluster.nodesAheadMs = -30_000;
  fleet.app.startsInMs = 8_000;
  fleet.text = 'good 2';
  assert.ok(await fleet.runs(200, () => fleet.progress?.outcome === 'Succeeded'), fleet.message);
});

test('an unpinned pod stops holding the rollout once another new pod is pinned', async () => {
  const fleet = await aRestartingFleet(4, 'good 1', 'Deployment', { waves });
  fleet.cluster.webhook = 'unreachable';
  fleet.text = 'good 2';
  await fleet.runs(10);
  assert.match(fleet.message, /started without a pin/);
  fleet.cluster.webhook = 'answers';
  fleet.change('web-1', { terminating: true });
  assert.ok(await fleet.runs(20, () => fleet.with('good 2') > 0), fleet.message);
});

test('an unpinned pod created hours into a rollout holds it for minutes, not hours', async () => {
  const fleet = await aRestartingFleet(4, 'good 1', 'Deployment', {
    waves: waves.map((wave) => ({ ...wave, bakeMs: 40_000_000 })),
  });
  fleet.text = 'good 2';
  await fleet.runs(20);
  fleet.now += 36_000_000;
  fleet.cluster.webhook = 'unreachable';
  fleet.change('web-1', { terminating: true });
  await fleet.runs(3);
  assert.match(fleet.message, /webhook/);
  fleet.cluster.webhook = 'answers';
  assert.ok(await fleet.runs(620, () => fleet.progress?.phase === 'Progressing'), fleet.message);
});

test('if the webhook is unreachable, the rollout stops after one pod and resumes when the webhook answers', async () => {
  const fleet = await aRestartingFleet(4, 'good 1', 'Deployment', { waves });
  fleet.cluster.webhook = 'unreachable';
  fleet.text = 'good 2';
  await fleet.runs(100);
  assert.deepEqual([fleet.with('live'), fleet.with('good 1')], [1, 3]);
  assert.match(fleet.message, /started without a pin/);
  fleet.cluster.webhook = 'answers';
  assert.ok(
    await fleet.runs(200, () => fleet.with('good 2') === 4),
    JSON.stringify(fleet.logEntries.slice(-20)),
  );
});

test('pods that predate their policy are not replaced until there is an edit', async () => {
  const fleet = await aRestartingFleet(0);
  fleet.cluster.webhook = 'unreachable';
  fleet.workload = { ...fleet.workload, wanted: 3 };
  fleet.progress = null;
  await fleet.runs(100);
  assert.equal(fleet.with('live'), 3);
  const progress = fleet.last?.progress;
  assert.deepEqual([progress?.phase, progress?.rollout, progress?.candidate], ['Healthy', 0, null]);
  assert.ok(!fleet.logEntries.some(({ what }) => /detach|evict|delete/.test(what)));
  fleet.cluster.webhook = 'answers';
  fleet.text = 'good 2';
  assert.ok(
    await fleet.runs(200, () => fleet.with('good 2') === 3),
    JSON.stringify(fleet.logEntries.slice(-20)),
  );
});

test('where new pods cannot be pinned, an edit replaces one pod, and the status says why', async () => {
  const fleet = await aRestartingFleet(3, 'good 1', 'Deployment', { waves });
  fleet.cluster.webhook = 'refuses';
  fleet.text = 'good 2';
  await fleet.runs(100);
  assert.deepEqual([fleet.with('live'), fleet.with('good 1')], [1, 3 - 1]);
  assert.match(fleet.message, /reads the live objects: it reads other keys/);
});

test('an edit does not replace pods that could not be pinned', async () => {
  const fleet = await aRestartingFleet(0, 'good 1', 'Deployment', { waves });
  fleet.cluster.webhook = 'refuses';
  fleet.workload = { ...fleet.workload, wanted: 3 };
  await fleet.runs(10);
  const before = fleet.pods.map(({ uid }) => uid);
  fleet.text = 'good 2';
  await fleet.runs(100);
  assert.deepEqual(
    fleet.pods.map(({ uid }) => uid),
    before,
  );
});

test('a leader change replaces no pod', async () => {
  const fleet = await aRestartingFleet(3);
  const before = fleet.logEntries.length;
  fleet.leaderSince = fleet.now;
  await fleet.runs(100);
  assert.equal(fleet.logEntries.length, before);
});

test('a new leader continues immediately if it has caught up, and otherwise after 10 s', async () => {
  // The next pod must be detached within the 4 s that end `before` ms after the leader change.
  for (const [isCaughtUp, before] of [
    [true, 4_000],
    [false, 14_000],
  ] as const) {
    const fleet = await aRestartingFleet(8, 'good 1', 'Deployment', {
      waves: [{ ...waves[1], bakeMs: 0 }],
    });
    fleet.text = 'good 2';
    assert.ok(await fleet.runs(30, () => fleet.with('good 2') >= 3));
    fleet.takeOver(isCaughtUp);
    const [since, steps] = [fleet.now, fleet.logEntries.length];
    assert.ok(await fleet.runs(60, () => fleet.progress?.outcome === 'Succeeded'), fleet.message);
    const [next] = fleet.logEntries.slice(steps).filter(({ what }) => what.startsWith('detach'));
    assert.ok(
      next !== undefined && next.at >= since + before - 4_000 && next.at < since + before,
      JSON.stringify(next),
    );
    assert.equal(
      fleet.logEntries.filter(({ what }) => what.startsWith('detach')).length,
      8,
      'each pod is replaced once',
    );
  }
});

test('a slot granted by the previous leader counts before its pod appears, so no extra pod gets the candidate', async () => {
  const fleet = await aRestartingFleet(4, 'good 1', 'Deployment', { waves });
  fleet.cluster.lateMs = 5_000;
  fleet.text = 'good 2';
  assert.ok(
    await fleet.runs(10, () => fleet.logEntries.some(({ what }) => what.startsWith('detach'))),
    fleet.message,
  );
  assert.equal(fleet.with('good 2'), 0, 'the pod has not appeared yet');
  fleet.takeOver(true);
  fleet.workload = { ...fleet.workload, wanted: 6 };
  await fleet.runs(8);
  assert.deepEqual([fleet.with('good 2'), fleet.pods.length], [1, 6]);
});

test('an unready pod on refused content is deleted, bypassing the disruption budget', async () => {
  const fleet = await aRestartingFleet(1, 'good 1', 'StatefulSet', { waves });
  fleet.text = 'bad 2';
  assert.ok(
    await fleet.runs(60, () => fleet.progress?.outcome === 'RolledBack'),
    JSON.stringify(fleet.logEntries.slice(-20)),
  );
  fleet.cluster.minAvailable = 1;
  await fleet.runs(5);
  assert.equal(fleet.with('good 1'), 1);
  assert.ok(fleet.logEntries.some(({ what }) => what === 'delete web-2'));
});

test('recreating a policy changes no pod, and an edit made in between rolls out', async () => {
  const fleet = await aRestartingFleet(3, 'good 1', 'Deployment', { waves });
  const recreatePolicy = (text: string) => {
    [fleet.progress, fleet.bootable, fleet.text] = [null, fleet.progress?.stable ?? null, text];
    fleet.takeOver();
  };
  const before = fleet.pods;
  recreatePolicy('good 1');
  await fleet.runs(30);
  assert.deepEqual(
    [fleet.pods.map(({ uid }) => uid), fleet.progress?.phase],
    [before.map(({ uid }) => uid), 'Healthy'],
  );

  recreatePolicy('bad 2');
  assert.ok(
    await fleet.runs(90, () => fleet.progress?.outcome === 'RolledBack'),
    JSON.stringify(fleet.logEntries.slice(-20)),
  );
  recreatePolicy('good 3');
  assert.ok(
    await fleet.runs(90, () => fleet.with('good 3') === 3),
    JSON.stringify(fleet.logEntries.slice(-20)),
  );
});

for (const kind of ['Deployment', 'StatefulSet'] as const)
  test(`a ${kind} gets a corrected edit without waiting for the startup timeout of the previous edit`, async () => {
    const fleet = await aRestartingFleet(3, 'good 1', kind, { timeoutMs: 600_000 });
    fleet.text = 'slow 2';
    assert.ok(await fleet.runs(60, () => fleet.with('slow 2') === 1), fleet.message);
    fleet.text = 'good 3';
    assert.ok(
      await fleet.runs(30, () => fleet.with('good 3') === 1 && fleet.with('slow 2') === 0),
      fleet.message,
    );
  });

test('a policy that lost its status while it had no pods starts from the stable copy and rolls out the sources', async () => {
  const fleet = await aRestartingFleet(0, 'good 1', 'Deployment', { waves });
  [fleet.progress, fleet.bootable, fleet.text] = [null, fleet.progress?.stable ?? null, 'bad 2'];
  fleet.workload = { ...fleet.workload, wanted: 4 };
  fleet.check = () => assert.ok(fleet.with('bad 2') <= 1, 'the bad edit reaches one pod at most');
  assert.ok(
    await fleet.runs(200, () => fleet.with('good 1') === 4 && fleet.progress?.phase === 'Degraded'),
    fleet.message,
  );
});

test('pods that fail on the live objects are replaced by pods on stable once the webhook answers, even without a rollout', async () => {
  const fleet = await aRestartingFleet(3, 'good 1', 'Deployment', { waves });
  fleet.text = 'bad 2';
  assert.ok(
    await fleet.runs(
      200,
      () => fleet.progress?.outcome === 'RolledBack' && fleet.pods.length === 3,
    ),
  );
  fleet.cluster.webhook = 'unreachable';
  for (const { uid } of fleet.serving.slice(0, 2)) fleet.change(uid, { terminating: true });
  await fleet.runs(40);
  assert.equal(fleet.with('live'), 2, JSON.stringify(fleet.logEntries));
  fleet.cluster.webhook = 'answers';
  assert.ok(
    await fleet.runs(300, () => fleet.with('good 1') === 3 && fleet.serving.length === 3),
    fleet.message,
  );
});

test('the only pod of a StatefulSet gets an edit at its first replacement, although the workload has no pod for a moment', async () => {
  const fleet = await aRestartingFleet(1, 'good 1', 'StatefulSet', { waves });
  fleet.cluster.lingering.add('web-1');
  fleet.text = 'good 2';
  assert.ok(await fleet.runs(10, () => fleet.pods.every(({ terminating }) => terminating)));
  fleet.pods = [];
  fleet.reconcile();
  await runControllers(fleet);
  assert.equal(fleet.with('good 2'), 1);
});
