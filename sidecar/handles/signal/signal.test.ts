/**
 * Tests how the sidecar finds and signals the app's process, mostly in a fake /proc. There, `comm`
 * is the name of a process, and its start time defaults to its pid. `findTarget` returns `seen` if
 * it finds the process, with the process and its workers in `before`.
 */

import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import fs from 'node:fs';
import { describe, test } from 'node:test';
import type { AppProcesses } from '../../state/journal.ts';
import { addProcess, aProc, type MadeUp, removeProcess } from '../../testing/proc.ts';
import { readProcess } from '../processes.ts';
import { findTarget, type Signal, sendSignal } from './signal.ts';

const hup = (process: string, container: string | null = 'web'): Signal => ({
  signal: 'SIGHUP',
  process,
  container,
});
const SIDECAR_PID = 30;
const pause: MadeUp = { pid: 1, comm: 'pause' };

describe('the process that a signal is for', () => {
  for (const [title, processes, name, containerId, expectedPid] of [
    [
      'is the master, and not one of its workers',
      [
        { pid: 9, comm: 'nginx', parent: 7 },
        { pid: 7, comm: 'nginx' },
      ],
      'nginx',
      null,
      7,
    ],
    [
      'is the oldest of that name, whatever the pids say',
      [
        { pid: 5, comm: 'nginx', start: 90 },
        { pid: 8, comm: 'nginx', start: 20 },
      ],
      'nginx',
      null,
      8,
    ],
    [
      'may have a parent of another name',
      [
        { pid: 6, comm: 'sh' },
        { pid: 7, comm: 'nginx', parent: 6 },
      ],
      'nginx',
      null,
      7,
    ],
    [
      'is the one in the container named',
      [
        { pid: 7, comm: 'nginx', cgroup: '/pod/aaa' },
        { pid: 8, comm: 'nginx', cgroup: '/pod/cri-containerd-bbb.scope' },
      ],
      'nginx',
      'bbb',
      8,
    ],
    [
      'is matched by the 15 characters that the kernel keeps',
      [{ pid: 7, comm: 'a-very-long-nam' }],
      'a-very-long-name',
      null,
      7,
    ],
    [
      'may have brackets and spaces in its name',
      [{ pid: 7, comm: 'my (odd) app' }],
      'my (odd) app',
      null,
      7,
    ],
    [
      'is known by its command where node renamed its thread',
      [{ pid: 7, comm: 'MainThread', cmdline: '/usr/bin/node' }],
      'node',
      null,
      7,
    ],
    [
      'is no zombie',
      [
        { pid: 5, comm: 'nginx', state: 'Z' },
        { pid: 7, comm: 'nginx' },
      ],
      'nginx',
      null,
      7,
    ],
    [
      'is not the sidecar itself',
      [
        { pid: SIDECAR_PID, comm: 'node', start: 1 },
        { pid: 40, comm: 'node' },
      ],
      'node',
      null,
      40,
    ],
  ] as const) {
    test(title, (t) => {
      const result = findTarget(hup(name, containerId === null ? null : 'web'), containerId, {
        proc: aProc(t, [pause, ...processes]),
        self: SIDECAR_PID,
      });
      assert.equal(result.kind === 'seen' ? result.before?.pid : result.message, expectedPid);
    });
  }

  for (const [title, processes, self, container, message] of [
    [
      'is not there',
      [{ pid: 7, comm: 'httpd', cgroup: '/pod/bbb' }],
      SIDECAR_PID,
      'web',
      'no process named nginx runs in container web',
    ],
    [
      'has another name',
      ['sh', 'httpd', 'httpd', 'db key=hunter2', 'a', 'b', 'c', 'd'].map((comm, i) => ({
        pid: 7 + i,
        comm,
        cgroup: '/pod/aaa',
      })),
      SIDECAR_PID,
      'web',
      'no process named nginx runs in container web (found: sh, httpd, a, b, c and more)',
    ],
    [
      'is out of sight',
      [],
      1,
      'web',
      'no process named nginx runs in container web: set shareProcessNamespace: true in the pod',
    ],
    [
      'is process 1',
      [{ pid: 1, comm: 'nginx', cgroup: '/pod/aaa' }],
      SIDECAR_PID,
      'web',
      'nginx is process 1 in container web, which is never signalled: set shareProcessNamespace: true in the pod',
    ],
    [
      'could be in several containers',
      [
        { pid: 7, comm: 'nginx', cgroup: '/a' },
        { pid: 8, comm: 'nginx', cgroup: '/b' },
      ],
      SIDECAR_PID,
      null,
      'several processes named nginx run in different containers (7, 8): name the container in handle.signal.container',
    ],
  ] as const) {
    test(`causes a specific error if it ${title}`, (t) => {
      const result = findTarget(hup('nginx', container), container && 'aaa', {
        proc: aProc(t, [...processes]),
        self,
      });
      const absent = ['is not there', 'has another name'].includes(title) && { absent: true };
      assert.deepEqual(result, { kind: 'failed', message, appReached: false, ...absent });
    });
  }

  test('is absent if the named container is not running, even if another container has a match', (t) => {
    const result = findTarget(hup('nginx', 'web'), null, {
      proc: aProc(t, [pause, { pid: 7, comm: 'nginx' }]),
      self: SIDECAR_PID,
    });
    assert.deepEqual(result, {
      kind: 'failed',
      message: 'container web does not run',
      appReached: false,
      absent: true,
    });
  });

  test('comes with its workers, and without its zombies', (t) => {
    const proc = aProc(t, [
      { pid: 7, comm: 'nginx' },
      { pid: 8, comm: 'nginx', parent: 7 },
      { pid: 9, comm: 'nginx', parent: 7, state: 'Z' },
      { pid: 10, comm: 'sh' },
      { pid: 11, comm: 'helper', parent: 7 },
    ]);
    const result = findTarget(hup('nginx', null), null, { proc, self: SIDECAR_PID });
    assert.deepEqual(result.kind === 'seen' && result.before?.workers, [
      { pid: 8, startTime: '8' },
    ]);
  });
});

