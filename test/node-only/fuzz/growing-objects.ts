/**
 * Objects of the watched kinds, with lists of any length. Items of different lists refer to each
 * other.
 */

/** Builds the list of that name. The test chooses its length. */
export type List = <T>(name: string, createItem: (id: string) => T) => T[];

function aMap(list: List, name: string, value = '1') {
  return Object.fromEntries(list(name, (id) => [`k${id}`, value]));
}

export function anObject(list: List, fields: object = {}, managedFields: readonly object[] = []) {
  const owner = { apiVersion: 'example.com/v1', kind: 'Thing', uid: 'u', controller: true };
  const metadata = {
    name: 'web',
    namespace: 'shop',
    uid: '1',
    resourceVersion: '1',
    labels: aMap(list, 'metadata'),
    annotations: aMap(list, 'metadata'),
    ownerReferences: list('metadata', (name) => ({ ...owner, name })),
    managedFields,
  };
  return { apiVersion: 'fleetreload.dev/v1alpha1', metadata, ...fields };
}

export function aSelector(list: List) {
  const first = { key: 'a', operator: 'In', values: list('values', (id) => id) };
  return {
    matchLabels: aMap(list, 'matchLabels'),
    matchExpressions: [first, ...list('expressions', (key) => ({ key, operator: 'Exists' }))],
  };
}

export function aStatus(list: List) {
  return { conditions: list('status', (type) => ({ type, status: 'True' })) };
}

export function aQuota(list: List) {
  return anObject(list, { status: { hard: aMap(list, 'hard'), used: aMap(list, 'used') } });
}

export function aPod(list: List) {
  const written = Object.fromEntries(
    ['app', 'shared', ...list('managedFields', (id) => id)].map((name) => [
      `k:${JSON.stringify({ name })}`,
      { 'f:name': {} },
    ]),
  );
  const managedFields = [
    { fieldsV1: { 'f:spec': { 'f:containers': written, 'f:volumes': written } } },
    ...list('managedFields', (manager) => ({ manager })),
  ];
  const status = { ...aStatus(list), containerStatuses: list('status', (name) => ({ name })) };
  const spec = aSpec(list);
  const initContainers = [aLookalike(list), ...spec.initContainers];
  return anObject(list, { spec: { ...spec, initContainers }, status }, managedFields);
}

/** A container that passes for our sidecar. All volumes that it fills lead to the projected one. */
function aLookalike(list: List) {
  const filled = list('filled volumes', (name) => ({ name, sources: [{ source: 'a' }] }));
  return {
    name: 'fleet-reload',
    env: [{ name: 'FLEETRELOAD_VOLUMES', value: JSON.stringify(filled) }],
    volumeMounts: [
      { name: 'shared', mountPath: '/fleet/live/a' },
      ...filled.map(({ name }) => ({ name, mountPath: `/fleet/volumes/${name}` })),
    ],
  };
}

export function aTemplate(list: List) {
  const nodeSelectorTerms = list('node terms', () => ({}));
  const nodeAffinity = { requiredDuringSchedulingIgnoredDuringExecution: { nodeSelectorTerms } };
  return {
    metadata: { labels: aMap(list, 'metadata') },
    spec: { ...aSpec(list), nodeSelector: aMap(list, 'nodeSelector'), affinity: { nodeAffinity } },
  };
}

function aSpec(list: List) {
  const app = {
    name: 'app',
    env: list('variables', (name) => ({ name, valueFrom: { secretKeyRef: { name, key: 'a' } } })),
    envFrom: list('variables', (name) => ({ configMapRef: { name } })),
    volumeMounts: list('mounts', (id) => ({ name: 'shared', mountPath: `/${id}` })),
  };
  const items = list('sources', (key) => ({ key, path: key }));
  const sources = [
    { secret: { name: 'a', items } },
    ...list('sources', (name) => ({ secret: { name } })),
  ];
  const volumeMounts = [{ name: 'shared', mountPath: '/fleet/a' }];
  return {
    initContainers: list('containers', (id) => ({ name: `fleet-reload-for-${id}`, volumeMounts })),
    containers: [app, ...list('containers', (name) => ({ name, volumeMounts }))],
    volumes: [
      { name: 'shared', projected: { sources } },
      ...list('volumes', (name) => ({ name, configMap: { name } })),
    ],
  };
}

/** A pod as the webhook gets it. All its volumes show the ConfigMap `a`. */
export function aNewPod(list: List, owner: object = {}) {
  const whole = { name: 'shared', mountPath: '/etc/app' };
  const app = {
    name: 'app',
    env: list('variables', (name) => ({
      name,
      valueFrom: { configMapKeyRef: { name: `${name}-bbbbbbbbbb`, key: 'a' } },
    })),
    readinessProbe: { exec: { command: list('probe', (name) => `$(${name})`) } },
    volumeMounts: [
      whole,
      ...list('mounts', (id) => ({ name: '1000', mountPath: `/${id}`, subPath: id })),
      ...list('inner mounts', (id) => ({ name: 'other', mountPath: `/etc/app/in-${id}` })),
    ],
  };
  const items = list('items', (key) => ({ key, path: key }));
  const sources = [{ name: 'a', items }, ...list('sources', () => ({ name: 'a' }))];
  const replicaSet = { apiVersion: 'apps/v1', kind: 'ReplicaSet', name: 'web-a', uid: 'u' };
  return {
    metadata: {
      labels: { app: 'web', 'pod-template-hash': 'a' },
      ownerReferences: [{ ...replicaSet, controller: true, ...owner }],
    },
    spec: {
      containers: [app, ...list('containers', (name) => ({ name, volumeMounts: [whole] }))],
      volumes: [
        { name: 'shared', projected: { sources: sources.map((configMap) => ({ configMap })) } },
        ...list('volumes', (name) => ({ name, configMap: { name: 'a' } })),
      ],
    },
  };
}
