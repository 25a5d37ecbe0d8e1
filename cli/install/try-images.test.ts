import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import type { V1PodSpec } from '@kubernetes/client-node';
import { install } from './install.ts';
import type { Machine } from './machine.ts';
import { SetupError } from './setup-error.ts';
import { aMachine, aTrialPod, aWebhook } from './testing/a-machine.ts';

const OPTIONS = { namespace: 'ours', build: false, timeout: '5m' };
const DONE = { terminated: { exitCode: 0 } };
const CREATING = { waiting: { reason: 'ContainerCreating' } };
const failedPull = (message: string) => ({ waiting: { reason: 'ErrImagePull', message } });
const NO_LOGIN = failedPull('pulling from host example.com failed: 401 Unauthorized');

/**
 * `stateAt` gives the state of the sidecar's trial pod at each look, or throws as kubectl does. The
 * operator's image starts. `pods` gets each trial pod, and `asked` each command that only reads.
 */
function aCluster(
  t: TestContext,
  stateAt: (look: number) => object,
  options?: Parameters<typeof aMachine>[1],
) {
  const fake = aMachine(t, options);
  const asked: string[] = [];
  const pods: V1PodSpec[] = [];
  let looks = 0;
  const read: Machine['read'] = (...words) => {
    const line = words.join(' ');
    asked.push(line);
    if (line.includes('trial-pod.json'))
      pods.push(JSON.parse(readFileSync(join(fake.machine.folder, 'trial-pod.json'), 'utf8')).spec);
    const isSidecar = pods.at(-1)?.containers[0]?.name === 'sidecar';
    return line.includes('get pod/try') && isSidecar
      ? aTrialPod(stateAt(++looks))
      : fake.machine.read(...words);
  };
  const count = (command: string) => asked.filter((it) => it.includes(command)).length;
  return { ...fake, machine: { ...fake.machine, read }, pods, count };
}

test('each image is tried with its own pull Secrets, and the pods are deleted', async (t) => {
  const args = ['--sidecar-image=private/sidecar:1', '--sidecar-pull-secrets=theirs'];
  const outputs = { '--show-only': aWebhook(args, { imagePullSecrets: [{ name: 'ours' }] }) };
  const { machine, messages, pods, count } = aCluster(t, () => DONE, { outputs });
  await install(machine, OPTIONS);
  assert.deepEqual(
    pods.map(({ containers, imagePullSecrets }) => [containers[0]?.image, imagePullSecrets]),
    [
      ['example.com/operator:1', [{ name: 'ours' }]],
      ['private/sidecar:1', [{ name: 'theirs' }]],
    ],
  );
  assert.match(messages.at(-1) ?? '', /is ready/);
  assert.doesNotMatch(messages.join('\n'), /could not check/);
  assert.equal(count('delete pod/try'), 2);
});

test('pushed images are pulled again, in a namespace that is created for them', async (t) => {
  const options = { env: { REGISTRY: 'example.com' }, outputs: { 'get namespace ': '' } };
  const { machine, pods, count } = aCluster(t, () => DONE, options);
  await install(machine, { ...OPTIONS, build: true });
  assert.deepEqual(
    pods.map(({ containers }) => containers[0]?.imagePullPolicy),
    ['Always', 'Always'],
  );
  assert.equal(count('create namespace ours'), 1);
});

const WITH_SECRET = { '--show-only': aWebhook(['--sidecar-pull-secrets=login']) };
const ON_MINIKUBE = { 'current-context': 'work', 'minikube\\.k8s': 'work' };
const NO_LIBRARY = { terminated: { exitCode: 127, message: 'no libstdc++.so.6\n' } };

for (const [fault, state, outputs, message] of [
  ['a 401', NO_LOGIN, {}, /401 Unauthorized.*-n ours --docker-server=example.com .*--pull-secret/s],
  ['a 401 with a Secret', NO_LOGIN, WITH_SECRET, /the Secret login is in ours/],
  ['a failed load', failedPull('connection refused'), ON_MINIKUBE, /minikube has not loaded it/],
  ['a base without a library', NO_LIBRARY, {}, /does not start: no libstdc\+\+.so.6\n.*glibc/],
  ['a bad name', { waiting: { reason: 'InvalidImageName' } }, {}, /right --sidecar-image/],
] as const)
  test(`${fault} ends the install at the first look, and Helm changes nothing`, async (t) => {
    const { machine, commands, count } = aCluster(t, () => state, { outputs });
    await assert.rejects(install(machine, { ...OPTIONS, build: outputs === ON_MINIKUBE }), message);
    assert.deepEqual([count('get pod/try'), count('delete pod/try')], [2, 2]);
    assert.doesNotMatch(commands.join(), /helm/);
  });

test("the operator's image is tried, too", async (t) => {
  const { machine } = aMachine(t, { outputs: { 'get pod/try': aTrialPod(NO_LOGIN) } });
  await assert.rejects(install(machine, OPTIONS), /operator's image cannot be pulled: .*401/);
});

test('a pod that is refused, or never starts, is no verdict on the image', async (t) => {
  for (const options of [{ failing: /trial-pod.json/ }, {}]) {
    const { machine, messages } = aCluster(t, () => CREATING, options);
    await install(machine, OPTIONS);
    assert.match(messages.join('\n'), /could not check the sidecar's image/);
  }
});

test('images that no node could try before Helm are tried after it', async (t) => {
  const { machine, commands } = aCluster(t, () => (commands.length === 0 ? CREATING : NO_LOGIN));
  await assert.rejects(install(machine, OPTIONS), /401/);
});

test('one failed pull does not fail the install', async (t) => {
  const { machine, messages } = aCluster(t, (look) => (look > 12 ? DONE : failedPull('a401: EOF')));
  await install(machine, OPTIONS);
  assert.match(messages.at(-1) ?? '', /is ready/);
});

test('a pull that keeps failing, fails late, or fails before kubectl, fails the install', async (t) => {
  const timeout = failedPull('i/o timeout');
  const broken = (look: number) => {
    if (look > 3) throw new SetupError('connection refused');
    return timeout;
  };
  for (const stateAt of [
    () => timeout,
    (look: number) => (look > 110 ? timeout : CREATING),
    broken,
  ])
    await assert.rejects(install(aCluster(t, stateAt).machine, OPTIONS), /pulled: i\/o timeout/);
});

test('neither a failed delete nor Ctrl-C makes the install succeed', async (t) => {
  const { machine } = aCluster(t, () => failedPull('not found'), { failing: /delete/ });
  await assert.rejects(install(machine, OPTIONS), /cannot be pulled/);
  // Ctrl-C makes the running kubectl fail, and the next pause notices it.
  const pause = () => Promise.reject(new SetupError('Interrupted.'));
  const interrupted = aMachine(t, { failing: /get pod\/try/ }).machine;
  await assert.rejects(install({ ...interrupted, pause }, OPTIONS), /Interrupted/);
});
