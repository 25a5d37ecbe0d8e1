/**
 * Tests how the webhook pins a new pod to a revision. `askSlot` stands in for the leader, and
 * returns `away` if there is none.
 */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { aPolicy } from '../../lib/inject/testing/shapes.ts';
import { withRevoked, withUnedited, withVerdict } from '../../lib/model/testing/records.ts';
import type { PodManifest } from '../../lib/workloads/pod-spec.ts';
import { createPinning } from './pinning.ts';
import type { SlotQuestion } from './slots/ask-slot.ts';

const policy = aPolicy({
  sources: [{ configMap: { name: 'web', keys: ['a', 'b'] } }],
  handle: { restart: {} },
});
const envFromKey = (key: string) => ({
  env: [{ name: 'LEVEL', valueFrom: { configMapKeyRef: { name: 'web', key } } }],
});
const ENV_FROM_ALL_KEYS = { envFrom: [{ configMapRef: { name: 'web' } }] };
const volumesWithKeys = (...keys: string[]) => [
  { name: 'conf', configMap: { name: 'web', items: keys.map((key) => ({ key, path: key })) } },
];
const ONLY_LISTED_KEYS = 'and the policy takes only a, b of it';

const sourcesOf = (digest: string) => [{ kind: 'ConfigMap', name: 'web', digest } as const];
/** An answer from the leader. */
const R2 = {
  slot: '0b5a4c9e-58a3-4f0e-9c1d-3b8f3f1c2a11',
  revision: 'r2',
  sources: sourcesOf('bbbbbbbbbbbbbbbb'),
};

for (const [what, container, volumes, message] of [
  ['a variable from a listed key', envFromKey('a'), [], null],
  ['files from listed keys', {}, volumesWithKeys('a', 'b'), null],
  [
    'a variable of another key',
    envFromKey('c'),
    [],
    `container app takes its variable LEVEL from the key c of ConfigMap web, ${ONLY_LISTED_KEYS}: add the keys to the policy`,
  ],
  [
    'variables of all keys',
    ENV_FROM_ALL_KEYS,
    [],
    `container app takes its variables (envFrom) from every key of ConfigMap web, ${ONLY_LISTED_KEYS}: add the keys to the policy`,
  ],
  [
    'a file of another key',
    {},
    volumesWithKeys('a', 'c'),
    `volume conf shows the key c of ConfigMap web, ${ONLY_LISTED_KEYS}: name these in the volume's items, or add the keys to the policy`,
  ],
] as const)
  test(`if a source lists its keys, a pod with ${what} is ${message === null ? 'pinned' : 'refused'}`, async () => {
    const pod: PodManifest = {
      metadata: { labels: { app: 'web' } },
      spec: { containers: [{ name: 'app', ...container }], volumes },
    };
    const pin = createPinning({ askSlot: async () => R2, newSlot: () => 'p-1' });
    const pinning = await pin({ policy, pod, dryRun: false });
    assert.equal(pinning.kind, message === null ? 'pinned' : 'refused');
    if (pinning.kind === 'refused') assert.equal(pinning.message, message);
  });

const webPod: PodManifest = {
  metadata: { labels: { app: 'web' } },
  spec: { containers: [{ name: 'app', ...envFromKey('a') }] },
};
const status = {
  stableRevision: 'r1',
  revisions: [{ name: 'r1', sources: sourcesOf('aaaaaaaaaaaaaaaa') }],
};

test('a new pod starts on the revision that the leader chooses, or on stable without a leader', async () => {
  for (const [answer, revision, slot] of [
    [R2, 'r2', R2.slot],
    ['away', 'r1', 'p-1'],
  ] as const) {
    const pin = createPinning({ askSlot: async () => answer, newSlot: () => 'p-1' });
    const pinning = await pin({ policy: { ...policy, status }, pod: webPod, dryRun: false });
    assert.deepEqual(pinning.kind === 'pinned' && pinning.pod.metadata?.annotations, {
      'fleetreload.dev/revision': revision,
      'fleetreload.dev/slot': slot,
    });
  }
});

