/**
 * Tests rollouts that replace pods.
 *
 * `fake` is a simulated workload (test/node-only/fake-cluster). Setting `fake.text` edits its
 * ConfigMap, and `fake.with(text)` counts the pods on that content. `fake.runs(n, isDone)`
 * simulates up to n seconds, and returns whether `isDone` became true. `fake.with('live')` counts
 * the pods without a pin. The app crashes on `bad` config, and never becomes Ready on `slow`
 * config.
 *
 * Pod uids count from web-1, so the StatefulSet pod named web-0 starts with the uid web-1.
 */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  aRestartingCluster,
  runControllers,
  runKubelet,
} from '../../../test/node-only/fake-cluster/index.ts';

const waves = [
  { upTo: 1, bakeMs: 5_000, approval: false, spread: null },
  { upTo: '100%', bakeMs: 5_000, approval: false, spread: null },
] as const;

test('a good edit replaces one pod, and the rest after the bake', async () => {
  const fake = await aRestartingCluster(4, 'good 1', 'Deployment', { waves });
  assert.equal(fake.with('good 1'), 4);
  fake.text = 'good 2';
  assert.ok(await fake.runs(5, () => fake.with('good 2') === 1));
  await fake.runs(3);
  assert.deepEqual([fake.with('good 2'), fake.with('good 1')], [1, 3]);
  assert.ok(
    await fake.runs(60, () => fake.with('good 2') === 4 && fake.pods.length === 4),
    JSON.stringify(fake.logEntries.slice(-20)),
  );
  assert.ok(await fake.runs(60, () => fake.progress?.outcome === 'Succeeded'));
});

test('an edit that crashes the canary affects only that pod and is rolled back', async () => {
  const fake = await aRestartingCluster(4, 'good 1', 'Deployment', { waves });
  let maxBadPods = 0;
  fake.check = () => {
    maxBadPods = Math.max(maxBadPods, fake.with('bad 2'));
    assert.ok(fake.serving.length >= 4, 'the desired number of pods is serving');
  };
  fake.text = 'bad 2';
  assert.ok(
    await fake.runs(60, () => fake.progress?.outcome === 'RolledBack'),
    JSON.stringify(fake.logEntries.slice(-20)),
  );
  await fake.runs(5);
  assert.equal(maxBadPods, 1);
  assert.equal(fake.with('good 1'), 4);
  assert.match(
    fake.progress?.quarantined[0]?.message ?? '',
    /failed on \w+: container app ended with exit code 1: bad/,
  );
});

test('the last wave waits until all successors are created and their apps have started', async () => {
  const fake = await aRestartingCluster(2, 'good 1', 'Deployment', { waves });
  fake.text = 'good 2';
  for (let i = 0; i < 60 && fake.progress?.outcome !== 'Succeeded'; i++) {
    fake.reconcile();
    fake.reconcile();
    await runControllers(fake);
    for (const { uid, begunAt = fake.now } of fake.pods) fake.change(uid, { begunAt });
    fake.reconcile();
    runKubelet(fake);
    fake.now += 1_000;
  }
  assert.deepEqual(
    [fake.progress?.outcome, fake.progress?.quarantined, fake.with('good 2')],
    ['Succeeded', [], 2],
  );
});

test('StatefulSet pods are replaced one at a time, from the highest ordinal down', async () => {
  const fake = await aRestartingCluster(3, 'good 1', 'StatefulSet', {
    waves,
    maxUnavailable: '100%',
  });
  let minServing = 3;
  fake.check = () => {
    minServing = Math.min(minServing, fake.serving.length);
  };
  fake.text = 'good 2';
  assert.ok(
    await fake.runs(100, () => fake.progress?.outcome === 'Succeeded'),
    JSON.stringify(fake.logEntries.slice(-20)),
  );
  const evicted = fake.logEntries.flatMap(({ what }) => (what.startsWith('evict') ? [what] : []));
  assert.deepEqual(evicted, ['evict web-3', 'evict web-2', 'evict web-1']);
  assert.ok(minServing >= 2, `${minServing} served`);
});

