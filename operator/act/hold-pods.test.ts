import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ReloadPolicy } from '../../crds/reload-policy.ts';
import { aPolicy } from '../../lib/inject/testing/shapes.ts';
import { passingTime } from '../../lib/kube/testing/passing-time.ts';
import { createHeld } from './hold-pods.ts';

const waiting: ReloadPolicy = {
  ...aPolicy({ releases: 'Canary' }),
  status: {
    releases: [{ owner: 'Deployment web', template: 'web-b', spec: 'v2', state: 'Failed', since: '2026-12-22T09:00:00.000Z' }],
  },
};

const CASES: readonly (readonly [policies: readonly ReloadPolicy[], starts: boolean, why: string])[] = [
  [[waiting], false, 'its release failed'],
  [[{ ...waiting, status: {} }], true, 'the status says nothing of its release'],
  [[aPolicy({})], true, 'the policy holds no releases any more'],
  [[{ ...waiting, spec: { ...waiting.spec, mode: 'Observe' } }], true, 'the policy only observes'],
  [[], true, 'the policy was deleted'],
];

for (const [policies, starts, why] of CASES)
  test(`a pod that waits ${starts ? 'starts within ten seconds' : 'goes on waiting'}: ${why}`, async () => {
    const clock = passingTime();
    const patches: object[] = [];
    const pod = {
      uid: 'a',
      name: 'web-b-1',
      namespace: 'shop',
      labels: { app: 'web' },
      owner: 'Deployment web',
      templateHash: 'b',
      isHeld: true,
    };
    const context = {
      pods: { list: () => [pod], get: () => pod },
      policies: { list: () => policies.map((policy) => ({ kind: 'policy', policy })) },
      templatesOf: () => [{ name: 'web-b', spec: 'v2' }],
      kube: { patch: async (_: string, body: object) => void patches.push(body) },
      lead: { isLeading: () => true },
      log: { info: () => {}, warn: () => {} },
    };
    createHeld(context as unknown as Parameters<typeof createHeld>[0], clock.time);
    await clock.pass(10_000);
    const freed = {
      metadata: { uid: 'a', labels: { 'fleetreload.dev/held': null } },
      spec: { schedulingGates: [{ name: 'fleetreload.dev/wave', $patch: 'delete' }] },
    };
    assert.deepEqual(patches, starts ? [freed] : []);
  });