test('a new template reads the sources if the leader says that a free edit followed the held one', async () => {
  const held = {
    ...status,
    sourceRevision: 'r2',
    rollout: 1,
    memory: { templates: ['web-old'], progress: withVerdict('held') },
  };
  const kindOf = async (answer: 'away' | 'freeEdit', hash: string) => {
    const ownerReferences = [{ kind: 'ReplicaSet', name: `web-${hash}`, controller: true }];
    const metadata = { labels: { app: 'web', 'pod-template-hash': hash }, ownerReferences };
    const pin = createPinning({ askSlot: async () => answer, newSlot: () => 'p-1' });
    const pod = { ...webPod, metadata };
    return (await pin({ policy: { ...policy, status: held }, pod, dryRun: false })).kind;
  };
  assert.equal(await kindOf('freeEdit', 'new'), 'none');
  assert.equal(await kindOf('freeEdit', 'old'), 'pinned');
  assert.equal(await kindOf('away', 'new'), 'pinned');
});

test('oversized pod fields do not enlarge the request to the leader', async () => {
  const asked: SlotQuestion[] = [];
  const askSlot = async (question: SlotQuestion) => {
    asked.push(question);
    return R2;
  };
  const long = 'x'.repeat(3_000_000);
  const pod = {
    metadata: {
      labels: { app: 'web', 'pod-template-hash': long },
      annotations: { 'fleetreload.dev/slot': long },
      ownerReferences: [{ kind: 'ReplicaSet', name: `web-${long}`, controller: true }],
    },
    spec: {
      containers: [
        {
          name: 'app',
          envFrom: Array.from({ length: 1_000 }, (_, i) => ({
            configMapRef: { name: i === 0 ? long : `c${i}` },
          })),
        },
      ],
    },
  };
  const discoveringPolicy = aPolicy({ sources: [], handle: { restart: {} } });
  await createPinning({ askSlot, newSlot: () => 'p-1' })({
    policy: discoveringPolicy,
    pod,
    dryRun: false,
  });
  assert.deepEqual(
    [asked[0]?.slot, asked[0]?.template, asked[0]?.refersTo.length],
    [null, null, 64],
  );
  assert.ok(JSON.stringify(asked).length < 2_000);
});

test('pods are not pinned, with a reason, if the API server refused pinned pods of their template', async () => {
  const exemption = {
    template: 'web-1a',
    handle: 'h1',
    at: 0,
    cause: 'Refused',
    message: 'the pod was refused: forbidden',
  };
  const pinningOf = async (name: string, verdict: 'Trying' | 'Cleared') => {
    const pod: PodManifest = {
      ...webPod,
      metadata: {
        ...webPod.metadata,
        ownerReferences: [{ kind: 'ReplicaSet', name, controller: true }],
      },
    };
    const pin = createPinning({ askSlot: async () => R2, newSlot: () => 'p-1' });
    return await pin({
      policy: {
        ...policy,
        status: { memory: { exemptions: [{ ...exemption, verdict }] } },
      } as typeof policy,
      pod,
      dryRun: false,
    });
  };
  const refused = await pinningOf('web-1a', 'Trying');
  assert.match(
    refused.kind === 'refused' ? refused.message : refused.kind,
    /^with the pin the pod was refused: forbidden/,
  );
  assert.equal((await pinningOf('web-1a', 'Cleared')).kind, 'pinned');
  assert.equal((await pinningOf('web-2b', 'Trying')).kind, 'pinned');
});

test('a repeated review pins what was added, and changes neither the revision nor the slot', async () => {
  const questions: SlotQuestion[] = [];
  const review = async (pod: PodManifest, answer: typeof R2) => {
    const askSlot = async (question: SlotQuestion) => (questions.push(question), answer);
    const pin = createPinning({ askSlot, newSlot: () => 'p-1' });
    const pinning = await pin({
      policy,
      pod,
      dryRun: false,
      isRepeat: true,
      timeLeftMs: () => 800,
    });
    return pinning.kind === 'pinned' ? pinning.pod : assert.fail(pinning.message);
  };
  // The first review got no answer.
  const pinned = await review(webPod, R2);
  assert.equal(await review(pinned, R2), pinned);
  const changed = { ...pinned, spec: { ...pinned.spec, volumes: volumesWithKeys('a') } };
  assert.equal(await review(changed, { ...R2, revision: 'r3' }), changed);
  const again = await review(changed, { ...R2, slot: 'other' });
  assert.deepEqual(again.metadata, pinned.metadata);
  assert.equal(again.spec.volumes?.[0]?.configMap?.name, 'web-bbbbbbbbbbbbbbbb');
  // `isTrial` marks a dry run, which takes no slot. Of the 800 ms, 450 are reserved for the answer.
  assert.deepEqual(
    questions.map(({ isTrial, waitMs }) => [isTrial, waitMs]),
    [
      [false, 350],
      [true, 350],
      [true, 350],
    ],
  );
});

