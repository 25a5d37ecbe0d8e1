/** The handle `signal` finds the app's process in the pod, and sends it a signal such as SIGHUP. */

import { SIGNALS } from '../../../crds/access.ts';
import { isCode } from '../../files/folder.ts';
import { type AppProcesses, isSameProcess } from '../../state/journal.ts';
import { type Failure, failed } from '../../state/work.ts';
import { oneOf, string } from '../frame-fields.ts';
import { type FireResult, type HandleContext, handleRunner, type PrecheckResult } from '../kind.ts';
import {
  isQuitting,
  listProcesses,
  type RunningProcess,
  readCgroup,
  readDisposition,
  readProcess,
  readTitle,
} from '../processes.ts';

/**
 * Reloads the app with a Unix signal. `precheck` finds the process before the files change, and
 * `fire` sends the signal.
 */
export const signal = handleRunner({
  read: (fields): Signal => ({
    signal: oneOf(fields['signal'], 'signal', SIGNALS),
    process: string(fields['process'], 'process', 256),
    container: fields['container'] === null ? null : string(fields['container'], 'container', 253),
  }),
  name: (handle) => handle.signal,
  findFault: (handle, containerId, context) => {
    const target = precheck(handle, containerId, context);
    if (target.kind === 'failed') return target.message;
    // The signal 0 is never delivered. The kernel only checks the permission.
    const kill = (pid: number) => context.kill(pid, 0);
    const sent = sendSignal(handle, target.before, { ...context, kill, wallClock: () => 0 });
    return sent.kind === 'failed' ? sent.message : null;
  },
  precheck,
  fire: sendSignal,
});

export type Signal = {
  readonly signal: (typeof SIGNALS)[number];
  /**
   * The signal goes to the oldest process with this name (`comm`) whose parent has another name.
   */
  readonly process: string;
  /** The container's name, for messages. */
  readonly container: string | null;
};

function precheck(
  handle: Signal,
  containerId: string | null,
  context: Pick<HandleContext, 'proc' | 'self'>,
): PrecheckResult {
  const target = findTarget(handle, containerId, context);
  if (target.kind === 'failed' || target.before === null) return target;
  return checkHandler(handle, target.before, context.proc) ?? target;
}

/** Returns null if the process handles the signal. */
function checkHandler(
  { signal }: Signal,
  { pid, name }: AppProcesses,
  proc: string,
): Failure | null {
  switch (readDisposition(proc, pid, signal)) {
    case 'handled':
      return null;
    case 'ignored':
      return { ...failed(`${name} ${pid} ignores ${signal}`), obstacle: 'Ignored' };
    case 'default':
      return { ...failed(`${name} ${pid} has no handler for ${signal}`), obstacle: 'Uncaught' };
  }
}

/**
 * Finds the process that gets the signal, and its children. Without a container name, only the
 * process name counts.
 */
export function findTarget(
  { process: wanted, container }: Signal,
  containerId: string | null,
  { proc, self: ownPid }: Pick<HandleContext, 'proc' | 'self'>,
): PrecheckResult {
  // A process with the same name in another container must not get the signal.
  if (container !== null && containerId === null)
    return failed(`container ${container} does not run`, { absent: true });
  const name = wanted.slice(0, COMM_LENGTH);
  const all = listProcesses(proc);
  const byPid = new Map(all.map((each) => [each.pid, each]));
  const isInContainer = ({ pid }: RunningProcess) =>
    containerId === null || readCgroup(proc, pid).includes(containerId);
  const matching = all.filter(
    (each) => each.name === name && each.pid !== ownPid && isInContainer(each),
  );
  // A master is a process whose parent has another name. Its children are its workers.
  const masters = matching.filter(
    (each) => each.pid !== 1 && byPid.get(each.parent)?.name !== name,
  );
  const where = container === null ? '' : ` in container ${container}`;
  const [master] = masters.toSorted(byAge);
  if (master === undefined) {
    if (matching.some(({ pid }) => pid === 1))
      return failed(`${name} is process 1${where}, which is never signalled: ${SHARE_ADVICE}`);
    // If the sidecar is process 1, the pod does not share its processes. Otherwise the app is not
    // running.
    const missing = `no process named ${name} runs${where}`;
    if (ownPid === 1) return failed(`${missing}: ${SHARE_ADVICE}`);
    const others = all.filter(({ pid }) => pid !== 1 && pid !== ownPid).filter(isInContainer);
    return failed(`${missing}${sayFound(others)}`, { absent: true });
  }
  if (new Set(masters.map(({ pid }) => readCgroup(proc, pid))).size > 1) {
    const pids = masters.map(({ pid }) => pid).join(', ');
    return failed(
      `several processes named ${name} run in different containers (${pids}): name the container in handle.signal.container`,
    );
  }
  return { kind: 'seen', before: withWorkers(master, all, proc) };
}

