/** Runs whole reconciles against a fake context. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Handle } from '../../crds/handles/handle.ts';
import { ReloadPolicy } from '../../crds/reload-policy.ts';
import { KubeError } from '../../lib/kube/errors.ts';
import { findRecord, listRevoked } from '../../lib/model/source-table.ts';
import { withUnedited } from '../../lib/model/testing/records.ts';
import { rememberedIn, revisionInStatus } from '../../lib/policy/policy-status.ts';
import type { RevisionContent } from '../../lib/sources/content.ts';
import type { StableOwner } from '../../lib/sources/stable.ts';
import { contentOf } from '../../lib/sources/testing/a-store.ts';
import { type Pod, stripPod } from '../../lib/workloads/pods.ts';
import { SET_ANNOTATIONS } from '../../lib/workloads/replica-sets.ts';
import { stripTemplate } from '../../lib/workloads/templates.ts';
import { type WorkloadId, workloadId } from '../../lib/workloads/workload-id.ts';
import { SecretsUnknownError } from '../observe/installation/rights.ts';
import { ALL_RIGHTS, SEES_ALL } from '../observe/testing/all-rights.ts';
import type { Offer } from '../webhook/slots/offer.ts';
import { createSlots } from '../webhook/slots/slots.ts';
import { createLoop } from './leader/loop.ts';
import { NOW, REVERTED, r1, r2, setUp, statusEntryOf } from './testing/a-leader.ts';

test('a rollout’s end is counted once, though its Reload cannot be written at first', async () => {
  const { reconcileOnce, countedOutcomes, failReloadWrites } = setUp();
  await reconcileOnce();
  failReloadWrites(true);
  await assert.rejects(reconcileOnce(), /no answer/);
  failReloadWrites(false);
  await reconcileOnce();
  assert.deepEqual(countedOutcomes, ['web RolledBack']);
});

test('the end of a rollout emits its Event even if the first write to its Reload fails', async () => {
  const { reconcileOnce, failReloadWrites, events } = setUp();
  await reconcileOnce();
  failReloadWrites(true);
  await assert.rejects(reconcileOnce(), /no answer/);
  failReloadWrites(false);
  await reconcileOnce();
  assert.deepEqual(events, ['CalledBack', 'RolledBack']);
});

test('a Warning Event is logged as a warning, and a Normal one is not', async () => {
  const warned: unknown[] = [];
  const warn = ({ event }: { event?: string }) => void warned.push(event);
  const { reconcileOnce, events } = setUp(REVERTED, { log: { debug() {}, info() {}, warn } });
  await reconcileOnce();
  await reconcileOnce();
  assert.deepEqual(events, ['CalledBack', 'RolledBack']);
  assert.deepEqual(warned, ['RolledBack']);
});

test('a recorded step has its Event, metric and span, though acting on it fails', async () => {
  const spans: unknown[] = [];
  let offer = () => {};
  const { reconcileOnce, countedOutcomes, events } = setUp(REVERTED, {
    slots: { offer: () => offer(), fence() {} },
    traces: { add: (added: readonly unknown[]) => spans.push(...added) },
  });
  await reconcileOnce();
  const spansBefore = spans.length;
  offer = () => {
    throw new KubeError('no answer', { status: null, reason: 'Timeout' });
  };
  await assert.rejects(reconcileOnce(), /no answer/);
  assert.deepEqual(events, ['CalledBack', 'RolledBack']);
  assert.deepEqual(countedOutcomes, ['web RolledBack']);
  assert.ok(spans.length > spansBefore);
});

test('while the sources differ from stable, the status lists the keys of stable', async () => {
  const status = { stableRevision: r2.name, rollout: 3, revisions: [statusEntryOf(r2)] };
  const spec = { ...REVERTED.spec, paused: true };
  const sources = { read: async () => ({ kind: 'unknown', message: 'no answer' }) };
  const { reconcileOnce, status: recorded } = setUp({ ...REVERTED, spec, status }, { sources });
  await reconcileOnce();
  const key = r2.sources[0]?.files[0]?.key;
  assert.deepEqual(findRecord(recorded(), 'ConfigMap/web')?.stableKeys, [key]);
});

/**
 * A workload with two Ready pods has a new template. `expiryAt` reconciles at that minute, and
 * returns the minute at which the hold expires.
 */
