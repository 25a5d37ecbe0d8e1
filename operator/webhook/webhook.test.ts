/**
 * Tests how the webhook responds to the AdmissionReview of a new pod. Injection and pinning are
 * faked: `aWebhook` takes their results.
 */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Injection } from '../../lib/inject/inject.ts';
import { answerIn, aPod, aReview } from '../../lib/inject/testing/a-review.ts';
import { aPolicy } from '../../lib/inject/testing/shapes.ts';
import type { PodManifest } from '../../lib/workloads/pod-spec.ts';
import { createPinning, type Pinning } from './pinning.ts';
import { createWebhook } from './webhook.ts';

const injected = { ...aPod, spec: { ...aPod.spec, shareProcessNamespace: true } };

test('a selected pod gets the injection patch and a warning about the shared process namespace', async () => {
  const { answer, results, logged } = aWebhook({ kind: 'injected', policy: 'web', pod: injected });
  const { status, body } = await answer(aReview());
  assert.equal(status, 200);
  const { warnings, ...response } = answerIn(body);
  assert.match(
    String(warnings),
    /^fleet-reload set shareProcessNamespace: true, for the signal of its policy: /,
  );
  assert.deepEqual(response, {
    uid: 'review-1',
    allowed: true,
    patchType: 'JSONPatch',
    patch: [{ op: 'add', path: '/spec/shareProcessNamespace', value: true }],
  });
  assert.deepEqual(results, ['injected']);
  assert.deepEqual(logged, [
    {
      level: 'info',
      result: 'injected',
      namespace: 'shop',
      pod: 'web-7d9c5b-…',
      policy: 'web',
      tookMs: 0,
    },
  ]);
});

test('a pod that is too large is admitted unchanged, with a warning', async () => {
  const { answer } = aWebhook({ kind: 'injected', policy: 'web', pod: injected });
  const spec = { containers: [{ name: 'app', args: Array(10_000).fill('a') }] };
  const { body } = await answer(aReview({ object: { ...aPod, spec } }));
  const { allowed, patch, warnings } = answerIn(body);
  assert.deepEqual([allowed, patch], [true, null]);
  assert.match(String(warnings), /more than 10000 fields and list items/);
});

test('a pod with a mount path that is too long is admitted unchanged, with advice', async () => {
  const { answer, asked } = aWebhook({ kind: 'injected', policy: 'web', pod: injected });
  const volumeMounts = [{ name: 'conf', mountPath: '/a', subPath: 'a'.repeat(4097) }];
  const spec = { containers: [{ name: 'app', volumeMounts }] };
  const { body } = await answer(aReview({ object: { ...aPod, spec } }));
  const { allowed, patch, warnings } = answerIn(body);
  assert.deepEqual([allowed, patch, asked], [true, null, []]);
  assert.match(String(warnings), /mount path of over 4096 characters: shorten/);
});

test('a pod that is not valid is left to the API server, and no policy is looked up', async () => {
  const { answer, asked } = aWebhook({ kind: 'injected', policy: 'web', pod: injected });
  const spec = { ...aPod.spec, volumes: [{ name: 'v' }, { name: 'v' }] };
  const { body } = await answer(aReview({ object: { ...aPod, spec } }));
  const { allowed, patch, warnings } = answerIn(body);
  assert.deepEqual([allowed, patch, asked], [true, null, []]);
  assert.match(String(warnings), /the pod is not valid: two volumes have the same name/);
});

test('an injected pod is unchanged when the webhook is invoked again', async () => {
  const { answer, results } = aWebhook({ kind: 'injected', policy: 'web', pod: aPod });
  assert.equal(answerIn((await answer(aReview())).body).patch, null);
  assert.deepEqual(results, ['unchanged']);
});

test('a pod that cannot be injected is admitted with an annotation, a warning and a log line', async () => {
  const { answer, results, logged } = aWebhook({
    kind: 'refused',
    policy: 'web',
    message: 'container nginx mounts by subPath',
  });
  const { allowed, patch, warnings } = answerIn(
    (await answer(aReview({ object: { ...aPod, metadata: { name: 'web-1' } } }))).body,
  );
  assert.equal(allowed, true);
  const marked = { 'fleetreload.dev/left-out': 'web: container nginx mounts by subPath' };
  assert.deepEqual(
    patch,
    [{ op: 'add', path: '/metadata/annotations', value: marked }],
    'status repeats the reason',
  );
  assert.deepEqual(warnings, [
    'fleet-reload leaves this pod as it is: container nginx mounts by subPath',
  ]);
  assert.deepEqual(results, ['refused']);
  assert.equal(logged[0]?.level, 'warn');
});

test('a pod that no policy selects gets no warning', async () => {
  const { answer, results } = aWebhook({
    kind: 'none',
    message: 'no ReloadPolicy selects the pod',
  });
  assert.deepEqual(answerIn((await answer(aReview())).body).warnings, undefined);
  assert.deepEqual(results, ['none']);
});

