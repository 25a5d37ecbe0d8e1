/** Runs a whole reconcile, in which `mode: Pin` begins to add the sidecar to an older pod. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ReloadPolicy } from '../../crds/reload-policy.ts';
import { readConfigShape } from '../../lib/delivery/config-shape.ts';
import { workloadId } from '../../lib/workloads/workload-id.ts';
import { NOW, REVERTED, r1, setUp, statusEntryOf } from './testing/a-leader.ts';

const STARTED = NOW - 600_000;
const owner = workloadId('Deployment', 'web');
const POD = {
  uid: 'web-1',
  name: 'web-1',
  namespace: 'shop',
  labels: { app: 'web' },
  owner,
  templateHash: null,
  bornAt: STARTED,
  begunAt: STARTED,
  readySince: STARTED,
  unreadySince: null,
  phase: 'Running',
  containers: [],
  managed: false,
  refersTo: ['ConfigMap/web'],
};

for (const [given, editedAt, marks, expected] of [
  ['started after the last edit', STARTED - 1000, {}, { kind: 'Pin', skipsBakes: true }],
  ['started before the last edit', STARTED + 1000, {}, { kind: 'Pin' }],
  ['has no readiness probe', STARTED - 1000, { isUnprobed: true }, { kind: 'Pin' }],
] as const)
  test(`pin ${'skipsBakes' in expected ? 'skips' : 'keeps'} the bakes for a pod that ${given}`, async () => {
    const policy = ReloadPolicy.parse({
      ...REVERTED,
      spec: { ...REVERTED.spec, mode: 'Pin' },
      status: { stableRevision: r1.name, rollout: 0, revisions: [statusEntryOf(r1)] },
    });
    const reading = { kind: 'present', revision: r1, observed: [], changedBy: null };
    const workload = { owner, wanted: 3, surge: 1, unavailable: 0, minReadyMs: 0, stuck: null };
    const { reconcileOnce, status } = setUp(policy, {
      pods: { list: () => [{ ...POD, ...marks }] },
      workloadOf: () => workload,
      classOf() {},
      shapeOf: () => readConfigShape({ spec: { containers: [{ name: 'app' }] } }, {}),
      slots: { offer() {}, limit() {}, fence() {}, expected: () => [] },
      sources: {
        read: async () => ({ ...reading, editedAt: new Map([['ConfigMap/web', editedAt]]) }),
      },
    });
    await reconcileOnce();
    assert.deepEqual(status()?.memory?.progress?.startedBy, expected);
  });
