import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Kube } from '../../lib/kube/client.ts';
import { findStaleWorkloads } from './stale-workloads.ts';

const copy = { name: 'copy', configMap: { name: 'web-0123456789abcdef' } };
const live = { name: 'fleet-live-0', configMap: { name: 'web' } };
const volumeMounts = [{ name: 'copy', mountPath: '/config' }];
const pinned = { containers: [{ name: 'app', volumeMounts }], volumes: [copy] };
const sidecar = {
  initContainers: [
    { name: 'fleet-reload', volumeMounts: [{ name: 'copy', mountPath: '/fleet/boot' }] },
  ],
  containers: [{ name: 'app' }],
  volumes: [copy],
};
const ownedBy = (kind: string, name = 'web', apiVersion = 'apps/v1') => ({
  ownerReferences: [{ apiVersion, kind, name, controller: true }],
});

const RESTART = 'kubectl rollout restart deployment/web -n shop';
const DELETE = 'kubectl delete pod web-0 -n shop, and then, one at a time, web-1';
const RECREATE = 'create the pod again from its manifest';

type Given = { spec?: object; metadata?: object; workload?: object };
const cases: readonly (readonly [string, Given, readonly string[]])[] = [
  ['a pinned workload is named once', {}, [RESTART]],
  ["a written policy's sidecar needs a restart", { spec: sidecar }, [RESTART]],
  ["the label's sidecar passes edits on", { spec: { ...sidecar, volumes: [copy, live] } }, []],
  [
    "a pin beside the label's sidecar needs a restart",
    { spec: { ...sidecar, ...pinned, volumes: [copy, live] } },
    [RESTART],
  ],
  ['a name that only looks like a copy is not a pin', { metadata: { annotations: {} } }, []],
  [
    'an app with the name of our sidecar needs no restart',
    { spec: { containers: [{ name: 'fleet-reload' }] } },
    [],
  ],
  ["a Job's pod ends by itself", { spec: { ...pinned, restartPolicy: 'Never' } }, []],
  ['a terminating pod needs no restart', { metadata: { deletionTimestamp: 'now' } }, []],
  [
    'a restart does not remove a sidecar from the template',
    { spec: sidecar, workload: { template: { spec: sidecar } } },
    ['apply its manifest without the sidecar'],
  ],
  [
    'a restart replaces no pod under OnDelete',
    { metadata: ownedBy('StatefulSet'), workload: { updateStrategy: { type: 'OnDelete' } } },
    [DELETE],
  ],
  [
    'a restart skips the pods below a partition',
    {
      metadata: ownedBy('StatefulSet'),
      workload: { updateStrategy: { rollingUpdate: { partition: 1 } } },
    },
    [DELETE],
  ],
  [
    'pods of another owner are deleted one at a time',
    { metadata: ownedBy('StatefulSet', 'web', 'apps.kruise.io/v1') },
    [DELETE],
  ],
  [
    'an Argo Rollout has its own command',
    { metadata: { labels: { 'rollouts-pod-template-hash': 'abc' } } },
    ['kubectl argo rollouts restart web -n shop'],
  ],
  [
    'a pod without an owner is not just deleted',
    { metadata: { ownerReferences: [] } },
    [RECREATE, RECREATE],
  ],
];

for (const [title, { spec = pinned, metadata, workload }, remedies] of cases)
  test(title, async () => {
    const items = ['web-0', 'web-1'].map((name) => ({
      metadata: {
        name,
        namespace: 'shop',
        labels: { 'pod-template-hash': 'abc', 'controller-revision-hash': 'abc' },
        annotations: { 'fleetreload.dev/slot': 'stable' },
        ...ownedBy('ReplicaSet', 'web-abc'),
        ...metadata,
      },
      spec,
    }));
    const kube = {
      list: async () => ({ items, metadata: {} }),
      get: async () => ({ spec: workload }),
    } as unknown as Kube;
    assert.deepEqual(
      (await findStaleWorkloads(kube, null)).map(({ remedy }) => remedy),
      remedies,
    );
  });
