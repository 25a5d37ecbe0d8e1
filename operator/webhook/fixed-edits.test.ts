/**
 * The leader has refused the edit `bad` of the ConfigMap `web`, and is away. Then a pod comes to
 * the webhook. It must get a fix (I17), and must not get the refused edit (I31).
 */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import jsonPatch from 'fast-json-patch';
import type { ReloadPolicy } from '../../crds/reload-policy.ts';
import { sourcesOf } from '../../crds/source.ts';
import { injectEach } from '../../lib/inject/inject.ts';
import { answerIn, aReview } from '../../lib/inject/testing/a-review.ts';
import { aPolicy } from '../../lib/inject/testing/shapes.ts';
import { joinRecords } from '../../lib/model/source-table.ts';
import { withVerdict } from '../../lib/model/testing/records.ts';
import { turnedClock } from '../../lib/process/testing/turned-clock.ts';
import type { SourceContent } from '../../lib/sources/content.ts';
import { listRefusedConfigMaps } from '../../lib/sources/refused-config-maps.ts';
import { configMap } from '../../lib/sources/source-kinds.ts';
import { GENERATED_LABEL } from '../../lib/workloads/pod-marks.ts';
import type { PodManifest } from '../../lib/workloads/pod-spec.ts';
import { createFixCheck, createFixNotice } from './fixed-edits.ts';
import { createPinning } from './pinning.ts';
import { createWebhook } from './webhook.ts';

const STABLE = `web-${'1'.repeat(16)}`;
const BAD = { conf: 'bad', notes: 'old' };
const FIX = { conf: 'fix', notes: 'old' };

type Objects = Record<string, object>;

function aContent(name: string, data: object, more = {}): SourceContent {
  const files = configMap.filesOf({ data } as never);
  return { kind: 'ConfigMap', name, digest: JSON.stringify(data), files, ...more };
}

function aRefusingPolicy(options: Objects = {}): ReloadPolicy {
  const { handle = { restart: {} }, source = {}, edit, memory } = options;
  const sources = [{ configMap: { name: 'web', ...source } }, { configMap: { name: 'other' } }];
  const policy = aPolicy({ sources, handle });
  const refusedConfigMaps = listRefusedConfigMaps(
    {
      sources: sourcesOf(policy.spec.sources),
      names: {},
      stable: [aContent('web', { conf: 'good' }), aContent('other', { a: '1' })],
      live: [
        aContent('web', 'keys' in source ? { conf: 'bad' } : BAD),
        aContent('other', { a: '1' }),
      ],
      restless: [],
      ...edit,
    },
    { namespace: 'shop', token: 'token' },
  );
  const revision = [{ kind: 'ConfigMap', name: 'web', digest: '1'.repeat(16) } as const];
  const status = {
    stableRevision: 'r1',
    sourceRevision: 'r2',
    revisions: [{ name: 'r1', sources: revision }],
    memory: {
      progress: withVerdict('refused'),
      templates: ['web-old'],
      sources: joinRecords([['ConfigMap/web', { stableKeys: ['conf'] }], ...refusedConfigMaps]),
      ...memory,
    },
  };
  return { ...policy, status };
}

function aPod({ owner = 'web-new', kind = 'ReplicaSet', object = 'web' } = {}) {
  const labels = { app: 'web', 'pod-template-hash': owner.slice('web-'.length) };
  const ownerReferences = [{ kind, name: owner, uid: 'u', controller: true }];
  const volumeMounts = [{ name: 'conf', mountPath: '/etc/app' }];
  return {
    metadata: { generateName: `${owner}-`, labels, ownerReferences },
    spec: {
      containers: [{ name: 'app', image: 'app', volumeMounts }],
      volumes: [
        { name: 'conf', configMap: { name: object, items: [{ key: 'conf', path: 'conf' }] } },
      ],
    },
  };
}

