/**
 * Tests the queue that looks after detached pods, even if their policy is gone. A detached pod was
 * taken out of its ReplicaSet, and keeps serving until its successor is Ready. `pass(ms)` advances
 * the queue's clock.
 */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ReloadPolicy } from '../../crds/reload-policy.ts';
import { aPolicy } from '../../lib/inject/testing/shapes.ts';
import { KubeError } from '../../lib/kube/errors.ts';
import { passingTime } from '../../lib/kube/testing/passing-time.ts';
import { ownerOf } from '../../lib/workloads/pod-owner.ts';
import type { Pod } from '../../lib/workloads/pods.ts';
import { workloadId } from '../../lib/workloads/workload-id.ts';
import type { Workload } from '../../lib/workloads/workloads.ts';
import type { ActContext } from './act-context.ts';
import { createDetached } from './detached-queue.ts';

const POD = '/api/v1/namespaces/shop/pods/old';
const REATTACHED = `patch ${POD} {"metadata":{"uid":"old","labels":{"pod-template-hash":"5d9c7b"},"ownerReferences":[{"$patch":"delete","uid":"d"}],"annotations":{"cluster-autoscaler.kubernetes.io/safe-to-evict":null}}}`;
const DELETED = `remove ${POD}`;

const restartPolicy = aPolicy({ handle: { restart: {} } });
const signalPolicy = aPolicy({
  sources: [{ configMap: { name: 'web' } }],
  handle: { signal: { process: 'nginx' } },
});
const selectsOtherPods = aPolicy({
  handle: { restart: {} },
  targets: { selector: { matchLabels: { app: 'other' } } },
});
const inConflict = {
  ...restartPolicy,
  status: { reasons: [{ reason: 'PolicyConflict' }] },
} as unknown as ReloadPolicy;

const OUTCOMES: Record<string, string> = {
  [REATTACHED]: 'given back to its ReplicaSet',
  [DELETED]: 'deleted',
};

for (const [policies, isSuccessorReady, expectedWrites, why] of [
  [[restartPolicy], true, [], 'its policy replaces it'],
  [[], false, [REATTACHED], 'its policy was deleted, and its successor is not Ready'],
  [[signalPolicy], false, [REATTACHED], 'its policy has another handle'],
  [[selectsOtherPods], false, [REATTACHED], 'its policy selects other pods'],
  [
    [inConflict],
    false,
    [REATTACHED],
    'its policy is inactive because it conflicts with an older one',
  ],
  [[], true, [DELETED], 'its policy was deleted, and its successor is Ready'],
] as const)
  test(`a detached pod is ${OUTCOMES[expectedWrites[0] ?? ''] ?? 'left alone'}: ${why}`, async () => {
    const { state, writes, pass } = setUp();
    state.policies = policies;
    if (isSuccessorReady) state.successor = { ...state.successor, readySince: 1 };
    await pass(10_000);
    assert.deepEqual(writes, expectedWrites);
  });

test('a detached pod that was restored without its generateName is reattached', async () => {
  const { state, writes, pass } = setUp();
  state.policies = [restartPolicy];
  state.old = { ...state.old, ...ownerOf({ name: 'old', labels: state.old.labels }) };
  await pass(10_000);
  assert.deepEqual(writes, [REATTACHED.replace('{"$patch":"delete","uid":"d"}', '')]);
});

test('a detached pod is reattached after its policy is deleted, without any pod event', async () => {
  const { state, writes, pass } = setUp();
  state.policies = [restartPolicy];
  await pass(60_000);
  assert.deepEqual(writes, []);
  state.policies = [];
  await pass(10_000);
  assert.deepEqual(writes, [REATTACHED]);
});

test('a detached pod is deleted at zero replicas, whatever its policy is doing', async () => {
  const { state, writes, pass } = setUp();
  state.policies = [restartPolicy];
  state.workload = { ...state.workload, wanted: 0 } as Workload;
  await pass(10_000);
  assert.deepEqual(writes, [DELETED]);
});

test('a detached pod does not wait for a policy whose state is unreadable', async () => {
  const { state, writes, pass } = setUp();
  state.policies = [restartPolicy];
  state.stateFault = 'a newer version wrote it';
  await pass(10_000);
  assert.deepEqual(writes, [REATTACHED]);
});

