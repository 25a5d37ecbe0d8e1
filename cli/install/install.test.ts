/**
 * `aMachine` fakes the shell, with the context kind-dev. Commands that match `failing` fail, and
 * `outputs` maps a part of a command to its output. `answer` is the user's reply to the
 * confirmation prompt. `commands` records the commands that change something.
 */

import assert from 'node:assert/strict';
import { readFileSync, rmSync } from 'node:fs';
import { test } from 'node:test';
import { install as installWith } from './install.ts';
import type { Machine } from './machine.ts';
import { SetupError } from './setup-error.ts';
import { aMachine } from './testing/a-machine.ts';

const install = (machine: Machine) =>
  installWith(machine, { namespace: 'fleet-reload-system', build: true, timeout: '5m' });

for (const [context, minikube, load] of [
  ['kind-my-dev', '', 'kind load image-archive --name my-dev'],
  ['k3d-dev', '', 'k3d image import --mode=direct --cluster dev'],
  ['work', 'work work', 'minikube image load --profile work'],
] as const)
  test(`on the context ${context}, the images arrive by ${load}`, async (t) => {
    const outputs = { 'current-context': context, minikube, architecture: 'arm64' };
    const { machine, commands, messages } = aMachine(t, { outputs });
    await install(machine);
    assert.ok(messages[0]?.startsWith(`Context: ${context} `));
    assert.deepEqual(
      commands.filter((command) => !/^(crane pull|npm|helm)/.test(command)),
      [`${load} operator.tar`, `${load} sidecar.tar`],
    );
    assert.deepEqual(commands.join(' ').match(/linux\/\w+/g), ['linux/arm64']);
  });

for (const nodes of ['', 'amd64', 'amd64 arm64'])
  test(`a registry gets both architectures under one name, with the nodes "${nodes}"`, async (t) => {
    const { machine, commands, messages } = aMachine(t, {
      env: { REGISTRY: 'example.com/team/' },
      outputs: { architecture: nodes },
    });
    await install(machine);
    assert.match(messages[0] ?? '', /built here for amd64 and arm64, and pushed to example.com/);
    const read = (path: string) => readFileSync(`${machine.folder}/sidecar/${path}`, 'utf8');
    const digest = /sha256:(\w+)/.exec(read('index.json'))?.[1] ?? '';
    assert.deepEqual(read(`blobs/sha256/${digest}`).match(/a..64(?=","os)/g), ['amd64', 'arm64']);
    const [repository, tag] = ['example.com/team/fleet-reload-sidecar', digest.slice(0, 12)];
    assert.ok(commands.includes(`crane push sidecar ${repository}:${tag}`));
    assert.ok(
      commands.at(-1)?.includes(`sidecar.image.repository=${repository},sidecar.image.tag=${tag},`),
    );
  });

test('a base that lacks an architecture is refused, unless the user builds for one', async (t) => {
  const env = { REGISTRY: 'example.com', BASE_IMAGE: 'only-amd64' };
  const { machine, commands } = aMachine(t, { env });
  await assert.rejects(install(machine), /only-amd64 is for amd64, not arm64.*--arch/s);
  assert.doesNotMatch(commands.join(), /push/);
  await install(aMachine(t, { env: { ...env, ARCH: 'amd64' } }).machine);
});

test('a Node.js that does not match the lockfile reaches no cluster', async (t) => {
  const { machine, commands } = aMachine(t, { hasEvilNpm: true });
  await assert.rejects(install(machine), /does not match its hash/);
  assert.doesNotMatch(commands.join(), /kind|helm/);
});

test('a plugin without the parts of the images says so, and fetches nothing', async (t) => {
  const { machine, commands } = aMachine(t);
  rmSync(`${machine.root}/dist`, { recursive: true });
  await assert.rejects(install(machine), /cannot build images/);
  assert.deepEqual(commands, []);
});

test('the release adopts our CRDs if kubectl created them, and no other objects', async (t) => {
  const unmanaged = 'crd/others.example.com\ncrd/reloads.fleetreload.dev';
  const { machine, commands } = aMachine(t, {
    outputs: { 'get crds --selector=!app.kubernetes.io/managed-by': unmanaged },
  });
  await install(machine);
  assert.deepEqual(commands.slice(-3, -1), [
    'kubectl annotate crd/reloads.fleetreload.dev meta.helm.sh/release-name=fleet-reload meta.helm.sh/release-namespace=fleet-reload-system',
    'kubectl label crd/reloads.fleetreload.dev app.kubernetes.io/managed-by=Helm',
  ]);
  assert.match(commands.at(-1) ?? '', /^helm upgrade .*--server-side=true --force-conflicts/);
  assert.doesNotMatch(commands.at(-1) ?? '', /--take-ownership/);
});

