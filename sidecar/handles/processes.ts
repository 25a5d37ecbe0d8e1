/** Reads the pod's processes, and the memory of their containers, from /proc. */

import fs from 'node:fs';
import { constants } from 'node:os';
import { nullIfFails, open, readOrEmpty } from '../files/folder.ts';
import type { Process } from '../state/journal.ts';

export type RunningProcess = Process & { readonly name: string; readonly parent: number };

/**
 * Lists the visible processes that have not ended. `proc` is `/proc` of the pod's PID namespace.
 */
export function listProcesses(proc: string): RunningProcess[] {
  return fs
    .readdirSync(proc)
    .flatMap((entry) => (/^\d+$/.test(entry) ? (readProcess(proc, Number(entry)) ?? []) : []));
}

/** Returns null if the process has ended, or is a zombie. */
export function readProcess(proc: string, pid: number): RunningProcess | null {
  const stat = read(`${proc}/${pid}/stat`);
  // The name is in brackets, and may contain any character. Fields 3 and up of proc(5) follow the
  // last bracket.
  const fields = stat.slice(stat.lastIndexOf(')') + 2).split(' ');
  const [state, parent] = fields;
  const startTime = fields[19];
  if (startTime === undefined || state === 'Z' || state === 'X') return null;
  const comm = stat.slice(stat.indexOf('(') + 1, stat.lastIndexOf(')'));
  return { pid, startTime, parent: Number(parent), name: processName(proc, pid, comm) };
}

/**
 * Returns the command, or the title that the process set, such as
 * `nginx: worker process is shutting down`.
 */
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

/**
 * What a signal would do to the process. `handled`: the process catches the signal, or blocks it to
 * read it with sigwait or signalfd. A sandbox may hide the masks, and then we assume that.
 */
export function readDisposition(
  proc: string,
  pid: number,
  signal: NodeJS.Signals,
): 'handled' | 'ignored' | 'default' {
  const bit = 1n << BigInt(constants.signals[signal] - 1);
  const isInMask = (status: string, mask: string) => {
    const digits = new RegExp(`^${mask}:\\s*([0-9a-f]+)$`, 'm').exec(status)?.[1] ?? '0';
    return (BigInt(`0x${digits}`) & bit) !== 0n;
  };
  const status = read(`${proc}/${pid}/status`);
  if (!status.includes('SigCgt:') || isInMask(status, 'SigCgt') || isInMask(status, 'SigBlk'))
    return 'handled';

  // sigwait unblocks the signal while the main thread waits for it. Other threads still block it.
  const tasks = `${proc}/${pid}/task`;
  const others = (nullIfFails(() => fs.readdirSync(tasks)) ?? []).filter((id) => id !== `${pid}`);
  const doOthersBlock = others.every((id) => isInMask(read(`${tasks}/${id}/status`), 'SigBlk'));
  // `wchan` names the kernel function in which the thread sleeps. It is 0 if the app has more
  // rights than the sidecar. Then only the other threads can tell.
  const wchan = read(`${proc}/${pid}/wchan`);
  const mayBeWaiting = /^0?$/.test(wchan) ? others.length > 0 : wchan.includes('sigtimedwait');
  if (mayBeWaiting && doOthersBlock) return 'handled';
  return isInMask(status, 'SigIgn') ? 'ignored' : 'default';
}

/** Node 24 names its main thread MainThread. In that case the name comes from the command. */
function processName(proc: string, pid: number, comm: string): string {
  if (comm !== 'MainThread') return comm;
  const command = readTitle(proc, pid);
  return command.slice(command.lastIndexOf('/') + 1) || comm;
}

/** Returns '' if the process has ended, or is hidden. */
function read(file: string): string {
  return readOrEmpty(file, 'latin1');
}

/** A container's memory limit, and the free part of it, in bytes. */
export type Memory = { readonly limit: number; readonly free: number };

/**
 * Reads the memory of the container whose process listens on the port.
 * Returns null if the container has no limit, or if the sidecar cannot see the process: the pod
 * does not share its processes, or the app has another user or more rights.
 */
export function readContainerMemory(port: number, proc: string): Memory | null {
  const socket = findListener(port, proc);
  if (socket === null) return null;
  const namesIn = (folder: string) => nullIfFails(() => fs.readdirSync(folder)) ?? [];
  const hasSocket = (pid: string) =>
    namesIn(`${proc}/${pid}/fd`).some(
      (fd) => nullIfFails(() => fs.readlinkSync(`${proc}/${pid}/fd/${fd}`)) === socket,
    );
  const pid = namesIn(proc).find((name) => /^\d+$/.test(name) && hasSocket(name));
  return pid === undefined ? null : readCgroupMemory(`${proc}/${pid}/root/sys/fs/cgroup`);
}

/** The inactive file cache counts as free, as it does for the kubelet. */
function readCgroupMemory(cgroup: string): Memory | null {
  const v2 = {
    folder: cgroup,
    limitFile: 'memory.max',
    usageFile: 'memory.current',
    inactiveField: 'inactive_file',
  };
  const v1 = {
    folder: `${cgroup}/memory`,
    limitFile: 'memory.limit_in_bytes',
    usageFile: 'memory.usage_in_bytes',
    inactiveField: 'total_inactive_file',
  };
  for (const { folder, limitFile, usageFile, inactiveField } of [v2, v1]) {
    const limit = numberIn(read(`${folder}/${limitFile}`));
    const used = numberIn(read(`${folder}/${usageFile}`));
    const reclaimable = numberIn(
      new RegExp(`^${inactiveField} (\\d+)$`, 'm').exec(read(`${folder}/memory.stat`))?.[1] ?? '',
    );
    if (limit !== null && used !== null && limit < NO_LIMIT)
      return { limit, free: Math.max(0, limit - used + (reclaimable ?? 0)) };
  }
  return null;
}

/** cgroup v1 reports a larger number than this if there is no limit. */
const NO_LIMIT = 2 ** 60;

/** Returns a socket that listens on the port, such as `socket:[4711]`, or null. */
export function findListener(port: number, proc: string): string | null {
  const hexPort = port.toString(16).toUpperCase().padStart(4, '0');
  // The columns of /proc/net/tcp: local and remote address, state, five more, and the inode. The
  // state 0A is LISTEN.
  const row = new RegExp(`:${hexPort} \\S+ 0A(?: +\\S+){5} +(\\d+)`);
  const search = (table: string) => nullIfFails(() => searchLines(`${proc}/net/${table}`, row));
  const inode = search('tcp') ?? search('tcp6');
  return inode === null ? null : `socket:[${inode}]`;
}

/**
 * Returns the group of the first line that matches. The file is read in pieces, because a table of
 * sockets has a line for each connection of the pod. Throws if the file cannot be read.
 */
function searchLines(path: string, pattern: RegExp): string | null {
  using file = open(path, fs.constants.O_RDONLY);
  const piece = Buffer.allocUnsafe(4096);
  let unfinished = '';
  for (;;) {
    const length = fs.readSync(file.fd, piece);
    const text = unfinished + piece.toString('latin1', 0, length);
    const end = length === 0 ? text.length : text.lastIndexOf('\n') + 1;
    const found = pattern.exec(text.slice(0, end))?.[1] ?? null;
    if (found !== null || length === 0) return found;
    unfinished = text.slice(end);
  }
}

function numberIn(text: string): number | null {
  return /^\d+\s*$/.test(text) ? Number(text) : null;
}
