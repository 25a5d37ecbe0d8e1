import assert from 'node:assert/strict';
import { test } from 'node:test';
import { KubeError } from '../../lib/kube/errors.ts';
import type { Pod } from '../../lib/kube/pods.ts';
import type { Observed } from '../observe/observe.ts';
import type { Progress } from '../../lib/model/situation.ts';
import { createLeaderCache, type Context } from '../runtime/context.ts';
import { createDetached, type DetachedContext, restart } from './restart.ts';
import type { ReloadPolicy } from '../../crds/reload-policy.ts';
import { aPolicy } from '../../lib/inject/testing/shapes.ts';
import { passingTime } from '../../lib/kube/testing/passing-time.ts';
import type { Workload } from '../../lib/kube/workloads.ts';
import { workloadId } from '../../lib/kube/workload-id.ts';

const DENIED =
  'POST /api/v1/namespaces/shop/pods/web-1/eviction: 403 Forbidden: admission webhook "drain" denied the request';

for (const [error, refused, why] of [
  [
    { status: 403, reason: 'Forbidden' },
    'admission webhook "drain" denied the request',
    'a webhook does not let it go',
  ],
  [
    { status: 500, reason: 'InternalError' },
    'admission webhook "drain" denied the request',
    'two PodDisruptionBudgets cover it, say',
  ],
  [
    { status: 429, reason: 'TooManyRequests' },
    undefined,
    'its PodDisruptionBudget, or a busy API server, says not now',
  ],
  [{ status: 409, reason: 'Conflict' }, undefined, 'another pod took its name'],
] as const)
  test(`a pod that cannot be evicted keeps no other from it, and is tried again soon: ${why}`, async () => {
    const { evict, evicted, cache } = aCluster({ 'web-1': new KubeError(DENIED, error) });
    assert.equal(await evict('web-1', 'web-2'), 1_000 + 5_000);
    assert.deepEqual(evicted, ['web-2']);
    assert.equal(cache.unreplaced.get('p')?.get('web-1'), refused);
  });

test('where all are evicted, nothing is to be tried again', async () => {
  const { evict, evicted } = aCluster({});
  assert.equal(await evict('web-1', 'web-2'), null);
  assert.deepEqual(evicted, ['web-1', 'web-2']);
});

test('where nobody answers, the pass ends', async () => {
  const { evict, evicted } = aCluster({
    'web-1': new KubeError('no answer', { status: null, reason: 'ECONNREFUSED' }),
  });
  await assert.rejects(evict('web-1', 'web-2'), /no answer/);
  assert.deepEqual(evicted, []);
});

function aCluster(errors: Readonly<Record<string, KubeError>>) {
  const evicted: string[] = [];
  const cache = createLeaderCache(Date.now);
  const context = {
    kube: {
      create: async (
        _: string,
        { metadata: { name } }: { readonly metadata: { readonly name: string } },
      ) => {
        if (errors[name]) throw errors[name];
        evicted.push(name);
      },
    },
    slots: { offer() {} },
    lead: { isLeading: () => true },
    log: { info() {} },
    now: () => 1_000,
    cache,
    isLabelled: () => true,
  } as unknown as Context;
  const evict = (...names: readonly string[]) => {
    const selected = names.map((name) => ({ uid: name, name, namespace: 'shop' }) as Pod);
    const observed = {
      policy: { metadata: { uid: 'p' } },
      contents: [],
      selected,
      references: null,
      situation: { workloads: [] },
      templates: [],
      succession: {},
    };
    const replace = names.map((uid) => ({ uid, pod: uid, way: 'evict' as const }));
    const progress = { stable: null, candidate: null } as Progress;
    return restart(
      observed as unknown as Observed,
      { progress },
      {
        slots: 0,
        startsOn: new Map(),
        replace,
        deleteDetached: [],
        evictDetached: [],
        reattach: [],
      },
      context,
    );
  };
  return { evict, evicted, cache };
}

const POD = '/api/v1/namespaces/shop/pods/old';
const GIVEN_BACK = `patch ${POD} {"metadata":{"uid":"old","labels":{"pod-template-hash":"5d9c7b"},"ownerReferences":null,"annotations":{"cluster-autoscaler.kubernetes.io/safe-to-evict":null}}}`;
const DELETED = `remove ${POD}`;

const restarts = aPolicy({ handle: { restart: {} } });
const signals = aPolicy({
  sources: [{ configMap: { name: 'web' } }],
  handle: { signal: { process: 'nginx' } },
});
const ofOthers = aPolicy({
  handle: { restart: {} },
  targets: { selector: { matchLabels: { app: 'other' } } },
});
const inConflict = {
  ...restarts,
  status: { reasons: [{ reason: 'PolicyConflict' }] },
} as unknown as ReloadPolicy;

const FATES: Record<string, string> = {
  [GIVEN_BACK]: 'given back to its ReplicaSet',
  [DELETED]: 'deleted',
};

