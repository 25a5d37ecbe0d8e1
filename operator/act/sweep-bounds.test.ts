/** The leader's background writes, while an admission webhook hangs in many namespaces. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { aPolicy } from '../../lib/inject/testing/shapes.ts';
import { passingTime } from '../../lib/kube/testing/passing-time.ts';
import { parseBound } from '../../lib/workloads/replica-sets.ts';
import type { Template } from '../../lib/workloads/templates.ts';
import { workloadId } from '../../lib/workloads/workload-id.ts';
import type { ActContext } from './act-context.ts';
import { sweepBounds } from './sweep-bounds.ts';
import { wakeControllers } from './wake-controllers.ts';

const NAMESPACES = [...Array.from({ length: 6 }, (_, i) => `slow-${i}`), 'shop'];

test('a bound is removed, although writes hang in other namespaces', async () => {
  const { context, written } = aCluster({ policies: [], pods: [] });
  const sets = NAMESPACES.map((namespace) => ({
    namespace,
    name: 'web-2',
    labels: {},
    owner: workloadId('Deployment', 'web'),
    bound: parseBound('candidate.1'),
  })) as unknown as Template[];
  const { time, pass } = passingTime();
  sweepBounds({ ...context, templatesOf: (namespace) => sets.filter(isIn(namespace)) }, time);
  await pass(1_500);
  assert.deepEqual(written, ['/apis/apps/v1/namespaces/shop/replicasets/web-2']);
});

test('a shield is removed, although writes hang in other namespaces', async () => {
  const { context, written } = aCluster({ policies: [], pods: NAMESPACES.map(aShieldedPod) });
  const { time, pass } = passingTime();
  sweepBounds({ ...context, templatesOf: () => [] }, time);
  await pass(1_500);
  assert.deepEqual(written, ['/api/v1/namespaces/shop/pods/db-0']);
});

for (const [owner, createdAt, what] of [
  [null, -60_000, 'has no workload yet'],
  [workloadId('StatefulSet', 'db'), -59_000, 'has a workload that may still get its policy'],
] as const)
  test(`a restored pod keeps its shield while it ${what}`, async () => {
    const pods = [{ ...aShieldedPod('shop'), owner }];
    const { context, written } = aCluster({ policies: [], pods });
    const { time, pass } = passingTime();
    const workloadOf = () => ({ createdAt }) as never;
    sweepBounds({ ...context, templatesOf: () => [], workloadOf }, time);
    await pass(1_500);
    assert.deepEqual(written, []);
  });

test('a controller is woken, although writes hang in other namespaces', async () => {
  const base = aPolicy({ handle: { restart: {} } });
  const policies = NAMESPACES.map((namespace) => ({
    kind: 'policy',
    policy: { ...base, metadata: { ...base.metadata, namespace, uid: namespace } },
  }));
  const { context, written } = aCluster({ policies, pods: NAMESPACES.map(aShieldedPod) });
  const rounds = [new Map(NAMESPACES.map((uid) => [uid, new Set(['db-0'])]))];
  const slots = { takeStalled: () => rounds.pop() ?? new Map() };
  const { time, pass } = passingTime();
  wakeControllers({ ...context, slots } as unknown as ActContext, time);
  await pass(1_500);
  assert.deepEqual(written, ['/api/v1/namespaces/shop/pods/db-0']);
});

function aShieldedPod(namespace: string) {
  const owner = workloadId('StatefulSet', 'db');
  return { namespace, name: 'db-0', labels: {}, owner, refusedGeneration: 2 };
}

function isIn(namespace: string | undefined) {
  return (it: { readonly namespace: string }) => (namespace ?? it.namespace) === it.namespace;
}

function aCluster(given: {
  readonly policies: readonly object[];
  readonly pods: readonly { readonly namespace: string }[];
}) {
  const written: string[] = [];
  const patch = async (path: string) => {
    if (path.includes('/slow-')) await new Promise(() => {});
    written.push(path);
  };
  const context = {
    kube: { patch },
    policies: { list: () => given.policies },
    pods: { list: (namespace?: string) => given.pods.filter(isIn(namespace)) },
    isLabelled: () => true,
    lead: { isLeading: () => true },
    log: { info: () => {} },
    workloadOf: () => ({ createdAt: -60_000 }),
    now: () => 0,
  } as unknown as ActContext;
  return { context, written };
}
