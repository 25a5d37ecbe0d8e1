import assert from 'node:assert/strict';
import { Readable } from 'node:stream';
import { test } from 'node:test';
import type { CallOptions, Query } from './client.ts';
import type { PodStatus } from './containers.ts';
import { readFailedLog } from './pod-log.ts';
import { stripPod } from './pods.ts';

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