for (const [policies, ready, calls, why] of [
  [[restarts], true, [], 'its policy replaces it'],
  [[], false, [GIVEN_BACK], 'its policy was deleted, and its successor is not Ready'],
  [[signals], false, [GIVEN_BACK], 'its policy has another handle'],
  [[ofOthers], false, [GIVEN_BACK], 'its policy selects other pods'],
  [[inConflict], false, [GIVEN_BACK], 'its policy does nothing, because of an older one'],
  [[], true, [DELETED], 'its policy was deleted, and its successor is Ready'],
] as const)
  test(`a released pod is ${FATES[calls[0] ?? ''] ?? 'left alone'}: ${why}`, async () => {
    const { context, called, pass } = open();
    context.entries = policies;
    if (ready) context.successor = { ...context.successor, readySince: 1 };
    await pass(10_000);
    assert.deepEqual(called, calls);
  });

test('where its policy is deleted later, no event is needed', async () => {
  const { context, called, pass } = open();
  context.entries = [restarts];
  await pass(60_000);
  assert.deepEqual(called, []);
  context.entries = [];
  await pass(10_000);
  assert.deepEqual(called, [GIVEN_BACK]);
});

test('where the Deployment has a newer template by now, it stays until a pod of that is Ready: its own ReplicaSet may want none', async () => {
  const { context, called, pass } = open();
  context.successor = { ...context.successor, templateHash: '77aa' };
  await pass(10_000);
  assert.deepEqual(called, []);
  context.successor = { ...context.successor, readySince: 1 };
  await pass(10_000);
  assert.deepEqual(called, [DELETED]);
});

test('where the API server refuses the delete, it is tried again', async () => {
  const { context, called, pass } = open();
  context.successor = { ...context.successor, readySince: 1 };
  context.fails = new KubeError('too many requests', { status: 429, reason: 'TooManyRequests' });
  await pass(10_000);
  context.fails = null;
  await pass(10_000);
  assert.deepEqual(called, [DELETED, DELETED]);
});

test('without its Deployment it is deleted; where the operator may not see Deployments, it stays', async () => {
  const { context, called, pass } = open();
  context.workload = undefined;
  await pass(10_000);
  assert.deepEqual(called, []);
  context.deployments = [];
  await pass(10_000);
  assert.deepEqual(called, [DELETED]);
});

test('once its ReplicaSet has let go of it, and no sooner, its Deployment becomes its controller', async () => {
  const { context, called, pass, touch } = open();
  context.entries = [restarts];
  await pass(10_000);
  assert.deepEqual(called, []);
  context.old = { ...context.old, isOrphan: true };
  touch('shop/old');
  await pass(1);
  const deployment = {
    apiVersion: 'apps/v1',
    kind: 'Deployment',
    name: 'web',
    uid: 'd',
    controller: true,
  };
  const patch = [
    { op: 'test', path: '/metadata/uid', value: 'old' },
    { op: 'test', path: '/metadata/labels/pod-template-hash', value: 'detached-5d9c7b' },
    { op: 'add', path: '/metadata/ownerReferences', value: [deployment] },
  ];
  assert.deepEqual(called, [`patch ${POD} ${JSON.stringify(patch)}`]);
});

/** The pod `old` of Deployment `web`, which wants one pod and has made `new`. */
function open() {
  const old: Pod = {
    uid: 'old',
    name: 'old',
    namespace: 'shop',
    labels: { app: 'web', 'pod-template-hash': 'detached-5d9c7b' },
    phase: 'Running',
    terminating: false,
    bornAt: 0,
    unreadySince: null,
    node: null,
    ip: null,
    owner: workloadId('Deployment', 'web'),
    templateHash: '5d9c7b',
    managed: false,
    containers: [],
    isDetached: true,

    readySince: 1,
  };
  const { isDetached: _, readySince: __, ...successor } = { ...old, uid: 'new', name: 'new' };
  const state = {
    entries: [] as readonly ReloadPolicy[],
    old,
    successor: successor as Pod,
    workload: { uid: 'd', wanted: 1, minReadyMs: 0 } as Workload | undefined,
    deployments: null as readonly object[] | null,
    fails: null as Error | null,
  };
  const called: string[] = [];
  const call = async (text: string) => {
    called.push(text);
    if (state.fails !== null) throw state.fails;
  };
  const clock = passingTime();
  const context = {
    kube: {
      list: async () => {
        if (state.deployments === null)
          throw new KubeError('no right', { status: 403, reason: 'Forbidden' });
        return { items: state.deployments };
      },
      patch: (path: string, body: object) => call(`patch ${path} ${JSON.stringify(body)}`),
      create: (path: string) => call(`create ${path}`),
      remove: (path: string) => call(`remove ${path}`),
    },
    pods: { get: () => state.old, list: () => [state.old, state.successor] },
    policies: { list: () => state.entries.map((policy) => ({ kind: 'policy', policy })) },
    workloadOf: () => state.workload,
    lead: { isLeading: () => true },
    log: { info: () => {}, warn: () => {} },
    now: clock.time.now,
  };
  const { touch } = createDetached(context as unknown as DetachedContext, clock.time);
  return { context: state, called, pass: clock.pass, touch };
}
