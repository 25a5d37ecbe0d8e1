/** A policy that leaves deletes what the operator has kept for it: copies, Reloads and requests. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Reload } from '../../../crds/reload.ts';
import type { ReloadPolicy } from '../../../crds/reload-policy.ts';
import type { ReloadRequest } from '../../../crds/reload-request.ts';
import { SEES_ALL } from '../../observe/testing/all-rights.ts';
import { forgetKept } from './forget-kept.ts';
import { aPolicy, aReload, aRequest, madeOf } from './testing/a-shop.ts';

const digest = '1'.repeat(16);
const KEPT = `web-${digest}`;
const terminatedPod = {
  status: { phase: 'Failed' },
  spec: { volumes: [{ configMap: { name: KEPT } }] },
};

type Given = {
  /** The pods that the API server returns. */
  readonly pods?: readonly object[];
  readonly cachedPods?: readonly object[];
  /** What was kept for other policies: names of ConfigMaps, by their labels. */
  readonly others?: Readonly<Record<string, Readonly<Record<string, string>>>>;
  readonly reloads?: readonly Reload[];
  readonly requests?: readonly ReloadRequest[];
  readonly policies?: readonly ReloadPolicy[];
};

/**
 * Cleans up a policy with one revision. Returns the deleted objects and the number of pod lists.
 */
async function cleanUp({
  pods = [],
  cachedPods = [],
  others = {},
  reloads = [],
  requests = [],
  policies = [],
}: Given) {
  const removed: string[] = [];
  let lists = 0;
  const kept: typeof others = { [KEPT]: {}, ...others };
  const objects = Object.entries(kept).map(([name, labels]) => ({
    metadata: { name, uid: 'u', labels },
  }));
  const kube = {
    list: async (path: string) => {
      if (!path.endsWith('/pods'))
        return { metadata: {}, items: path.endsWith('/configmaps') ? objects : [] };
      lists += 1;
      return { metadata: {}, items: pods };
    },
    get: async (path: string) =>
      objects.find(({ metadata }) => path.endsWith(`/configmaps/${metadata.name}`)) ?? null,
    patch: async () => ({}),
    remove: async (path: string) => void removed.push(path.split('/').at(-1) ?? ''),
  };
  const context = {
    kube,
    sees: SEES_ALL,
    policies: { list: () => policies.map((policy) => ({ kind: 'policy', policy })) },
    reloads: { list: () => reloads },
    requests: { list: () => requests },
    now: () => 0,
    pods: { list: () => cachedPods },
    revisions: {
      isKept: (_: string, { metadata }: { metadata: { labels: object } }) =>
        !('fleetreload.dev/policy' in metadata.labels),
    },
    lead: { isLeading: () => true },
    log: { info() {} },
  };
  const policy = aPolicy({ revisions: [{ name: 'r', sources: madeOf(digest) }] });
  const isDone = await forgetKept(policy, context as unknown as Parameters<typeof forgetKept>[1]);
  return { isDone, removed, lists };
}

test('a copy that only a terminated pod refers to is deleted', async () => {
  assert.deepEqual(await cleanUp({ pods: [terminatedPod] }), {
    isDone: true,
    removed: [KEPT],
    lists: 1,
  });
});

test('a copy that a running pod uses is kept', async () => {
  const running = { ...terminatedPod, status: { phase: 'Running' } };
  assert.deepEqual(await cleanUp({ pods: [running] }), { isDone: false, removed: [], lists: 1 });
});

test('pods are not listed while a running pod in the cache refers to the copy', async () => {
  const refersTo = [`ConfigMap/${KEPT}`];
  assert.deepEqual(await cleanUp({ cachedPods: [{ phase: 'Running', refersTo }] }), {
    isDone: false,
    removed: [],
    lists: 0,
  });
  assert.deepEqual(await cleanUp({ cachedPods: [{ phase: 'ended', refersTo }] }), {
    isDone: true,
    removed: [KEPT],
    lists: 1,
  });
});

const STABLE = { 'fleetreload.dev/copy': 'stable', 'fleetreload.dev/policy': 'gone' };
const others = { 'api-2222222222222222': {}, 'api-stable': STABLE, 'api-config': STABLE };
const reloads = [
  aReload('web-1'),
  aReload('gone-1', { policy: 'gone' }),
  aReload('api-1', { policy: 'api' }),
];
const api = { ...aPolicy({}), metadata: { ...aPolicy({}).metadata, name: 'api', uid: 'uid-api' } };

test('the last policy also deletes the leftovers of deleted policies, but not foreign objects with our label', async () => {
  const { isDone, removed } = await cleanUp({ others, reloads });
  assert.deepEqual(
    [isDone, removed],
    [true, [KEPT, 'api-2222222222222222', 'api-stable', 'web-1', 'gone-1', 'api-1']],
  );
});

test('a policy deletes only its own objects while other policies remain', async () => {
  const { isDone, removed } = await cleanUp({ others, reloads, policies: [api] });
  assert.deepEqual([isDone, removed], [true, [KEPT, 'web-1']]);
});

test('a copy that pods of a deleted policy still use is kept, and does not block leaving', async () => {
  const pods = [
    { status: { phase: 'Running' }, spec: { volumes: [{ configMap: { name: 'api-stable' } }] } },
  ];
  const { isDone, removed } = await cleanUp({ others, pods });
  assert.deepEqual([isDone, removed], [true, [KEPT, 'api-2222222222222222']]);
});

test('a policy that leaves deletes its own requests', async () => {
  const requests = [aRequest('ours', 'Pause'), aRequest('theirs', 'Pause', { policy: 'api' })];
  assert.deepEqual((await cleanUp({ requests, policies: [api] })).removed, [KEPT, 'ours']);
});