for (const hasLeader of [true, false])
  test(`a new pod gets no copy of a revoked Secret (leader: ${hasLeader})`, async () => {
    const revoked = [{ name: 'db', digest: 'aaaaaaaaaaaaaaaa' }];
    const sources = revoked.map((it) => ({ ...it, kind: 'Secret' as const }));
    const pin = createPinning({
      askSlot: async () => (hasLeader ? { ...R2, sources, revoked } : 'away'),
      newSlot: () => R2.slot,
    });
    const status = {
      stableRevision: 'r2',
      revisions: [{ name: 'r2', sources }],
      memory: withRevoked(revoked[0] ?? assert.fail()),
    };
    const spec = { containers: [{ name: 'app', envFrom: [{ secretRef: { name: 'db' } }] }] };
    const result = await pin({ policy: { ...policy, status }, pod: { spec }, dryRun: false });
    assert.ok(result.kind === 'pinned');
    assert.deepEqual(result.pod.spec, spec);
    assert.equal(result.pod.metadata?.annotations?.['fleetreload.dev/live-secret'], 'true');
  });

test('a pod of an old template gets the present object of a renamed Secret whose value is revoked', async () => {
  const revoked = [{ name: 'db', digest: 'aaaaaaaaaaaaaaaa' }];
  const sources = revoked.map((it) => ({ ...it, kind: 'Secret' as const }));
  const names = { 'Secret/db': ['Secret/db-new', 'Secret/db-old'] };
  const askSlot = async () => ({ ...R2, sources, revoked, names });
  const specWith = (name: string) => ({
    containers: [{ name: 'app', envFrom: [{ secretRef: { name } }] }],
  });
  const pin = createPinning({ askSlot, newSlot: () => R2.slot });
  const result = await pin({ policy, pod: { spec: specWith('db-old') }, dryRun: false });
  assert.ok(result.kind === 'pinned');
  assert.deepEqual(result.pod.spec, specWith('db-new'));
});

for (const [hasLeader, isUnedited, expected, why] of [
  [false, true, 'db', 'no leader would notice a rotation'],
  [false, false, 'db-aaaaaaaaaaaaaaaa', 'its edit was refused, is held or is being tried'],
  [true, true, 'db-aaaaaaaaaaaaaaaa', 'a leader answers'],
] as const)
  test(`a new pod reads Secret ${expected} if ${why}`, async () => {
    const sources = [
      { kind: 'Secret', name: 'db', digest: 'aaaaaaaaaaaaaaaa' },
      { kind: 'ConfigMap', name: 'env', digest: 'bbbbbbbbbbbbbbbb' },
    ] as const;
    const pin = createPinning({
      askSlot: async () => (hasLeader ? { ...R2, sources } : 'away'),
      newSlot: () => R2.slot,
    });
    const revisions = [{ name: 'r2', sources: [...sources] }];
    const status = {
      stableRevision: 'r2',
      revisions,
      memory: isUnedited ? withUnedited('db', sources[0].digest) : {},
    };
    const reading = (secret: string, configMap: string) => ({
      containers: [
        {
          name: 'app',
          envFrom: [{ secretRef: { name: secret } }, { configMapRef: { name: configMap } }],
        },
      ],
    });
    const pod = { spec: reading('db', 'env') };
    const result = await pin({ policy: { ...policy, status }, pod, dryRun: false });
    assert.ok(result.kind === 'pinned');
    assert.deepEqual(result.pod.spec, reading(expected, 'env-bbbbbbbbbbbbbbbb'));
    const mark = result.pod.metadata?.annotations?.['fleetreload.dev/live-secret'];
    assert.equal(mark, expected === 'db' ? 'unwatched' : undefined);
  });
