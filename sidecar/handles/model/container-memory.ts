import fs from 'node:fs';

/** A container's memory limit, and the free part of it, in bytes. */
export type Memory = { readonly limit: number; readonly free: number };

/**
 * Reads the memory of the container whose process listens on the port.
 * Returns null if the container has no limit, or if the sidecar cannot see the process: the pod does not share its processes, or the app
 * has another user or more rights.
 */
export function readContainerMemory(port: number, proc: string): Memory | null {
  const sockets = [...listeningSockets(`${proc}/net/tcp`, port), ...listeningSockets(`${proc}/net/tcp6`, port)];
  if (sockets.length === 0) return null;
  for (const pid of namesIn(proc).filter((name) => /^\d+$/.test(name)))
    if (namesIn(`${proc}/${pid}/fd`).some((fd) => sockets.includes(linkAt(`${proc}/${pid}/fd/${fd}`))))
      return readCgroupMemory(`${proc}/${pid}/root/sys/fs/cgroup`);
  return null;
}

/** The inactive file cache counts as free, as it does for the kubelet. The second entry is for cgroup v1. */
function readCgroupMemory(cgroup: string): Memory | null {
  const files = [
    { folder: cgroup, limit: 'memory.max', use: 'memory.current', idle: 'inactive_file' },
    { folder: `${cgroup}/memory`, limit: 'memory.limit_in_bytes', use: 'memory.usage_in_bytes', idle: 'total_inactive_file' },
  ];
  for (const { folder, limit: limitFile, use: usageFile, idle: inactiveField } of files) {
    const [limit, used] = [numberIn(textAt(`${folder}/${limitFile}`)), numberIn(textAt(`${folder}/${usageFile}`))];
    const reclaimable = numberIn(new RegExp(`^${inactiveField} (\\d+)$`, 'm').exec(textAt(`${folder}/memory.stat`))?.[1] ?? '');
    if (limit !== null && used !== null && limit < NO_LIMIT) return { limit, free: Math.max(0, limit - used + (reclaimable ?? 0)) };
  }
  return null;
}

/** cgroup v1 reports a larger number than this if there is no limit. */
const NO_LIMIT = 2 ** 60;

/** Returns the sockets that listen on the port, such as `socket:[4711]`. */
function listeningSockets(table: string, port: number): readonly string[] {
  const portSuffix = `:${port.toString(16).toUpperCase().padStart(4, '0')}`;
  // The columns are those of /proc/net/tcp. The state 0A is LISTEN.
  return textAt(table)
    .split('\n')
    .map((line) => line.trim().split(/\s+/))
    .flatMap(([, local, , state, , , , , , inode]) => (local?.endsWith(portSuffix) && state === '0A' ? `socket:[${inode}]` : []));
}

function numberIn(text: string): number | null {
  return /^\d+\s*$/.test(text) ? Number(text) : null;
}

function textAt(file: string): string {
  return readOr(() => fs.readFileSync(file, 'latin1'), '');
}

function namesIn(folder: string): readonly string[] {
  return readOr(() => fs.readdirSync(folder), []);
}

function linkAt(file: string): string {
  return readOr(() => fs.readlinkSync(file), '');
}

/** A process may have ended, or may be hidden from the sidecar. */
function readOr<T>(read: () => T, otherwise: T): T {
  try {
    return read();
  } catch {
    return otherwise;
  }
}
