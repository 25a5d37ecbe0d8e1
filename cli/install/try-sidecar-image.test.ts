import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { install } from './install.ts';
import { SetupError } from './setup-error.ts';
import { aMachine } from './testing/a-machine.ts';

const OPTIONS = { namespace: 'ours', build: false, timeout: '5m' };

function aCluster(t: TestContext, state: object, args = ['--sidecar-image=example.com/sidcar:1']) {
  const spec = { containers: [{ name: 'webhook', args }], imagePullSecrets: [{ name: 'pull' }] };
  const { machine, messages } = aMachine(t, {
    outputs: {
      'get deployments': JSON.stringify({ items: [{ spec: { template: { spec } } }] }),
      'sidecar-image.json': 'pod/try',
      'get pod/try': JSON.stringify({ status: { containerStatuses: [{ state }] } }),
    },
  });
  const asked: string[] = [];
  const read = (...words: [string, ...string[]]) => {
    asked.push(words.join(' '));
    return machine.read(...words);
  };
  return { machine: { ...machine, read }, messages, asked };
}

test('an install fails if no node can pull the image of the sidecar', async (t) => {
  const waiting = { reason: 'ErrImagePull', message: 'example.com/sidcar:1: not found' };
  const { machine, messages, asked } = aCluster(t, { waiting });
  await assert.rejects(install(machine, OPTIONS), /cannot be pulled: example.com\/sidcar:1: not/);
  assert.doesNotMatch(messages.join('\n'), /is ready/);
  assert.ok(asked.some((it) => it.startsWith('kubectl delete pod/try')));
  const { spec } = JSON.parse(readFileSync(join(machine.folder, 'sidecar-image.json'), 'utf8'));
  assert.equal(spec.containers[0].image, 'example.com/sidcar:1');
  assert.deepEqual(spec.imagePullSecrets, [{ name: 'pull' }]);
});

test('an install is ready if the image has started, and its pod is deleted', async (t) => {
  const { machine, messages, asked } = aCluster(t, { terminated: { exitCode: 0 } });
  await install(machine, OPTIONS);
  assert.match(messages.at(-1) ?? '', /is ready/);
  assert.doesNotMatch(messages.join('\n'), /could not check/);
  assert.ok(asked.some((it) => it.startsWith('kubectl delete pod/try')));
});

test('an image with pull Secrets of its own is not tried', async (t) => {
  const args = ['--sidecar-image=private/sidecar:1', '--sidecar-pull-secrets=theirs'];
  const { machine, asked } = aCluster(t, { waiting: { reason: 'ErrImagePull' } }, args);
  await install(machine, OPTIONS);
  assert.ok(!asked.some((it) => it.includes('sidecar-image.json')));
});

test('a pod that is refused, or never starts, is no verdict on the image', async (t) => {
  for (const isRefused of [true, false]) {
    const { machine, messages } = aCluster(t, { waiting: { reason: 'ContainerCreating' } });
    const read = (...words: [string, ...string[]]) => {
      if (isRefused && words.join().includes('sidecar-image.json')) throw new SetupError('quota');
      return machine.read(...words);
    };
    await install({ ...machine, read }, OPTIONS);
    assert.match(messages.join('\n'), /could not check the sidecar's image/);
  }
});

test('one failed pull does not fail the install', async (t) => {
  const { machine, messages } = aCluster(t, { waiting: { reason: 'ErrImagePull' } });
  const started = JSON.stringify({ status: { containerStatuses: [{ state: { running: {} } }] } });
  let looks = 0;
  const read = (...words: [string, ...string[]]) =>
    words.join(' ').includes('get pod/try') && ++looks > 12 ? started : machine.read(...words);
  await install({ ...machine, read }, OPTIONS);
  assert.match(messages.at(-1) ?? '', /is ready/);
});

test('a pull that fails late, or before kubectl does, fails the install', async (t) => {
  const waiting = { reason: 'ErrImagePull', message: 'i/o timeout' };
  const { machine } = aCluster(t, { waiting });
  const creating = { state: { waiting: { reason: 'ContainerCreating' } } };
  const isLook = (words: string[]) => words.join(' ').includes('get pod/try');
  let looks = 0;
  const late = (...words: [string, ...string[]]) =>
    isLook(words) && ++looks <= 110
      ? JSON.stringify({ status: { containerStatuses: [creating] } })
      : machine.read(...words);
  await assert.rejects(install({ ...machine, read: late }, OPTIONS), /pulled: i\/o timeout/);
  looks = 0;
  const broken = (...words: [string, ...string[]]) => {
    if (isLook(words) && ++looks > 3) throw new SetupError('connection refused');
    return machine.read(...words);
  };
  await assert.rejects(install({ ...machine, read: broken }, OPTIONS), /pulled: i\/o timeout/);
  // Ctrl-C makes the running kubectl fail, and the next pause notices it.
  const pause = () => Promise.reject(new SetupError('Interrupted.'));
  await assert.rejects(install({ ...machine, read: broken, pause }, OPTIONS), /Interrupted/);
});

test('neither a failed delete nor Ctrl-C makes the install succeed', async (t) => {
  const { machine } = aCluster(t, { waiting: { reason: 'ErrImagePull' } });
  const read = (...words: [string, ...string[]]) => {
    if (words.includes('delete')) throw new SetupError('timeout');
    return machine.read(...words);
  };
  await assert.rejects(install({ ...machine, read }, OPTIONS), /cannot be pulled/);
  const pause = () => Promise.reject(new SetupError('Interrupted.'));
  await assert.rejects(install({ ...machine, pause }, OPTIONS), /Interrupted/);
});

test('a login that only our own pods have is named', async (t) => {
  const { machine, messages } = aCluster(t, { running: {} });
  await install(machine, OPTIONS);
  assert.match(messages.join('\n'), /set sidecar.imagePullSecrets/);
});
