import assert from 'node:assert/strict';
import { execFileSync, spawn } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { type TestContext, test } from 'node:test';
import { Command } from 'commander';
import { sayFailed } from '../install/machine.ts';
import { aMachine } from '../install/testing/a-machine.ts';
import { install, runInstall } from './install.ts';

/** Parses the command line as the plugin does, and runs it on a fake machine. */
async function run(t: TestContext, line: string, options?: Parameters<typeof aMachine>[1]) {
  const program = new Command().exitOverride().configureOutput({ writeErr: () => {} });
  install.add(program, { open: () => assert.fail(), end: () => assert.fail() });
  const [command = assert.fail()] = program.commands;
  command.action(() => {}).parse(line.split(' '), { from: 'user' });
  const fake = aMachine(t, options);
  return { ...fake, outcome: await runInstall(fake.machine, command.opts()) };
}

const DIGEST = `sha256:${'a'.repeat(64)}`;

test('existing images need no engine and no registry, on any cluster', async (t) => {
  const images = `--operator-image a.example:5000/op:1 --sidecar-image a.example/side@${DIGEST}`;
  const { commands } = await run(t, `${images} --context prod -f package.json --set a=b --set c=d`);
  assert.equal(commands.length, 1);
  assert.ok(
    commands[0]?.includes(
      [
        '--values=package.json --set=a=b --set=c=d',
        '--set-string=image.repository=a.example:5000/op,image.tag=1,image.digest=',
        `--set-string=sidecar.image.repository=a.example/side,sidecar.image.tag=,sidecar.image.digest=${DIGEST} `,
      ].join(' '),
    ),
    commands[0],
  );
});

test('--pull-secret names the Secret of both images', async (t) => {
  const { commands } = await run(t, '--no-build --pull-secret login');
  for (const key of ['imagePullSecrets', 'sidecar.imagePullSecrets'])
    assert.ok(commands[0]?.includes(` --set-json=${key}=[{"name":"login"}] `), commands[0]);
});

test('values from a pipe reach each run of Helm', async (t) => {
  const pipe = `${aMachine(t).machine.folder}/pipe`;
  execFileSync('mkfifo', [pipe]);
  spawn('sh', ['-c', 'echo "replicas: 3" >"$0"', pipe]);
  const { commands, machine } = await run(t, `--no-build -f ${pipe}`);
  assert.match(commands.join(), / --values=values-0 /);
  assert.equal(readFileSync(`${machine.folder}/values-0`, 'utf8'), 'replicas: 3\n');
});

test('--context and --kubeconfig choose the cluster, and the plan names it', async (t) => {
  const { machine, messages } = await run(t, '--no-build --context prod --kubeconfig other');
  assert.match(messages[0] ?? '', /^Context: prod /);
  assert.match(machine.env['KUBECONFIG'] ?? '', /context:other$/);
  assert.equal(machine.env['HELM_KUBECONTEXT'], 'prod');
});

const RELEASED = { 'show chart': 'name: fleet-reload' };

test('a released chart keeps the deployed values, and stores no image names', async (t) => {
  const image = { repository: 'example.com/a', tag: '', digest: DIGEST, pullPolicy: 'Always' };
  const outputs = {
    ...RELEASED,
    'helm list': 'fleet-reload',
    'helm history': '[{"revision":3,"status":"deployed"},{"revision":4,"status":"failed"}]',
    '--revision=3': JSON.stringify({ image, sidecar: { image }, replicas: 3 }),
  };
  const { commands, machine } = await run(t, '--chart new.tgz -f package.json', { outputs });
  assert.match(commands.join(), /--reset-values --values=installed.json .* --values=package.json /);
  const written: unknown = JSON.parse(readFileSync(`${machine.folder}/installed.json`, 'utf8'));
  const kept = { image: { pullPolicy: 'Always' } };
  assert.deepEqual(written, { ...kept, sidecar: kept, replicas: 3 });
});