/** `objects`: the data of each ConfigMap, or the error of its read. */
function aWebhook(policy: ReloadPolicy, objects: Objects, token = 'token') {
  const clock = turnedClock();
  clock.turn(Date.now() - clock.now());
  const reads: string[] = [];
  const get = async (path: string, { maxSize = Infinity }) => {
    const name = path.replace('/api/v1/namespaces/shop/configmaps/', '');
    reads.push(name);
    if (JSON.stringify(objects[name] ?? {}).length > maxSize) throw new Error('too large');
    if (objects[name] instanceof Error) throw objects[name];
    return name in objects ? { data: await Promise.resolve(objects[name]) } : null;
  };
  const answer = createWebhook({
    inject: (pod, policies) =>
      injectEach(pod, policies, { image: 'sidecar', pullSecrets: [], operator: 'operator:8443' }),
    policiesFor: async () => [policy],
    noticeFixes: createFixNotice(
      createFixCheck({ kube: { get } as never, token: () => token, clock }),
      clock.now,
    ),
    pin: createPinning({ askSlot: async () => 'away', newSlot: () => 's' }),
    askFailing: async () => 'away',
    onAnswer: () => {},
    log: { info() {}, warn() {}, error: assert.fail } as never,
    now: () => 0,
  });
  const admit = async (pod: PodManifest, { isRepeat = false, isHurried = false } = {}) => {
    const { patch } = answerIn((await answer(aReview({ object: pod }), isHurried, isRepeat)).body);
    return jsonPatch.applyPatch(structuredClone(pod), (patch ?? []) as never).newDocument;
  };
  return { admit, reads, clock };
}

const objectIn = (pod?: PodManifest) => pod?.spec.volumes?.[0]?.configMap?.name;

async function objectRead(policy: ReloadPolicy, objects: Objects, pod = aPod()) {
  return objectIn(await aWebhook(policy, objects).admit(pod));
}

for (const [objects, expected, what] of [
  [{ web: FIX }, 'web', 'a fix'],
  [{ web: { conf: 'good' } }, 'web', 'a revert'],
  [{}, STABLE, 'the first half of `kubectl replace --force`'],
  [{ web: BAD }, STABLE, 'no change'],
  [{ web: { notes: 'old', conf: 'bad' } }, STABLE, 'the same keys in another order'],
  [{ web: BAD, other: { a: '2' } }, STABLE, 'an edit of another source'],
  [{ web: new Error('timeout') }, STABLE, 'a failed read'],
] as const)
  test(`after ${what}, a pod of a new template reads ${expected}`, async () => {
    assert.equal(await objectRead(aRefusingPolicy(), objects), expected);
  });

test('a ConfigMap with more than 2 MiB of JSON is not parsed, and counts as unchanged', async () => {
  const withNotes = (character: string) => ({
    web: { ...FIX, notes: character.repeat(1_000_000) },
  });
  assert.equal(await objectRead(aRefusingPolicy(), withNotes('a')), 'web');
  assert.equal(await objectRead(aRefusingPolicy(), withNotes('\u0001')), STABLE);
});

test('a pod of a known template stays on stable, and costs no read', async () => {
  const { admit, reads } = aWebhook(aRefusingPolicy(), { web: FIX });
  assert.deepEqual([objectIn(await admit(aPod({ owner: 'web-old' }))), reads], [STABLE, []]);
});

test('a pod that we would never replace gets the fix, whatever its template', async () => {
  const policy = aRefusingPolicy({ memory: { harm: 'HoldsState' } });
  assert.equal(await objectRead(policy, { web: FIX }, aPod({ owner: 'web-old' })), 'web');
  assert.equal(await objectRead(policy, { web: BAD }, aPod({ owner: 'web-old' })), STABLE);
});

test('an edit that is held stays out, although it has changed', async () => {
  const policy = aRefusingPolicy({ memory: { progress: withVerdict('held') } });
  assert.equal(await objectRead(policy, { web: FIX }), STABLE);
});

test('a key that the policy does not take is no fix', async () => {
  const policy = aRefusingPolicy({ source: { keys: ['conf'] } });
  assert.equal(await objectRead(policy, { web: { ...BAD, notes: 'new' } }), STABLE);
  assert.equal(await objectRead(policy, { web: FIX }), 'web');
});

const EDITED_SECRET = { kind: 'Secret', name: 'db', digest: 'new', files: [] };

for (const [edit, expected, when] of [
  [{ restless: ['ConfigMap web'] }, STABLE, 'the ConfigMap changes all the time'],
  [{ live: [aContent('web', BAD, { isRenewed: true })] }, STABLE, 'a machine renews it'],
  [{ stable: undefined }, STABLE, 'the leader could not compare it with stable'],
  [{ live: [aContent('web', BAD), EDITED_SECRET] }, STABLE, 'a Secret has an edit, too'],
  [
    { live: [aContent('web', BAD), { ...EDITED_SECRET, isRenewed: true }] },
    'web',
    'a certificate was renewed',
  ],
] as const)
  test(`after a change of the ConfigMap, a pod reads ${expected} if ${when}`, async () => {
    assert.equal(await objectRead(aRefusingPolicy({ edit }), { web: FIX }), expected);
  });

