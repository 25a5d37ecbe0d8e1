/**
 * A reload is verified by checking that the app has replaced its worker processes. An old worker
 * keeps running ("drains") until its last connection ends, so later reloads must ignore it. The
 * test uses a fake /proc, in which pid 7 is the master.
 */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { findTarget } from '../handles/signal/signal.ts';
import { checkWorkers } from '../handles/verify.ts';
import { type AppProcesses, EMPTY_JOURNAL } from '../state/journal.ts';
import type { SidecarState } from '../state/work.ts';
import { addProcess, aProc } from '../testing/proc.ts';
import { markDraining, separateDraining } from './draining.ts';

for (const [server, drainingCmdline] of [
  ['nginx, which renames its workers', 'nginx: worker process is shutting down'],
  ['a master whose workers keep their name, as haproxy’s do', 'worker'],
] as const)
  test(`three reloads in a row are verified while old workers are still draining: ${server}`, (t) => {
    const proc = aProc(t, [{ pid: 7, comm: 'app' }]);
    const worker = (pid: number, cmdline = 'worker') =>
      addProcess(proc, { pid, comm: 'app', parent: 7, cmdline });
    const verdict = (before: AppProcesses) => checkWorkers(before, 'SIGHUP', 3000, proc).kind;
    let state: SidecarState = { journal: EMPTY_JOURNAL, next: null, ticket: 0 };
    let serving = [10, 11, 12];
    serving.forEach((pid) => worker(pid));
    for (const newWorkers of [[20, 21], [30], [40, 41]]) {
      const found = findTarget({ signal: 'SIGHUP', process: 'app', container: null }, null, {
        proc,
        self: 1,
      });
      const before = separateDraining(state.journal, found.kind === 'seen' ? found.before : null);
      assert.ok(before);
      assert.deepEqual(
        before.workers.map(({ pid }) => pid),
        serving,
      );
      assert.equal(verdict(before), 'not yet');
      // Each old worker still has an open connection.
      for (const pid of serving) worker(pid, drainingCmdline);
      newWorkers.forEach((pid) => worker(pid));
      assert.equal(verdict(before), 'proved');
      state = markDraining(state, before);
      serving = newWorkers;
    }
  });