for (const isOrdered of [false, true])
  test(`a StatefulSet uses its maxUnavailable after the canary (ordered: ${isOrdered})`, async () => {
    const fake = await aRestartingCluster(7, 'good 1', 'StatefulSet', {
      waves: waves.slice(0, 1).concat(waves.slice(-1)),
      maxUnavailable: '100%',
    });
    fake.workload = { ...fake.workload, unavailable: 3, isOrdered };
    fake.text = 'good 2';
    assert.ok(await fake.runs(200, () => fake.progress?.outcome === 'Succeeded'));
    const evictions = fake.logEntries.filter(({ what }) => what.startsWith('evict'));
    const batches = [...Map.groupBy(evictions, ({ at }) => at).values()].map((it) => it.length);
    assert.deepEqual(batches, [1, 3, 3]);
  });

test('a StatefulSet rollout pauses and names the budget that blocks its evictions', async () => {
  const fake = await aRestartingCluster(1, 'good 1', 'StatefulSet', { waves, deadlineMs: 60_000 });
  fake.cluster.minAvailable = 1;
  fake.text = 'good 2';
  await fake.runs(200);
  assert.equal(fake.with('good 1'), 1);
  assert.equal(fake.progress?.phase, 'Paused');
  assert.match(fake.message, /PodDisruptionBudget web/);
  fake.cluster.minAvailable = 0;
  assert.ok(
    await fake.runs(100, () => fake.progress?.outcome === 'Succeeded'),
    JSON.stringify(fake.logEntries.slice(-20)),
  );
});

test('a StatefulSet rollout pauses if only the leader is Ready, and names the pod that it waits for', async () => {
  const fake = await aRestartingCluster(3, 'good 1', 'StatefulSet', { waves, deadlineMs: 60_000 });
  for (const { uid } of fake.pods.slice(1)) fake.app.stuck.add(uid);
  await fake.runs(100);
  fake.text = 'good 2';
  await fake.runs(200);
  assert.deepEqual(
    [fake.with('good 1'), fake.progress?.phase, fake.progress?.quarantined],
    [3, 'Paused', []],
    fake.message,
  );
  assert.match(fake.message, /the next pod of StatefulSet web waits until web-1 is Ready/);
  fake.app.stuck.clear();
  assert.ok(
    await fake.runs(100, () => fake.progress?.outcome === 'Succeeded'),
    JSON.stringify(fake.logEntries.slice(-20)),
  );
});

test('no pod is deleted if all pods are briefly not Ready when an edit arrives', async () => {
  const fake = await aRestartingCluster(4, 'good 1', 'Deployment', { waves });
  await fake.runs(100);
  fake.app.dependency = false;
  fake.text = 'good 2';
  await fake.runs(20);
  assert.ok(
    !fake.logEntries.some(({ what }) => what.startsWith('delete')),
    JSON.stringify(fake.logEntries),
  );
  fake.app.dependency = true;
  assert.ok(
    await fake.runs(100, () => fake.progress?.outcome === 'Succeeded'),
    JSON.stringify(fake.logEntries.slice(-20)),
  );
});

test('20 pods that are created at once never exceed the wave', async () => {
  const fake = await aRestartingCluster(2, 'good 1', 'Deployment', {
    waves: [{ ...waves[0], bakeMs: 60_000 }, waves[1]],
  });
  fake.text = 'good 2';
  fake.reconcile();
  fake.workload = { ...fake.workload, wanted: 22 };
  await fake.runs(30);
  assert.deepEqual([fake.with('good 2'), fake.pods.length], [1, 22]);
});

for (const [what, fault, expected] of [
  ['node', { node: false }, /it cannot be scheduled/],
  ['quota', { quota: true }, /exceeded quota/],
] as const)
  test(`a missing ${what} holds the rollout, and quarantines nothing`, async () => {
    const fake = await aRestartingCluster(3, 'good 1', 'Deployment', { waves, deadlineMs: 60_000 });
    Object.assign(fake.cluster, fault);
    fake.text = 'good 2';
    await fake.runs(300);
    assert.equal(fake.progress?.phase, 'Paused', fake.message);
    assert.match(fake.message, expected);
    assert.deepEqual(fake.progress.quarantined, []);
    Object.assign(fake.cluster, { node: true, quota: false });
    assert.ok(
      await fake.runs(100, () => fake.progress?.outcome === 'Succeeded'),
      JSON.stringify(fake.logEntries.slice(-20)),
    );
  });

