/**
 * A policy that lists no sources discovers them among the ConfigMaps and Secrets that its pods
 * refer to. These tests check which objects count as sources.
 */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ReloadPolicy } from '../../../crds/reload-policy.ts';
import type { Kube } from '../../../lib/kube/client.ts';
import { GENERATED_LABEL } from '../../../lib/workloads/pod-marks.ts';
import { type Referring, usagesIn } from '../../../lib/workloads/pod-spec.ts';
import type { Pod } from '../../../lib/workloads/pods.ts';
import type { Template } from '../../../lib/workloads/templates.ts';
import type { Workload } from '../../../lib/workloads/workloads.ts';
import { createDiscovery } from './discover.ts';

const ownedBy = (uid: string) => ({ metadata: { ownerReferences: [{ uid, controller: true }] } });
const CERTIFICATE = {
  type: 'kubernetes.io/tls',
  metadata: { annotations: { 'cert-manager.io/certificate-name': 'web' } },
};

for (const [ref, object, isSource, why] of [
  ['ConfigMap/web', {}, true, 'it is config'],
  ['ConfigMap/kube-root-ca.crt', {}, false, 'it belongs to the cluster'],
  ['ConfigMap/web', ownedBy('prometheus'), false, 'its controller also creates the pods'],
  ['Secret/db', ownedBy('external-secret'), true, 'a controller renews it for the pods'],
  ['Secret/tls', CERTIFICATE, true, 'cert-manager renews it'],
  [
    'ConfigMap/web',
    { metadata: { annotations: { 'control-plane.alpha.kubernetes.io/leader': '{}' } } },
    false,
    'it is a leader election lock',
  ],
  [
    'ConfigMap/web',
    { metadata: { labels: { 'trust.cert-manager.io/bundle': 'ca' } } },
    false,
    'it is a bundle of certificates',
  ],
  ['Secret/db', { type: 'Opaque' }, true, 'an app reads it as it starts'],
  ['Secret/db', { type: 'kubernetes.io/dockerconfigjson' }, false, 'it is a credential'],
  [
    'Secret/tls',
    { type: 'kubernetes.io/tls' },
    false,
    'a certificate renews by itself in a volume',
  ],
  [
    'Secret/tls',
    { type: 'kubernetes.io/tls', isReadAtStart: true },
    true,
    'the pod reads the certificate as it starts, and never again',
  ],
] as const)
  test(`${ref} is ${isSource ? 'discovered' : 'not discovered'} as a source: ${why}`, async () => {
    const { find } = aNamespace(object);
    const pod = { refersTo: [ref], ...('isReadAtStart' in object && { startsOn: [ref] }) };
    assert.equal((await find(pod)).length, isSource ? 1 : 0);
  });

for (const [mark, object] of [
  ['an owner', ownedBy('prometheus')],
  ['a label', { metadata: { labels: { 'trust.cert-manager.io/bundle': 'x' } } }],
  ['a lock', { metadata: { annotations: { 'control-plane.alpha.kubernetes.io/leader': '' } } }],
  ['an annotation', { metadata: CERTIFICATE.metadata }],
] as const)
  test(`a source of the stable revision cannot leave its policy by ${mark}`, async () => {
    const { find, stateOf } = aNamespace(object);
    const sources = [{ kind: 'ConfigMap', name: 'web', digest: 'd' }];
    const status = { stableRevision: 'r1', revisions: [{ name: 'r1', sources }] };
    const pod = { refersTo: ['ConfigMap/web'] };
    assert.equal((await find(pod, { [GENERATED_LABEL]: 'web' })).length, 0);
    assert.equal((await find(pod, { [GENERATED_LABEL]: 'web' }, [], status)).length, 1);
    const workload = { namespace: 'shop', uid: 'prometheus' } as Workload;
    assert.equal(await stateOf('ConfigMap/web', workload, true), 'config');
  });

