/**
 * Tests how the webhook finds a new pod's policies, including those that were created a moment ago.
 * `known` is the cache of its watch, and `list` asks the API server.
 */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ReloadPolicy } from '../../crds/reload-policy.ts';
import { aPolicy } from '../../lib/inject/testing/shapes.ts';
import { turnedClock } from '../../lib/process/testing/turned-clock.ts';
import type { PodManifest } from '../../lib/workloads/pod-spec.ts';
import { createBoundedWait, createPolicyFinder } from './find-policies.ts';

const policy = aPolicy({
  sources: [{ configMap: { name: 'web-config' } }],
  handle: { http: { port: 8080, path: '/-/reload' } },
});
const webPod: PodManifest = {
  metadata: { generateName: 'web-7d9c5b-', labels: { app: 'web', 'pod-template-hash': '7d9c5b' } },
  spec: {
    containers: [{ name: 'nginx' }],
    volumes: [{ name: 'config', configMap: { name: 'web-config' } }],
  },
};
/** The pod of a Job, which never waits for a policy. */
const jobPod: PodManifest = { ...webPod, spec: { ...webPod.spec, restartPolicy: 'Never' } };

/** `lists`: the results of successive list calls to the API server. */
function aFinder(
  known: readonly ReloadPolicy[],
  ...lists: readonly (() => Promise<readonly ReloadPolicy[]>)[]
) {
  let listed = 0;
  const list = () => (lists[listed++] ?? assert.fail('one list too many'))();
  const policiesFor = createPolicyFinder({ known: () => known, list, clock: turnedClock() });
  return { policiesFor, listed: () => listed };
}

test('a cached policy needs no API request', async () => {
  assert.deepEqual(await aFinder([policy]).policiesFor('shop', webPod), [policy]);
});

test('a new policy that is not cached yet is found by a list', async () => {
  assert.deepEqual(await aFinder([], async () => [policy]).policiesFor('shop', webPod), [policy]);
});

test('a failed list throws so that failurePolicy applies, and the next pod lists again', async () => {
  const { policiesFor } = aFinder(
    [],
    () => Promise.reject(new Error('refused')),
    async () => [policy],
  );
  await assert.rejects(policiesFor('shop', webPod), /refused/);
  assert.deepEqual(await policiesFor('shop', webPod), [policy]);
});

test('pods that arrive during a list share one new list', async () => {
  const first = Promise.withResolvers<readonly ReloadPolicy[]>();
  const { policiesFor, listed } = aFinder(
    [],
    () => first.promise,
    async () => [policy],
    async () => [],
  );
  const before = policiesFor('shop', jobPod);
  await new Promise(setImmediate);
  const others = [
    policiesFor('shop', webPod),
    policiesFor('shop', webPod),
    policiesFor('shop', webPod),
  ];
  assert.equal(listed(), 1);
  first.resolve([]);
  assert.deepEqual(await before, []);
  for (const other of others) assert.deepEqual(await other, [policy]);
  assert.equal(listed(), 2);
  assert.deepEqual(await policiesFor('shop', jobPod), []);
});

test('lists for made-up namespaces are rate limited, and throttled pods wait briefly for the watch instead', async () => {
  const clock = turnedClock();
  const known: ReloadPolicy[] = [];
  let listed = 0;
  const list = async () => {
    listed++;
    return [];
  };
  const policiesFor = createPolicyFinder({ known: () => known, list, clock });
  const asked = Array.from({ length: 1000 }, (_, i) => policiesFor(`made-up-${i}`, jobPod));
  const late = policiesFor('shop', webPod);
  // The rate limit allows a burst of 50 lists.
  await Promise.all(asked.slice(0, 50));
  assert.equal(listed, 50);
  known.push(policy);
  clock.turn(300);
  assert.deepEqual(await late, [policy]);
  await Promise.all(asked);
  assert.equal(listed, 50);
});

/** Advances the clock in steps of 50 ms, so that waiting requests can poll. */
async function advance(clock: ReturnType<typeof turnedClock>, ms: number): Promise<void> {
  for (let past = 0; past < ms; past += 50) {
    await new Promise(setImmediate);
    clock.turn(50);
  }
  await new Promise(setImmediate);
}

