/**
 * The webhook keeps a workload's controller from rolling a new template out beyond the open wave.
 * For a StatefulSet or DaemonSet, it refuses to delete pods. For a Deployment, it keeps each
 * ReplicaSet within the *bound* in its label:
 * - `candidate.N` and `refused.N` are caps: the set may not grow beyond N pods.
 * - `stable.N` and `rest.N` are floors: the set keeps all but N of the Deployment's pods.
 */

import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import jsonPatch from 'fast-json-patch';
import type { ReloadPolicy } from '../../crds/reload-policy.ts';
import { aPolicy } from '../../lib/inject/testing/shapes.ts';
import type { Kube } from '../../lib/kube/client.ts';
import { withVerdict } from '../../lib/model/testing/records.ts';
import { FENCE_LEASE_MS } from '../../lib/policy/stored-fences.ts';
import { ON_STABLE_ANNOTATION, REFUSED_ANNOTATION } from '../../lib/workloads/pod-marks.ts';
import { BOUND_LABEL, SET_ANNOTATIONS } from '../../lib/workloads/replica-sets.ts';
import { digestSpec, digestTemplate } from '../../lib/workloads/template-digests.ts';
import { digestSpecList } from '../plan/state/index.ts';
import { endBounds } from './end-bounds.ts';
import { createFencing } from './fence-workloads.ts';

const POLICY = {
  ...aPolicy({ handle: { restart: {} } }),
  status: { stableRevision: 'a' },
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
    spec: { replicas: Number(size), template: aTemplate(`v${revision}`) },
  };
}

const aTemplate = (image: string) => ({
  metadata: { labels: LABELS },
  spec: {
    nodeSelector: { pool: 'web' },
    containers: [{ name: 'web', image, envFrom: [{ configMapRef: { name: 'web' } }] }],
  },
});

/** The policy, whose last successful reconcile held the template v2 of the workload `web`. */
function holdingV2(expiresAt: number | null, status: object = {}): ReloadPolicy[] {
  const template = digestTemplate(aTemplate('v2'));
  const holds = ['Deployment', 'StatefulSet', 'DaemonSet'].map((kind) => ({
    workload: `${kind} web`,
    template,
    expiresAt,
  }));
  return [{ ...POLICY, status: { ...POLICY.status, ...status, memory: { holds } } }];
}