test('with the label alone, the kubelet keeps delivering a renewed Secret that is mounted as a directory', async () => {
  const { find } = aNamespace(CERTIFICATE);
  const countSources = async (spec: Referring) => {
    const template = { usages: usagesIn(spec) } as Template;
    return (await find({ refersTo: ['Secret/tls'] }, { [GENERATED_LABEL]: 'web' }, [template]))
      .length;
  };
  assert.equal(
    await countSources({ volumes: [{ name: 'tls', secret: { secretName: 'tls' } }] }),
    0,
  );
  assert.equal(
    await countSources({
      containers: [{ name: 'app', envFrom: [{ secretRef: { name: 'tls' } }] }],
    }),
    1,
  );
});

test('an object is cached and fetched again later, because it may have been recreated', async () => {
  const state = aNamespace({ type: 'kubernetes.io/dockercfg' });
  const find = () => state.find({ refersTo: ['Secret/db'] });
  await find();
  assert.deepEqual([await find(), state.gets], [[], 1]);
  state.object = { type: 'Opaque' };
  state.now += 600_000;
  assert.deepEqual([(await find()).length, state.gets], [1, 2]);
});

test('an object that was missing gets a new category as soon as it is recreated', async () => {
  const state = aNamespace({ type: 'kubernetes.io/dockercfg' });
  const find = () => state.find({ refersTo: ['Secret/db'] });
  await find();
  state.object = null;
  await find();
  state.object = { type: 'Opaque' };
  assert.equal((await find()).length, 1);
});

test('a missing ConfigMap is a source only if it is optional for all pods', async () => {
  const { find } = aNamespace(null);
  const optional = ['ConfigMap/web'];
  assert.deepEqual(await find({ refersTo: optional, optional }), [
    { kind: 'ConfigMap', name: 'web', keys: null, optional: true },
  ]);
  assert.deepEqual(await find({ refersTo: optional }), []);
});

test('the source of a pod pinned by an earlier policy is found through the annotation on the copy', async () => {
  const copy = {
    labels: { 'fleetreload.dev/copy': 'revision' },
    annotations: { 'fleetreload.dev/source': 'web' },
  };
  const refersTo = ['ConfigMap/web-0123456789abcdef'];
  const found = async (metadata: object) => {
    const { find } = aNamespace({ metadata }, { 'configmaps/web': {} });
    return (await find({ refersTo })).map(({ name }) => name);
  };
  assert.deepEqual(await found(copy), ['web']);
  assert.deepEqual(
    await found({ ...copy, annotations: { 'fleetreload.dev/source': 'other' } }),
    [],
    'the name of the copy does not match the annotated source',
  );
  assert.deepEqual(
    await found({}),
    ['web-0123456789abcdef'],
    'an ordinary object whose name looks like a copy',
  );
});

/**
 * A fake API server that answers each GET with `state.object`, which starts as `first`. Null means
 * that the object is missing. `others` are exceptions, keyed by the end of their API paths.
 */
function aNamespace(first: object | null, others: Readonly<Record<string, object>> = {}) {
  const state = { object: first, gets: 0, now: 0, find };
  const kube = {
    get: async (path: string) => {
      state.gets++;
      const other = Object.entries(others).find(([end]) => path.endsWith(`/${end}`))?.[1];
      return { metadata: {}, ...(other ?? state.object) };
    },
  } as unknown as Kube;
  const discovery = createDiscovery(
    kube,
    () => (state.object === null ? null : '1'),
    { secrets: () => true },
    () => state.now,
  );
  return Object.assign(state, { stateOf: discovery.stateOf });

  function find(
    pod: Pick<Pod, 'refersTo' | 'startsOn' | 'optional'>,
    labels = {},
    templates: readonly Template[] = [],
    status = {},
  ) {
    const policy = {
      metadata: { namespace: 'shop', name: 'web', labels },
      spec: { sources: [] },
      status,
    } as unknown as ReloadPolicy;
    return discovery.sourcesFor(policy, {
      pods: [pod as Pod],
      newPodReferences: new Set(),
      workloadUids: new Set(['prometheus']),
      names: {},
      templates,
      isDelivered: new Map(),
    });
  }
}
