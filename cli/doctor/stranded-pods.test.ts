/** The policies' statuses are those of an operator that restarts every StatefulSet of two pods. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { GENERATED_LABEL } from '../../lib/workloads/pod-marks.ts';
import type { Pod } from '../../lib/workloads/pods.ts';
import type { Cluster } from '../cluster/cluster.ts';
import { aPolicy, healthy, NO_SURROUNDINGS, STABLE } from '../testing/objects.ts';
import { readWorkload } from './describe-workload.ts';
import { findStrandedPods } from './stranded-pods.ts';

const template = {
  spec: {
    containers: [{ name: 'app', volumeMounts: [{ name: 'config', mountPath: '/etc/app' }] }],
    volumes: [{ name: 'config', configMap: { name: 'web' } }],
  },
};
const pods = [
  { name: 'web-0', slot: 'a', refersTo: [`ConfigMap/web-${STABLE}`] },
  { name: 'web-1', refersTo: ['ConfigMap/web'] },
  { name: 'web-2', slot: 'b', refersTo: [`ConfigMap/web-${STABLE}`] },
] as unknown as Pod[];

const written = aPolicy(healthy, 'web', { sources: [], handle: { restart: {} } });
const generated = (delivery: 'Restart' | 'Watch') => ({
  ...written,
  metadata: { ...written.metadata, labels: { [GENERATED_LABEL]: 'web' } },
  status: {
    ...healthy,
    deliveries: [{ kind: 'ConfigMap', name: 'web', delivery, reason: 'Replaceable' } as const],
  },
});

for (const [kind, policy, changes, isListed, why] of [
  ['StatefulSet', generated('Restart'), {}, true, 'under the label'],
  ['StatefulSet', written, {}, true, 'under a policy without a handle'],
  ['StatefulSet', written, { spec: { handle: { restart: {} } } }, false, 'with handle.restart'],
  ['StatefulSet', generated('Restart'), { delivery: 'Restart' }, false, 'with the annotation'],
  ['StatefulSet', generated('Watch'), {}, false, 'that the operator reports by itself'],
  ['Deployment', generated('Restart'), {}, false, 'that holds no state'],
] as const)
  test(`the pinned pods of a ${kind} ${why} are ${isListed ? '' : 'not '}listed`, async () => {
    const { spec = {}, delivery = '' }: { spec?: object; delivery?: string } = changes;
    const annotations = { 'fleetreload.dev/delivery': delivery };
    const metadata = {
      name: 'web',
      namespace: 'shop',
      uid: 'u',
      resourceVersion: '1',
      annotations,
    };
    const workload = readWorkload(kind, { metadata, spec: { replicas: 3, template } });
    const gap = await findStrandedPods(
      { kube: { get: async () => ({ spec }) } } as unknown as Cluster,
      { ...workload, policies: [policy], pods, classOf: () => undefined },
      async () => NO_SURROUNDINGS,
    );
    if (!isListed) return assert.equal(gap, null);
    assert.match(gap?.message ?? '', /the pinned pods web-0, web-2 miss edits.*StatefulSet/);
    assert.equal(
      gap?.command,
      'kubectl annotate statefulset/web fleetreload.dev/delivery=Restart -n shop',
    );
  });
