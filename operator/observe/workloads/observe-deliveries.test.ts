/**
 * Tests how a generated policy finds a workload's `harm`: the reason why its serving pods must not
 * be replaced for an edit. A workload has one replica unless the case says otherwise.
 */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ReloadPolicy } from '../../../crds/reload-policy.ts';
import { readConfigShape } from '../../../lib/delivery/config-shape.ts';
import { GENERATED_LABEL } from '../../../lib/workloads/pod-marks.ts';
import {
  type RawWorkload,
  stripWorkload,
  type WorkloadKind,
} from '../../../lib/workloads/workloads.ts';
import { deliveriesOfPolicy } from './observe-deliveries.ts';

const ON_DELETE = { updateStrategy: { type: 'OnDelete' } };
const RECREATE = { strategy: { type: 'Recreate' } };
const NO_SURGE = { strategy: { rollingUpdate: { maxSurge: 0, maxUnavailable: 1 } } };
const aCanary = (maxUnavailable: number | string) => ({
  replicas: 3,
  strategy: { canary: { maxUnavailable } },
});
const onNodes = (nodeSelector: object) => ({ template: { spec: { nodeSelector } } });
const withClaim = (claim: object, mount: object) => ({
  template: {
    spec: {
      volumes: [{ name: 'data', persistentVolumeClaim: claim }],
      containers: [{ volumeMounts: [{ name: 'data', ...mount }] }],
    },
  },
});

for (const [kind, spec, harm, shape] of [
  ['Deployment', {}, null, 'one pod that can surge'],
  ['Deployment', RECREATE, 'OnlyPodStops', 'one pod and Recreate'],
  ['Deployment', NO_SURGE, 'OnlyPodStops', 'one pod and no surge'],
  ['Deployment', { ...NO_SURGE, replicas: 2 }, null, 'two pods and no surge'],
  ['Deployment', withClaim({}, {}), 'OnlyPodHoldsState', 'one pod and a writable claim'],
  ['Deployment', withClaim({ readOnly: true }, {}), null, 'a read-only claim'],
  ['Deployment', withClaim({}, { readOnly: true }), null, 'a read-only mount'],
  ['StatefulSet', {}, 'OnlyPodStops', 'one pod'],
  ['StatefulSet', { replicas: 3 }, 'StatefulSet', 'three pods'],
  ['StatefulSet', { ...ON_DELETE, replicas: 3 }, 'OnDelete', 'three pods and OnDelete'],
  ['Rollout', aCanary(0), 'NoneUnavailable', 'maxUnavailable 0'],
  ['Rollout', aCanary('0%'), 'NoneUnavailable', 'maxUnavailable 0%'],
  ['Rollout', aCanary('25%'), null, 'a maxUnavailable that rounds to 0'],
  ['Rollout', { replicas: 3, strategy: { blueGreen: {} } }, null, 'no maxUnavailable'],
  ['DaemonSet', ON_DELETE, 'OnDelete', 'OnDelete'],
  ['DaemonSet', onNodes({}), null, 'no status yet, and two nodes'],
  ['DaemonSet', onNodes({ zone: 'a' }), 'OnlyPodStops', 'no status yet, and one node'],
] as const) {
  test(`replacing a pod of a ${kind} with ${shape}: ${harm ?? 'no harm'}`, async () => {
    assert.equal(await harmFor(kind, spec, { [GENERATED_LABEL]: 'web' }), harm);
  });
}

test('a policy that a person wrote may replace any pod', async () => {
  assert.equal(await harmFor('StatefulSet', ON_DELETE, {}), null);
});

test('a workload at zero replicas keeps the harm that it had', async () => {
  const atZero = (harm?: string) =>
    harmFor(
      'Deployment',
      { replicas: 0, strategy: { type: 'Recreate' } },
      { [GENERATED_LABEL]: 'web' },
      { memory: { harm } },
    );
  assert.deepEqual([await atZero('OnlyPodStops'), await atZero()], ['OnlyPodStops', null]);
});

async function harmFor(kind: WorkloadKind, spec: object, labels: object, status = {}) {
  const metadata = { name: 'web', namespace: 'shop', labels };
  const policy = {
    metadata,
    status,
    spec: { sources: [], handle: {}, targets: { workload: { kind, name: 'web' } } },
  };
  const deliveries = await deliveriesOfPolicy(policy as unknown as ReloadPolicy, {
    shapeOf: () => readConfigShape({}),
    classOf: () => undefined,
    bindingClassIn: () => null,
    deliveryIn: () => undefined,
    limitRanges: { list: () => [] },
    discovery: { stateOf: async () => 'config' },
    workloadOf: () => stripWorkload(kind, { metadata, spec } as RawWorkload),
    nodes: { list: () => [{ zone: 'a' }, { zone: 'b' }] },
  });
  return deliveries?.harm ?? null;
}

for (const [bindingClass, digest, expected, what] of [
  ['careful', 'd', 'Restart', 'a stable Secret that becomes a certificate under a binding class'],
  ['careful', null, 'Live', 'a new certificate under a binding class'],
  [null, 'd', 'Live', 'a stable certificate without a binding class'],
] as const)
  test(`the delivery is ${expected} for ${what}`, async () => {
    const metadata = { namespace: 'shop', name: 'web', labels: { [GENERATED_LABEL]: 'web' } };
    const sources = [{ kind: 'Secret', name: 'db', digest }];
    const policy = {
      metadata,
      spec: { handle: {}, targets: { workload: { kind: 'Deployment', name: 'web' } } },
      status: { stableRevision: 'r1', revisions: [{ name: 'r1', sources }] },
    };
    const podSpec = {
      containers: [{ name: 'app', volumeMounts: [{ name: 'db', mountPath: '/db' }] }],
      volumes: [{ name: 'db', secret: { secretName: 'db' } }],
    };
    const workload = {
      metadata,
      spec: { replicas: 3 },
    } as unknown as RawWorkload;
    const deliveries = await deliveriesOfPolicy(policy as unknown as ReloadPolicy, {
      shapeOf: () => readConfigShape({ spec: podSpec }),
      classOf: () => undefined,
      bindingClassIn: () => bindingClass,
      deliveryIn: () => undefined,
      limitRanges: { list: () => [] },
      discovery: { stateOf: async () => 'certificate' },
      workloadOf: () => stripWorkload('Deployment', workload),
      nodes: { list: () => [] },
    });
    assert.equal(deliveries?.sources[0]?.delivery, expected);
  });
