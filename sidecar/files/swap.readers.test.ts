import assert from 'node:assert/strict';
import { once } from 'node:events';
import { test } from 'node:test';
import { setImmediate } from 'node:timers/promises';
import { Worker } from 'node:worker_threads';
import { swap } from './swap.ts';
import { POLLS, type Polled, STOP, TIMES } from '../testing/reader.ts';
import { aVolume, IN_MEMORY } from '../testing/volume.ts';
import { collectGarbage, deleteReplacedFiles } from './volume-folders.ts';

const SWAPS = 1000;
/** However busy the machine is, swaps go on until the reader had so many chances to see a mix. */
const LEAST_POLLS = 10_000;

test('a reader that polls through 1,000 swaps never sees a missing file or mixed revisions in a source', async (t) => {
  const { at, put, folders } = aVolume(t, ['configmaps/web', 'secrets/tls'], [], IN_MEMORY);
  const texts = (n: number) => {
    const text = `${(n % 9000) + 1000}`.repeat(TIMES);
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
  while (swaps < SWAPS || polls() < LEAST_POLLS) {
    const onDisk = put(`${++swaps}`, texts(swaps), [last]);
    swap(folders, onDisk);
    last = onDisk;
    collectGarbage(folders, [onDisk]);
    if (swaps % 20 !== 0) continue;
    // The sidecar waits some time before it deletes what the app saw; here, until the reader has read to its end.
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