function aRelease(overrides: object = {}, kind = 'Deployment') {
  const cluster = { now: NOW, refusesSets: false, refusesPods: false, refusesStatus: false };
  const setPatches: string[] = [];
  const strategy =
    kind === 'Deployment' ? { surge: 1, unavailable: 0 } : { surge: 0, unavailable: 1 };
  const [labels, owner] = [{ app: 'web' }, workloadId(kind, 'web')];
  const templates = [1, 2].map((n) =>
    stripTemplate({
      metadata: {
        name: `web-${n}`,
        namespace: 'shop',
        annotations: { [SET_ANNOTATIONS.revision]: `${n}` },
        ownerReferences: [{ kind, name: 'web', controller: true }],
      },
      spec: {
        replicas: n === 1 ? 2 : 0,
        template: { metadata: { labels }, spec: { containers: [{ name: 'web', image: `v${n}` }] } },
      },
    } as never),
  );
  const pod = {
    namespace: 'shop',
    labels,
    owner,
    templateHash: '1',
    phase: 'Running',
    containers: [],
    refersTo: ['ConfigMap/web'],
  };
  const pods = ['a', 'b'].map((name) => ({
    ...pod,
    name,
    uid: name,
    bornAt: 0,
    readySince: 0,
    firstReadyAt: 0,
  }));
  const spec = { ...REVERTED.spec, handle: { restart: {} }, releases: 'All' };
  const status = { stableRevision: r1.name, rollout: 0, revisions: [statusEntryOf(r1)] };
  const policy = ReloadPolicy.parse({ ...REVERTED, spec, status });
  const {
    context,
    reconcileOnce,
    status: recorded,
  } = setUp(policy, {
    pods: { list: () => pods },
    templatesOf: () => templates,
    workloadOf: () => ({ owner, wanted: 2, ...strategy, minReadyMs: 0, stuck: null }),
    now: () => cluster.now,
    ...overrides,
  });
  const { patch, create } = context.kube;
  const remove = async () => {
    if (cluster.refusesPods) throw new KubeError('no', { status: 403, reason: 'Forbidden' });
  };
  Object.assign(context.policies, { list: () => [context.policies.get('shop/web')] });
  Object.assign(context.kube, {
    remove,
    create: (path: string, body: never) =>
      path.endsWith('/eviction') ? remove() : create(path, body),
    patch: async (path: string, body: object) => {
      const isSet = path.includes('/replicasets/');
      if (isSet ? cluster.refusesSets : cluster.refusesStatus)
        throw new KubeError('no', { status: 403, reason: 'Forbidden' });
      if (isSet) setPatches.push(JSON.stringify(body));
      return await patch(path, body, 'json');
    },
  });
  const expiryAt = async (minute: number) => {
    cluster.now = NOW + minute * 60_000;
    await reconcileOnce();
    await reconcileOnce();
    const expiresAt = recorded()?.memory?.holds?.[0]?.expiresAt;
    return expiresAt && (expiresAt - NOW) / 60_000;
  };
  const { listFailing } = createSlots({ ...context.cache, now: context.now });
  return { cluster, expiryAt, listFailing, pods, templates, setPatches };
}

test('only a reconcile whose writes succeed renews the fence of a moving rollout', async () => {
  const { cluster, expiryAt, listFailing } = aRelease();
  assert.deepEqual([await expiryAt(0), await expiryAt(0.5), await expiryAt(1)], [10, 10, 11]);
  cluster.refusesSets = true;
  assert.deepEqual(
    [await expiryAt(1.5), await expiryAt(3), listFailing()],
    [11, 11, ['u/Deployment web']],
  );
  cluster.refusesSets = false;
  assert.deepEqual([await expiryAt(4), listFailing()], [14, []]);
});

