import assert from 'node:assert/strict';
import { Readable } from 'node:stream';
import { test } from 'node:test';
import type { CallOptions, Query } from '../kube/client.ts';
import type { PodStatus } from './containers.ts';
import { findCauseLine, readFailedLog } from './pod-log.ts';
import { VOLUMES_FOLDER } from './pod-marks.ts';
import { type RawPod, stripPod } from './pods.ts';

const metadata = { namespace: 'shop', name: 'web', uid: 'web', resourceVersion: '1' };
const crashed = { terminated: { exitCode: 1, startedAt: '2026-11-02T10:42:00Z' } };

function read(status: PodStatus, lines: readonly string[]) {
  const pod = stripPod({ metadata, status });
  return readFailedLog({ watch: async () => Readable.from([lines.join('\n')]) }, pod);
}

test('the log is that of the init container for which the pod is waiting', async () => {
  const initContainerStatuses = [{ name: 'migrate', state: crashed }, { name: 'later' }];
  const status = { phase: 'Pending', initContainerStatuses, containerStatuses: [{ name: 'app' }] };
  assert.equal((await read(status, ['no table'])).container, 'migrate');
});

for (const answer of [
  'unable to retrieve container logs for containerd://4f1c',
  'failed to try resolving symlinks in path "/var/log/pods/a/0.log": no such file or directory',
  'failed to open log file "/var/log/pods/a/0.log": no such file or directory',
])
  test(`the kubelet's own error is not taken for the app's log: ${answer}`, async () => {
    const status = { containerStatuses: [{ name: 'app', state: crashed }] };
    const { lines } = await read(status, [answer]);
    assert.deepEqual(lines, ['(this log is lost: the kubelet has removed the container)']);
    assert.equal(findCauseLine(lines), undefined);
  });

test("an app's line about its own log file is kept", async () => {
  const lines = ['failed to open log file "/var/log/app.log": permission denied'];
  const status = { containerStatuses: [{ name: 'app', state: crashed }] };
  assert.deepEqual((await read(status, lines)).lines, lines);
});

const at = (second: number) => new Date(1_000_000_000 + second * 1000).toISOString();
const up = (name: string) => ({ name, ready: true, state: { running: { startedAt: at(0) } } });
const restarted = (name: string, second: number) => ({
  ...up(name),
  state: { running: { startedAt: at(second + 1) } },
  lastState: { terminated: { startedAt: at(0), finishedAt: at(second), exitCode: 78 } },
});
const unready = (name: string) => ({ ...up(name), ready: false });
/** Only the container `php` mounts the files of our sidecar. */
const withSidecar = {
  initContainers: [
    {
      name: 'fleet-reload',
      volumeMounts: [
        { name: 'state', mountPath: '/fleet/state' },
        { name: 'config', mountPath: `${VOLUMES_FOLDER}/config` },
      ],
    },
  ],
  containers: [
    { name: 'nginx' },
    { name: 'php', volumeMounts: [{ name: 'config', mountPath: '/c' }] },
  ],
};

// The rollout began at second 100.
for (const [containerStatuses, named, spec, expected, why] of [
  [[up('nginx'), up('php')], 'php', {}, 'php', 'the handle names it'],
  [[up('nginx'), up('php')], undefined, withSidecar, 'php', 'it reads the files'],
  [[unready('nginx'), restarted('php', 105)], undefined, {}, 'php previous', 'it has exited'],
  [[restarted('nginx', 105), restarted('php', 105)], 'php', {}, 'php previous', 'both have exited'],
  [[up('nginx'), restarted('php', 50)], 'php', {}, 'php', 'its restart was before the rollout'],
  [[unready('nginx'), up('php')], 'php', {}, 'nginx', 'only it is unready'],
] as const)
  test(`the log is that of ${expected} if ${why}`, async () => {
    const kubelet = aKubelet(['error']);
    const pod = stripPod({ metadata, spec, status: { containerStatuses } } as RawPod);
    await readFailedLog(kubelet, pod, { named, since: Date.parse(at(100)) });
    const { container, previous } = kubelet.reads[0] ?? {};
    assert.equal(`${container}${previous ? ' previous' : ''}`, expected);
  });

test('after a refusal, the log is that of the reloaded container, whatever the others do', async () => {
  const pod = stripPod({
    metadata,
    status: { containerStatuses: [restarted('logs', 105), up('php')] },
  });
  const log = await readFailedLog(aKubelet([]), pod, { named: 'php', hasRefused: true });
  assert.equal(log.container, 'php');
});

test('an error is kept although a long stack trace follows it', async () => {
  const frames = Array.from({ length: 40 }, (_, i) => `  line ${i}: raise error`);
  const { lines } = await read({}, ['starting', "KeyError: 'PORT'", ...frames, 'exiting']);
  // The result is the error, followed by the last 15 lines.
  assert.deepEqual([lines[0], lines.at(-1), lines.length], ["KeyError: 'PORT'", 'exiting', 16]);
});

test('a repeated line is kept once', async () => {
  assert.deepEqual((await read({}, ['a', 'b', 'b', 'b'])).lines, ['a', 'b']);
});

/** Like the kubelet, it goes back `tailLines` lines, and sends `limitBytes` bytes from there. */
function aKubelet(lines: readonly string[]) {
  const reads: Query[] = [];
  const watch = async (_: string, { query = {} }: CallOptions) => {
    reads.push(query);
    const tail = Buffer.from(lines.slice(-Number(query['tailLines'])).join('\n'));
    return Readable.from([tail.subarray(0, Number(query['limitBytes']))]);
  };
  return { watch, reads };
}

for (const [lineLength, reads] of [
  [100, 1],
  [4_000, 2],
  [16_000, 2],
] as const)
  test(`the last line is kept after 200 coloured lines of ${lineLength} characters`, async () => {
    const filler = (i: number) => `\u001b[32m${i}\u001b[0m ${'x'.repeat(lineLength)}`;
    const kubelet = aKubelet([...Array.from({ length: 200 }, (_, i) => filler(i)), 'fatal: typo']);
    const { lines } = await readFailedLog(kubelet, stripPod({ metadata }));
    assert.deepEqual([lines.at(-1), kubelet.reads.length], ['fatal: typo', reads]);
  });