test('policies are looked up only in the namespace of the pod', async () => {
  const { answer, asked } = aWebhook({ kind: 'none', message: 'nobody' });
  await answer(aReview({ namespace: 'garden' }));
  assert.deepEqual(asked, ['garden']);
});

test('a malformed review gets status 400', async () => {
  const { answer, results } = aWebhook({ kind: 'none', message: 'nobody' });
  assert.deepEqual(await answer('{'), { status: 400, body: 'no review of a new pod: the body' });
  assert.deepEqual(results, ['malformed']);
});

test('an internal error is logged and returns 500 so that failurePolicy applies, and the webhook keeps serving', async () => {
  const { answer, results, logged } = aWebhook(() => {
    throw new TypeError('cannot read');
  });
  for (const _time of ['once', 'again'])
    assert.deepEqual(await answer(aReview()), { status: 500, body: 'injection failed' });
  assert.deepEqual(results, ['failed', 'failed']);
  assert.equal(logged[0]?.level, 'error');
});

test('control characters in pod and container names are escaped', async () => {
  const { answer, logged } = aWebhook({
    kind: 'refused',
    policy: 'web',
    message: 'container a\u001b[2Jb\nc is odd',
  });
  const { warnings } = answerIn(
    (await answer(aReview({ object: { ...aPod, metadata: { name: 'p\u001b[31m' } } }))).body,
  );
  assert.deepEqual(warnings, [
    'fleet-reload leaves this pod as it is: container a\\u{1b}[2Jb\\u{a}c is odd',
  ]);
  assert.partialDeepStrictEqual(logged, [
    { pod: 'p\\u{1b}[31m', message: 'container a\\u{1b}[2Jb\\u{a}c is odd' },
  ]);
});

test('a pod that cannot be pinned is admitted and annotated with the reason', async () => {
  const message = 'container app takes its variable A from the key c of ConfigMap web';
  const { answer, results } = aWebhook(
    { kind: 'none', message: 'nobody' },
    { kind: 'refused', message },
  );
  const metadata = {
    labels: { app: 'web', 'controller-revision-hash': 'web-1' },
    ownerReferences: [
      { apiVersion: 'apps/v1', kind: 'StatefulSet', name: 'web', controller: true },
    ],
  };
  const { patch, warnings } = answerIn(
    (await answer(aReview({ object: { ...aPod, metadata } }))).body,
  );
  assert.deepEqual(patch, [
    { op: 'add', path: '/metadata/annotations', value: { 'fleetreload.dev/unpinnable': message } },
  ]);
  assert.deepEqual(
    [warnings, results],
    [[`fleet-reload leaves this pod as it is: ${message}`], ['refused']],
  );
});

test('a pod that no controller would recreate is never pinned', async () => {
  const { answer, results } = aWebhook(
    { kind: 'none', message: 'nobody' },
    { kind: 'refused', message: 'it would have been pinned' },
  );
  const metadata = {
    labels: { app: 'web' },
    ownerReferences: [
      { apiVersion: 'agones.dev/v1', kind: 'GameServer', name: 'match-1', controller: true },
    ],
  };
  assert.deepEqual(
    answerIn((await answer(aReview({ object: { ...aPod, metadata } }))).body).patch,
    null,
  );
  assert.deepEqual(results, ['none']);
});

test('a pod that meets the generated policy of a deleted workload is pinned by its successor', async () => {
  const policy = aPolicy({ sources: [], handle: { restart: {} } });
  const labels = { 'fleetreload.dev/generated': policy.metadata.name };
  const generations = ['old', 'new'].map((uid) => ({
    ...policy,
    metadata: { ...policy.metadata, labels, uid },
  }));
  const results: string[] = [];
  const answer = createWebhook({
    inject: () => [],
    pin: async (request) =>
      request.policy.metadata.uid === 'new'
        ? { kind: 'pinned', pod: injected }
        : { kind: 'none', message: 'it is gone' },
    policiesFor: async () => generations.splice(0, 1),
    onAnswer: (result) => void results.push(result),
    log: { debug() {}, info() {}, warn() {}, error() {} },
    now: () => 0,
  });
  const metadata = {
    labels: { app: 'web', 'controller-revision-hash': 'web-1' },
    ownerReferences: [
      { apiVersion: 'apps/v1', kind: 'StatefulSet', name: 'web', controller: true },
    ],
  };
  await answer(aReview({ object: { ...aPod, metadata } }));
  assert.deepEqual(results, ['pinned']);
});