describe('a signal', () => {
  const seen: AppProcesses = {
    pid: 7,
    startTime: '7',
    name: 'nginx',
    workers: [],
    draining: [],
    sameName: false,
  };
  const failing = (code: string) => () => {
    throw Object.assign(new Error(code), { code });
  };

  test('goes to a real process', async (t) => {
    const child = spawn('sleep', ['1000']);
    t.after(() => child.kill('SIGKILL'));
    await once(child, 'spawn');
    const { pid = 0 } = child;
    const startTime = readProcess('/proc', pid)?.startTime ?? '';
    const fired = sendSignal(
      hup('sleep'),
      { pid, startTime, name: 'sleep', workers: [], draining: [], sameName: false },
      { proc: '/proc', kill: (to, signal) => void process.kill(to, signal), wallClock: () => 42 },
    );
    assert.deepEqual(fired, { kind: 'fired', at: 42 });
    const [, signal] = await once(child, 'exit');
    assert.equal(signal, 'SIGHUP');
  });

  test('is not sent to a reused pid or to process 1', (t) => {
    const proc = aProc(t, [pause, { pid: 7, comm: 'nginx', start: 99 }]);
    const sent: number[] = [];
    const send = (to: AppProcesses) =>
      sendSignal(hup('nginx'), to, {
        proc,
        kill: (pid) => void sent.push(pid),
        wallClock: Date.now,
      });
    assert.deepEqual(send(seen), {
      kind: 'failed',
      message: 'nginx 7 was gone before SIGHUP was sent',
      appReached: false,
      absent: true,
    });
    assert.equal(send({ ...seen, pid: 1, startTime: '1' }).kind, 'failed');
    removeProcess(proc, 7);
    assert.equal(send(seen).kind, 'failed');
    addProcess(proc, { pid: 7, comm: 'nginx' });
    assert.equal(send(seen).kind, 'fired');
    assert.deepEqual(sent, [7]);
  });

  test('reports EPERM with advice about the uid, and ESRCH as an exited process', (t) => {
    const proc = aProc(t, [{ pid: 7, comm: 'nginx' }]);
    const send = (code: string) =>
      sendSignal(hup('nginx'), seen, { proc, kill: failing(code), wallClock: Date.now });
    const uid = process.getuid?.();
    assert.deepEqual(send('EPERM'), {
      kind: 'failed',
      message: `may not send SIGHUP to nginx 7: the sidecar runs as uid ${uid}; give it container web's runAsUser`,
      appReached: false,
    });
    assert.partialDeepStrictEqual(send('EACCES'), {
      message:
        'may not send SIGHUP to nginx 7: AppArmor or SELinux forbids it; reload by http or exec',
    });
    assert.deepEqual(send('ESRCH'), {
      kind: 'failed',
      message: 'nginx 7 was gone when SIGHUP was sent',
      appReached: false,
      absent: true,
    });
    assert.throws(() => send('EINVAL'));
  });
});

test('a worker that starts to shut down during the search is recorded once', (t) => {
  const worker: MadeUp = { pid: 9, comm: 'nginx', parent: 7 };
  const proc = aProc(t, [{ pid: 7, comm: 'nginx' }, worker]);
  const { readFileSync } = fs;
  t.mock.method(fs, 'readFileSync', (path: string) => {
    const text = readFileSync(path, 'utf8');
    if (path.endsWith('/9/cmdline'))
      addProcess(proc, { ...worker, cmdline: 'nginx: worker process is shutting down' });
    return text;
  });

  const found = findTarget(hup('nginx', null), null, { proc, self: SIDECAR_PID });

  assert.partialDeepStrictEqual(found, { before: { workers: [{ pid: 9 }] } });
});