test('while the status cannot be written, a cap is lowered to the wave, but never raised', async () => {
  const { cluster, expiryAt, templates, setPatches } = aRelease();
  await expiryAt(0);
  await expiryAt(0.5);
  cluster.refusesStatus = true;
  const capsWrittenOver = async (pods: number) => {
    Object.assign(templates[1] ?? {}, { bound: { role: 'candidate', pods } });
    setPatches.length = 0;
    await assert.rejects(expiryAt(2), /no/);
    return setPatches.join().match(/(?<="add",[^}]*)candidate\.\d+/g);
  };
  assert.deepEqual([await capsWrittenOver(0), await capsWrittenOver(4)], [null, ['candidate.1']]);
});

test('a fence is not renewed while our own deletes of pods are refused', async () => {
  const { cluster, expiryAt } = aRelease({}, 'DaemonSet');
  assert.deepEqual([await expiryAt(0), await expiryAt(1)], [10, 11]);
  cluster.refusesPods = true;
  assert.deepEqual([await expiryAt(1.5), await expiryAt(3)], [11, 11]);
  cluster.refusesPods = false;
  assert.equal(await expiryAt(4), 14);
});

test('a controller may delete the pod that we are deleting, and no other', async () => {
  const answers = new Set<string>();
  const fence = (_: string, decisions: Map<string, string>) =>
    answers.add([...decisions.values()].toSorted().join());
  const { expiryAt } = aRelease({ slots: { offer() {}, fence } }, 'DaemonSet');
  await expiryAt(0);
  await expiryAt(1);
  assert.ok(answers.has('allowed,refused'), [...answers].join(' '));
  assert.ok(!answers.has('allowed,allowed'));
});

test('a controller may delete no pod until the watch shows our own delete', async () => {
  let decisions = new Map<string, string>();
  const fence = (_: string, latest: typeof decisions) => (decisions = latest);
  const slots = { offer() {}, fence };
  const { cluster, expiryAt, pods, templates } = aRelease({ slots }, 'DaemonSet');
  await expiryAt(0);
  await expiryAt(1);
  // We have deleted the canary, and the watch lags. Now both pods are left to their controller.
  cluster.refusesPods = true;
  for (const pod of pods) pod.templateHash = '0';
  templates.pop();
  await expiryAt(1);
  assert.deepEqual([...decisions.values()], ['deciding', 'deciding']);
  // The watch shows the successors.
  for (const pod of pods) pod.uid += '-next';
  await expiryAt(1);
  assert.deepEqual([...decisions.values()], ['allowed', 'allowed']);
});

test('the fence of a frozen release does not expire', async () => {
  const { expiryAt } = aRelease({ freezes: { get: () => 'a sale' } });
  assert.equal(await expiryAt(0), null);
});

test('a policy deleted during a reconcile gets no metrics, which would never be removed', async () => {
  const { reconcileOnce, countedOutcomes, deletePolicy } = setUp();
  await reconcileOnce();
  await reconcileOnce({ afterStatusWrite: deletePolicy });
  assert.deepEqual(countedOutcomes, []);
});

test('a policy whose status has another digest key starts over, above the recorded epoch', async () => {
  const revisions = [
    {
      name: 'f'.repeat(16),
      sources: [{ kind: 'ConfigMap' as const, name: 'web', digest: 'f'.repeat(16) }],
    },
  ];
  const status = {
    ...REVERTED.status,
    stableRevision: 'f'.repeat(16),
    candidateRevision: undefined,
    revisions,
    memory: { digestKey: 'deadbeef', epoch: 7 },
  };
  const { reconcileOnce, status: recorded, raisedEpochs } = setUp({ ...REVERTED, status });
  await reconcileOnce();
  const { phase, stableRevision, reasons, memory: { digestKey } = {} } = recorded() ?? {};
  assert.deepEqual(
    [phase, stableRevision, digestKey, raisedEpochs],
    ['Healthy', r1.name, '01234567', [7]],
  );
  assert.match(JSON.stringify(reasons), /"reason":"Adopted"/);
});

