/** `node --test --import` loads this file before the tests of each process. */

import { after } from 'node:test';
import { isMainThread } from 'node:worker_threads';
import { configureGlobal } from 'fast-check';

/** How long a process may live on after its last test. */
const LINGER_MS = 30_000;

// With a fixed seed, only a change of the code can fail a property test. SEED=… tries other inputs.
configureGlobal({ seed: Number(process.env['SEED'] ?? 1) });

// Coverage is recorded only in this process. The programs that tests start have tight memory
// limits.
if (process.env['NODE_V8_COVERAGE']) {
  delete process.env['NODE_V8_COVERAGE'];
  delete process.env['NODE_DISABLE_COMPILE_CACHE'];
}

// Worker threads and forked processes of the code under test inherit `--import`.
if (isMainThread && process.send === undefined) {
  let isOver = false;
  after(() => {
    isOver = true;
    setTimeout(() => {
      console.error(
        `The process still runs after its last test. Left open: ${process.getActiveResourcesInfo().join(', ')}.`,
      );
      console.error(listActiveHandles());
      process.exit(1);
    }, LINGER_MS).unref();
  });
  // `process.exit(0)` in a test would drop all tests behind it without a word.
  process.on('exit', () => {
    if (isOver) return;
    console.error('The process ended before its last test.');
    process.exitCode = 1;
  });
}

/** What keeps the event loop alive, with the addresses of sockets. An open socket may be idle. */
function listActiveHandles(): readonly object[] {
  const { libuv } = process.report.getReport() as { libuv: Record<string, unknown>[] };
  return libuv.filter((handle) => handle['is_active'] && handle['is_referenced']);
}