test('the install stays on the context that the user agreed to', async (t) => {
  const { machine } = aMachine(t, { env: { KUBECONFIG: 'mine', HELM_KUBECONTEXT: 'production' } });
  await install(machine);
  const [first = '', second] = machine.env['KUBECONFIG']?.split(':') ?? [];
  assert.match(readFileSync(first, 'utf8'), /"current-context":"kind-dev"/);
  assert.deepEqual([second, machine.env['HELM_KUBECONTEXT']], ['mine', 'kind-dev']);
});

for (const [options, message, reason] of [
  [{ answer: '' }, /Nothing was changed/, 'the user only presses Enter'],
  [{ answer: null, env: { YES: '0' } }, /add --yes .*YES=1/, 'nobody can be asked'],
  [{ outputs: { 'current-context': 'prod' } }, /REGISTRY=/, 'the images cannot reach the nodes'],
  [{ outputs: { architecture: 's390x' } }, /not s390x/, 'the nodes could not run them'],
  [{ failing: /helm template/ }, /helm template .* failed/, 'Helm refuses a value'],
  [{ outputs: { 'current-context': 'k3d-a' }, failing: /^k3d/ }, /Put k3d on/, 'k3d is missing'],
] as const)
  test(`nothing is built or installed if ${reason}`, async (t) => {
    const { machine, commands } = aMachine(t, options);
    await assert.rejects(install(machine), message);
    assert.deepEqual(commands, []);
  });

for (const [failing, advice] of [
  [/crane push/, /crane auth login example.com .*\n.*INSECURE=1/],
  [/crane pull/, /crane copy gcr.io.*@sha256:/],
  [/npm pack/, /Check npm and its registry/],
  [/helm upgrade/, /helm status fleet-reload/],
] as const)
  test(`a failed ${failing.source} ends with the next step`, async (t) => {
    const { machine } = aMachine(t, { env: { REGISTRY: 'example.com/team' }, failing });
    await assert.rejects(install(machine), advice);
  });

test('Helm 3 installs the chart, without the flags that only Helm 4 has', async (t) => {
  const { machine, commands } = aMachine(t, { outputs: { 'helm version': 'v3.14.0+gc309b6f' } });
  await install(machine);
  assert.equal(machine.env['HELM'], undefined);
  assert.match(commands.at(-1) ?? '', /^helm upgrade (?!.*(--force-conflicts|--server-side))/);
});

test('an old Helm and a missing kind or crane come from our cache, and an old kubectl is used', async (t) => {
  const outputs = {
    'helm version': 'v3.9.4',
    'kubectl version': 'Client Version: v1.30.0',
  };
  const { machine } = aMachine(t, { outputs, failing: /^(kind|crane) version/ });
  await install(machine);
  const { HELM, KIND, CRANE, KUBECTL } = machine.env;
  assert.deepEqual(
    [HELM, KIND, CRANE, KUBECTL],
    ['/cache/helm', '/cache/kind', '/cache/crane', undefined],
  );
});

/** A machine on which the probe of the webhook gets these answers, and then the last one again. */
function withProbes(machine: Machine, ...answers: readonly (string | SetupError)[]): Machine {
  let probes = 0;
  const read: Machine['read'] = (...words) => {
    if (!words.includes('--dry-run=server')) return machine.read(...words);
    const answer = answers[Math.min(probes++, answers.length - 1)] ?? '';
    if (answer instanceof SetupError) throw answer;
    return answer;
  };
  return { ...machine, read };
}

test('a lost connection neither passes a silent webhook, nor fails a good one', async (t) => {
  const { machine, messages } = aMachine(t);
  const lost = new SetupError('Unable to connect to the server: EOF');
  await assert.rejects(install(withProbes(machine, lost, 'leader')), /not protected/);
  await assert.rejects(install(withProbes(machine, 'leader', lost)), /not protected.*EOF/s);
  await install(withProbes(machine, lost, 'answered'));
  assert.match(messages.at(-1) ?? '', /is ready/);
});

test('a rule that refuses the probe is no verdict on the webhook', async (t) => {
  const { machine, messages } = aMachine(t);
  await install(withProbes(machine, new SetupError('Error from server (Forbidden): no Leases')));
  assert.match(messages.at(-1) ?? '', /could not check its webhook/);
});
