import fs from 'node:fs';
import type { Process } from '../state/journal.ts';

export type Running = Process & { readonly name: string; readonly parent: number };

/** Lists the visible processes that have not ended. `proc` is `/proc` of the pod's PID namespace. */
export function listProcesses(proc: string): Running[] {
  return fs.readdirSync(proc).flatMap((entry) => (/^\d+$/.test(entry) ? (readProcess(proc, Number(entry)) ?? []) : []));
}

/** Returns null if the process has ended, or is a zombie. */
export function readProcess(proc: string, pid: number): Running | null {
  const stat = read(`${proc}/${pid}/stat`);
  // The name is in brackets, and may contain any character. Fields 3 and up of proc(5) follow the last bracket.
  const fields = stat.slice(stat.lastIndexOf(')') + 2).split(' ');
  const [state, parent] = fields;
  const startTime = fields[19];
  if (startTime === undefined || state === 'Z' || state === 'X') return null;
  const comm = stat.slice(stat.indexOf('(') + 1, stat.lastIndexOf(')'));
  return { pid, startTime, parent: Number(parent), name: processName(proc, pid, comm) };
}

/** Returns the command, or the title that the process set, such as `nginx: worker process is shutting down`. */
export function readTitle(proc: string, pid: number): string {
  return (read(`${proc}/${pid}/cmdline`).split('\0', 1)[0] ?? '').trim();
}

/** nginx and similar servers rename a worker that is shutting down. */
export function isQuitting(title: string): boolean {
  return /\bis shutting down\b/.test(title);
}

/** The cgroup differs between containers, and contains the container's ID. */
export function readCgroup(proc: string, pid: number): string {
  return read(`${proc}/${pid}/cgroup`);
}

export function isSame(a: Process, b: Process): boolean {
  return a.pid === b.pid && a.startTime === b.startTime;
}

/** Node 24 names its main thread MainThread. In that case the name comes from the command. */
function processName(proc: string, pid: number, comm: string): string {
  if (comm !== 'MainThread') return comm;
  const command = readTitle(proc, pid);
  return command.slice(command.lastIndexOf('/') + 1) || comm;
}

/** Returns '' if the process has ended, or is hidden. */
function read(file: string): string {
  try {
    return fs.readFileSync(file, 'latin1');
  } catch {
    return '';
  }
}
