import fs from 'node:fs';
import type { Process } from '../state/journal.ts';

export type Running = Process & { readonly name: string; readonly parent: number };

/** Every process in sight that has not ended. `proc` is `/proc` of the pod's PID namespace. */
export function listProcesses(proc: string): Running[] {
  return fs.readdirSync(proc).flatMap((entry) => (/^\d+$/.test(entry) ? (readProcess(proc, Number(entry)) ?? []) : []));
}

/** Null: it is gone, or a zombie that only waits for its parent. */
export function readProcess(proc: string, pid: number): Running | null {
  const stat = read(`${proc}/${pid}/stat`);
  // The name is in brackets and may have any character in it; what follows the last bracket are fields 3 and up of proc(5).
  const fields = stat.slice(stat.lastIndexOf(')') + 2).split(' ');
  const [state, parent] = fields;
  const startTime = fields[19];
  if (startTime === undefined || state === 'Z' || state === 'X') return null;
  const comm = stat.slice(stat.indexOf('(') + 1, stat.lastIndexOf(')'));
  return { pid, startTime, parent: Number(parent), name: processName(proc, pid, comm) };
}

/** What it calls itself: its command, or what it put in its place, such as `nginx: worker process is shutting down`. */
export function readTitle(proc: string, pid: number): string {
  return (read(`${proc}/${pid}/cmdline`).split('\0', 1)[0] ?? '').trim();
}

/** nginx and its kin rename a worker that was told to quit. */
export function isQuitting(title: string): boolean {
  return /\bis shutting down\b/.test(title);
}

/** Tells containers apart, and has the container's ID in it. */
export function readCgroup(proc: string, pid: number): string {
  return read(`${proc}/${pid}/cgroup`);
}

export function isSame(a: Process, b: Process): boolean {
  return a.pid === b.pid && a.startTime === b.startTime;
}

/** Node calls its own main thread MainThread since 24: its command is meant. */
function processName(proc: string, pid: number, comm: string): string {
  if (comm !== 'MainThread') return comm;
  const command = readTitle(proc, pid);
  return command.slice(command.lastIndexOf('/') + 1) || comm;
}

/** Empty where the process is gone, or hides itself. */
function read(file: string): string {
  try {
    return fs.readFileSync(file, 'latin1');
  } catch {
    return '';
  }
}
