/**
 * A test app that attacks the sidecar through their shared volume. Until it is killed, it replaces
 * the sidecar's files with traps that could lead the sidecar out of the volume, or block it.
 * Usage: `node hostile-app.ts VOLUME OUTSIDE`, where OUTSIDE is a folder that must stay untouched.
 */

import { execFileSync } from 'node:child_process';
import fs from 'node:fs';
import path from 'node:path';

const [volume = '', outside = ''] = process.argv.slice(2);
const fifo = path.join(volume, 'fifo');

/** Each function puts something at a path that was just deleted. The last one leaves it missing. */
const TRAPS: readonly ((target: string) => void)[] = [
  (target) => fs.symlinkSync(path.join(outside, 'precious'), target),
  (target) => fs.symlinkSync(path.join(outside, 'folder'), target),
  (target) => fs.symlinkSync(path.join(outside, 'fifo'), target),
  (target) => fs.symlinkSync(target, target),
  (target) => fs.symlinkSync('..', target),
  (target) => fs.linkSync(fifo, target),
  (target) => fs.writeFileSync(target, 'junk', { flag: 'wx' }),
  (target) => fs.closeSync(createHugeFile(target)),
  (target) => fs.mkdirSync(target),
  (target) => {
    fs.mkdirSync(target);
    fs.mkdirSync(path.join(target, 'deep/er'), { recursive: true });
  },
  () => undefined,
];

/** A sparse file of 8 TiB: it takes no space, but is too long to read to its end. */
function createHugeFile(target: string): number {
  const fd = fs.openSync(target, 'wx');
  fs.ftruncateSync(fd, 2 ** 43);
  return fd;
}

/** The paths that the sidecar uses in the volume, including its temporary ones. */
function listTargets(): string[] {
  const reserved = [
    '..data',
    '..data_tmp',
    '..key0_tmp',
    '..key1_tmp',
    '..revision',
    'sites',
    'b',
  ].map((name) => path.join(volume, name));
  const folders = fs.readdirSync(volume).filter((name) => /^\.\.\d/.test(name));
  const inside = folders.flatMap((name) =>
    ['', 'sites', 'sites/a', 'b', '..revision'].map((each) => path.join(volume, name, each)),
  );
  return [...reserved, ...inside];
}

let seed = 7;
/** Picks with a linear congruential generator, so that each run draws the same numbers. */
function pick<T>(choices: readonly T[]): T | undefined {
  seed = (seed * 1_103_515_245 + 12_345) % 2 ** 31;
  return choices[Math.floor((seed / 2 ** 31) * choices.length)];
}

if (!fs.existsSync(fifo)) execFileSync('mkfifo', [fifo]);
const pause = new Int32Array(new SharedArrayBuffer(4));
process.stdout.write('ready\n');
for (;;) {
  try {
    const target = pick(listTargets()) ?? '';
    // Never follow our own symlinks, so that any damage outside the volume is the sidecar's.
    if (!fs.realpathSync(path.dirname(target)).startsWith(fs.realpathSync(volume))) continue;
    fs.rmSync(target, { recursive: true, force: true });
    pick(TRAPS)?.(target);
  } catch {
    // The sidecar, or an earlier trap, has changed the path.
  }
  // Sleep for up to 5 ms, so that the sidecar sometimes reaches its later steps.
  Atomics.wait(pause, 0, 0, pick([0, 1, 2, 5]));
}