/**
 * Lists the names of the oldest processes: ` (found: sh, httpd)`. A process may have set a title
 * that contains a Secret, so only plain names are listed.
 */
function sayFound(processes: readonly RunningProcess[]): string {
  const names = new Set(processes.toSorted(byAge).map(({ name }) => name));
  const plain = [...names].filter((name) => PLAIN_NAME.test(name));
  if (plain.length === 0) return '';
  const more = plain.length > MAX_NAMES ? ' and more' : '';
  return ` (found: ${plain.slice(0, MAX_NAMES).join(', ')}${more})`;
}

/** Records the master with its workers, so that `verify` can tell whether it has replaced them. */
function withWorkers(
  master: RunningProcess,
  all: readonly RunningProcess[],
  proc: string,
): AppProcesses {
  const { name } = master;
  const children = all.filter(({ parent }) => parent === master.pid);
  // If some children have the master's name, the other children are helpers and not workers.
  const sameName = children.some((child) => child.name === name);
  const allWorkers = children
    .filter((child) => !sameName || child.name === name)
    .map(({ pid, startTime }) => ({ pid, startTime }));
  // A worker that is shutting down after an earlier reload counts as draining.
  const draining = allWorkers.filter(({ pid }) => isQuitting(readTitle(proc, pid)));
  const workers = allWorkers.filter((worker) => !draining.includes(worker));
  return { pid: master.pid, startTime: master.startTime, name, workers, draining, sameName };
}

/** Sends the signal, if the process is still the one that `findTarget` found. */
export function sendSignal(
  { signal, container }: Signal,
  target: AppProcesses | null,
  { proc, kill, wallClock }: Pick<HandleContext, 'proc' | 'kill' | 'wallClock'>,
): FireResult {
  if (target === null) return failed(`no process was found for ${signal}`);
  const { pid, name } = target;
  const current = readProcess(proc, pid);
  if (pid <= 1 || current === null || !isSameProcess(current, target))
    return failed(`${name} ${pid} was gone before ${signal} was sent`, { absent: true });
  try {
    kill(pid, signal);
    return { kind: 'fired', at: wallClock() };
  } catch (error) {
    if (isCode(error, 'EPERM')) {
      const owner = container === null ? 'its' : `container ${container}'s`;
      return failed(
        `may not send ${signal} to ${name} ${pid}: the sidecar runs as uid ${process.getuid?.()}; give it ${owner} runAsUser`,
      );
    }
    if (isCode(error, 'EACCES'))
      return failed(
        `may not send ${signal} to ${name} ${pid}: AppArmor or SELinux forbids it; reload by http or exec`,
      );
    if (isCode(error, 'ESRCH'))
      return failed(`${name} ${pid} was gone when ${signal} was sent`, { absent: true });
    throw error;
  }
}

/** The kernel keeps 15 characters of a process' name. */
const COMM_LENGTH = 15;
const PLAIN_NAME = /^[\w.+-]{1,15}$/;
const MAX_NAMES = 5;
const SHARE_ADVICE = 'set shareProcessNamespace: true in the pod';

function byAge(a: RunningProcess, b: RunningProcess): number {
  return Number(a.startTime) - Number(b.startTime) || a.pid - b.pid;
}