/** With `pinning`, the policy has a restart handle, and pinning a pod gives that result. */
function aWebhook(injection: Injection | (() => never), pinning?: Pinning) {
  const results: string[] = [];
  const asked: string[] = [];
  const logged: { readonly level: string }[] = [];
  const log = (level: string) => (fields: object) => void logged.push({ level, ...fields });
  const answer = createWebhook({
    inject: (_pod: PodManifest) => [typeof injection === 'function' ? injection() : injection],
    pin: async () => pinning ?? { kind: 'none', message: 'no pod restarts here' },
    policiesFor: async (namespace) => {
      asked.push(namespace);
      const handle = pinning ? { restart: {} } : { signal: { process: 'nginx' } };
      return [aPolicy({ sources: [{ configMap: { name: 'web-config' } }], handle })];
    },
    onAnswer: (result) => void results.push(result),
    log: { debug: log('debug'), info: log('info'), warn: log('warn'), error: log('error') },
    now: () => 0,
  });
  return { answer, results, asked, logged };
}

const CHOSEN = { chosen: { handle: { fileWatch: {} } } };
for (const [template, leader, expected, why, memory = {}] of [
  ['web-new', 'away', 1, 'the operator has chosen the handle, so it can start live', CHOSEN],
  ['web-new', 'away', 0, 'its template is new, and no leader answers'],
  ['web-new', new Set<string>(), 1, 'a leader answers'],
  ['web-old', 'away', 1, 'the leader knew its template'],
] as const)
  test(`${expected} written policies give a pod their sidecar if ${why}`, async () => {
    const written = aPolicy({
      sources: [{ configMap: { name: 'web' } }],
      handle: { fileWatch: {} },
    });
    const policy = { ...written, status: { memory: { templates: ['web-old'], ...memory } } };
    const counts: number[] = [];
    const answer = createWebhook({
      inject: (_, policies) => (counts.push(policies.length), [{ kind: 'none', message: '' }]),
      policiesFor: async () => [policy],
      pin: () => assert.fail('the policy pins no pod'),
      askFailing: async () => leader,
      onAnswer: () => {},
      log: { info() {}, warn() {}, error: assert.fail } as never,
      now: () => 0,
    });
    const ownerReferences = [{ kind: 'ReplicaSet', name: template, controller: true }];
    const metadata = { labels: { app: 'web' }, ownerReferences };
    await answer(aReview({ object: { ...aPod, metadata } }));
    assert.deepEqual(counts, [expected]);
  });

for (const [status, expected, when] of [
  [null, 'db', 'its policy has not been restored yet'],
  [{}, 'db', 'its policy has lost its status'],
  [{ stableRevision: 'r1' }, undefined, 'its policy maintains the copy'],
] as const)
  test(`a restored sidecar starts on ${expected ?? 'db-stable'} if ${when}`, async () => {
    const written = aPolicy({ sources: [{ secret: { name: 'db' } }], handle: { fileWatch: {} } });
    const volumeMounts = [{ name: 'bootstrap', mountPath: '/fleet/bootstrap/secrets/db' }];
    const spec = {
      ...aPod.spec,
      initContainers: [{ name: 'fleet-reload', volumeMounts }],
      volumes: [{ name: 'bootstrap', secret: { secretName: 'db-stable' } }],
    };
    const pod = { ...aPod, spec };
    const answer = createWebhook({
      inject: () => (status ? [{ kind: 'injected', policy: written.metadata.name, pod }] : []),
      policiesFor: async () => (status ? [{ ...written, status }] : []),
      pin: () => assert.fail('the policy pins no pod'),
      onAnswer: () => {},
      log: { info() {}, warn() {}, error: assert.fail } as never,
      now: () => 0,
    });
    const { patch } = answerIn((await answer(aReview({ object: pod }))).body);
    const path = '/spec/volumes/0/secret/secretName';
    assert.deepEqual(patch, expected ? [{ op: 'replace', path, value: expected }] : null);
  });

for (const [tries, expected, when] of [
  [2, 'injected', 'the watch shows that handle in time'],
  [Infinity, 'none', 'the watch stays behind'],
] as const)
  test(`a first pod whose policy has just got a handle is not pinned if ${when}`, async () => {
    const sources = [{ configMap: { name: 'web-config' } }];
    let asked = 0;
    const results: string[] = [];
    const grant = { slot: 'a', revision: 'r1', sources: [], needsSidecar: true } as const;
    const answer = createWebhook({
      policiesFor: async () => [
        aPolicy({ sources, handle: ++asked < tries ? { restart: {} } : { fileWatch: {} } }),
      ],
      inject: (_, [policy]) =>
        policy?.spec.handle.fileWatch ? [{ kind: 'injected', policy: 'web', pod: injected }] : [],
      pin: createPinning({ askSlot: async () => grant, newSlot: () => 'b' }),
      onAnswer: (result) => void results.push(result),
      log: { info() {}, warn() {}, error: assert.fail } as never,
      now: () => asked * 1000,
    });
    const ownerReferences = [
      { kind: 'StatefulSet', apiVersion: 'apps/v1', name: 'web', controller: true },
    ];
    const metadata = {
      labels: { app: 'web', 'controller-revision-hash': 'web-1' },
      ownerReferences,
    };
    await answer(aReview({ object: { ...aPod, metadata } }));
    assert.deepEqual([results, asked], [[expected], Math.min(tries, 3)]);
  });