test('a policy that returns after leaving starts over, because its copies were deleted', async () => {
  const revisions = [
    {
      name: 'f'.repeat(16),
      sources: [{ kind: 'ConfigMap' as const, name: 'web', digest: 'f'.repeat(16) }],
    },
  ];
  const reasons = [{ reason: 'Left' }];
  const status = {
    phase: 'Paused' as const,
    stableRevision: 'f'.repeat(16),
    revisions,
    reasons,
    memory: { digestKey: '01234567', epoch: 7 },
  };
  const { reconcileOnce, status: recorded, raisedEpochs } = setUp({ ...REVERTED, status });
  await reconcileOnce();
  const { phase, stableRevision, message } = recorded() ?? {};
  assert.deepEqual([phase, stableRevision, raisedEpochs], ['Healthy', r1.name, [7]], message);
});

test('a policy is held, with a valid status, if its pods refer to more than 64 sources', async () => {
  const spec = { targets: { selector: { matchLabels: { app: 'web' } } } };
  const found = Array.from({ length: 65 }, (_, i) => ({
    kind: 'ConfigMap',
    name: `app-${i}`,
    keys: null,
    optional: false,
  }));
  const { reconcileOnce, status } = setUp(ReloadPolicy.parse({ ...REVERTED, spec, status: {} }), {
    slots: { expected: () => new Set(), offer() {}, fence() {} },
    discovery: { sourcesFor: async () => found },
    isLabelled: () => true,
  });
  await reconcileOnce();
  const { phase, reasons, observedSources } = status() ?? {};
  assert.deepEqual(
    [phase, reasons?.[0]?.reason, observedSources],
    ['Paused', 'SourceTooLarge', []],
  );
  assert.match(
    reasons?.[0]?.text ?? '',
    /refer to 65 ConfigMaps and Secrets, and a policy has at most 64 sources: name those that matter/,
  );
});

test('discovery is skipped and reported if pods have a quarter of a million references', async () => {
  const spec = { targets: { selector: { matchLabels: { app: 'web' } } } };
  const pods = manyPods(1_000, 1).map((pod, i) => ({
    ...pod,
    refersTo: Array.from({ length: 256 }, (_, n) => `ConfigMap/a${i}-${n}`),
  }));
  const { reconcileOnce, status } = setUp(ReloadPolicy.parse({ ...REVERTED, spec, status: {} }), {
    slots: { expected: () => new Set(), offer() {}, fence() {} },
    discovery: { sourcesFor: () => assert.fail('sources were looked for') },
    pods: { list: () => pods },
    workloadOf: () => undefined,
  });
  await reconcileOnce();
  assert.match(
    status()?.reasons?.[0]?.text ?? '',
    /refer to more than 20000 ConfigMaps and Secrets/,
  );
});

for (const [what, more] of [
  ['rolls back', {}],
  ['pins its pods', { mode: 'Pin' }],
  ['leaves', { mode: 'Leave' }],
] as const)
  test(`a policy that ${what} with 1,000 workloads does not look at all pods for each workload`, async () => {
    const pods = manyPods(1_000, 1_000);
    const steps = await countSteps(async () => {
      const policy = ReloadPolicy.parse({
        ...REVERTED,
        spec: { ...REVERTED.spec, handle: { restart: {} }, ...more },
      });
      const workload = {
        wanted: 1,
        surge: 0,
        unavailable: 1,
        firstOrdinal: 0,
        minReadyMs: 0,
        stuck: null,
      };
      const templates = pods.flatMap(({ owner, labels }, i) =>
        [1, 2].map((number) => ({
          name: `web-${i}-${number}`,
          owner,
          labels,
          number,
          spec: `v${number}`,
          since: NOW,
        })),
      );
      const { reconcileOnce } = setUp(policy, {
        slots: { offer() {}, fence() {} },
        pods: { list: () => pods },
        workloadOf: (_: string, owner: WorkloadId) => ({ ...workload, owner }),
        templatesOf: () => templates,
      });
      for (let i = 0; i < 3; i++) await reconcileOnce();
    });
    assert.ok(steps < 500 * pods.length, `${steps} steps`);
  });

