/**
 * With `mode: Leave`, a policy replaces its pinned pods with pods that read the live sources.
 *
 * The fleet is a simulated workload (test/node-only/fleet). Setting `fleet.text` edits its
 * ConfigMap, and `fleet.with(text)` counts the pods on that content. `fleet.runs(n, isDone)`
 * simulates up to n seconds, and returns whether `isDone` became true. `fleet.with('live')` counts
 * the pods without a pin.
 */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { aRestartingFleet, type Fleet } from '../../../test/node-only/fleet/index.ts';

const waves = [
  { upTo: 1, bakeMs: 10_000, approval: false, spread: null },
  { upTo: '50%', bakeMs: 10_000, approval: false, spread: null },
  { upTo: '100%', bakeMs: 0, approval: false, spread: null },
] as const;

/** New pods get no pin. */
function startLeaving(fleet: Fleet): void {
  fleet.isLeaving = true;
  fleet.cluster.webhook = 'unreachable';
}

test('a leaving policy replaces its pods in waves without losing capacity', async () => {
  const fleet = await aRestartingFleet(4, 'good 1', 'Deployment', { waves });
  startLeaving(fleet);
  const unpinnedPodCounts = new Set<number>();
  fleet.check = () => {
    unpinnedPodCounts.add(fleet.with('live'));
    assert.ok(fleet.serving.length >= 4, 'the desired number of pods is serving');
  };
  const began = fleet.now;
  assert.ok(
    await fleet.runs(100, () => fleet.message.startsWith('the policy has left')),
    JSON.stringify(fleet.logEntries.slice(-20)),
  );
  assert.deepEqual([fleet.with('live'), fleet.pods.length], [4, 4]);
  assert.ok(unpinnedPodCounts.has(1) && unpinnedPodCounts.has(2), [...unpinnedPodCounts].join());
  assert.ok(fleet.now - began >= 20_000, 'two waves baked');
});

test('if a pod fails on the live objects, leaving stops at that pod and reports it', async () => {
  const fleet = await aRestartingFleet(4, 'good 1', 'Deployment', { waves });
  startLeaving(fleet);
  // Pods without a pin never become Ready.
  fleet.app.poison = 'live';
  await fleet.runs(200);
  assert.deepEqual([fleet.with('live'), fleet.with('good 1')], [1, 4]);
  assert.match(fleet.message, /^web-\d+ runs \w+, and is not Ready/);
  assert.equal(fleet.progress?.phase, 'Degraded');
});

test('a leaving policy replaces no pod during a freeze', async () => {
  const fleet = await aRestartingFleet(2, 'good 1', 'Deployment', { waves });
  startLeaving(fleet);
  fleet.freeze = 'the audit is on';
  await fleet.runs(100);
  assert.deepEqual([fleet.with('live'), fleet.message.split(';')[0]], [0, 'the audit is on']);
  fleet.freeze = null;
  assert.ok(await fleet.runs(100, () => fleet.with('live') === 2 && fleet.pods.length === 2));
});

test('a workload with the sidecar in its own template is reported, and its pods are not replaced', async () => {
  const fleet = await aRestartingFleet(2, 'good 1', 'Deployment', { waves });
  startLeaving(fleet);
  fleet.workload = { ...fleet.workload, hasSidecar: true };
  await fleet.runs(100);
  assert.equal(fleet.with('good 1'), 2);
  assert.match(
    fleet.message,
    /^web-1 is not replaced, since Deployment web has the sidecar in its own template: remove it there/,
  );
});

test('a leaving policy gives the webhooks 2 s to notice before it detaches a pod', async () => {
  const fleet = await aRestartingFleet(4, 'good 1', 'Deployment', { waves });
  startLeaving(fleet);
  const detached = () => fleet.pods.filter(({ isDetached }) => isDetached).length;
  for (const afterMs of [0, 500, 1_400]) {
    fleet.now += afterMs;
    fleet.reconcile();
    assert.equal(detached(), 0);
  }
  fleet.now += 100;
  fleet.reconcile();
  assert.equal(detached(), 1);
});

test('no second pod is detached before the successor of the first appears', async () => {
  const fleet = await aRestartingFleet(4, 'good 1', 'Deployment', { waves });
  startLeaving(fleet);
  fleet.reconcile();
  fleet.now += 2_000;
  for (let i = 0; i < 4; i++) fleet.reconcile();
  assert.equal(fleet.pods.filter(({ isDetached }) => isDetached).length, 1);
});

// A generated policy leaves like this when its namespace loses the label.
for (const [when, seconds] of [
  ['has not begun', 0],
  ['is on its first pod', 8],
] as const)
  test(`without the webhook, leaving also delivers an edit that ${when}`, async () => {
    const fleet = await aRestartingFleet(4, 'good 1', 'Deployment', { waves });
    fleet.text = 'good 2';
    await fleet.runs(seconds);
    startLeaving(fleet);
    assert.ok(await fleet.runs(100, () => fleet.with('live') === 1));
    await fleet.runs(8);
    assert.equal(fleet.with('live'), 1, 'the first wave bakes');
    assert.ok(
      await fleet.runs(100, () => fleet.message.startsWith('the policy has left')),
      fleet.message,
    );
    assert.deepEqual([fleet.with('live'), fleet.pods.length], [4, 4]);
  });

test('an edit has not succeeded if its policy leaves and its pods go at once', async () => {
  const fleet = await aRestartingFleet(4, 'good 1', 'Deployment', { waves });
  fleet.text = 'good 2';
  assert.ok(await fleet.runs(100, () => fleet.with('good 2') === 1));
  startLeaving(fleet);
  fleet.pods = [];
  fleet.reconcile();
  assert.match(fleet.message, /^the policy has left/);
  assert.equal(fleet.progress?.outcome, 'Aborted');
});

test('a policy can leave while the webhook is blocked', async () => {
  const fleet = await aRestartingFleet(2, 'good 1', 'Deployment', { waves });
  startLeaving(fleet);
  fleet.isWebhookAway = true;
  fleet.blockedWebhookPort = 9443;
  assert.ok(await fleet.runs(100, () => fleet.with('live') === 2 && fleet.pods.length === 2));
});
