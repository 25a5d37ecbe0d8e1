/**
 * Tests the two ways to replace a pod: evicting it, and detaching it. A detached pod was taken out
 * of its ReplicaSet, and keeps serving until its successor is Ready.
 */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { KubeError } from '../../lib/kube/errors.ts';
import type { Progress, Restarts } from '../../lib/model/situation.ts';
import type { Pod } from '../../lib/workloads/pods.ts';
import { workloadId } from '../../lib/workloads/workload-id.ts';
import type { Observed } from '../observe/observe.ts';
import { type Context, createLeaderCache } from '../runtime/context.ts';
import { restart } from './restart.ts';

const AGENT = workloadId('DaemonSet', 'agent');
const PREFIX = 'POST /api/v1/namespaces/shop/pods/web-1/eviction: 403 Forbidden';
const DENIED = 'admission webhook "drain" denied the request';

for (const [error, recordedRefusal, why] of [
  [
    { status: 403, reason: 'Forbidden' },
    'admission webhook "drain" denied the request',
    'a webhook denies the eviction',
  ],
  [
    { status: 500, reason: 'InternalError' },
    'admission webhook "drain" denied the request',
    'an internal error, as with two PodDisruptionBudgets',
  ],
  [
    { status: 429, reason: 'TooManyRequests' },
    undefined,
    'a PodDisruptionBudget or a busy API server answers 429',
  ],
  [{ status: 409, reason: 'Conflict' }, undefined, 'another pod took its name'],
] as const)
  test(`a failed eviction is retried soon and does not block other evictions: ${why}`, async () => {
    const { evict, evicted, cache } = aCluster({
      'web-1': new KubeError(DENIED, { ...error, prefix: PREFIX }),
    });
    // The clock is at 1 s, and the retry is due 5 s later.
    assert.equal(await evict('web-1', 'web-2'), 1_000 + 5_000);
    assert.deepEqual(evicted, ['web-2']);
    assert.equal(cache.unreplaced.get('p')?.get('web-1'), recordedRefusal);
  });

test('no retry is scheduled when all evictions succeed', async () => {
  const { evict, evicted } = aCluster({});
  assert.equal(await evict('web-1', 'web-2'), null);
  assert.deepEqual(evicted, ['web-1', 'web-2']);
});

test('the log names the policy that replaces a pod, or cannot replace it', async () => {
  const { evict, logged } = aCluster({
    'web-1': new KubeError(DENIED, { status: 403, reason: 'Forbidden' }),
  });
  await evict('web-1', 'web-2');
  assert.deepEqual(
    logged.map(({ policy }) => policy),
    ['web', 'web'],
  );
});

test('the reconcile fails if the API server is unreachable', async () => {
  const { evict, evicted } = aCluster({
    'web-1': new KubeError('no answer', { status: null, reason: 'ECONNREFUSED' }),
  });
  await assert.rejects(evict('web-1', 'web-2'), /no answer/);
  assert.deepEqual(evicted, []);
});

test('a detached pod is deleted before the next pod is detached', async () => {
  const { carryOut, writes } = aCluster({});
  const replace = [{ uid: 'web-1', pod: 'web-1', way: 'detach' as const }];
  await carryOut(['web-1', 'web-2'], { replace, deleteDetached: ['web-2'] });
  const pods = '/api/v1/namespaces/shop/pods';
  assert.deepEqual(writes, [`remove ${pods}/web-2`, `patch ${pods}/web-1`]);
});

test('a detached pod returns to its empty ReplicaSet only if its delete is refused', async () => {
  const refusal = new KubeError(DENIED, { status: 403, reason: 'Forbidden' });
  const { carryOut, writes } = aCluster({ 'web-1': refusal });
  await carryOut(['web-1', 'web-2'], { deleteOrReattach: ['web-1', 'web-2'] });
  const pods = '/api/v1/namespaces/shop/pods';
  assert.deepEqual(writes, [`patch ${pods}/web-1`, `remove ${pods}/web-2`]);
});