function aWebhook(t: TestContext, sets: readonly string[] = []) {
  const cluster = {
    /**
     * The leader's answer to whether a pod must be kept, unless it is down or its reconciles fail.
     */
    leader: false as boolean | 'away' | 'failing',
    policies: holdingV2(null),
    /** Null if the workload is deleted. */
    metadata: { generation: 1 } as object | null,
    image: 'v2',
    replicas: 4,
    nodePool: 'web',
    isDrained: false,
    spec: {} as object,
    availableReplicas: 4,
    /** The ConfigMaps of the refused edit have changed. */
    isFixed: false,
    /** What a failing leader reports. */
    failing: POLICY.metadata.uid,
    unbound: [] as string[],
  };
  t.mock.timers.enable({ apis: ['setTimeout', 'Date'] });
  const kube = {
    get: async (path: string) =>
      path.includes('/nodes/')
        ? { metadata: { labels: { pool: cluster.nodePool } } }
        : cluster.metadata && {
            metadata: { name: 'web', namespace: 'shop', ...cluster.metadata },
            spec: {
              replicas: cluster.replicas,
              template: aTemplate(cluster.image),
              ...cluster.spec,
            },
            status: {
              availableReplicas: cluster.availableReplicas,
              numberMisscheduled: 1,
              replicas: cluster.isDrained
                ? 0
                : sets.reduce((sum, it) => sum + aSet(it).spec.replicas, 0),
            },
          },
    list: async () => ({
      metadata: {},
      items: sets.map(aSet).filter((it) => !cluster.unbound.includes(it.metadata.name)),
    }),
    patch: async (path: string) => void cluster.unbound.push(path.split('/').at(-1) ?? ''),
  } as unknown as Kube;
  const time = {
    now: () => Date.now(),
    wall: () => Date.now(),
    after: (ms: number, run: () => void) => clearTimeout.bind(null, setTimeout(run, ms)),
  };
  const log = { info: () => {}, warn: () => {} };
  const options = {
    askFence: async () => (cluster.leader === 'failing' ? 'away' : cluster.leader),
    askFailing: async () =>
      cluster.leader === 'away'
        ? cluster.leader
        : new Set(cluster.leader === 'failing' ? [cluster.failing] : []),
    isFixed: async () => cluster.isFixed,
    knowsPolicies: () => true,
    policies: () => cluster.policies,
    scopes: [null],
    kube,
    log,
    now: time.now,
    time,
  };
  const fencing = createFencing(options);
  t.after(endBounds(options).stop);
  const wait = async (seconds: number) => {
    for (let left = seconds; left > 0; left -= 5) {
      t.mock.timers.tick(5_000);
      await new Promise(setImmediate);
    }
  };
  const review = async (
    resource: string,
    object: object | null,
    oldObject: object | null,
    entry: 'answer' | 'answerShield' = 'answer',
  ) => {
    const request = { uid: '1', namespace: 'shop', resource: { resource }, object, oldObject };
    const { body } = await fencing[entry](JSON.stringify({ request }));
    return JSON.parse(body).response;
  };
  return { cluster, review, wait };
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
  ['failing', null, '2 1', '2 1', [], 'while reconciles fail, nothing new is held'],
  ['away', null, '2 1', '2 1', [], 'without a leader, nothing new is held'],
  ['away', '1 4 rest.0', '3 4 rest.0', '3 4 rest.0', [], 'an undo keeps the floor at rest'],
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

const IN_WAVE = ['1 3 stable.1', '2 1 candidate.1'];
const REFUSED = ['1 4 stable.0', '2 0 refused.0'];
const BOTH = ['web-1', 'web-2'];

function aStatefulPod(name: string, status = 'True') {
  const labels = { ...LABELS, 'controller-revision-hash': 'web-a' };
  const ownerReferences = [{ kind: 'StatefulSet', name: 'web', controller: true }];
  return {
    metadata: { name, labels, ownerReferences },
    status: { conditions: [{ type: 'Ready', status }] },
  };
}

// A leader that restarts again and again answers, and has not failed for long.
for (const leader of ['away', 'failing', true] as const)
  test(`the fence of a moving rollout ends ten minutes after its last renewal (leader: ${leader})`, async (t) => {
    const { cluster, review, wait } = aWebhook(t, IN_WAVE);
    Object.assign(cluster, { leader, policies: holdingV2(FENCE_LEASE_MS) });
    const mayDelete = async () => (await review('pods', null, aStatefulPod('web-0'))).allowed;
    await wait(595);
    assert.deepEqual([cluster.unbound, await mayDelete()], [[], false]);
    await wait(5);
    assert.deepEqual([cluster.unbound, await mayDelete()], [BOTH, true]);
  });

for (const leader of ['away', 'failing'] as const) {
  test(`a lasting fence outlives an hour and a scale-down, but not its template (leader: ${leader})`, async (t) => {
    const { cluster, review, wait } = aWebhook(t, REFUSED);
    const mayDelete = async (pod: string) =>
      (await review('pods', null, aStatefulPod(pod))).allowed;
    Object.assign(cluster, { leader, replicas: 3, metadata: { generation: 2 } });
    await wait(3_600);
    assert.deepEqual(
      [cluster.unbound, await mayDelete('web-2'), await mayDelete('web-3')],
      [[], false, true],
    );
    cluster.image = 'v3';
    await wait(5);
    assert.deepEqual([cluster.unbound, await mayDelete('web-2')], [BOTH, true]);
  });

  test(`a forged review of a new ReplicaSet causes no write (leader: ${leader})`, async (t) => {
    const { cluster, review, wait } = aWebhook(t, REFUSED);
    cluster.leader = leader;
    await review('replicasets', aSet('99 1'), null);
    await wait(60);
    assert.deepEqual(cluster.unbound, []);
  });
}

const ONLY_CANARY = ['1 0 stable.1', '2 1 candidate.1'];
const MOVING = { policies: holdingV2(FENCE_LEASE_MS) };
const PAUSED = holdingV2(0).map((it) => ({ ...it, spec: { ...it.spec, paused: true } }));

for (const [sets, change, unbound, why] of [
  [IN_WAVE, { policies: [POLICY] }, BOTH, 'a template that no reconcile has recorded is not held'],
  [['1 0 stable.0', '2 0 refused.0'], {}, BOTH, 'no bound keeps a Deployment at zero pods'],
  [['1 0 stable.0', '2 0 refused.0'], { replicas: 0 }, [], 'a scale to zero ends no hold'],
  [ONLY_CANARY, MOVING, BOTH, 'a moving rollout does not keep a scale-up from adding pods'],
  [ONLY_CANARY, { ...MOVING, replicas: 1 }, [], 'an only canary stays held'],
  [ONLY_CANARY, {}, [], 'a scale-up does not spread a template that failed or waits for a person'],
  [IN_WAVE, { ...MOVING, replicas: 9 }, [], 'a scale-up with stable pods ends no hold'],
  [REFUSED, { policies: [POLICY] }, [], 'a refused template needs no stored hold'],
  [REFUSED, { policies: [POLICY], image: 'v3' }, BOTH, 'a fix ends a refusal that is not stored'],
  [IN_WAVE, { policies: PAUSED }, [], 'a person can still pause the policy'],
] as const)
  test(`while reconciles fail, ${why}`, async (t) => {
    const { cluster, wait } = aWebhook(t, sets);
    Object.assign(cluster, { leader: 'failing' }, change);
    await wait(5);
    assert.deepEqual(cluster.unbound, unbound);
  });

for (const [sets, change, stored, why] of [
  [ONLY_CANARY, MOVING, '2 4', 'a scale-up without stable pods is not delayed'],
  [ONLY_CANARY, { ...MOVING, leader: false }, '2 1 candidate.1', 'a leader raises the stable set'],
  [ONLY_CANARY, {}, '2 1 candidate.1', 'a template that failed or waits for a person stays held'],
  [IN_WAVE, { ...MOVING, replicas: 9 }, '2 1 candidate.1', 'the stable set can take the new pods'],
] as const)
  test(`in the review of a scale-up, ${why}`, async (t) => {
    const { cluster, review } = aWebhook(t, sets);
    Object.assign(cluster, { leader: 'away' }, change);
    const written = aSet('2 4 candidate.1');
    const { patch } = await review('replicasets', written, aSet('2 1 candidate.1'));
    const { newDocument } = jsonPatch.applyPatch(written, JSON.parse(atob(patch)));
    assert.deepEqual(newDocument, aSet(stored));
  });

const LIVE_ONLY_POD = { harm: 'OnlyPodStops' };
const LIVE = { kind: 'ConfigMap', name: 'web', delivery: 'Live', reason: 'Annotated' };

for (const [memory, releases, isFenced, why] of [
  [LIVE_ONLY_POD, undefined, false, 'an only pod could start late, on a later edit that stays'],
  [LIVE_ONLY_POD, 'WithConfig', false, 'the default has the same effect if it is written out'],
  [LIVE_ONLY_POD, 'All', true, 'the policy asks for that'],
  [{ ...LIVE_ONLY_POD, holds: [{}] }, undefined, true, 'an earlier release is still held'],
  [{}, undefined, true, 'a change of env has waves if pods can be replaced'],
] as const)
  test(`a template that reads its config live is ${isFenced ? '' : 'not '}fenced: ${why}`, async (t) => {
    const { cluster, review } = aWebhook(t);
    const status = { ...POLICY.status, deliveries: [LIVE], memory };
    Object.assign(cluster, {
      policies: [{ ...POLICY, spec: { ...POLICY.spec, releases }, status }],
    });
    const { patch } = await review('replicasets', aSet('2 1'), null);
    assert.equal(patch !== undefined, isFenced);
  });

test('without a leader, the eviction of all pods does not release a refused template', async (t) => {
  const { cluster, review, wait } = aWebhook(t, REFUSED);
  Object.assign(cluster, { leader: 'away', isDrained: true });
  const { patch } = await review('replicasets', aSet('2 4 refused.0'), aSet('2 0 refused.0'));
  const stored = jsonPatch.applyPatch(aSet('2 4 refused.0'), JSON.parse(atob(patch))).newDocument;
  await wait(60);
  assert.deepEqual([stored, cluster.unbound], [aSet('2 0 refused.0'), []]);
});

for (const [name, isFenced] of [
  ['web', false],
  ['sibling', true],
] as const)
  test(`while writes for ${name} are refused, web is ${isFenced ? 'still' : 'not'} fenced`, async (t) => {
    const { cluster, review, wait } = aWebhook(t, ['1 4 rest.0']);
    const failing = `${POLICY.metadata.uid}/Deployment ${name}`;
    const holds = isFenced ? [{ workload: 'Deployment sibling', template: 'a', expiresAt: 0 }] : [];
    const policies = [{ ...POLICY, status: { ...POLICY.status, memory: { holds } } }];
    Object.assign(cluster, { leader: 'failing', failing, policies });
    await wait(5);
    const { patch } = await review('replicasets', aSet('2 1'), null);
    assert.deepEqual([cluster.unbound.length === 0, patch !== undefined], [isFenced, isFenced]);
  });

for (const [leader, pod, isAllowed, why] of [
  [true, aStatefulPod('web-0'), false, 'keeps a Ready pod if the leader says so'],
  [false, aStatefulPod('web-0'), true, 'deletes a Ready pod if the leader allows it'],
  ['away', aStatefulPod('web-0'), true, 'is not held without a leader and a stored hold'],
  [true, aStatefulPod('web-0', 'False'), true, 'may always delete a pod that is not Ready'],
  [true, aStatefulPod('web-4'), true, 'scales down before the leader has seen the scale'],
] as const)
  test(`a StatefulSet ${why}`, async (t) => {
    const { cluster, review } = aWebhook(t);
    Object.assign(cluster, { leader, policies: [POLICY] });
    assert.equal((await review('pods', null, pod)).allowed, isAllowed);
  });

test('while the leader cannot read the state, old fences stay and nothing new is fenced', async (t) => {
  const { cluster, review } = aWebhook(t);
  const mayDelete = async () => (await review('pods', null, aStatefulPod('web-0'))).allowed;
  cluster.policies = holdingV2(null, { reasons: [{ reason: 'StateUnreadable' }] });
  assert.equal(await mayDelete(), false);
  assert.ok((await review('replicasets', aSet('2 1 refused.0'), aSet('2 0 refused.0'))).patch);

  cluster.image = 'v3';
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
  [{ metadata: { generation: 2 } }, false, 'is kept after a change that leaves the template alone'],
  [{ metadata: { generation: 2 }, image: 'v3' }, true, 'may be deleted for the next template'],
  [{ metadata: null }, true, 'may be deleted once its workload is gone'],
  [
    { metadata: { generation: 1, deletionTimestamp: 'now' } },
    true,
    'may be deleted with its workload',
  ],
  [
    { metadata: { generation: 1, uid: 'other' } },
    true,
    'may be deleted if its workload was created again',
  ],
  [{ nodePool: 'batch' }, true, 'may be deleted from a node that is no longer selected'],
  [{ policies: [] }, true, 'may be deleted once its policy is gone'],
] as const)
  test(`without a leader, the old pod of a refused template ${why}`, async (t) => {
    const { cluster, review } = aWebhook(t);
    Object.assign(cluster, { leader: 'away' }, change);
    assert.equal((await review('pods', null, DAEMON_POD, 'answerShield')).allowed, isAllowed);
  });

for (const [leader, seconds, isAllowed, why] of [
  [false, 55, false, 'waits for its policy'],
  [false, 60, true, 'waits for at most a minute'],
  ['away', 0, true, 'does not wait if no leader runs'],
] as const)
  test(`the restored old pod of a refused template ${why}`, async (t) => {
    const { cluster, review, wait } = aWebhook(t);
    const metadata = { generation: 1, creationTimestamp: new Date().toISOString() };
    Object.assign(cluster, { leader, metadata, policies: [] });
    await wait(seconds);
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

/** The last leader has kept an edit of `source` out, and knew only the template `web-a`. */
function keepingOut(verdict: 'held' | 'refused', progress: object = {}, source = 'ConfigMap/web') {
  const memory = {
    sources: [{ source, versions: [{ digest: 'b', since: 0, verdict }] }],
    templates: ['web-a'],
    progress: { ...withVerdict(verdict), ...progress },
  };
  return { policies: [{ ...POLICY, status: { ...POLICY.status, memory } }] };
}

const V2_WAS_STABLE = { earlier: [{ specs: digestSpecList([digestSpec(aTemplate('v2').spec)]) }] };
const ALLOWED = { metadata: { annotations: { [ON_STABLE_ANNOTATION]: 'web-2' } } };

for (const [change, isFenced, why] of [
  [{}, true, 'it reads a refused edit'],
  [keepingOut('held'), true, 'it reads a held edit'],
  [{ isFixed: true }, false, 'the edit is fixed'],
  [keepingOut('refused', {}, 'ConfigMap/api'), false, 'it does not read the edit'],
  [keepingOut('refused', V2_WAS_STABLE), false, 'it returns to an earlier spec'],
  [ALLOWED, false, 'a person has allowed it on stable'],
  [{ leader: 'failing' }, false, 'the leader is back, and fails'],
] as const)
  test(`after the leader has gone, a new template is ${isFenced ? '' : 'not '}fenced if ${why}`, async (t) => {
    const { cluster, review } = aWebhook(t);
    Object.assign(cluster, { leader: 'away' }, keepingOut('refused'), change);
    const { patch } = await review('replicasets', aSet('2 1'), null);
    const { allowed, status } = await review('pods', null, aStatefulPod('web-0'));
    assert.deepEqual([patch !== undefined, !allowed], [isFenced, isFenced]);
    if (isFenced) assert.match(status.message, /kubectl reload off/);
  });

for (const [change, before, why] of [
  [{ availableReplicas: 0 }, null, 'no pod serves'],
  [{ spec: { strategy: { type: 'Recreate' } } }, null, 'its old pods are gone by then'],
  [{}, '1 0', 'it goes back to an old template'],
] as const)
  test(`without a leader, a refused edit does not hold a Deployment if ${why}`, async (t) => {
    const { cluster, review } = aWebhook(t);
    Object.assign(cluster, { leader: 'away' }, keepingOut('refused'), change);
    assert.equal(
      (await review('replicasets', aSet('2 1'), before && aSet(before))).patch,
      undefined,
    );
  });

for (const [release, why] of [
  [{ from: 'web-a', template: 'web-b', isPassed: true }, 'a release has passed'],
  [{ from: 'web-0', template: 'web-a', isPassed: false }, "the pod's own template has not passed"],
] as const)
  test(`without a leader, a refused edit does not keep a pod if ${why}`, async (t) => {
    const { cluster, review } = aWebhook(t);
    Object.assign(cluster, { leader: 'away' }, keepingOut('refused', { releases: [release] }));
    assert.equal((await review('pods', null, aStatefulPod('web-0'))).allowed, true);
  });

test('without a leader, a held Deployment keeps all its pods until the edit is fixed', async (t) => {
  const { cluster, review, wait } = aWebhook(t, ['1 4 rest.0', '2 0 candidate.0']);
  Object.assign(cluster, { leader: 'away' }, keepingOut('refused'));
  const shrink = async () => {
    const { patch } = await review('replicasets', aSet('1 3 rest.0'), aSet('1 4 rest.0'));
    return jsonPatch.applyPatch(aSet('1 3 rest.0'), JSON.parse(atob(patch))).newDocument;
  };
  await wait(3_600);
  assert.deepEqual([cluster.unbound, await shrink()], [[], aSet('1 4 rest.0')]);
  cluster.isFixed = true;
  await wait(5);
  assert.deepEqual([cluster.unbound, await shrink()], [BOTH, aSet('1 3')]);
});
