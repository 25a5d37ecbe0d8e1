/**
 * With `mode: Pin`, a policy replaces the pods that read the live sources with pinned pods.
 *
 * `fake` is a simulated workload (test/node-only/fake-cluster). Setting `fake.text` edits its
 * ConfigMap, and `fake.with(text)` counts the pods on that content. `fake.runs(n, isDone)`
 * simulates up to n seconds, and returns whether `isDone` became true. `fake.with('live')` counts
 * the pods without a pin.
 */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Gate, Pin, TargetPod } from '../../../lib/model/situation.ts';
import {
  aRestartingCluster,
  type FakeCluster,
} from '../../../test/node-only/fake-cluster/index.ts';
import { plan, viewOf } from '../steps/index.ts';
import { openBakeMs } from '../waves/index.ts';

const waves = [
  { upTo: 1, bakeMs: 10_000, approval: false, spread: null },
  { upTo: '50%', bakeMs: 10_000, approval: false, spread: null },
  { upTo: '100%', bakeMs: 0, approval: false, spread: null },
] as const;

/** Four pods that predate their policy, which is set to pin them. */
async function anOldWorkload(): Promise<FakeCluster> {
  const fake = await aRestartingCluster(0, 'good 1', 'Deployment', { waves });
  fake.cluster.webhook = 'unreachable';
  fake.workload = { ...fake.workload, wanted: 4 };
  await fake.runs(100);
  assert.deepEqual([fake.with('live'), fake.progress?.phase], [4, 'Healthy']);
  fake.cluster.webhook = 'answers';
  fake.isPinning = true;
  return fake;
}

test('pods that read the live objects are replaced in waves by pods on stable, and then the policy is Healthy again', async () => {
  const fake = await anOldWorkload();
  const pinnedPodCounts = new Set<number>();
  fake.check = () => {
    pinnedPodCounts.add(fake.with('good 1'));
    assert.ok(fake.serving.length >= 4, 'the desired number of pods is serving');
  };
  const began = fake.now;
  assert.ok(
    await fake.runs(100, () => fake.with('good 1') === 4 && fake.progress?.phase === 'Healthy'),
    JSON.stringify(fake.logEntries.slice(-20)),
  );
  await fake.runs(5);
  assert.deepEqual([fake.with('live'), fake.pods.length], [0, 4]);
  assert.ok(pinnedPodCounts.has(1) && pinnedPodCounts.has(2), [...pinnedPodCounts].join());
  assert.ok(fake.now - began < 20_000, 'no wave baked');
});

test('pin does not end while an old pod is still detached, and reads the live objects', async () => {
  const fake = await anOldWorkload();
  const detachedAtEnd: number[] = [];
  const reconcile = fake.reconcile.bind(fake);
  fake.reconcile = (...args) => {
    const detached = fake.pods.filter((it) => it.isDetached && !it.terminating).length;
    const result = reconcile(...args);
    if (fake.progress?.outcome === 'Succeeded') detachedAtEnd.push(detached);
    return result;
  };
  await fake.runs(100);
  assert.deepEqual([detachedAtEnd[0], fake.with('live')], [0, 0]);
});

const METRICS_GATE = { kind: 'values', name: 'latency', dryRun: true } as Gate;
const withPin = (fields: Partial<Pin>) => (pod: TargetPod) =>
  ({ ...pod, pin: { ...pod.pin, ...fields } }) as TargetPod;

for (const [given, changePod, gates, bakeMs] of [
  ['all pods started on the present config', (pod) => pod, [], 0],
  ['a pod started before the last edit', withPin({ mayBeOlder: true }), [], 10_000],
  ['a pod with a sidecar may have skipped an edit', withPin({ sidecar: 'running' }), [], 10_000],
  ['a pod has no readiness probe', (pod) => ({ ...pod, isUnprobed: true }), [], 10_000],
  ['the policy has a metrics gate', (pod) => pod, [METRICS_GATE], 10_000],
] satisfies [string, (pod: TargetPod) => TargetPod, Gate[], number][])
  test(`the first wave bakes for ${bakeMs / 1000} s if ${given}`, async () => {
    const situation = (await anOldWorkload()).situation();
    const pods = situation.pods.map((pod, i) => (i === 0 ? changePod(pod) : pod));
    const { progress } = plan({ ...situation, pods, policy: { ...situation.policy, gates } });
    assert.equal(progress.startedBy?.kind, 'Pin');
    // The decision is stored, because the pod that it was made for is soon gone.
    assert.equal(openBakeMs(viewOf(situation, progress)), bakeMs);
  });

test('if new pods get no pin, one pod at a time is retried with backoff until the webhook answers', async () => {
  const fake = await anOldWorkload();
  fake.cluster.webhook = 'unreachable';
  await fake.runs(2_000);
  const tries = fake.logEntries.filter(({ what }) => what.startsWith('detach')).map(({ at }) => at);
  const waits = tries.slice(1).map((at, i) => Math.round((at - (tries[i] ?? 0)) / 1000));
  assert.ok(waits.length >= 4 && waits.length <= 6, `waits of ${waits.join(', ')} s`);
  assert.deepEqual(
    waits,
    waits.toSorted((a, b) => a - b),
  );
  assert.match(
    fake.message,
    /^new pods started without a pin, and so read the live objects: web-\d+/,
  );
  fake.cluster.webhook = 'answers';
  assert.ok(
    await fake.runs(3_000, () => fake.with('good 1') === 4 && fake.progress?.phase === 'Healthy'),
    fake.message,
  );
});

test('no pod is pinned during a freeze, and the rollout of a later edit pins them all', async () => {
  const fake = await anOldWorkload();
  fake.freeze = 'the audit is on';
  await fake.runs(50);
  assert.deepEqual([fake.with('live'), fake.message.split(';')[0]], [4, 'the audit is on']);
  fake.freeze = null;
  fake.text = 'good 2';
  assert.ok(
    await fake.runs(200, () => fake.with('good 2') === 4 && fake.progress?.phase === 'Healthy'),
    JSON.stringify(fake.logEntries.slice(-20)),
  );
});

test('a policy is not Healthy between the end of an edit and the restart that adds sidecars', async () => {
  const fake = await aRestartingCluster(2, 'good 1', 'Deployment', { waves });
  const { progress } = plan({ ...fake.situation(), wantsSidecars: true });
  assert.deepEqual(
    [progress.phase, progress.reasons.at(-1)],
    ['Progressing', { reason: 'Pinning' }],
  );
});

test('after a restart beside a refused template, reverted content still needs its waves', async () => {
  const fake = await aRestartingCluster(4, 'good 1', 'Deployment', { waves, releases: 'All' });
  fake.text = 'good 2';
  await fake.runs(100);
  fake.release('v2');
  await fake.runs(6);
  fake.say({ abort: { by: 'alice', reason: null } });
  await fake.runs(30);
  fake.cluster.webhook = 'unreachable';
  fake.drain(fake.pods[0]?.uid ?? '');
  await fake.runs(5);
  fake.cluster.webhook = 'answers';
  fake.isPinning = true;
  await fake.runs(200);
  assert.deepEqual([fake.with('live'), fake.progress?.outcome], [0, 'Succeeded']);

  fake.text = 'good 1';
  fake.release('v1');
  await fake.runs(100);
  assert.equal(fake.with('good 1'), 4);
  fake.text = 'good 2';
  assert.ok(await fake.runs(30, () => fake.progress?.candidate != null));
  assert.equal(fake.progress?.noWaves, null);
});
