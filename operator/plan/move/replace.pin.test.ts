/**
 * With `mode: Pin`, a policy replaces the pods that read the live sources with pinned pods.
 *
 * The fleet is a simulated workload (test/node-only/fleet). Setting `fleet.text` edits its
 * ConfigMap, and `fleet.with(text)` counts the pods on that content. `fleet.runs(n, isDone)`
 * simulates up to n seconds, and returns whether `isDone` became true. `fleet.with('live')` counts
 * the pods without a pin.
 */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { aRestartingFleet, type Fleet } from '../../../test/node-only/fleet/index.ts';
import { plan } from '../steps/index.ts';

const waves = [
  { upTo: 1, bakeMs: 10_000, approval: false, spread: null },
  { upTo: '50%', bakeMs: 10_000, approval: false, spread: null },
  { upTo: '100%', bakeMs: 0, approval: false, spread: null },
] as const;

/** Four pods that predate their policy, which is set to pin them. */
async function anOldFleet(): Promise<Fleet> {
  const fleet = await aRestartingFleet(0, 'good 1', 'Deployment', { waves });
  fleet.cluster.webhook = 'unreachable';
  fleet.workload = { ...fleet.workload, wanted: 4 };
  await fleet.runs(100);
  assert.deepEqual([fleet.with('live'), fleet.progress?.phase], [4, 'Healthy']);
  fleet.cluster.webhook = 'answers';
  fleet.isPinning = true;
  return fleet;
}

test('pods that read the live objects are replaced in waves by pods on stable, and then the policy is Healthy again', async () => {
  const fleet = await anOldFleet();
  const pinnedPodCounts = new Set<number>();
  fleet.check = () => {
    pinnedPodCounts.add(fleet.with('good 1'));
    assert.ok(fleet.serving.length >= 4, 'the desired number of pods is serving');
  };
  const began = fleet.now;
  assert.ok(
    await fleet.runs(100, () => fleet.with('good 1') === 4 && fleet.progress?.phase === 'Healthy'),
    JSON.stringify(fleet.logEntries.slice(-20)),
  );
  await fleet.runs(5);
  assert.deepEqual([fleet.with('live'), fleet.pods.length], [0, 4]);
  assert.ok(pinnedPodCounts.has(1) && pinnedPodCounts.has(2), [...pinnedPodCounts].join());
  assert.ok(fleet.now - began >= 20_000, 'two waves baked');
});

test('if new pods get no pin, one pod at a time is retried with backoff until the webhook answers', async () => {
  const fleet = await anOldFleet();
  fleet.cluster.webhook = 'unreachable';
  await fleet.runs(2_000);
  const tries = fleet.logEntries
    .filter(({ what }) => what.startsWith('detach'))
    .map(({ at }) => at);
  const waits = tries.slice(1).map((at, i) => Math.round((at - (tries[i] ?? 0)) / 1000));
  assert.ok(waits.length >= 4 && waits.length <= 6, `waits of ${waits.join(', ')} s`);
  assert.deepEqual(
    waits,
    waits.toSorted((a, b) => a - b),
  );
  assert.match(
    fleet.message,
    /^new pods started without a pin, and so read the live objects: web-\d+/,
  );
  fleet.cluster.webhook = 'answers';
  assert.ok(
    await fleet.runs(
      3_000,
      () => fleet.with('good 1') === 4 && fleet.progress?.phase === 'Healthy',
    ),
    fleet.message,
  );
});

test('no pod is pinned during a freeze, and the rollout of a later edit pins them all', async () => {
  const fleet = await anOldFleet();
  fleet.freeze = 'the audit is on';
  await fleet.runs(50);
  assert.deepEqual([fleet.with('live'), fleet.message.split(';')[0]], [4, 'the audit is on']);
  fleet.freeze = null;
  fleet.text = 'good 2';
  assert.ok(
    await fleet.runs(200, () => fleet.with('good 2') === 4 && fleet.progress?.phase === 'Healthy'),
    JSON.stringify(fleet.logEntries.slice(-20)),
  );
});

test('a policy is not Healthy between the end of an edit and the restart that adds sidecars', async () => {
  const fleet = await aRestartingFleet(2, 'good 1', 'Deployment', { waves });
  const { progress } = plan({ ...fleet.situation(), wantsSidecars: true });
  assert.deepEqual(
    [progress.phase, progress.reasons.at(-1)],
    ['Progressing', { reason: 'Pinning' }],
  );
});

test('after a restart beside a refused template, reverted content still needs its waves', async () => {
  const fleet = await aRestartingFleet(4, 'good 1', 'Deployment', { waves, releases: 'All' });
  fleet.text = 'good 2';
  await fleet.runs(100);
  fleet.release('v2');
  await fleet.runs(6);
  fleet.say({ abort: { by: 'alice', reason: null } });
  await fleet.runs(30);
  fleet.cluster.webhook = 'unreachable';
  fleet.drain(fleet.pods[0]?.uid ?? '');
  await fleet.runs(5);
  fleet.cluster.webhook = 'answers';
  fleet.isPinning = true;
  await fleet.runs(200);
  assert.deepEqual([fleet.with('live'), fleet.progress?.outcome], [0, 'Succeeded']);

  fleet.text = 'good 1';
  fleet.release('v1');
  await fleet.runs(100);
  assert.equal(fleet.with('good 1'), 4);
  fleet.text = 'good 2';
  assert.ok(await fleet.runs(30, () => fleet.progress?.candidate != null));
  assert.equal(fleet.progress?.noWaves, null);
});
