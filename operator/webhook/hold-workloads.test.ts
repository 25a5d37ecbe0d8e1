/**
 * The webhook keeps a workload's controller from rolling a new template out beyond the open wave.
 * For a StatefulSet or DaemonSet, it refuses to delete pods. For a Deployment, it keeps each
 * ReplicaSet within the *bound* in its label:
 * - `candidate.N` and `refused.N` are caps: the set may not grow beyond N pods.
 * - `stable.N` and `rest.N` are floors: the set keeps all but N of the Deployment's pods.
 */

import assert from 'node:assert/strict';
import { test, type TestContext } from 'node:test';
import jsonPatch from 'fast-json-patch';
import type { ReloadPolicy } from '../../crds/reload-policy.ts';
import { aPolicy } from '../../lib/inject/testing/shapes.ts';
import type { Kube } from '../../lib/kube/client.ts';
import { BOUND_LABEL, SET_ANNOTATIONS } from '../../lib/kube/replica-sets.ts';
import { createHolding } from './hold-workloads.ts';
import { REFUSED_ANNOTATION } from '../../lib/kube/pod-marks.ts';

const POLICY = {
  ...aPolicy({ handle: { restart: {} } }),
  status: { stableRevision: 'a', phase: 'Progressing' },
} as ReloadPolicy;
const LABELS = POLICY.spec.targets.selector?.matchLabels ?? {};

/**
 * Builds a ReplicaSet from its revision, size and bound: `2 3 candidate.1` is revision 2 with three
 * pods. The Deployment wants four pods.
 */
function aSet(text: string) {
  const [revision = '', size, bound] = text.split(' ');
  return {
    metadata: {
      name: `web-${revision}`,
      namespace: 'shop',
      labels: { ...LABELS, ...(bound && { [BOUND_LABEL]: bound }) } as Record<string, string>,
      annotations: { [SET_ANNOTATIONS.revision]: revision, [SET_ANNOTATIONS.desired]: '4' },
      ownerReferences: [{ kind: 'Deployment', name: 'web', controller: true }],
    },
    spec: { replicas: Number(size), template: { metadata: { labels: LABELS } } },
  };
}

function aWebhook(t: TestContext, sets: readonly string[] = []) {
  const cluster = {
    /** The leader's answer to whether a pod must be kept, or `away` if there is no leader. */
    leader: false as boolean | 'away',
    policies: [POLICY],
    generation: 1,
    nodePool: 'web',
    unbound: [] as string[],
  };
  t.mock.timers.enable({ apis: ['setTimeout', 'Date'] });
  const kube = {
    get: async (path: string) =>
      path.includes('/nodes/')
        ? { metadata: { labels: { pool: cluster.nodePool } } }
        : {
            metadata: { generation: cluster.generation },
            spec: { template: { spec: { nodeSelector: { pool: 'web' } } } },
            status: { numberMisscheduled: 1 },
          },
    list: async () => ({ items: sets.map(aSet) }),
    patch: async (path: string) => void cluster.unbound.push(path.split('/').at(-1) ?? ''),
  } as unknown as Kube;
  const time = {
    now: () => Date.now(),
    wall: () => Date.now(),
    after: (ms: number, run: () => void) => clearTimeout.bind(null, setTimeout(run, ms)),
  };
  const log = { info: () => {}, warn: () => {} };
  const holding = createHolding({
    askHold: async () => cluster.leader,
    policies: () => cluster.policies,
    scopes: [null],
    kube,
    log,
    now: time.now,
    time,
  });
  t.after(holding.stop);
  const review = async (
    resource: string,
    object: object | null,
    oldObject: object | null,
    entry: 'answer' | 'answerShield' = 'answer',
  ) => {
    const request = { uid: '1', namespace: 'shop', resource: { resource }, object, oldObject };
    const { body } = await holding[entry](JSON.stringify({ request }));
    return JSON.parse(body).response;
  };
  return { cluster, review };
}

// The controller changes a ReplicaSet from `before` (null if it is new) to `written`, and the
// webhook patches it to `stored`. `siblings` are the Deployment's other ReplicaSets.
for (const [leader, before, written, stored, siblings, why] of [
  [false, null, '1 4', '1 4', [], 'the first template of a Deployment is not held'],
  [false, null, '2 1', '2 0 candidate.0', [], 'a new template is held at zero pods'],
  [
    false,
    '1 1',
    '3 1',
    '3 1 candidate.1',
    [],
    'an old template that becomes the newest keeps its size',
  ],
  [
    false,
    '1 4 stable.0',
    '3 4 stable.0',
    '3 4 stable.0',
    [],
    'an undo to the stable template is not held',
  ],
  [
    false,
    '2 1 candidate.1',
    '2 2 candidate.1',
    '2 1 candidate.1',
    [],
    'a candidate stays within its wave',
  ],
  [
    false,
    '2 4 candidate.1',
    '2 3 candidate.1',
    '2 3 candidate.1',
    [],
    'a set that outgrew its cap while the webhook was away keeps its pods',
  ],
  [
    false,
    '2 3 candidate.1',
    '2 4 candidate.1',
    '2 3 candidate.1',
    [],
    'such a set grows no further',
  ],
  [
    false,
    '1 3 stable.1',
    '1 2 stable.1',
    '1 3 stable.1',
    [],
    'stable keeps the pods that the wave does not reach',
  ],
  [
    false,
    '1 4 rest.0',
    '1 3 rest.0',
    '1 4 rest.0',
    [],
    'a Deployment without surge keeps its pods until the leader has decided',
  ],
  ['away', null, '2 1', '2 1', [], 'without a leader, nothing new is held'],
  [
    'away',
    '1 4 rest.0',
    '1 3 rest.0',
    '1 3',
    [],
    'without a leader, the floor at rest does not hold',
  ],
  [
    'away',
    '2 0 refused.0',
    '2 4 refused.0',
    '2 0 refused.0',
    ['1 4 stable.0'],
    'without a leader, a refused template stays refused',
  ],
  [
    'away',
    '2 0 refused.0',
    '2 4 refused.0',
    '2 4',
    ['1 0 stable.0'],
    'without a leader, no bound keeps a Deployment at zero pods',
  ],
] as const)
  test(why, async (t) => {
    const { cluster, review } = aWebhook(t, siblings);
    cluster.leader = leader;
    const { patch = btoa('[]') } = await review(
      'replicasets',
      aSet(written),
      before && aSet(before),
    );
    assert.deepEqual(
      jsonPatch.applyPatch(aSet(written), JSON.parse(atob(patch))).newDocument,
      aSet(stored),
    );
  });