test('a refused edit of two ConfigMaps stays out until both have changed', async () => {
  const live = [aContent('web', BAD), aContent('other', { a: '2' })];
  const policy = aRefusingPolicy({ edit: { live } });
  assert.equal(await objectRead(policy, { web: BAD, other: { a: '1' } }), STABLE);
  assert.equal(await objectRead(policy, { web: FIX, other: { a: '2' } }), STABLE);
  assert.equal(await objectRead(policy, { web: FIX, other: { a: '1' } }), 'web');
});

test('a digest with another key shows no change', async () => {
  const { admit } = aWebhook(aRefusingPolicy(), { web: BAD }, 'another token');
  assert.equal(objectIn(await admit(aPod())), STABLE);
});

test('a read that hangs delays a pod by one second, and a hurried review not at all', async () => {
  const { admit, reads, clock } = aWebhook(aRefusingPolicy(), { web: new Promise(() => {}) });
  assert.equal(objectIn(await admit(aPod(), { isHurried: true })), STABLE);
  assert.deepEqual(reads, []);
  const pods = Promise.all([admit(aPod()), admit(aPod({ owner: 'web-next' }))]);
  await new Promise(setImmediate);
  clock.turn(1_000);
  assert.deepEqual((await pods).map(objectIn), [STABLE, STABLE]);
});

test('an optional ConfigMap whose deletion was refused is fixed when it is back', async () => {
  const edit = { live: [{ kind: 'ConfigMap', name: 'web', digest: null, files: [] }] };
  assert.equal(await objectRead(aRefusingPolicy({ edit }), {}), STABLE);
  assert.equal(await objectRead(aRefusingPolicy({ edit }), { web: {} }), 'web');
});

test("a CronJob's pod gets the fix", async () => {
  const pod = aPod({ owner: `web-${Math.floor(Date.now() / 60_000)}`, kind: 'Job' });
  assert.equal(await objectRead(aRefusingPolicy(), { web: BAD }, pod), STABLE);
  assert.equal(await objectRead(aRefusingPolicy(), { web: FIX }, pod), 'web');
});

test('a written policy gives no sidecar to a new template that has the fix', async () => {
  const policy = aRefusingPolicy({ handle: { fileWatch: {} } });
  const countSidecars = async (web: object) =>
    (await aWebhook(policy, { web }).admit(aPod())).spec.initContainers?.length ?? 0;
  assert.deepEqual([await countSidecars(BAD), await countSidecars(FIX)], [1, 0]);
});

for (const [objects, object, expected, what] of [
  [{ web: BAD }, 'web', 'refused', 'no change'],
  [{ web: FIX }, 'web', 'usable', 'a fix'],
  [{ web: BAD, 'web-7c8d9bk4t2': FIX }, 'web-7c8d9bk4t2', 'usable', 'a fix by kustomize'],
  [{ web: FIX, 'web-7c8d9bk4t2': BAD }, 'web-7c8d9bk4t2', 'refused', 'a rename alone'],
] as const)
  test(`after ${what}, the sources are ${expected} for a generated policy's sidecar`, async () => {
    const written = aRefusingPolicy({ handle: { fileWatch: {} } });
    const labels = { [GENERATED_LABEL]: written.metadata.name };
    const policy = { ...written, metadata: { ...written.metadata, labels } };
    const { spec } = await aWebhook(policy, objects).admit(aPod({ object }));
    const variable = spec.initContainers?.[0]?.env?.find(({ name }) => name === 'FLEETRELOAD_LIVE');
    assert.equal(variable?.value, expected);
  });

for (const [web, expected] of [
  [FIX, 'web'],
  [BAD, STABLE],
] as const)
  test(`many pods that get ${expected} share one read, and another replica agrees`, async () => {
    const { admit, reads } = aWebhook(aRefusingPolicy(), { web });
    const pods = await Promise.all(Array.from({ length: 50 }, () => admit(aPod())));
    const otherReplica = aWebhook(aRefusingPolicy(), { web });
    pods.push(await otherReplica.admit(pods[0] ?? assert.fail(), { isRepeat: true }));
    assert.deepEqual([[...new Set(pods.map(objectIn))], reads], [[expected], ['web']]);
  });

test('a bad edit that is applied again after its fix stays out', async () => {
  const objects: Objects = { web: FIX };
  const { admit, clock } = aWebhook(aRefusingPolicy(), objects);
  await admit(aPod());
  objects['web'] = BAD;
  clock.turn(1_000);
  assert.equal(objectIn(await admit(aPod())), STABLE);
});