test('an eviction denied by an admission webhook pauses the rollout, and the status quotes the webhook', async () => {
  const fake = await aRestartingCluster(2, 'good 1', 'StatefulSet', { waves, deadlineMs: 60_000 });
  const [last] = fake.pods.filter(({ name }) => name === 'web-1');
  fake.cluster.unreplaced.set(last?.uid ?? '', 'admission webhook "drain" denied the request');
  fake.text = 'good 2';
  await fake.runs(200);
  assert.deepEqual([fake.progress?.phase, fake.progress?.quarantined], ['Paused', []]);
  assert.match(
    fake.message,
    /^web-1 cannot be replaced: admission webhook "drain" denied the request/,
  );
  fake.cluster.unreplaced.clear();
  assert.ok(
    await fake.runs(100, () => fake.progress?.outcome === 'Succeeded'),
    JSON.stringify(fake.logEntries.slice(-20)),
  );
});

test('a pod whose rollback an admission webhook blocks is reported until it has rolled back', async () => {
  const fake = await aRestartingCluster(2, 'good 1', 'StatefulSet', { waves });
  fake.text = 'bad 2';
  await fake.runs(100, () => fake.progress?.phase === 'Degraded' || fake.with('bad 2') === 1);
  for (const { uid } of fake.pods)
    fake.cluster.unreplaced.set(uid, 'admission webhook "drain" denied the request');
  await fake.runs(60);
  assert.match(
    fake.message,
    /ended with exit code 1.*; web-1 cannot be replaced: admission webhook "drain" denied the request/,
  );
  fake.cluster.unreplaced.clear();
  assert.ok(
    await fake.runs(100, () => fake.progress?.outcome === 'RolledBack'),
    JSON.stringify(fake.logEntries.slice(-20)),
  );
  assert.doesNotMatch(fake.message, /cannot be replaced/);
});

test('a rollout reports and waits for a StatefulSet pod that is stuck terminating, then continues', async () => {
  const fake = await aRestartingCluster(3, 'good 1', 'StatefulSet', { waves, deadlineMs: 120_000 });
  fake.cluster.lingering.add('web-1');
  fake.change('web-1', { terminating: true, graceEndsAt: fake.now });
  fake.text = 'good 2';
  await fake.runs(300);
  assert.match(
    fake.message,
    /^StatefulSet web cannot create pods: web-0 was deleted, and is still there/,
  );
  fake.cluster.lingering.clear();
  assert.ok(await fake.runs(100, () => fake.progress?.outcome === 'Succeeded'), fake.message);
});

test('a pod gets its full startup timeout even if the node clocks are behind', async () => {
  const fake = await aRestartingCluster(4, 'good 1', 'Deployment', { waves, timeoutMs: 10_000 });
  fake.cluster.nodesAheadMs = -30_000;
  fake.app.startsInMs = 8_000;
  fake.text = 'good 2';
  assert.ok(await fake.runs(200, () => fake.progress?.outcome === 'Succeeded'), fake.message);
});

test('an unpinned pod stops holding the rollout once another new pod is pinned', async () => {
  const fake = await aRestartingCluster(4, 'good 1', 'Deployment', { waves });
  fake.cluster.webhook = 'unreachable';
  fake.text = 'good 2';
  await fake.runs(10);
  assert.match(fake.message, /started without a pin/);
  fake.cluster.webhook = 'answers';
  fake.change('web-1', { terminating: true });
  assert.ok(await fake.runs(20, () => fake.with('good 2') > 0), fake.message);
});

test('an unpinned pod created hours into a rollout holds it for minutes, not hours', async () => {
  const fake = await aRestartingCluster(4, 'good 1', 'Deployment', {
    waves: waves.map((wave) => ({ ...wave, bakeMs: 40_000_000 })),
  });
  fake.text = 'good 2';
  await fake.runs(20);
  fake.now += 36_000_000;
  fake.cluster.webhook = 'unreachable';
  fake.change('web-1', { terminating: true });
  await fake.runs(3);
  assert.match(fake.message, /webhook/);
  fake.cluster.webhook = 'answers';
  assert.ok(await fake.runs(620, () => fake.progress?.phase === 'Progressing'), fake.message);
});