/** Ready pods spread over `workloads` StatefulSets. Each has a slot, so the policy manages it. */
function manyPods(pods: number, workloads: number): readonly Pod[] {
  return Array.from({ length: pods }, (_, i) => {
    const labels = { app: 'web' };
    const pod = stripPod({
      metadata: {
        name: `web-${i}-0`,
        namespace: 'shop',
        uid: `${i}`,
        resourceVersion: '1',
        labels,
      },
    });
    return {
      ...pod,
      owner: workloadId('StatefulSet', `web-${i % workloads}`),
      templateHash: `web-${i}-1`,
      slot: `${i}`,
      readySince: 1,
      refersTo: ['ConfigMap/web'],
    };
  });
}

/** Counts the items that filter, find and some visit during `run`. */
async function countSteps(run: () => Promise<void>): Promise<number> {
  let steps = 0;
  const searches = (['filter', 'find', 'some'] as const).map(
    (name) => [name, Array.prototype[name]] as const,
  );
  for (const [name, search] of searches)
    Reflect.set(
      Array.prototype,
      name,
      function (this: unknown[], test: (...args: unknown[]) => boolean) {
        return Reflect.apply(search, this, [(...args: unknown[]) => (steps++, test(...args))]);
      },
    );
  try {
    await run();
  } finally {
    for (const [name, search] of searches) Reflect.set(Array.prototype, name, search);
  }
  return steps;
}

test('preflight is told to forget its edit while the policy only observes', async () => {
  const edits: unknown[] = [];
  const checks = {
    verdictOn: (_: unknown, edit: unknown) => (edits.push(edit), { kind: 'passed' }),
  };
  await setUp(ReloadPolicy.parse({ ...REVERTED, spec: { ...REVERTED.spec, mode: 'Observe' } }), {
    checks,
    slots: { offer() {}, fence() {} },
  }).reconcileOnce();
  assert.deepEqual(edits, [null]);
});

test('a policy that is deleted before its status is written causes no error', async () => {
  const gone = new KubeError('not found', { status: 404, reason: 'NotFound' });
  const { reconcileOnce, events } = setUp(REVERTED, {
    kube: { patch: () => Promise.reject(gone) },
  });
  await reconcileOnce();
  assert.deepEqual(events, []);
});

test('a refused write of the status limits the slots of the last offer', async () => {
  const denied = new KubeError('denied', { status: 403, reason: 'Forbidden' });
  const limits: number[] = [];
  const { reconcileOnce } = setUp(REVERTED, {
    kube: { patch: () => Promise.reject(denied) },
    slots: { limit: (_: string, { freeSlots }: Offer) => limits.push(freeSlots) },
  });
  await assert.rejects(reconcileOnce(), /denied/);
  assert.deepEqual(limits, [0]);
});

test('a policy that is deleted during a reconcile is forgotten when that reconcile ends', async () => {
  const { context, deletePolicy } = setUp(REVERTED, {
    publishCa: async () => (deletePolicy(), null),
    metrics: { reconciled() {}, waited() {}, queue() {} },
  });
  const forgotten = Promise.withResolvers<readonly string[]>();
  const loop = createLoop(context, (...policy) => forgotten.resolve(policy));
  loop.enqueue('shop/web');
  assert.deepEqual(await forgotten.promise, ['shop/web', 'u']);
  await loop.stop();
});

test('a newly added source gets a stable copy before it has stable content', async () => {
  const sources = [{ configMap: { name: 'web' } }, { configMap: { name: 'new', optional: true } }];
  const written: (readonly [string, string | null])[] = [];
  const writeStable = async (_: unknown, { sources: contents }: RevisionContent) => {
    written.push(...contents.map(({ name, digest }) => [name, digest] as const));
    return null;
  };
  const { reconcileOnce } = setUp(
    { ...REVERTED, spec: { ...REVERTED.spec, sources } } as ReloadPolicy,
    {},
    { writeStable, isStableWritten: () => false },
  );
  await reconcileOnce();
  assert.deepEqual(written, [
    ['web', r1.sources[0]?.digest],
    ['new', null],
  ]);
});

