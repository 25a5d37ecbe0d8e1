/**
 * Reads the memory and CPU time of a process from /proc, and waits without disturbing that process.
 */

import { readdirSync, readFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';

/** Resident memory of a process in MB (10^6 bytes); `peakMb` since its start. */
export function memoryOf(pid: number): { readonly rssMb: number; readonly peakMb: number } {
  const status = readFileSync(`/proc/${pid}/status`, 'utf8');
  const mb = (field: string) =>
    (Number(new RegExp(`^${field}:\\s+(\\d+) kB`, 'm').exec(status)?.[1]) * 1024) / 1e6;
  return { rssMb: mb('VmRSS'), peakMb: mb('VmHWM') };
}

/** CPU time of a process so far, in ms. The kernel counts in hundredths of a second. */
export function cpuMsOf(pid: number): number {
  const stat = readFileSync(`/proc/${pid}/stat`, 'utf8');
  // The name in brackets may have spaces; user and system time are the 12th and 13th field behind
  // it.
  const [user, system] = stat
    .slice(stat.lastIndexOf(')') + 2)
    .split(' ')
    .slice(11, 13);
  return (Number(user) + Number(system)) * 10;
}

/** Resolves when the process has used less than a tenth of a core for three seconds. */
export async function untilIdle(pid: number): Promise<void> {
  // The seconds count together, because pings to thousands of sidecars fall into one of three.
  let before: number;
  do {
    before = cpuMsOf(pid);
    await sleep(3000);
  } while (cpuMsOf(pid) - before >= 300);
}

/** Pages that no other process has, in MB of 10^6 bytes. */
export function privateMb(pid: number): number {
  const text = readFileSync(`/proc/${pid}/smaps_rollup`, 'utf8');
  const kb = [...text.matchAll(/^Private_(?:Clean|Dirty):\s+(\d+) kB$/gm)].reduce(
    (sum, [, each]) => sum + Number(each),
    0,
  );
  return (kb * 1024) / 1e6;
}

/**
 * CPU time of all live threads, in ms. It is more precise than `cpuMsOf`, because the kernel counts
 * it in nanoseconds.
 */
export function threadsCpuMs(pid: number): number {
  const ns = readdirSync(`/proc/${pid}/task`).map((tid) =>
    Number(readFileSync(`/proc/${pid}/task/${tid}/schedstat`, 'utf8').split(' ')[0]),
  );
  return ns.reduce((sum, each) => sum + each, 0) / 1e6;
}

const POLL_MS = 250;
/** The timeout is long, because a busy machine may be slow. */
const TIMEOUT_MS = 900_000;

/**
 * Polls slowly, to leave the CPU to the measured process. Throws after 15 minutes, with
 * `description` in the message.
 */
export async function waitUntil(
  description: string,
  condition: () => boolean | Promise<boolean>,
): Promise<void> {
  const deadline = performance.now() + TIMEOUT_MS;
  while (!(await condition())) {
    if (performance.now() > deadline)
      throw new Error(`waited ${TIMEOUT_MS} ms in vain until ${description}`);
    await sleep(POLL_MS);
  }
}