test('if the webhook is unreachable, the rollout stops after one pod and resumes when the webhook answers', async () => {
  const fake = await aRestartingCluster(4, 'good 1', 'Deployment', { waves });
  fake.cluster.webhook = 'unreachable';
  fake.text = 'good 2';
  await fake.runs(100);
  assert.deepEqual([fake.with('live'), fake.with('good 1')], [1, 3]);
  assert.match(fake.message, /started without a pin/);
  fake.cluster.webhook = 'answers';
  assert.ok(
    await fake.runs(200, () => fake.with('good 2') === 4),
    JSON.stringify(fake.logEntries.slice(-20)),
  );
});

test('pods that predate their policy are not replaced until there is an edit', async () => {
  const fake = await aRestartingCluster(0);
  fake.cluster.webhook = 'unreachable';
  fake.workload = { ...fake.workload, wanted: 3 };
  fake.progress = null;
  await fake.runs(100);
  assert.equal(fake.with('live'), 3);
  const progress = fake.last?.progress;
  assert.deepEqual([progress?.phase, progress?.rollout, progress?.candidate], ['Healthy', 0, null]);
  assert.ok(!fake.logEntries.some(({ what }) => /detach|evict|delete/.test(what)));
  fake.cluster.webhook = 'answers';
  fake.text = 'good 2';
  assert.ok(
    await fake.runs(200, () => fake.with('good 2') === 3),
    JSON.stringify(fake.logEntries.slice(-20)),
  );
});

test('where new pods cannot be pinned, an edit replaces one pod, and the status says why', async () => {
  const fake = await aRestartingCluster(3, 'good 1', 'Deployment', { waves });
  fake.cluster.webhook = 'refuses';
  fake.text = 'good 2';
  await fake.runs(100);
  assert.deepEqual([fake.with('live'), fake.with('good 1')], [1, 3 - 1]);
  assert.match(fake.message, /reads the live objects: it reads other keys/);
});

test('an edit does not replace pods that could not be pinned', async () => {
  const fake = await aRestartingCluster(0, 'good 1', 'Deployment', { waves });
  fake.cluster.webhook = 'refuses';
  fake.workload = { ...fake.workload, wanted: 3 };
  await fake.runs(10);
  const before = fake.pods.map(({ uid }) => uid);
  fake.text = 'good 2';
  await fake.runs(100);
  assert.deepEqual(
    fake.pods.map(({ uid }) => uid),
    before,
  );
});

test('a leader change replaces no pod', async () => {
  const fake = await aRestartingCluster(3);
  const before = fake.logEntries.length;
  fake.leaderSince = fake.now;
  await fake.runs(100);
  assert.equal(fake.logEntries.length, before);
});

test('a new leader continues immediately if it has caught up, and otherwise after 10 s', async () => {
  // The next pod must be detached within the 4 s that end `before` ms after the leader change.
  for (const [isCaughtUp, before] of [
    [true, 4_000],
    [false, 14_000],
  ] as const) {
    const fake = await aRestartingCluster(8, 'good 1', 'Deployment', {
      waves: [{ ...waves[1], bakeMs: 0 }],
    });
    fake.text = 'good 2';
    assert.ok(await fake.runs(30, () => fake.with('good 2') >= 3));
    fake.takeOver(isCaughtUp);
    const [since, steps] = [fake.now, fake.logEntries.length];
    assert.ok(await fake.runs(60, () => fake.progress?.outcome === 'Succeeded'), fake.message);
    const [next] = fake.logEntries.slice(steps).filter(({ what }) => what.startsWith('detach'));
    assert.ok(
      next !== undefined && next.at >= since + before - 4_000 && next.at < since + before,
      JSON.stringify(next),
    );
    assert.equal(
      fake.logEntries.filter(({ what }) => what.startsWith('detach')).length,
      8,
      'each pod is replaced once',
    );
  }
});

test('a slot granted by the previous leader counts before its pod appears, so no extra pod gets the candidate', async () => {
  const fake = await aRestartingCluster(4, 'good 1', 'Deployment', { waves });
  fake.cluster.lateMs = 5_000;
  fake.text = 'good 2';
  assert.ok(
    await fake.runs(10, () => fake.logEntries.some(({ what }) => what.startsWith('detach'))),
    fake.message,
  );
  assert.equal(fake.with('good 2'), 0, 'the pod has not appeared yet');
  fake.takeOver(true);
  fake.workload = { ...fake.workload, wanted: 6 };
  await fake.runs(8);
  assert.deepEqual([fake.with('good 2'), fake.pods.length], [1, 6]);
});

