/** Tests that a signal goes only to a process that handles it. */

import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import fs from 'node:fs';
import { type TestContext, test } from 'node:test';
import { aProc } from '../../testing/proc.ts';
import type { HandleContext } from '../kind.ts';
import { readDisposition } from '../processes.ts';
import { signal } from './signal.ts';

const WAIT = 'console.log(); setInterval(() => {}, 1e6)';

for (const [command, args, expected, title] of [
  ['sh', ['-c', 'echo; read x'], 'default', 'a shell without a trap'],
  ['sh', ['-c', 'trap : HUP; echo; read x'], 'handled', 'a shell with a trap'],
  ['sh', ['-c', 'trap "" HUP; echo; read x'], 'ignored', 'a shell that ignores it'],
  [process.execPath, ['-e', WAIT], 'default', 'Node.js without a listener'],
  [
    process.execPath,
    ['-e', `process.on('SIGHUP', () => {}); ${WAIT}`],
    'handled',
    'Node.js with one',
  ],
] as const)
  test(`SIGHUP is "${expected}" in ${title}`, async (t) => {
    const child = spawn(command, args);
    t.after(() => child.kill('SIGKILL'));
    await once(child.stdout, 'data');
    assert.equal(readDisposition('/proc', child.pid ?? 0, 'SIGHUP'), expected);
  });

type Masks = { readonly SigBlk?: 1; readonly SigIgn?: 1; readonly SigCgt?: 1 };
const BLOCKS: Masks = { SigBlk: 1 };
const SIGWAIT = 'do_sigtimedwait.isra.0';

/** The process 7 with these threads. The mask 1 is SIGHUP. */
function aProcess(t: TestContext, threads: readonly Masks[], wchan: string) {
  const proc = aProc(t, [{ pid: 7, comm: 'app' }]);
  for (const [i, { SigBlk = 0, SigIgn = 0, SigCgt = 0 }] of threads.entries()) {
    const status = `SigBlk:\t${SigBlk}\nSigIgn:\t${SigIgn}\nSigCgt:\t${SigCgt}\n`;
    fs.mkdirSync(`${proc}/7/task/${7 + i}`, { recursive: true });
    fs.writeFileSync(`${proc}/7/task/${7 + i}/status`, status);
    if (i === 0) fs.writeFileSync(`${proc}/7/status`, status);
  }
  fs.writeFileSync(`${proc}/7/wchan`, wchan);
  return proc;
}

const THREADS: readonly (readonly [readonly Masks[], string, string, string])[] = [
  [[BLOCKS], 'ep_poll', 'handled', 'reads it from a signalfd'],
  [[{ SigBlk: 1, SigIgn: 1 }], 'ep_poll', 'handled', 'does so under nohup'],
  [[{}], SIGWAIT, 'handled', 'is in sigwait'],
  [[{}, BLOCKS], SIGWAIT, 'handled', 'is in sigwait beside other threads'],
  [[{}, BLOCKS], '0', 'handled', 'may be in sigwait, and blocks it in all other threads'],
  [[{}, {}], SIGWAIT, 'default', 'is in sigwait for another signal'],
  [[{}, BLOCKS], 'ep_poll', 'default', 'blocks it only in a helper thread'],
  [[{}], '0', 'default', 'has one thread, of which nothing is known'],
  [[], '0', 'handled', 'runs in a sandbox that hides the masks'],
];

for (const [threads, wchan, expected, title] of THREADS)
  test(`SIGHUP is "${expected}" in a process that ${title}`, (t) =>
    assert.equal(readDisposition(aProcess(t, threads, wchan), 7, 'SIGHUP'), expected));

for (const [masks, message, obstacle] of [
  [{}, 'app 7 has no handler for SIGHUP', 'Uncaught'],
  [{ SigIgn: 1 }, 'app 7 ignores SIGHUP', 'Ignored'],
] as const)
  test(`the precheck and the check both say that ${message}`, async (t) => {
    const handle = { signal: 'SIGHUP', process: 'app', container: null, verify: null } as const;
    const pod = { proc: aProcess(t, [masks], 'ep_poll'), self: 30, kill: () => {} };
    const result = await signal.precheck(handle, null, pod as unknown as HandleContext);
    assert.deepEqual(result, { kind: 'failed', message, appReached: false, obstacle });
    assert.equal(
      await signal.findFault?.(handle, null, { ...pod, now: Date.now, commands: '', logins: '' }),
      message,
    );
  });
