/**
 * Pods that pass the size limits, and try to multiply a list by a list or by a long text. As a
 * program, this file hands each to the webhook and to the watches, and prints its title first.
 */

import assert from 'node:assert/strict';
import type { ReloadPolicy } from '../../../crds/reload-policy.ts';
import { aPolicy } from '../../../lib/inject/testing/shapes.ts';
import { withOtherOwner } from '../../../lib/policy/other-owners.ts';
import { readProtectable } from '../../../lib/policy/protection.ts';
import { isSpecTooLarge } from '../../../lib/workloads/pod-size.ts';
import { stripPod } from '../../../lib/workloads/pods.ts';
import { stripTemplate } from '../../../lib/workloads/templates.ts';
import { many } from '../../../lib/workloads/testing/large-pod.ts';
import { stripWorkload } from '../../../lib/workloads/workloads.ts';
import { reviewPod } from './review-pod.ts';

const LONG = 'x'.repeat(100_000);
const VOLUME = { name: 'v', configMap: { name: 'c' } };
const MOUNT = { name: 'v', mountPath: '/etc/app' };
const APP = { name: 'app', image: 'nginx', volumeMounts: [MOUNT] };
const ITEMS = many(2_500, (i) => ({ key: `k${i}`, path: `p${i}` }));
const SINGLE_FILES = many(1_000, (i) => ({
  name: 'v',
  mountPath: `/${i}`,
  subPath: `${i}/${'x'.repeat(140)}`,
}));
const withApp = (app: object, volume: object = VOLUME) => ({
  containers: [{ ...APP, ...app }],
  volumes: [volume],
});
const PROBED_APP = {
  ...APP,
  env: [{ name: 'A', value: 'x'.repeat(4_096) }],
  readinessProbe: { exec: { command: ['$(A)'.repeat(1_000)] } },
};

const FILLED = many(2_000, (i) => ({ name: `v${i}`, sources: [{ source: 'a' }] }));
const FALSE_SIDECAR = {
  name: 'fleet-reload',
  env: [{ name: 'FLEETRELOAD_VOLUMES', value: JSON.stringify(FILLED) }],
  volumeMounts: [
    { name: 'v', mountPath: '/fleet/live/a' },
    ...FILLED.map(({ name }) => ({ name, mountPath: `/fleet/volumes/${name}` })),
  ],
};

const SPECS: Readonly<Record<string, object>> = {
  "a false sidecar's volumes × a source's name": {
    initContainers: [FALSE_SIDECAR],
    ...withApp({}, { name: 'v', configMap: { name: LONG.repeat(10) } }),
  },
  "sources × mounts × a container's name": withApp(
    { name: LONG, volumeMounts: many(64, (i) => ({ name: 'v', mountPath: `/${i}` })) },
    { name: 'v', projected: { sources: many(64, (i) => ({ configMap: { name: `c${i}` } })) } },
  ),
  'volumes of one name × mounts': {
    containers: [{ ...APP, volumeMounts: SINGLE_FILES }],
    volumes: many(1_000, () => VOLUME),
  },
  'containers of one name × the command': { containers: many(1_000, () => APP), volumes: [VOLUME] },
  "a probe's references × a variable": withApp(PROBED_APP),
  'items × mounts': withApp(
    { volumeMounts: SINGLE_FILES },
    { name: 'v', configMap: { name: 'c', items: ITEMS.slice(0, 1_500) } },
  ),
  "items × a source's name": withApp({}, { name: 'v', configMap: { name: LONG, items: ITEMS } }),
  "items × a mount's path": withApp(
    { volumeMounts: [{ ...MOUNT, mountPath: `/${LONG}`.slice(0, 4_096) }] },
    { name: 'v', configMap: { name: 'c', items: ITEMS } },
  ),
  "variables × a container's name": withApp({
    name: LONG,
    envFrom: many(2_500, (i) => ({ configMapRef: { name: `c${i}` } })),
  }),
  "mounts × a source's name": withApp(
    { volumeMounts: SINGLE_FILES },
    { name: 'v', configMap: { name: LONG } },
  ),
  'containers × sources of one volume': {
    containers: many(600, (i) => ({ ...APP, name: `c${i}` })),
    volumes: [
      { name: 'v', projected: { sources: many(1_500, (i) => ({ configMap: { name: `c${i}` } })) } },
    ],
  },
  'entries in the variables of false sidecars × policies': {
    initContainers: many(28, (i) => ({
      name: `fleet-reload-for-${i}`,
      env: [
        {
          name: 'FLEETRELOAD_VOLUMES',
          value: JSON.stringify([{ name: 'v', sources: many(40_000, () => ({})) }]),
        },
      ],
      volumeMounts: [{ name: 'v', mountPath: '/fleet/volumes/v' }],
    })),
    ...withApp({}),
  },
  "volumes × a policy's keys": {
    containers: [APP],
    volumes: many(2_400, (i) => ({ ...VOLUME, name: `v${i}` })),
  },
};

const OTHER_SOURCES = many(63, (i) => ({ configMap: { name: `other-${i}` } }));
const withHandle = (handle: object, name = 'web', keys?: readonly string[]) =>
  aPolicy(
    { sources: [...OTHER_SOURCES, { configMap: { name: 'c', keys } }], handle },
    { name, uid: name },
  );
const LONG_KEYS = many(64, (i) => `${i}`.padEnd(253, 'k'));
/** The policies of a namespace, for one review each. */
const NAMESPACES: readonly (readonly ReloadPolicy[])[] = [
  many(8, (i) => withHandle({ http: { port: 8080, path: '/reload' } }, `web-${i}`)),
  [withHandle({ signal: { container: 'app', process: 'nginx' } })],
  [withHandle({ exec: { container: 'app', command: many(16, () => "'".repeat(4_096)) } })],
  [withHandle({ restart: {} }, 'web', LONG_KEYS)],
];

const OWNER = { apiVersion: 'a.test/v1', kind: 'Thing', name: 'a', uid: 'u', controller: true };
const metadata = { name: 'web', namespace: 'shop', uid: '1', labels: { app: 'web' } };
const pinned = {
  ...metadata,
  ownerReferences: [OWNER],
  annotations: { 'fleetreload.dev/slot': 'stable' },
};
const ofReplicaSet = {
  ...metadata,
  labels: { ...metadata.labels, 'pod-template-hash': 'a' },
  ownerReferences: [{ ...OWNER, apiVersion: 'apps/v1', kind: 'ReplicaSet', name: 'web-a' }],
};

for (const [title, spec] of Object.entries(SPECS)) {
  console.log(title);
  assert.ok(!isSpecTooLarge(spec), 'the size limit would hide the analysis');
  for (const policies of NAMESPACES)
    assert.notEqual(await reviewPod({ metadata: ofReplicaSet, spec }, policies), 'failed');
  // Nobody validates the template of a custom resource, such as an Argo Rollout.
  const workload = { metadata, spec: { template: { metadata, spec } } } as never;
  const status = { phase: 'Pending' };
  const pod = { metadata: pinned, spec, status } as never;
  // The watches compare what they keep as JSON.
  JSON.stringify([
    withOtherOwner(stripPod(pod), pod),
    stripTemplate(workload),
    stripWorkload('Rollout', workload),
    readProtectable('Rollout', workload),
  ]);
}
