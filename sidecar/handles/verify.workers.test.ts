/**
 * A server such as nginx shows that it accepted a config by replacing its workers. Before the
 * signal, master 7 had the workers 12 and 13. Each case lists the processes `tookMs` after the
 * signal. With the result `not yet` the sidecar keeps checking, and with `never` it gives up.
 */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { AppProcesses } from '../state/journal.ts';
import { aProc, type MadeUp } from '../testing/proc.ts';
import { type CheckResult, checkWorkers } from './verify.ts';

const master: MadeUp = { pid: 7, comm: 'nginx' };
const worker = (pid: number, more: Partial<MadeUp> = {}): MadeUp => ({
  pid,
  comm: 'nginx',
  parent: 7,
  ...more,
});
const before: AppProcesses = {
  pid: 7,
  startTime: '7',
  name: 'nginx',
  workers: [12, 13].map((pid) => ({ pid, startTime: `${pid}` })),
  draining: [],
  sameName: true,
};

type Case = readonly [
  title: string,
  processes: readonly MadeUp[],
  kind: CheckResult['kind'],
  message: string | null,
  tookMs?: number,
];

for (const [title, processes, kind, message, tookMs = 3000] of [
  [
    'passes with as many new workers as before, while the old ones drain',
    [master, worker(12), worker(13), worker(20), worker(21)],
    'proved',
    null,
  ],
  [
    'passes while old nginx workers are shutting down',
    [
      master,
      worker(12, { cmdline: 'nginx: worker process is shutting down' }),
      worker(20),
      worker(21),
    ],
    'proved',
    null,
  ],
  [
    'waits while an old nginx worker is not shutting down',
    [
      master,
      worker(12, { cmdline: 'nginx: worker process' }),
      worker(20),
      worker(21, { cmdline: 'nginx: worker process' }),
    ],
    'not yet',
    'nginx master 7 kept its workers 12 beside the new 20, 21 for 3s after SIGHUP',
  ],
  ['passes with fewer workers once the old ones have exited', [master, worker(20)], 'proved', null],
  [
    'a reused pid counts as a new worker',
    [master, worker(12, { start: 99 }), worker(13, { start: 99 })],
    'proved',
    null,
  ],
  [
    'a zombie counts as exited',
    [master, worker(12, { state: 'Z' }), worker(13, { state: 'Z' }), worker(20)],
    'proved',
    null,
  ],
  [
    'waits if there are only old workers',
    [master, worker(12), worker(13)],
    'not yet',
    'nginx master 7 kept its workers 12, 13 for 3s after SIGHUP',
  ],
  [
    'waits at first if there are too few new workers',
    [master, worker(12), worker(13), worker(20)],
    'not yet',
    'nginx master 7 kept its workers 12, 13 beside the new 20 for 0.2s after SIGHUP',
    200,
  ],
  [
    'passes if the number stays lower, because the config may ask for fewer',
    [master, worker(12), worker(13), worker(20)],
    'proved',
    null,
  ],
  [
    'waits if a new worker only replaces one that died',
    [master, worker(12), worker(20)],
    'not yet',
    'nginx master 7 kept its workers 12 beside the new 20 for 3s after SIGHUP',
  ],
  [
    'waits if there are no workers',
    [master],
    'not yet',
    'nginx master 7 had no workers for 3s after SIGHUP',
  ],
  ['fails if the master has exited', [], 'never', 'nginx 7 exited after SIGHUP'],
  [
    'fails if another master has reused the pid',
    [{ ...master, start: 99 }, worker(20)],
    'never',
    'nginx 7 exited after SIGHUP',
  ],
] as readonly Case[]) {
  test(`verifying workers: ${title}`, (t) => {
    const check = checkWorkers(before, 'SIGHUP', tookMs, aProc(t, [...processes]));
    assert.deepEqual([check.kind, check.kind === 'proved' ? null : check.message], [kind, message]);
  });
}
