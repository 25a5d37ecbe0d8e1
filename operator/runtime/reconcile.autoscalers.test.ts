/** Runs whole reconciles, in which Guaranteed pods with a sidecar get an autoscaler on CPU. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { NOW, r1 } from './testing/a-leader.ts';
import { createSidecarApp } from './testing/a-sidecar-app.ts';

const LARGE = { excess: { cpu: 200 }, guarantee: 'kept' };
const SMALL = { excess: {}, guarantee: 'lost' };

for (const [kind, successors, limitRanges, created, what] of [
  ['DaemonSet', SMALL, [], 6, 'are replaced one by one'],
  ['DaemonSet', LARGE, [], 6, 'are replaced only once if their successors are no better'],
  [
    'DaemonSet',
    LARGE,
    [{ bounds: { cpu: { ratio: 1 } } }],
    3,
    'stay if a LimitRange demands the request',
  ],
  ['StatefulSet', SMALL, [], 3, 'stay if they hold state'],
] as const)
  test(`pods whose sidecars hide load from a later autoscaler ${what}`, async () => {
    const podFields = (number: number) => ({ sidecarShare: number <= 3 ? LARGE : successors });
    const app = createSidecarApp(kind, r1, { podFields });
    await app.run(60);
    assert.equal(app.seen.created, 3);

    const autoscaler = { scales: `${kind} web`, utilisation: ['cpu'], since: NOW + 1_000 };
    Object.assign(app.context, {
      autoscalers: { list: () => [autoscaler] },
      limitRanges: { list: () => limitRanges },
    });
    await app.run(600);
    const { phase, outcome = 'Succeeded' } = app.status() ?? {};
    assert.deepEqual([app.seen.created, phase, outcome], [created, 'Healthy', 'Succeeded']);
    assert.ok(app.seen.mostMissing <= 1);
  });