test('a first install of a released chart stores no values', async (t) => {
  const { machine } = await run(t, '--chart new.tgz', { outputs: RELEASED });
  assert.equal(readFileSync(`${machine.folder}/installed.json`, 'utf8'), '{}');
});

test('an install whose webhook is not reached fails, although Helm is content', async (t) => {
  const outputs = { '--dry-run=server': 'leader' };
  const { outcome, messages } = await run(t, '--no-build', { outputs });
  assert.equal(outcome.exitCode, 1);
  assert.match(outcome.stderr.join(), /new pods are not protected/);
  assert.doesNotMatch(messages.join(), /is ready/);
});

test('a failed command shows no Helm value, and no URL of values', () => {
  const args = ['upgrade', '--set=env[0].value=hunter2', '--values=https://me:hunter2@a.example'];
  assert.equal(
    sayFailed('helm', [...args, '--values=mine.yaml']),
    'This command failed: helm upgrade --set=… --values=https://… --values=mine.yaml',
  );
});

test("a pipeline's own variables neither confirm an install nor choose a registry", async (t) => {
  const env = { YES: '1', REGISTRY: 'other.example' };
  const { outcome, commands, messages } = await run(t, '-n ops', { env, answer: null });
  assert.match(outcome.stderr.join(), /add --yes/);
  assert.match(messages.join(), /loaded into the kind cluster/);
  assert.deepEqual(commands, []);
});

test('--dry-run changes nothing, drops the hooks, and says that its images are in no registry', async (t) => {
  const deployment = 'kind: Deployment\nimage: localhost/fleet-reload-operator:dev';
  const job = 'kind: Job\nmetadata:\n  annotations:\n    helm.sh/hook: post-delete';
  const outputs = { 'helm template': `Pulled: a.example/chart:1\n---\n${deployment}\n---\n${job}` };
  const { outcome, commands } = await run(t, '--dry-run -n shared', { outputs });
  assert.deepEqual([outcome.stdout, commands], [`${deployment}\n`, []]);
  assert.match(outcome.stderr.join(), /--images-only/);
});

test('--images-only prints the flags for the pushed images, and installs nothing', async (t) => {
  const { outcome, commands } = await run(t, '--images-only --registry example.com', {
    failing: /^(kubectl|helm)/,
  });
  assert.match(outcome.stdout, /^--operator-image=example.com.fleet-reload-operator:\w{12} /);
  assert.doesNotMatch(commands.join(), /helm|kubectl/);
});

test('while Helm waits, each pod says once why it is not Ready', async (t) => {
  const waiting = { reason: 'ImagePullBackOff', message: 'not found' };
  const status = { containerStatuses: [{ state: { waiting } }] };
  const items = [{ metadata: { name: 'fleet-reload-1' }, status }];
  const outputs = { 'get pods': JSON.stringify({ items }) };
  const { messages, outcome } = await run(t, '--no-build', { outputs, failing: /helm upgrade/ });
  assert.deepEqual(messages.slice(3), ['  fleet-reload-1: ImagePullBackOff: not found']);
  assert.equal(outcome.exitCode, 1);
});

for (const [line, message] of [
  ['--dry-run --registry example.com', /cannot be used with/],
  ['--context=', /It is empty/],
  ['--operator-image example.com:5000/a --sidecar-image b:1', /with a tag or a digest/],
  ['--operator-image a:1,replicas=0 --sidecar-image b:1', /with a tag or a digest/],
] as const)
  test(`install ${line} is refused`, (t) => assert.rejects(run(t, line), message));

for (const [line, message] of [
  ['--operator-image a:1', /give both/],
  ['--set replicas=1,sidecar.image.tag=2', /add --no-build/],
  ['-f missing.yaml', /no file of values missing.yaml/],
  ['--chart other.tgz', /not a chart of Fleet Reload/],
] as const)
  test(`install ${line} changes nothing`, async (t) => {
    const { outcome, commands } = await run(t, line);
    assert.match(outcome.stderr.join(), message);
    assert.deepEqual(commands, []);
  });
