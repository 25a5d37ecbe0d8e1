/** A backup tool creates a pinned pod again, without its controller. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import jsonPatch from 'fast-json-patch';
import type { ReloadPolicy } from '../../crds/reload-policy.ts';
import { pinPod } from '../../lib/inject/pin.ts';
import { answerIn, aReview } from '../../lib/inject/testing/a-review.ts';
import { aPolicy } from '../../lib/inject/testing/shapes.ts';
import { withRevoked, withUnedited } from '../../lib/model/testing/records.ts';
import type { PodManifest } from '../../lib/workloads/pod-spec.ts';
import { createWebhook } from './webhook.ts';

const [OLD, NEW] = ['1'.repeat(16), '2'.repeat(16)];
const WEB = { kind: 'ConfigMap', name: 'web', digest: OLD } as const;

function aPinnedPod(object = 'db', name = object): PodManifest {
  const spec = {
    containers: [{ name: 'app', envFrom: [{ secretRef: { name: object } }] }],
    volumes: [{ name: 'web', configMap: { name: 'web' } }],
  };
  const sources = [{ kind: 'Secret', name, digest: OLD } as const, WEB];
  const names = name === object ? {} : { [`Secret/${name}`]: [`Secret/${object}`] };
  const pod = { metadata: { name: 'web-1', labels: { app: 'web' } }, spec };
  return pinPod(pod, { revision: 'r1', slot: 's', sources, names }) ?? assert.fail();
}

function aStablePolicy(digest: string, memory = {}): ReloadPolicy {
  const revisions = [{ name: 'r', sources: [{ kind: 'Secret', name: 'db', digest } as const] }];
  const policy = aPolicy({ sources: [{ secret: { name: 'db' } }], handle: { restart: {} } });
  return { ...policy, status: { stableRevision: 'r', revisions, memory } };
}

async function admit(pod: PodManifest, policies: readonly ReloadPolicy[] = [], isRepeat = false) {
  const answer = createWebhook({
    inject: () => [],
    policiesFor: async () => policies,
    pin: () => assert.fail('a pod without a controller gets no pin'),
    onAnswer: () => {},
    log: { info() {}, warn() {}, error: assert.fail } as never,
    now: () => 0,
  });
  const { patch } = answerIn((await answer(aReview({ object: pod }), false, isRepeat)).body);
  return jsonPatch.applyPatch(structuredClone(pod), (patch ?? []) as never).newDocument;
}

const secretOf = ({ spec }: PodManifest) => spec.containers[0]?.envFrom?.[0]?.secretRef?.name;

test("a restored pod reads the user's Secret, keeps its other pins, and is marked", async () => {
  const pod = await admit(aPinnedPod());
  assert.equal(secretOf(pod), 'db');
  assert.equal(pod.spec.volumes?.[0]?.configMap?.name, `web-${OLD}`);
  assert.equal(pod.metadata?.annotations?.['fleetreload.dev/live-secret'], 'unwatched');
});

for (const [policy, expected, when] of [
  [aStablePolicy(NEW), 'db', 'a newer value is stable'],
  [aStablePolicy(OLD, withRevoked({ name: 'db', digest: OLD })), 'db', 'its value is revoked'],
  [aStablePolicy(OLD, withUnedited('db', OLD)), 'db', 'a rotation may have gone unnoticed'],
  [aStablePolicy(OLD), `db-${OLD}`, 'the Secret has a refused edit'],
] as const)
  test(`a restored pod reads ${expected} if ${when}`, async () => {
    assert.equal(secretOf(await admit(aPinnedPod(), [policy])), expected);
  });

test('a Secret whose name was cut for its copy gets its whole name back', async () => {
  const name = 'd'.repeat(253);
  assert.equal(secretOf(await admit(aPinnedPod(name))), name);
});

test("a Secret gets kustomize's hash back, because no backup has our copy", async () => {
  assert.equal(secretOf(await admit(aPinnedPod('db-7c8d9bk4t2', 'db'))), 'db-7c8d9bk4t2');
});

test('a repeated review keeps the pin that the first one has given', async () => {
  assert.equal(secretOf(await admit(aPinnedPod(), [], true)), `db-${OLD}`);
});

for (const [isRepeat, expected, what] of [
  [false, 'refused', 'a restored sidecar starts on the stable files, and not on the live ones'],
  [true, 'usable', 'a repeated review leaves the start of a sidecar as the first one has set it'],
] as const)
  test(what, async () => {
    const env = [{ name: 'FLEETRELOAD_LIVE', value: 'usable' }];
    const spec = { initContainers: [{ name: 'fleet-reload', env }], containers: [{ name: 'app' }] };
    const pod = await admit({ metadata: { name: 'web-1' }, spec }, [], isRepeat);
    assert.equal(pod.spec.initContainers?.[0]?.env?.[0]?.value, expected);
  });
