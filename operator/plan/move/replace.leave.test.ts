/**
 * With `mode: Leave`, a policy replaces its pinned pods with pods that read the live sources.
 *
 * `fake` is a simulated workload (test/node-only/fake-cluster). Setting `fake.text` edits its
 * ConfigMap, and `fake.with(text)` counts the pods on that content. `fake.runs(n, isDone)`
 * simulates up to n seconds, and returns whether `isDone` became true. `fake.with('live')` counts
 * the pods without a pin.
 */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  aRestartingCluster,
  type FakeCluster,
} from '../../../test/node-only/fake-cluster/index.ts';

const waves = [
  { upTo: 1, bakeMs: 10_000, approval: false, spread: null },
  { upTo: '50%', bakeMs: 10_000, approval: false, spread: null },
  { upTo: '100%', bakeMs: 0, approval: false, spread: null },
] as const;

/** New pods get no pin. */
function startLeaving(fake: FakeCluster): void {
  fake.isLeaving = true;
  fake.cluster.webhook = 'unreachable';
}

test('a leaving policy replaces its pods in waves without losing capacity', async () => {
  const fake = await aRestartingCluster(4, 'good 1', 'Deployment', { waves });
  startLeaving(fake);
  const unpinnedPodCounts = new Set<number>();
  fake.check = () => {
    unpinnedPodCounts.add(fake.with('live'));
    assert.ok(fake.serving.length >= 4, 'the desired number of pods is serving');
  };
  const began = fake.now;
  assert.ok(
    await fake.runs(100, () => fake.message.startsWith('the policy has left')),
    JSON.stringify(fake.logEntries.slice(-20)),
  );
  assert.deepEqual([fake.with('live'), fake.pods.length], [4, 4]);
  assert.ok(unpinnedPodCounts.has(1) && unpinnedPodCounts.has(2), [...unpinnedPodCounts].join());
  assert.ok(fake.now - began >= 20_000, 'two waves baked');
});

test('if a pod fails on the live objects, leaving stops at that pod and reports it', async () => {
  const fake = await aRestartingCluster(4, 'good 1', 'Deployment', { waves });
  startLeaving(fake);
  // Pods without a pin never become Ready.
  fake.app.poison = 'live';
  await fake.runs(200);
  assert.deepEqual([fake.with('live'), fake.with('good 1')], [1, 4]);
  assert.match(fake.message, /^web-\d+ runs \w+, and is not Ready/);
  assert.equal(fake.progress?.phase, 'Degraded');
});

test('a leaving policy replaces no pod during a freeze', async () => {
  const fake = await aRestartingCluster(2, 'good 1', 'Deployment', { waves });
  startLeaving(fake);
  fake.freeze = 'the audit is on';
  await fake.runs(100);
  assert.deepEqual([fake.with('live'), fake.message.split(';')[0]], [0, 'the audit is on']);
  fake.freeze = null;
  assert.ok(await fake.runs(100, () => fake.with('live') === 2 && fake.pods.length === 2));
});

test('a workload with the sidecar in its own template is reported, and its pods are not replaced', async () => {
  const fake = await aRestartingCluster(2, 'good 1', 'Deployment', { waves });
  startLeaving(fake);
  fake.workload = { ...fake.workload, hasSidecar: true };
  await fake.runs(100);
  assert.equal(fake.with('good 1'), 2);
  assert.match(
    fake.message,
    /^web-1 is not replaced, since Deployment web has the sidecar in its own template: remove it there/,
  );
});

test('a leaving policy gives the webhooks 2 s to notice before it detaches a pod', async () => {
  const fake = await aRestartingCluster(4, 'good 1', 'Deployment', { waves });
  startLeaving(fake);
  const detached = () => fake.pods.filter(({ isDetached }) => isDetached).length;
  for (const afterMs of [0, 500, 1_400]) {
    fake.now += afterMs;
    fake.reconcile();
    assert.equal(detached(), 0);
  }
  fake.now += 100;
  fake.reconcile();
  assert.equal(detached(), 1);
});

test('no second pod is detached before the successor of the first appears', async () => {
  const fake = await aRestartingCluster(4, 'good 1', 'Deployment', { waves });
  startLeaving(fake);
  fake.reconcile();
  fake.now += 2_000;
  for (let i = 0; i < 4; i++) fake.reconcile();
  assert.equal(fake.pods.filter(({ isDetached }) => isDetached).length, 1);
});

// A generated policy leaves like this when its namespace loses the label.
for (const [when, seconds] of [
  ['has not begun', 0],
  ['is on its first pod', 8],
] as const)
  test(`without the webhook, leaving also delivers an edit that ${when}`, async () => {
    const fake = await aRestartingCluster(4, 'good 1', 'Deployment', { waves });
    fake.text = 'good 2';
    await fake.runs(seconds);
    startLeaving(fake);
    assert.ok(await fake.runs(100, () => fake.with('live') === 1));
    await fake.runs(8);
    assert.equal(fake.with('live'), 1, 'the first wave bakes');
    assert.ok(
      await fake.runs(100, () => fake.message.startsWith('the policy has left')),
      fake.message,
    );
    assert.deepEqual([fake.with('live'), fake.pods.length], [4, 4]);
  });

test('an edit has not succeeded if its policy leaves and its pods go at once', async () => {
  const fake = await aRestartingCluster(4, 'good 1', 'Deployment', { waves });
  fake.text = 'good 2';
  assert.ok(await fake.runs(100, () => fake.with('good 2') === 1));
  startLeaving(fake);
  fake.pods = [];
  fake.reconcile();
  assert.match(fake.message, /^the policy has left/);
  assert.equal(fake.progress?.outcome, 'Aborted');
});

test('a policy can leave while the webhook is blocked', async () => {
  const fake = await aRestartingCluster(2, 'good 1', 'Deployment', { waves });
  startLeaving(fake);
  fake.isWebhookAway = true;
  fake.blockedWebhookPort = 9443;
  assert.ok(await fake.runs(100, () => fake.with('live') === 2 && fake.pods.length === 2));
});