test("in the operator's own namespace no pod takes part in restarts, and the status says why", async () => {
  const times = { bornAt: 0, begunAt: 0, readySince: 0, unreadySince: null };
  const [namespace, labels, owner] = ['shop', { app: 'web' }, workloadId('Deployment', 'web')];
  const pod = {
    uid: 'a',
    name: 'a',
    namespace,
    labels,
    owner,
    phase: 'Running',
    containers: [],
    refersTo: ['ConfigMap/web'],
    ...times,
  };
  const spec = {
    targets: { selector: { matchLabels: labels } },
    sources: [{ configMap: { name: 'web' } }],
  };
  const { reconcileOnce, status } = setUp(ReloadPolicy.parse({ ...REVERTED, spec, status: {} }), {
    namespace,
    pods: { list: () => [pod] },
    workloadOf: () => ({
      namespace,
      owner,
      wanted: 1,
      surge: 1,
      unavailable: 0,
      firstOrdinal: 0,
      stuck: null,
    }),
    slots: { expected: () => new Set(), offer() {}, fence() {} },
    isLabelled: () => true,
  });
  await reconcileOnce();
  assert.match(JSON.stringify(status()), /pods of namespace shop are never replaced/);
});

test('a policy that only observes writes nothing but its status, and says what an edit did', async () => {
  const pod = (name: string, at: number, more: object = {}) => {
    const [namespace, labels, owner] = ['shop', { app: 'web' }, workloadId('Deployment', 'web')];
    const times = { bornAt: at, begunAt: at, unreadySince: null };
    return {
      uid: name,
      name,
      namespace,
      labels,
      owner,
      phase: 'Running',
      containers: [],
      refersTo: ['ConfigMap/web'],
      ...times,
      ...more,
    };
  };
  const ready = { readySince: NOW - 60_000, firstReadyAt: NOW - 60_000 };
  const pods = [pod('old', NOW - 60_000, ready)];
  const baseReading = { kind: 'present', observed: [], changedBy: null, editedAt: new Map() };
  let content = r1;
  const forbidden = async () => assert.fail('it only observes');
  const spec = {
    mode: 'Observe',
    targets: { selector: { matchLabels: { app: 'web' } } },
    sources: [{ configMap: { name: 'web' } }],
  };
  const { reconcileOnce, status, events } = setUp(
    ReloadPolicy.parse({ ...REVERTED, spec, status: {} }),
    {
      pods: { list: () => pods },
      sources: { read: async () => ({ ...baseReading, revision: content }) },
      workloadOf: () => ({
        namespace: 'shop',
        owner: workloadId('Deployment', 'web'),
        wanted: 2,
        surge: 1,
        unavailable: 0,
        firstOrdinal: 0,
        stuck: null,
      }),
      slots: { expected: () => new Set(), offer: forbidden, fence() {} },
      publishCa: forbidden,
    },
    { store: forbidden, writeStable: forbidden, isStableWritten: () => false },
  );
  await reconcileOnce();
  content = r2;
  await reconcileOnce();
  pods.push(pod('new', NOW, { trouble: { cause: 'config', message: 'no such key', words: null } }));
  await reconcileOnce();
  assert.deepEqual(
    [status()?.phase, status()?.reasons?.[0]?.reason, events],
    ['Healthy', 'Observing', []],
  );
  const message = `new failed on ${r2.name}: no such key; 1 of 1 pods on stable are healthy`;
  const at = Date.parse('2026-02-01T00:00:00.000Z');
  assert.deepEqual(rememberedIn(status()).edits, [
    { revision: r1.name, at, isFirst: true, pods: 0, ready: 0, wave: null, message: null },
    { revision: r2.name, at, isFirst: false, pods: 1, ready: 0, wave: 1, message },
  ]);
});