test('an unready pod on refused content is deleted, bypassing the disruption budget', async () => {
  const fake = await aRestartingCluster(1, 'good 1', 'StatefulSet', { waves });
  fake.text = 'bad 2';
  assert.ok(
    await fake.runs(60, () => fake.progress?.outcome === 'RolledBack'),
    JSON.stringify(fake.logEntries.slice(-20)),
  );
  fake.cluster.minAvailable = 1;
  await fake.runs(5);
  assert.equal(fake.with('good 1'), 1);
  assert.ok(fake.logEntries.some(({ what }) => what === 'delete web-2'));
});

test('recreating a policy changes no pod, and an edit made in between rolls out', async () => {
  const fake = await aRestartingCluster(3, 'good 1', 'Deployment', { waves });
  const recreatePolicy = (text: string) => {
    [fake.progress, fake.bootable, fake.text] = [null, fake.progress?.stable ?? null, text];
    fake.takeOver();
  };
  const before = fake.pods;
  recreatePolicy('good 1');
  await fake.runs(30);
  assert.deepEqual(
    [fake.pods.map(({ uid }) => uid), fake.progress?.phase],
    [before.map(({ uid }) => uid), 'Healthy'],
  );

  recreatePolicy('bad 2');
  assert.ok(
    await fake.runs(90, () => fake.progress?.outcome === 'RolledBack'),
    JSON.stringify(fake.logEntries.slice(-20)),
  );
  recreatePolicy('good 3');
  assert.ok(
    await fake.runs(90, () => fake.with('good 3') === 3),
    JSON.stringify(fake.logEntries.slice(-20)),
  );
});

for (const kind of ['Deployment', 'StatefulSet'] as const)
  test(`a ${kind} gets a corrected edit without waiting for the startup timeout of the previous edit`, async () => {
    const fake = await aRestartingCluster(3, 'good 1', kind, { timeoutMs: 600_000 });
    fake.text = 'slow 2';
    assert.ok(await fake.runs(60, () => fake.with('slow 2') === 1), fake.message);
    fake.text = 'good 3';
    assert.ok(
      await fake.runs(30, () => fake.with('good 3') === 1 && fake.with('slow 2') === 0),
      fake.message,
    );
  });

test('a policy that lost its status while it had no pods starts from the stable copy and rolls out the sources', async () => {
  const fake = await aRestartingCluster(0, 'good 1', 'Deployment', { waves });
  [fake.progress, fake.bootable, fake.text] = [null, fake.progress?.stable ?? null, 'bad 2'];
  fake.workload = { ...fake.workload, wanted: 4 };
  fake.check = () => assert.ok(fake.with('bad 2') <= 1, 'the bad edit reaches one pod at most');
  assert.ok(
    await fake.runs(200, () => fake.with('good 1') === 4 && fake.progress?.phase === 'Degraded'),
    fake.message,
  );
});

test('pods that fail on the live objects are replaced by pods on stable once the webhook answers, even without a rollout', async () => {
  const fake = await aRestartingCluster(3, 'good 1', 'Deployment', { waves });
  fake.text = 'bad 2';
  assert.ok(
    await fake.runs(200, () => fake.progress?.outcome === 'RolledBack' && fake.pods.length === 3),
  );
  fake.cluster.webhook = 'unreachable';
  for (const { uid } of fake.serving.slice(0, 2)) fake.change(uid, { terminating: true });
  await fake.runs(40);
  assert.equal(fake.with('live'), 2, JSON.stringify(fake.logEntries));
  fake.cluster.webhook = 'answers';
  assert.ok(
    await fake.runs(300, () => fake.with('good 1') === 3 && fake.serving.length === 3),
    fake.message,
  );
});

test('the only pod of a StatefulSet gets an edit at its first replacement, although the workload has no pod for a moment', async () => {
  const fake = await aRestartingCluster(1, 'good 1', 'StatefulSet', { waves });
  fake.cluster.lingering.add('web-1');
  fake.text = 'good 2';
  assert.ok(await fake.runs(10, () => fake.pods.every(({ terminating }) => terminating)));
  fake.pods = [];
  fake.reconcile();
  await runControllers(fake);
  assert.equal(fake.with('good 2'), 1);
});