test('a pod from a chart waits for the policies that Helm creates after it', async () => {
  const clock = turnedClock();
  const known: ReloadPolicy[] = [];
  let answer: readonly ReloadPolicy[] | null = null;
  const policiesFor = createPolicyFinder({ known: () => known, list: async () => [], clock });
  void policiesFor('shop', webPod).then((policies) => (answer = policies));
  await advance(clock, 1000);
  const now = new Date(clock.now()).toISOString();
  const chartPolicies = ['web', 'too'].map((name) => ({
    ...policy,
    metadata: { ...policy.metadata, name, uid: name, creationTimestamp: now },
  }));
  known.push(...chartPolicies.slice(0, 1));
  await advance(clock, 200);
  known.push(...chartPolicies.slice(1));
  await advance(clock, 1000);
  assert.deepEqual(answer, chartPolicies);
});

test('only the first pods of a new policy wait for further policies', async () => {
  const clock = turnedClock();
  const creationTimestamp = new Date(clock.now()).toISOString();
  const known = [{ ...policy, metadata: { ...policy.metadata, creationTimestamp } }];
  const policiesFor = createPolicyFinder({ known: () => known, list: async () => [], clock });
  const answered: string[] = [];
  const review = (name: string) => void policiesFor('shop', webPod).then(() => answered.push(name));
  review('first');
  await advance(clock, 200);
  review('second');
  await advance(clock, 50);
  assert.deepEqual(answered, []);
  await advance(clock, 50);
  review('third');
  await advance(clock, 0);
  assert.deepEqual(answered, ['first', 'second', 'third']);
});

test('a pod waits until the operator has reconciled its new policy once', async () => {
  const clock = turnedClock();
  const policyAt = (observedGeneration: number) => ({
    ...policy,
    status: { observedGeneration, memory: { files: 5_000 } },
  });
  let known = [policyAt(0)];
  const policiesFor = createPolicyFinder({ known: () => known, list: async () => [], clock });
  let answer: readonly ReloadPolicy[] | null = null;
  void policiesFor('shop', webPod).then((policies) => (answer = policies));
  await advance(clock, 1000);
  assert.equal(answer, null);
  known = [policyAt(1)];
  await advance(clock, 50);
  assert.deepEqual(answer, known);
});

test('without a policy, only the first pod of a Deployment waits, for about two seconds', async () => {
  const clock = turnedClock();
  const policiesFor = createPolicyFinder({ known: () => [], list: async () => [], clock });
  let answer: readonly ReloadPolicy[] | null = null;
  void policiesFor('shop', webPod).then((policies) => (answer = policies));
  await advance(clock, 2100);
  assert.equal(answer, null);
  await advance(clock, 100);
  assert.deepEqual(answer, []);
  const next = {
    ...webPod,
    metadata: { generateName: 'web-58fd7-', labels: { app: 'web', 'pod-template-hash': '58fd7' } },
  };
  assert.deepEqual(await policiesFor('shop', next), []);
});

test('a pod without config waits for no policy', async () => {
  const pod = { ...webPod, spec: { containers: [{ name: 'nginx' }] } };
  assert.deepEqual(await aFinder([], async () => []).policiesFor('shop', pod), []);
});

test('only 32 pods of a namespace wait at once, which leaves capacity for other namespaces', async () => {
  const clock = turnedClock();
  const wait = createBoundedWait(clock);
  const finished: string[] = [];
  for (const [i, namespace] of [...Array<string>(100).fill('flood'), 'shop'].entries())
    void wait(namespace, `${i}`, clock.now() + 3_000, () => false).then(() =>
      finished.push(namespace),
    );
  await advance(clock, 100);
  // 32 of the 100 pods are still waiting.
  assert.deepEqual(finished, Array(68).fill('flood'));
});

for (const [label, names] of [
  ['pod-template-hash', ['web-7d9c5b-x2k4f', 'web-7d9c5b-q8z7m']],
  ['controller-revision-hash', ['web-0', 'web-1']],
] as const)
  test(`of the restored pods ${names.join(' and ')}, only the first waits for a policy`, async () => {
    const clock = turnedClock();
    const policiesFor = createPolicyFinder({ known: () => [], list: async () => [], clock });
    const waits = async (pod: PodManifest) => {
      let isAnswered = false;
      void policiesFor('shop', pod).then(() => (isAnswered = true));
      await advance(clock, 100);
      const hasWaited = !isAnswered;
      await advance(clock, 3000);
      return hasWaited;
    };
    const restored = (name: string) => ({
      ...webPod,
      metadata: { name, labels: { [label]: '7d9c5b' } },
    });
    assert.equal(await waits(restored(names[0])), true);
    assert.equal(await waits(restored(names[1])), false);
    assert.equal(await waits(webPod), true, "the restored workload's first pod");
  });