test('a detached pod waits 30 s for a policy whose reconciles keep failing', async () => {
  const { state, writes, pass, now } = setUp();
  state.policies = [restartPolicy];
  state.successor = { ...state.successor, readySince: 1 };
  state.failingSince.set(restartPolicy.metadata.uid, now());
  await pass(10_000);
  await pass(10_000);
  assert.deepEqual(writes, []);
  await pass(10_000);
  assert.deepEqual(writes, [DELETED]);
});

test('if the Deployment has a newer template, a detached pod stays until a pod of that template is Ready', async () => {
  const { state, writes, pass } = setUp();
  state.successor = { ...state.successor, templateHash: '77aa' };
  await pass(10_000);
  assert.deepEqual(writes, []);
  state.successor = { ...state.successor, readySince: 1 };
  await pass(10_000);
  assert.deepEqual(writes, [DELETED]);
});

test('a detached pod whose delete is refused goes back to its ReplicaSet', async () => {
  const { state, writes, pass } = setUp();
  state.successor = { ...state.successor, readySince: 1 };
  state.writeError = new KubeError('denied', { status: 403, reason: 'Forbidden' });
  await pass(10_000);
  assert.deepEqual(writes, [DELETED, REATTACHED]);
});

test('a failed delete of a detached pod is retried', async () => {
  const { state, writes, pass } = setUp();
  state.successor = { ...state.successor, readySince: 1 };
  state.writeError = new KubeError('too many requests', { status: 429, reason: 'TooManyRequests' });
  await pass(10_000);
  state.writeError = null;
  await pass(10_000);
  assert.deepEqual(writes, [DELETED, DELETED]);
});

test('a detached pod is deleted if its Deployment is gone, and kept if the operator may not list Deployments', async () => {
  const { state, writes, pass } = setUp();
  state.workload = undefined;
  await pass(10_000);
  assert.deepEqual(writes, []);
  state.deployments = [];
  await pass(10_000);
  assert.deepEqual(writes, [DELETED]);
});

test('the Deployment becomes the controller of a detached pod only after the ReplicaSet has orphaned it', async () => {
  const { state, writes, pass, touch } = setUp();
  state.policies = [restartPolicy];
  await pass(10_000);
  assert.deepEqual(writes, []);
  state.old = { ...state.old, isOrphan: true };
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
    { op: 'test', path: '/metadata/ownerReferences', value: null },
    { op: 'add', path: '/metadata/ownerReferences', value: [] },
    { op: 'add', path: '/metadata/ownerReferences/-', value: deployment },
  ];
  assert.deepEqual(writes, [`patch ${POD} ${JSON.stringify(patch)}`]);
});

/** Deployment `web` has one replica, the detached pod `old`, and its unready successor `new`. */
function setUp() {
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
    policies: [] as readonly ReloadPolicy[],
    stateFault: undefined as string | undefined,
    failingSince: new Map<string, number>(),
    old,
    successor: successor as Pod,
    workload: { uid: 'd', wanted: 1, minReadyMs: 0 } as Workload | undefined,
    /** Null if the operator may not list Deployments. */
    deployments: null as readonly object[] | null,
    writeError: null as Error | null,
  };
  const writes: string[] = [];
  const recordWrite = async (text: string) => {
    writes.push(text);
    if (state.writeError !== null) throw state.writeError;
  };
  const clock = passingTime();
  const context = {
    kube: {
      list: async () => {
        if (state.deployments === null)
          throw new KubeError('no right', { status: 403, reason: 'Forbidden' });
        return { items: state.deployments };
      },
      patch: (path: string, body: object) => recordWrite(`patch ${path} ${JSON.stringify(body)}`),
      create: (path: string) => recordWrite(`create ${path}`),
      remove: (path: string) => recordWrite(`remove ${path}`),
    },
    pods: { get: () => state.old, list: () => [state.old, state.successor] },
    policies: {
      list: () =>
        state.policies.map((policy) => ({ kind: 'policy', policy, stateFault: state.stateFault })),
    },
    cache: { failingSince: state.failingSince },
    templatesOf: () => [{ name: 'web-5d9c7b' }],
    workloadOf: () => state.workload,
    lead: { isLeading: () => true },
    isOff: () => false,
    log: { info: () => {}, warn: () => {} },
    now: clock.time.now,
  };
  const { touch } = createDetached(context as unknown as ActContext, clock.time);
  return { state, writes, pass: clock.pass, now: clock.time.now, touch };
}