for (const [isLabelled, generation, isRemoved, title] of [
  [false, 1, true, 'without the label, a pod of an unchanged DaemonSet is deleted'],
  [false, 2, false, 'without the label, a pod stays if its DaemonSet has changed since the plan'],
  [true, 1, true, 'if no template is held, a pod of an unchanged DaemonSet is evicted'],
  [
    true,
    2,
    false,
    'if no template is held, a pod stays if its DaemonSet has changed since the plan',
  ],
] as const)
  test(title, async () => {
    const { evict, evicted, writes, cache } = aCluster({}, { isLabelled, generation });
    assert.equal(await evict('agent-1'), isRemoved ? null : 1_000 + 5_000);
    // Without the label, the eviction is only a dry run.
    assert.equal((isLabelled ? evicted : writes).length, isRemoved ? 1 : 0);
    assert.equal(cache.unreplaced.get('p')?.size, 0);
  });

test('a DaemonSet loses no further pod until the watch shows our last delete', async () => {
  const { carryOut, evict, evicted } = aCluster({});
  await evict('agent-1');
  const replace = [{ uid: 'agent-2', pod: 'agent-2', way: 'evict' }] as const;
  assert.equal(await carryOut(['agent-1', 'agent-2'], { replace }), 1_000 + 5_000);
  assert.deepEqual(evicted, ['agent-1']);
  await carryOut(['agent-2'], { replace });
  assert.deepEqual(evicted, ['agent-1', 'agent-2']);
});

for (const [situation, expected, title] of [
  [{}, [], 'no pod goes if the webhook has just stopped answering'],
  [{ isWebhookAway: true }, ['web-1'], 'a pod goes if the plan knows that the webhook is away'],
  [{ isLeaving: true }, ['web-1'], 'a policy leaves its pods without the webhook'],
] as const)
  test(title, async () => {
    const { evict, evicted } = aCluster({}, { isAnswering: false, situation });
    assert.equal(await evict('web-1'), expected.length === 0 ? 1_000 + 5_000 : null);
    assert.deepEqual(evicted, expected);
  });

/** `errors` fails the removal of the named pods. `evict` returns the time to retry, or null. */
function aCluster(
  errors: Readonly<Record<string, KubeError>>,
  { isLabelled = true, generation = 1, isAnswering = true, situation = {} } = {},
) {
  const evicted: string[] = [];
  const writes: string[] = [];
  const logged: { policy?: string }[] = [];
  const cache = createLeaderCache(() => 1_000);
  const context = {
    kube: {
      create: async (
        _: string,
        { metadata: { name } }: { readonly metadata: { readonly name: string } },
      ) => {
        if (errors[name]) throw errors[name];
        evicted.push(name);
      },
      list: async () => ({ items: [{ metadata: { generation } }] }),
      remove: async (path: string) => {
        const error = errors[path.split('/').at(-1) ?? ''];
        if (error) throw error;
        writes.push(`remove ${path}`);
      },
      patch: async (path: string) => writes.push(`patch ${path}`),
    },
    slots: { offer() {} },
    webhook: { isAnswering: async () => isAnswering },
    lead: { isLeading: () => true },
    log: { info: (fields: object) => logged.push(fields) },
    now: () => 1_000,
    cache,
    isLabelled: () => isLabelled,
    templatesOf: () => [],
  } as unknown as Context;
  const carryOut = (names: readonly string[], restarts: Partial<Restarts>) => {
    const selected = names.map(
      (name) =>
        ({
          uid: name,
          name,
          namespace: 'shop',
          owner: name.startsWith('agent') ? AGENT : null,
        }) as Pod,
    );
    const observed = {
      policy: { metadata: { uid: 'p', name: 'web' } },
      contents: [],
      selected,
      references: null,
      situation: {
        ...situation,
        source: { kind: 'present' },
        workloads: [{ name: AGENT.key, ownPace: 'Unbounded', generation: 1 }],
      },
      templates: [],
      succession: {},
    };
    const progress = { stable: null, candidate: null } as Progress;
    return restart(
      observed as unknown as Observed,
      { progress },
      {
        slots: 0,
        startsOn: new Map(),
        replace: [],
        deleteDetached: [],
        deleteOrReattach: [],
        evictDetached: [],
        reattach: [],
        ...restarts,
      },
      context,
    );
  };
  const evict = (...names: readonly string[]) =>
    carryOut(names, { replace: names.map((uid) => ({ uid, pod: uid, way: 'evict' })) });
  return { carryOut, evict, evicted, writes, logged, cache };
}