for (const [why, handle, stable, expected, paused = true] of [
  ['sidecars get the CA and the stable copy', { fileWatch: {} }, r1, ['CA', 'stable']],
  ['pinned pods get no CA and no stable copy', { restart: {} }, r1, []],
  ['an edit on hold gets the stable copy, for a restore', { restart: {} }, r2, ['stable']],
  [
    'so does a moving rollout, because most pods may be canaries',
    { restart: {} },
    r2,
    ['stable'],
    false,
  ],
] as const)
  test(why, async () => {
    const written = new Set<string>();
    const policy = aPausedPolicy(handle, stable);
    const { reconcileOnce } = setUp(
      { ...policy, spec: { ...policy.spec, paused } },
      { publishCa: async () => (written.add('CA'), null) },
      {
        writeStable: async ({ updatesOnly }: StableOwner) => (
          updatesOnly || written.add('stable'), null
        ),
      },
    );
    await reconcileOnce();
    assert.deepEqual([...written], expected);
  });

for (const handle of [{ restart: {} }, { fileWatch: {}, restartOn: { variables: true } }])
  test(`a forged copy is offered to no new pod, with ${Object.keys(handle).join(' and ')}`, async () => {
    const offers: Offer[] = [];
    const { reconcileOnce, status } = setUp(
      aPausedPolicy(handle, r1),
      { slots: { offer: (_: string, offer: Offer) => offers.push(offer), fence() {} } },
      { store: async () => 'it does not match the digest in its name' },
    );
    await reconcileOnce();
    assert.deepEqual(offers.at(-1)?.stable?.sources, []);
    assert.match(status()?.message ?? '', /does not match the digest/);
  });

for (const [recorded, revokedCount] of [
  ['new', 0],
  ['old', 1],
] as const)
  test(`a restore revokes ${revokedCount} values if its record knew the Secret's ${recorded} value`, async () => {
    const live = new Map([['Secret/web', contentOf(recorded, 'Secret').sources[0]?.digest]]);
    const stored = {
      content: contentOf('old', 'Secret'),
      live,
      hold: null,
      revoked: [],
      hasOtherKey: true,
    };
    const reading = {
      kind: 'present',
      revision: contentOf('new', 'Secret'),
      observed: [],
      editedAt: new Map(),
    };
    const spec = { ...REVERTED.spec, paused: true, sources: [{ secret: { name: 'web' } }] };
    const { reconcileOnce, status } = setUp(
      ReloadPolicy.parse({ ...REVERTED, spec, status: undefined }),
      { sources: { read: async () => reading } },
      { loadStable: async () => stored, withOwnDigest: async (_: string, pin: string) => pin },
    );
    await reconcileOnce();
    assert.equal(status()?.stableRevision, stored.content.name);
    assert.equal(listRevoked(status()).length, revokedCount);
    // A webhook of 0.2 reads only this list, and would pin pods to the revoked copy without it.
    assert.deepEqual(status()?.memory?.revoked ?? [], listRevoked(status()));
  });

for (const reason of ['SourceMissing', 'SourceTooLarge'] as const)
  test(`new pods read an unedited Secret itself while the policy has ${reason}`, async () => {
    const offers: Offer[] = [];
    const paused = aPausedPolicy({ restart: {} }, r1);
    const status = { ...paused.status, memory: withUnedited('db', 'a'.repeat(16)) };
    const reading = { kind: 'blocked', reason, message: 'ConfigMap web', observed: [] };
    await setUp(ReloadPolicy.parse({ ...paused, status }), {
      slots: { offer: (_: string, offer: Offer) => offers.push(offer), fence() {} },
      sources: { read: async () => reading },
    }).reconcileOnce();
    assert.deepEqual(offers.at(-1)?.liveSecrets, ['db']);
  });

function aPausedPolicy(handle: object, stable: typeof r1): ReloadPolicy {
  const spec = { ...REVERTED.spec, paused: true, handle: Handle.parse(handle) };
  return {
    ...REVERTED,
    spec,
    status: {
      rollout: 0,
      phase: 'Healthy',
      stableRevision: stable.name,
      revisions: [revisionInStatus(stable)],
    },
  };
}