for (const [sets, unbound, why] of [
  [['1 3 stable.1', '2 1 candidate.1'], ['web-1', 'web-2'], 'a healthy rollout is no longer held'],
  [['1 4 stable.0', '2 0 refused.0'], [], 'a refused template stays refused'],
] as const)
  test(`after ten minutes without a leader, ${why}`, async (t) => {
    const { cluster } = aWebhook(t, sets);
    cluster.leader = 'away';
    for (let seconds = 0; seconds < 600; seconds += 10) {
      assert.deepEqual(cluster.unbound, []);
      t.mock.timers.tick(10_000);
      await new Promise(setImmediate);
    }
    assert.deepEqual(cluster.unbound, unbound);
  });

test('a StatefulSet keeps a healthy pod if the leader says so, and without a leader until the StatefulSet changes', async (t) => {
  const { cluster, review } = aWebhook(t);
  const labels = { ...LABELS, 'controller-revision-hash': 'web-1' };
  const metadata = {
    name: 'web-0',
    labels,
    ownerReferences: [
      { apiVersion: 'apps/v1', kind: 'StatefulSet', name: 'web', controller: true },
    ],
  };
  const mayDelete = async (leader: boolean | 'away', status = 'True') => {
    cluster.leader = leader;
    return (
      await review('pods', null, { metadata, status: { conditions: [{ type: 'Ready', status }] } })
    ).allowed;
  };
  assert.deepEqual(
    [await mayDelete('away'), await mayDelete(false), await mayDelete(true, 'False')],
    [true, true, true],
  );
  assert.deepEqual([await mayDelete(true), await mayDelete('away')], [false, false]);
  cluster.generation += 1;
  assert.equal(await mayDelete('away'), true);
});

test('while the leader cannot read the state, old holds stay and nothing new is held', async (t) => {
  const { cluster, review } = aWebhook(t);
  const pod = {
    metadata: {
      name: 'web-0',
      labels: { ...LABELS, 'controller-revision-hash': 'web-a' },
      ownerReferences: [{ kind: 'StatefulSet', name: 'web', controller: true }],
    },
    status: { conditions: [{ type: 'Ready', status: 'True' }] },
  };
  const mayDelete = async () => (await review('pods', null, pod)).allowed;
  const reasons = [{ reason: 'StateUnreadable' }];
  cluster.policies = [{ ...POLICY, status: { ...POLICY.status, phase: 'Degraded', reasons } }];
  assert.equal(await mayDelete(), false);
  assert.ok((await review('replicasets', aSet('2 1 refused.0'), aSet('2 0 refused.0'))).patch);

  cluster.generation += 1;
  assert.equal(await mayDelete(), true);
  assert.equal((await review('replicasets', aSet('3 1'), null)).patch, undefined);
});

/** An old pod of a DaemonSet. Its annotation says that the template of generation 1 was refused. */
const DAEMON_POD = {
  metadata: {
    name: 'web-x',
    labels: { ...LABELS, 'controller-revision-hash': 'a' },
    annotations: { [REFUSED_ANNOTATION]: '1' },
    ownerReferences: [{ kind: 'DaemonSet', name: 'web', controller: true }],
  },
  spec: { nodeName: 'node-2' },
  status: { conditions: [{ type: 'Ready', status: 'True' }] },
};

for (const [change, isAllowed, why] of [
  [{}, false, 'is kept, even by a webhook that has just started'],
  [{ generation: 2 }, true, 'may be deleted once the workload is updated'],
  [{ nodePool: 'batch' }, true, 'may be deleted from a node that is no longer selected'],
  [{ policies: [] }, true, 'may be deleted once its policy is gone'],
] as const)
  test(`without a leader, the old pod of a refused template ${why}`, async (t) => {
    const { cluster, review } = aWebhook(t);
    Object.assign(cluster, { leader: 'away' }, change);
    assert.equal((await review('pods', null, DAEMON_POD, 'answerShield')).allowed, isAllowed);
  });

test('the second review of a delete, whose pod is terminating by then, is not held', async (t) => {
  const { cluster, review } = aWebhook(t);
  cluster.leader = true;
  const metadata = { ...DAEMON_POD.metadata, deletionTimestamp: '2026-01-01T00:00:00Z' };
  assert.equal((await review('pods', null, { ...DAEMON_POD, metadata })).allowed, true);
});

test('without a leader, a held DaemonSet leaves only the nodes that it no longer selects', async (t) => {
  const { cluster, review } = aWebhook(t);
  const mayDelete = async () => (await review('pods', null, DAEMON_POD)).allowed;
  cluster.leader = true;
  assert.equal(await mayDelete(), false);
  cluster.leader = 'away';
  assert.equal(await mayDelete(), false);
  cluster.nodePool = 'batch';
  assert.equal(await mayDelete(), true);
});
