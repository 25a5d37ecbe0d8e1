/**
 * Test files in one process: to start one for each file takes longer than most of their tests.
 *
 *     node test/together.ts FILE...
 */

import { resolve } from 'node:path';
import { after, before, test } from 'node:test';

/** How long the process may live on after its last test. */
const LINGER_MS = 60_000;

// No test begins before all files are loaded: loading keeps the process busy, and tests that wait for something would notice.
const loaded = Promise.withResolvers<void>();
before(() => loaded.promise);
for (const file of process.argv.slice(2))
  await import(resolve(file)).catch((error: unknown) => {
    // Not awaited: it runs when all are loaded.
    void test(`${file} is loaded`, () => Promise.reject(error));
  });
loaded.resolve();

// A test that ends the process would drop those behind it without a word.
let isOver = false;
after(() => {
  isOver = true;
  setTimeout(() => {
    console.error(
      `The process still runs ${LINGER_MS / 1000} s after its last test. Left open: ${process.getActiveResourcesInfo().join(', ')}.`,
    );
    process.exit(1);
  }, LINGER_MS).unref();
});
process.on('exit', () => {
  if (!isOver) process.exitCode = 1;
});
