import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { KubeObject } from '../kube/client.ts';
import { isMap } from '../text/json.ts';
import { planJoins } from './join-application.ts';
import { planGeneratedPolicies } from './plan-generated-policies.ts';
import { generatePolicy, readProtectable } from './protection.ts';
import { policiesIn, readPolicy } from './read-policy.ts';

const TRACKING_ID = 'argocd.argoproj.io/tracking-id';
const INSTANCE = 'app.kubernetes.io/instance';
const byAnnotation = (application = 'shop') => ({
  annotations: { [TRACKING_ID]: `${application}:apps/Deployment:shop/web` },
});
const byLabel = (manager: string) => ({
  labels: { [INSTANCE]: 'shop' },
  managedFields: [{ manager }],
});

const aWorkload = (metadata: object) =>
  readProtectable('Deployment', {
    metadata: { name: 'web', namespace: 'shop', uid: 'web-1', resourceVersion: '1', ...metadata },
    spec: { template: { spec: { volumes: [{ name: 'config', configMap: { name: 'web' } }] } } },
  });

const generated = generatePolicy(aWorkload({}), 'default', {});
const OWNED = {
  ...generated.metadata,
  annotations: {},
  namespace: 'shop',
  uid: 'policy',
  resourceVersion: '1',
};

/** As the operator's cache has it. */
function read(metadata: object, type: string) {
  const conditions = [
    {
      type,
      status: 'True',
      reason: 'Any',
      message: '',
      lastTransitionTime: '2030-01-01T00:00:00Z',
    },
  ];
  return policiesIn([readPolicy({ ...generated, metadata, status: { conditions } } as KubeObject)]);
}

function merge(before: unknown, patch: unknown): unknown {
  if (!isMap(patch)) return patch;
  const old = isMap(before) ? before : {};
  const merged = Object.keys(patch).map((key) => [key, merge(old[key], patch[key])]);
  const entries = Object.entries({ ...old, ...Object.fromEntries(merged) });
  return Object.fromEntries(entries.filter(([, value]) => value !== null));
}

/** The policy's metadata after the write. A second run must write nothing. */
function settle(metadata: object, condition: string, ...workloads: readonly object[]) {
  const plan = (it: object) => planJoins(read(it, condition), workloads.map(aWorkload));
  const after = merge(metadata, plan(metadata)[0]?.metadata ?? {}) as KubeObject['metadata'];
  assert.deepEqual(plan(after), []);
  return after;
}

for (const condition of ['Reconciling', 'Stalled'])
  test(`a policy that is ${condition} joins by an id that names the policy itself`, () => {
    const { ownerReferences, annotations } = settle(OWNED, condition, byAnnotation());
    assert.equal(ownerReferences, undefined);
    assert.deepEqual(annotations, {
      [TRACKING_ID]: 'shop:fleetreload.dev/ReloadPolicy:shop/deployment-web',
      'argocd.argoproj.io/compare-options': 'IgnoreExtraneous',
      'argocd.argoproj.io/sync-options': 'Prune=false,Delete=false',
      'fleetreload.dev/workload-uid': 'web-1',
    });
  });

test('a policy joins by the label that Argo CD has set', () => {
  const { ownerReferences, labels } = settle(OWNED, 'Stalled', byLabel('argocd-controller'));
  assert.deepEqual([ownerReferences, labels?.[INSTANCE]], [undefined, 'shop']);
});

for (const [workload, why] of [
  [byLabel('helm'), 'Helm has set the label'],
  [
    { annotations: { [TRACKING_ID]: 'shop:example.com/Web:shop/web' } },
    'an operator has copied the id',
  ],
] as const)
  test(`a policy keeps its owner: ${why}`, () => {
    assert.deepEqual(settle(OWNED, 'Stalled', workload), OWNED);
  });

test('a policy follows its workload into another Application', () => {
  const moved = settle(settle(OWNED, 'Stalled', byAnnotation()), 'Stalled', byAnnotation('blog'));
  assert.match(moved.annotations?.[TRACKING_ID] ?? '', /^blog:/);
});

for (const [condition, workloads, why] of [
  ['Ready', [byAnnotation()], 'it is Ready'],
  ['Stalled', [], 'its workload is gone'],
  ['Stalled', [{ ...byAnnotation(), deletionTimestamp: 'now' }], 'its workload is being deleted'],
  ['Stalled', [{ ...byAnnotation(), uid: 'web-2' }], 'another workload has the name'],
  ['Stalled', [{}], 'its workload has left Argo CD'],
] as const)
  test(`a policy gets its owner back, and keeps no mark: ${why}`, () => {
    const joined = settle(OWNED, 'Stalled', { ...byAnnotation(), ...byLabel('argocd-controller') });
    assert.deepEqual(settle(joined, condition, ...workloads), OWNED);
  });

test('a policy that has joined is no orphan', () => {
  const writes = planGeneratedPolicies({
    className: 'default',
    bindingClass: null,
    workloads: [aWorkload(byAnnotation())],
    policies: read(settle(OWNED, 'Stalled', byAnnotation()), 'Stalled'),
    isObserving: () => false,
    hasPinnedPods: () => false,
    fieldsOf: () => ({}),
  });
  assert.deepEqual(writes, []);
});