test('a new spec.change is observed only after a fresh read in which no source has another change', async () => {
  const [metadata, spec] = [
    { ...REVERTED.metadata, generation: 2 },
    { ...REVERTED.spec, change: 'new' },
  ];
  const policy = ReloadPolicy.parse({
    ...REVERTED,
    metadata,
    spec,
    status: { ...REVERTED.status, observedGeneration: 1, change: 'old' },
  });
  const present = {
    kind: 'present',
    revision: r2,
    observed: [],
    changedBy: null,
    editedAt: new Map(),
  };
  let reading: object = present;
  let wasFresh = false;
  const read = async (
    _key: string,
    _sources: unknown,
    { isFresh }: { readonly isFresh: boolean },
  ) => ((wasFresh = isFresh), reading);
  const { reconcileOnce, status } = setUp(policy, { sources: { read } });
  // `changes` lists the sources' `fleetreload.dev/change` annotations. `expected` has whether the
  // read was fresh, and then the status's `observedGeneration` and `change`.
  for (const [given, expected] of [
    [{ kind: 'unknown', message: 'no answer' }, [true, 1, 'old']],
    [{ ...present, changes: ['new', 'old'] }, [true, 1, 'old']],
    [{ ...present, changes: ['new'] }, [true, 2, 'new']],
    // The ConfigMap of the next commit is there, and its policy is not yet.
    [{ ...present, changes: ['next'] }, [false, 2, 'new']],
  ] as const) {
    reading = given;
    await reconcileOnce();
    assert.deepEqual([wasFresh, status()?.observedGeneration, status()?.change], expected);
  }
});

test('while Secrets are unknown, a new policy waits, another one fails, and no status is written', async () => {
  const error = new SecretsUnknownError('shop', NOW);
  const secrets = () => {
    throw error;
  };
  const spec = { ...REVERTED.spec, sources: [{ secret: { name: 'db', optional: true } }] };
  const overrides = { sees: { ...SEES_ALL, secrets } };
  const fresh = setUp({ ...REVERTED, spec, status: {} }, overrides);
  const running = setUp({ ...REVERTED, spec }, overrides);
  assert.equal(await fresh.reconcileOnce(), error.reportAt);
  await assert.rejects(running.reconcileOnce(), error);
  assert.deepEqual([fresh.status(), running.status()], [{}, REVERTED.status]);
});

test('a policy that observes a Secret without the label says that it cannot read it', async () => {
  const sources = [{ secret: { name: 'db', optional: false } }];
  const { reconcileOnce, status } = setUp(
    { ...REVERTED, spec: { ...REVERTED.spec, mode: 'Observe', sources }, status: {} },
    { sees: { ...SEES_ALL, secrets: () => false }, isLabelled: () => false },
  );
  await reconcileOnce();
  assert.equal(status()?.phase, 'Paused');
  assert.match(status()?.message ?? '', /that needs the label fleetreload\.dev\/protect/);
});

test('a generated policy takes no step until its workload is analysed', async () => {
  const metadata = { ...REVERTED.metadata, labels: { 'fleetreload.dev/generated': 'web' } };
  let isPending = true;
  const { reconcileOnce, events } = setUp(
    { ...REVERTED, metadata },
    { isAnalysisPending: () => isPending },
  );
  await reconcileOnce();
  assert.equal(events.length, 0);
  isPending = false;
  await reconcileOnce();
  assert.deepEqual(events, ['CalledBack']);
});

test('a policy in an excluded namespace names the Helm value, and does not ask for the label', async () => {
  const rights = { ...ALL_RIGHTS, excludedNamespaces: ['shop'] };
  const policy = { ...REVERTED, status: undefined };
  const { reconcileOnce, status } = setUp(policy, { rights, isLabelled: () => false });
  await reconcileOnce();
  const [{ reason, text } = {}] = status()?.reasons ?? [];
  assert.equal(reason, 'RightMissing');
  assert.match(text ?? '', /the Helm value excludedNamespaces lists shop/);
});
