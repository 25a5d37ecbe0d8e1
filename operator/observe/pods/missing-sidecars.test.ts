/** Tests which pods `mode: Pin` replaces, so that their successors get the sidecar. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ReloadPolicy } from '../../../crds/reload-policy.ts';
import { harmOfReplacing } from '../../../lib/delivery/choose-deliveries.ts';
import { INJECT_LABEL } from '../../../lib/workloads/pod-marks.ts';
import type { Pod } from '../../../lib/workloads/pods.ts';
import { workloadId } from '../../../lib/workloads/workload-id.ts';
import type { Workload } from '../../../lib/workloads/workloads.ts';
import { findPodsWithoutSidecar } from './missing-sidecars.ts';

const policy = {
  metadata: { name: 'web' },
  spec: { sources: [], handle: { fileWatch: {} }, gates: {} },
} as unknown as ReloadPolicy;
const old = { uid: 'old', owner: workloadId('Deployment', 'web'), templateHash: 'a', labels: {} };
const leftOut = { uid: 'new', leftOut: 'web: it has hostPID' };
const having = (workload: Partial<Workload>) => ({
  workloadOf: () => ({ owner: old.owner, ...workload }) as Workload,
});

// Each pod lists how it differs from `old`.
for (const [pods, input, expected, why] of [
  [[{}], {}, ['old'], 'replaces a pod that is older than the policy'],
  [[{ managed: true }], {}, [], 'keeps a pod that has the sidecar'],
  [[{}], { harm: 'OnlyPodHoldsState' }, [], 'keeps a pod whose restart would do harm'],
  [[{}], having({ isOnDelete: true }), [], 'keeps the pods of a written policy with OnDelete'],
  [[{}], having({ wanted: 1, surge: 0 }), [], 'keeps an only pod that would stop first'],
  [[{}], having({ owner: workloadId('StatefulSet', 'web') }), [], "keeps a StatefulSet's pods"],
  [[{ owner: null }], {}, [], 'keeps a pod that would get no successor'],
  [[{}], { isLabelled: false }, [], 'keeps the pods of a namespace without the label'],
  [[{ labels: { [INJECT_LABEL]: 'false' } }], {}, [], 'keeps a pod that opts out'],
  [[{ lostAt: 1 }], {}, [], 'keeps a pod whose node does not answer'],
  [[{}, leftOut], {}, [], 'stops once the webhook has left out a pod of the same template'],
  [[{}, { ...leftOut, templateHash: 'b' }], {}, ['old'], 'goes on with other templates'],
] as const)
  test(`mode: Pin ${why}`, () => {
    const found = findPodsWithoutSidecar(
      policy,
      pods.map((pod) => ({ ...old, ...pod }) as Pod),
      { isLabelled: true, ...having({}), ...input },
      harmOfReplacing,
    );
    assert.deepEqual([...found.awaitingSidecar], expected);
  });
