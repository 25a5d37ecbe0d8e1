/** A release has run ahead while the webhook was down, so its ReplicaSets have no bounds. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { aRestartingCluster } from '../../../test/node-only/fake-cluster/index.ts';

for (const [state, serving, seconds] of [
  ['Ready', 2, 0],
  ['starting', 1, 27],
] as const)
  test(`the stable set gets a floor before the new set loses a pod that is ${state}`, async () => {
    const waves = [
      { upTo: 1, bakeMs: 60_000, approval: false, spread: null },
      { upTo: '100%', bakeMs: 60_000, approval: false, spread: null },
    ] as const;
    const fake = await aRestartingCluster(4, 'good 1', 'Deployment', { waves });
    fake.workload = { ...fake.workload, surge: 0, unavailable: 1 };
    fake.app.startsInMs = 30_000;
    fake.cluster.webhook = 'unreachable';
    fake.isWebhookAway = true;
    fake.text = 'good 2';
    fake.release('v2');
    const countNewPods = () => fake.serving.filter((pod) => pod.templateHash === 'v2').length;
    assert.ok(await fake.runs(120, () => countNewPods() === serving));
    await fake.runs(seconds);

    fake.cluster.webhook = 'answers';
    fake.isWebhookAway = false;
    const nextWrites = () => {
      fake.reconcile();
      return fake.last?.sets.map(({ template, size, bound }) => [template, size, bound]);
    };
    assert.deepEqual(nextWrites(), [
      ['web-v1', 2, { role: 'stable', pods: 2 }],
      ['web-v2', 1, { role: 'candidate', pods: 1 }],
    ]);
    assert.deepEqual(nextWrites(), [['web-v1', 3, { role: 'stable', pods: 1 }]]);
  });
