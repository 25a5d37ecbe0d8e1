/**
 * Tests the policies that the operator generates for the workloads of a protected namespace. A
 * policy "leaves" (`mode: Leave`) by replacing its pinned pods with unpinned ones.
 */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ReloadPolicy } from '../../crds/reload-policy.ts';
import { type NamespaceState, planGeneratedPolicies } from './plan-generated-policies.ts';
import { classOfNamespace, generatedName, readProtectable } from './protection.ts';

const WEB = { kind: 'Deployment', name: 'web' } as const;

function aWorkload(metadata: object = {}, configMap = 'web') {
  const template = {
    metadata: { labels: { app: 'web' } },
    spec: { volumes: [{ name: 'config', configMap: { name: configMap } }] },
  };
  return readProtectable('Deployment', {
    metadata: { name: 'web', uid: 'web-1', resourceVersion: '1', ...metadata },
    spec: { template },
  });
}

function aPolicy(name: string, spec: object, metadata: object = {}, status: object = {}) {
  return ReloadPolicy.parse({
    apiVersion: 'fleetreload.dev/v1alpha1',
    kind: 'ReloadPolicy',
    metadata: { name, namespace: 'shop', uid: name, resourceVersion: '1', ...metadata },
    spec: { targets: { workload: WEB }, ...spec },
    status,
  });
}

const GENERATED_METADATA = {
  labels: { 'fleetreload.dev/generated': 'deployment-web' },
  ownerReferences: [{ apiVersion: 'apps/v1', ...WEB, uid: 'web-1' }],
};
const generated = (spec: object = {}, status: object = {}) =>
  aPolicy('deployment-web', { className: 'default', ...spec }, GENERATED_METADATA, status);
const bySelector = aPolicy('mine', { targets: { selector: { matchLabels: { app: 'web' } } } });
const reloading = aPolicy('mine', {
  sources: [{ configMap: { name: 'web' } }],
  handle: { fileWatch: {} },
});
const optedOut = aWorkload({ annotations: { 'fleetreload.dev/protect': 'false' } });
const LEAVE = { mode: 'Leave' };
const DATABASE = { kind: 'Cluster.example.com', name: 'db' };
const withoutPods = { workloads: [], policies: [generated({ targets: { workload: DATABASE } })] };
const optedOutByPod = {
  workloads: [{ ...optedOut, ref: DATABASE }],
  policies: [],
  fieldsOf: () => ({ handle: { fileWatch: {} } }),
};

/**
 * `state` overrides a namespace that has one workload and its generated policy. An expected write
 * is 'create', 'delete', or the spec of a patch.
 */
const CASES: readonly (readonly [
  state: Partial<NamespaceState>,
  writes: readonly unknown[],
  why: string,
])[] = [
  [{}, [], 'at rest nothing is written'],
  [withoutPods, [], 'another owner keeps its policy while it has no pods'],
  [{ ...withoutPods, className: null }, ['delete'], 'that policy goes with the label'],
  [optedOutByPod, [], 'a pod may opt its owner out'],
  [{ ...optedOutByPod, bindingClass: 'strict' }, ['create'], 'a pod cannot evade a binding class'],
  [{ policies: [] }, ['create'], 'a workload that reads config gets a policy'],
  [
    { policies: [], workloads: [aWorkload({}, 'kube-root-ca.crt')] },
    [],
    'built-in ConfigMaps do not count as config',
  ],
  [{ policies: [], workloads: [optedOut] }, [], 'a workload may opt out'],
  [
    { policies: [], workloads: [aWorkload({ deletionTimestamp: 'now' })] },
    [],
    'a new policy does not hold up a deletion',
  ],
  [{ policies: [], className: null }, [], 'a namespace without the label gets none'],
  [{ policies: [bySelector] }, [], "a person's policy is enough"],
  [
    { policies: [generated(), bySelector] },
    ['delete'],
    'a user policy takes over pinned pods without replacing them',
  ],
  [
    { policies: [generated(), aPolicy('copy', {}, GENERATED_METADATA)] },
    ['delete'],
    "a copy of a generated policy is a person's policy",
  ],
  [
    { policies: [generated(), reloading] },
    [LEAVE],
    'a policy that reloads cannot reach pinned pods, so they are replaced',
  ],
  [{ className: null }, [LEAVE], 'pinned pods are replaced when the label is removed'],
  [{ workloads: [optedOut] }, [LEAVE], 'pinned pods are replaced when their workload opts out'],
  [{ className: null, policies: [generated(LEAVE)] }, [], 'the policy stays while it leaves'],
  [
    { className: null, policies: [generated(LEAVE, { reasons: [{ reason: 'Left' }] })] },
    ['delete'],
    'the policy is deleted after it has left',
  ],
  [
    { policies: [generated(LEAVE)] },
    [{ className: 'default', mode: null }],
    'restoring the label cancels leaving',
  ],
  [
    { workloads: [aWorkload({ annotations: { 'fleetreload.dev/class': 'slow' } })] },
    [{ className: 'slow' }],
    'an annotation picks the class',
  ],
  [
    {
      bindingClass: 'strict',
      workloads: [aWorkload({ annotations: { 'fleetreload.dev/class': 'slow' } })],
    },
    [{ className: 'strict' }],
    'a binding class overrides the annotation',
  ],
  [
    { policies: [generated({ mode: 'Observe' })] },
    [LEAVE],
    'a policy leaves before it observes, because pinned pods would get no edits',
  ],
  [
    { policies: [generated({ mode: 'Observe' })], hasPinnedPods: () => false },
    [],
    'a policy may observe pods without a pin',
  ],
  [
    { policies: [generated(LEAVE)], isObserving: () => true },
    [],
    'leaving continues while the class is in Observe mode',
  ],
  [
    { workloads: [aWorkload({ uid: 'web-2' })] },
    ['delete'],
    'a new workload of the same name starts afresh',
  ],
  [{ workloads: [] }, [], 'a workload that is missing from the cache causes no deletion'],
  [
    { policies: [aPolicy('deployment-web', {}, { labels: GENERATED_METADATA.labels })] },
    ['delete'],
    'a generated policy without an owner is deleted',
  ],
];

for (const [state, writes, why] of CASES)
  test(`generated policies: ${why}`, () => {
    const atRest = {
      className: 'default',
      bindingClass: null,
      workloads: [aWorkload()],
      policies: [generated()],
      isObserving: () => false,
      hasPinnedPods: () => true,
    };
    const planned = planGeneratedPolicies({ fieldsOf: () => ({}), ...atRest, ...state }).map(
      (write) => (write.kind === 'patch' ? write.spec : write.kind),
    );
    assert.deepEqual(planned, writes);
  });

test('long names with the same prefix give distinct, valid policy names', () => {
  const names = ['a', 'b'].map((end) =>
    generatedName({ kind: 'Deployment', name: `${'x'.repeat(41)}.${'y'.repeat(60)}${end}` }),
  );
  assert.notEqual(names[0], names[1]);
  for (const name of names) assert.match(name, /^[a-z][-a-z0-9]{61}[a-z0-9]?$/);
});

test('only the value true protects a namespace', () => {
  const classes = ['true', 'false', ''].map((value) =>
    classOfNamespace({ labels: { 'fleetreload.dev/protect': value } }),
  );
  assert.deepEqual(classes, ['default', null, null]);
});
