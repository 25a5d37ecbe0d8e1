/**
 * A worker thread plays an app that reads its files in a loop while they are being swapped. STOP
 * and POLLS are indexes into the array that it shares with the test: see ../testing/reader.ts.
 */

import assert from 'node:assert/strict';
import { once } from 'node:events';
import { test } from 'node:test';
import { setImmediate } from 'node:timers/promises';
import { Worker } from 'node:worker_threads';
import { POLLS, type Polled, STOP, TIMES } from '../testing/reader.ts';
import { aVolume, IN_MEMORY } from '../testing/volume.ts';
import { swap } from './swap.ts';
import { collectGarbage, deleteReplacedFiles } from './volume-folders.ts';

const MIN_SWAPS = 1000;
/** Swapping continues until the reader has polled this often, even on a busy machine. */
const MIN_POLLS = 10_000;

test('a reader that polls through 1,000 swaps never sees a missing file or mixed revisions in a source', async (t) => {
  const { at, put, folders } = aVolume(t, ['configmaps/web', 'secrets/tls'], IN_MEMORY);
  const texts = (n: number) => {
    const fourDigits = `${(n % 9000) + 1000}`;
    const text = fourDigits.repeat(TIMES);
    return { 'configmaps/web': { a: text, b: text }, 'secrets/tls': { key: text } };
  };
  const first = put('0', texts(0));
  swap(folders, first);
  let last = first;

  const shared = new Int32Array(new SharedArrayBuffer(8));
  const alone = [at('configmaps/web', 'a'), at('configmaps/web', 'b'), at('secrets/tls', 'key')];
  const reader = new Worker(new URL('../testing/reader.ts', import.meta.url), {
    workerData: { folder: at('configmaps/web'), alone, shared },
  });
  t.after(() => reader.terminate());
  await once(reader, 'message');
  const polls = () => Atomics.load(shared, POLLS);
  let swaps = 0;
  while (swaps < MIN_SWAPS || polls() < MIN_POLLS) {
    const onDisk = put(`${++swaps}`, texts(swaps), [last]);
    swap(folders, onDisk);
    last = onDisk;
    collectGarbage(folders, [onDisk]);
    if (swaps % 20 !== 0) continue;
    // The sidecar deletes replaced files after a delay. The test instead waits for two more polls,
    // so that any read of those files has finished.
    for (const since = polls(); polls() < since + 2; )
      await setImmediate(null, { signal: t.signal });
    deleteReplacedFiles(folders);
  }
  Atomics.store(shared, STOP, 1);
  const [polled]: readonly Polled[] = await once(reader, 'message');
  assert.ok(polled);
  t.diagnostic(
    `${polled.polls} polls, ${Math.round(polled.polls / (polled.ms / 1000))} a second, through ${swaps} swaps, of which it saw ${polled.seen} revisions`,
  );
  assert.deepEqual(polled.wrong, []);
  assert.ok(polled.seen > 10, `it saw ${polled.seen} revisions`);
});
