/**
 * A worker thread that reads a volume nonstop while a test swaps it, to show that swaps are atomic.
 * Each poll reads in two ways, as apps do:
 * - The files `a` and `b` through one open `..data` folder. They must be of the same revision.
 * - One of the paths in `alone`, in turn. The file must exist and be complete.
 */

import fs from 'node:fs';
import { parentPort, workerData } from 'node:worker_threads';

/** The thread's report, which it posts when it stops. */
export type Polled = {
  readonly polls: number;
  /** The number of different revisions that it read. */
  readonly seen: number;
  readonly ms: number;
  /** Each distinct violation: a partial file, a mix of two revisions, or a failed read. */
  readonly wrong: readonly string[];
};

/** Indexes into the array `shared`: the count of polls, and the flag that stops the thread. */
export const [POLLS, STOP] = [0, 1];
/** Each file consists of its revision's four digits, repeated this many times. */
export const TIMES = 250;

// The test imports this file too, for the constants above.
if (parentPort !== null) {
  const { folder, alone, shared } = workerData as {
    folder: string;
    alone: readonly string[];
    shared: Int32Array;
  };
  const buffer = Buffer.alloc(2 * 4 * TIMES);
  const wrong = new Set<string>();
  const seen = new Set<string>();

  const read = (file: string): string => {
    const fd = fs.openSync(file, 'r');
    try {
      const text = buffer.toString('latin1', 0, fs.readSync(fd, buffer, 0, buffer.length, 0));
      const revision = text.slice(0, 4);
      if (text !== revision.repeat(TIMES)) wrong.add(`${file} is not whole: ${text.length} bytes`);
      return revision;
    } finally {
      fs.closeSync(fd);
    }
  };
  const readBoth = (): void => {
    const fd = fs.openSync(`${folder}/..data`, fs.constants.O_DIRECTORY);
    try {
      const [a, b] = [read(`/proc/self/fd/${fd}/a`), read(`/proc/self/fd/${fd}/b`)];
      if (a !== b) wrong.add(`a mix: a of ${a} beside b of ${b}`);
      seen.add(a);
    } finally {
      fs.closeSync(fd);
    }
  };

  parentPort.postMessage('ready');
  const since = performance.now();
  for (let poll = 0; Atomics.load(shared, STOP) === 0; poll++) {
    try {
      readBoth();
      read(alone[poll % alone.length] ?? '');
    } catch (error) {
      wrong.add(String(error));
    }
    Atomics.add(shared, POLLS, 1);
  }
  const polled: Polled = {
    polls: Atomics.load(shared, POLLS),
    seen: seen.size,
    ms: performance.now() - since,
    wrong: [...wrong],
  };
  parentPort.postMessage(polled);
}
