import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ReloadPolicy } from '../../crds/reload-policy.ts';
import { turnedClock } from '../../lib/process/testing/turned-clock.ts';
import { createPolicyFinder, createBoundedWait } from './find-policies.ts';
import type { PodManifest } from '../../lib/kube/pod-spec.ts';
import { aPolicy } from '../../lib/inject/testing/shapes.ts';

const policy = aPolicy({
  sources: [{ configMap: { name: 'web-config' } }],
  handle: { http: { port: 8080, path: '/-/reload' } },
});
const its: PodManifest = {
  metadata: { generateName: 'web-7d9c5b-', labels: { app: 'web', 'pod-template-hash': '7d9c5b' } },
  spec: {
    containers: [{ name: 'nginx' }],
    volumes: [{ name: 'config', configMap: { name: 'web-config' } }],
  },
};
/** It waits for no policy. */
const itsJob: PodManifest = { ...its, spec: { ...its.spec, restartPolicy: 'Never' } };

/** `lists`: how each list of the API server goes, in turn. */
function made(
  known: readonly ReloadPolicy[],
  ...lists: readonly (() => Promise<readonly ReloadPolicy[]>)[]
) {
  let listed = 0;
  const list = () => (lists[listed++] ?? assert.fail('one list too many'))();
  const policiesFor = createPolicyFinder({ known: () => known, list, clock: turnedClock() });
  return { policiesFor, listed: () => listed };
}

test('a policy that is known costs no request', async () => {
  assert.deepEqual(await made([policy]).policiesFor('shop', its), [policy]);
});

test('a policy that was made a moment ago, and has not come to this replica, has its pods all the same', async () => {
  assert.deepEqual(await made([], async () => [policy]).policiesFor('shop', its), [policy]);
});

test('where the API server cannot be asked there is no answer, so that failurePolicy decides; the next pod is asked about anew', async () => {
  const { policiesFor } = made(
    [],
    () => Promise.reject(new Error('refused')),
    async () => [policy],
  );
  await assert.rejects(policiesFor('shop', its), /refused/);
  assert.deepEqual(await policiesFor('shop', its), [policy]);
});

test('of many pods at once the first costs a list, and all others together another one, which begins after they came', async () => {
  const first = Promise.withResolvers<readonly ReloadPolicy[]>();
  const { policiesFor, listed } = made(
    [],
    () => first.promise,
    async () => [policy],
    async () => [],
  );
  const before = policiesFor('shop', itsJob);
  await new Promise(setImmediate);
  const others = [policiesFor('shop', its), policiesFor('shop', its), policiesFor('shop', its)];
  assert.equal(listed(), 1);
  first.resolve([]);
  assert.deepEqual(await before, []);
  for (const other of others) assert.deepEqual(await other, [policy]);
  assert.equal(listed(), 2);
  assert.deepEqual(await policiesFor('shop', itsJob), []);
});

test('who asks for namespaces that nobody has costs ten lists a second; then the watch is given a moment, and what it brought is taken', async () => {
  const clock = turnedClock();
  const known: ReloadPolicy[] = [];
  let listed = 0;
  const list = async () => {
    listed++;
    return [];
  };
  const policiesFor = createPolicyFinder({ known: () => known, list, clock });
  const asked = Array.from({ length: 1000 }, (_, i) => policiesFor(`made-up-${i}`, itsJob));
  const late = policiesFor('shop', its);
  await Promise.all(asked.slice(0, 50));
  assert.equal(listed, 50);
  known.push(policy);
  clock.turn(300);
  assert.deepEqual(await late, [policy]);
  await Promise.all(asked);
  assert.equal(listed, 50);
});

/** Lets what waits look, each 50 ms. */
async function pass(clock: ReturnType<typeof turnedClock>, ms: number): Promise<void> {
  for (let past = 0; past < ms; past += 50) {
    await new Promise(setImmediate);
    clock.turn(50);
  }
  await new Promise(setImmediate);
}

test('a pod of a chart waits for the policy that Helm makes last, and for others that come with it', async () => {
  const clock = turnedClock();
  const known: ReloadPolicy[] = [];
  let answer: readonly ReloadPolicy[] | null = null;
  const policiesFor = createPolicyFinder({ known: () => known, list: async () => [], clock });
  void policiesFor('shop', its).then((policies) => (answer = policies));
  await pass(clock, 1000);
  const now = new Date(clock.now()).toISOString();
  const made = ['web', 'too'].map((name) => ({
    ...policy,
    metadata: { ...policy.metadata, name, uid: name, creationTimestamp: now },
  }));
  known.push(...made.slice(0, 1));
  await pass(clock, 200);
  known.push(...made.slice(1));
  await pass(clock, 1000);
  assert.deepEqual(answer, made);
});

test('a pod waits until the operator has looked once at its new policy: then it is known whether the sources fit, and how much room they take', async () => {
  const clock = turnedClock();
  const seen = (observedGeneration: number) => ({
    ...policy,
    status: { observedGeneration, memory: { files: 5_000 } },
  });
  let known = [seen(0)];
  const policiesFor = createPolicyFinder({ known: () => known, list: async () => [], clock });
  let answer: readonly ReloadPolicy[] | null = null;
  void policiesFor('shop', its).then((policies) => (answer = policies));
  await pass(clock, 1000);
  assert.equal(answer, null);
  known = [seen(1)];
  await pass(clock, 50);
  assert.deepEqual(answer, known);
});

test('where no policy comes, the first pod of a Deployment is let in after about two seconds, and those after it at once, also of another template', async () => {
  const clock = turnedClock();
  const policiesFor = createPolicyFinder({ known: () => [], list: async () => [], clock });
  let answer: readonly ReloadPolicy[] | null = null;
  void policiesFor('shop', its).then((policies) => (answer = policies));
  await pass(clock, 2100);
  assert.equal(answer, null);
  await pass(clock, 100);
  assert.deepEqual(answer, []);
  const next = {
    ...its,
    metadata: { generateName: 'web-58fd7-', labels: { app: 'web', 'pod-template-hash': '58fd7' } },
  };
  assert.deepEqual(await policiesFor('shop', next), []);
});

test('a pod without config waits for no policy', async () => {
  const pod = { ...its, spec: { containers: [{ name: 'nginx' }] } };
  assert.deepEqual(await made([], async () => []).policiesFor('shop', pod), []);
});

test('the pods of one namespace leave room for the pods of others to wait', async () => {
  const clock = turnedClock();
  const wait = createBoundedWait(clock);
  const over: string[] = [];
  for (const [i, namespace] of [...Array<string>(100).fill('flood'), 'shop'].entries())
    void wait(namespace, `${i}`, clock.now() + 3_000, () => false).then(() => over.push(namespace));
  await pass(clock, 100);
  assert.deepEqual(over, Array(68).fill('flood'));
});
