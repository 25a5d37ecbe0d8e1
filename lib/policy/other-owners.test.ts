import assert from 'node:assert/strict';
import { test } from 'node:test';
import { chooseDeliveries } from '../delivery/choose-deliveries.ts';
import { type RawPod, stripPod } from '../workloads/pods.ts';
import { selects } from '../workloads/selector.ts';
import { findOtherOwners, withOtherOwner } from './other-owners.ts';

const KRUISE = { apiVersion: 'apps.kruise.io/v1', kind: 'StatefulSet', name: 'db', uid: 'u' };

function aPod(configMaps: readonly string[], { owner = KRUISE, annotations = {} } = {}) {
  const ownerReferences = [{ ...owner, controller: true }];
  const volumeMounts = configMaps.map((name) => ({ name, mountPath: `/${name}` }));
  const raw: RawPod = {
    metadata: { name: 'db-0', uid: 'p', resourceVersion: '1', ownerReferences, annotations },
    spec: {
      containers: [{ name: 'app', volumeMounts }],
      volumes: configMaps.map((name) => ({ name, configMap: { name } })),
    },
  };
  return withOtherOwner(stripPod(raw), raw);
}

function deliveriesFor(...pods: readonly ReturnType<typeof aPod>[]) {
  return findOtherOwners(pods).flatMap((workload) => {
    const input = {
      workload,
      shape: workload.protectable.shape,
      profiles: [],
      categories: new Map(),
    };
    return chooseDeliveries(input).sources.map((it) => `${it.source} ${it.delivery}`);
  });
}

test('the sidecar delivers only the sources that all pods read', () => {
  assert.deepEqual(deliveriesFor(aPod(['all', 'a']), aPod(['all', 'b'])), ['ConfigMap/all Watch']);
});

test('no annotation makes us replace the pods of another owner', () => {
  const annotations = { 'fleetreload.dev/delivery': 'Restart' };
  assert.deepEqual(deliveriesFor(aPod(['a'], { annotations })), ['ConfigMap/a Live']);
});

test('a forged owner gets no policy that the API server would refuse', () => {
  assert.deepEqual(deliveriesFor(aPod(['a'], { owner: { ...KRUISE, name: '../x' } })), []);
});

test('the StatefulSet of another API group is another workload', () => {
  const isSelected = (kind: string) => selects({ workload: { kind, name: 'db' } }, aPod(['a']));
  assert.deepEqual(['StatefulSet', 'StatefulSet.apps.kruise.io'].map(isSelected), [false, true]);
});

test('the sources of a pod that is too large are read live', () => {
  const pod = aPod(Array.from({ length: 2_000 }, () => 'a'));
  assert.deepEqual(deliveriesFor(pod), ['ConfigMap/a Live']);
});
