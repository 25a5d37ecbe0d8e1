/**
 * Starts and controls a "crowd" of fake sidecars for the benchmarks `link` and `writes`. Each child
 * process runs link-sidecars.ts, and this file adds up their counts.
 */

import { type ChildProcess, fork } from 'node:child_process';
import { once } from 'node:events';
import type { Dial, Range } from './fake-sidecar.ts';
import type { Count, CrowdCommand } from './link-sidecars.ts';
import { waitUntil } from './measure.ts';

/**
 * Thousands of fake sidecars. They run in child processes, so that their cost is not counted for
 * the operator.
 */
export type Crowd = {
  readonly count: () => Promise<Count>;
  /** Resets all counts except `connected`. */
  readonly resetCounts: () => void;
  /**
   * Stands for the leader's Service. Without an endpoint, a dial fails before it opens a socket.
   * So no dial reaches an operator that is still starting, as in a real cluster.
   */
  readonly setEndpoint: (isPresent: boolean) => void;
  /** Stands for the kubelet, which writes an edit into the live volume of every pod. */
  readonly editLive: () => void;
  readonly close: () => void;
};

/** A session takes about 60 KB in Node, and a process may have at most 20,000 open files. */
const SESSIONS_PER_PROCESS = 2_500;

/**
 * Starts a sidecar for each `Dial` (the operator's address and one pod's credentials), and waits
 * until all are connected.
 */
export async function connectCrowd(dials: readonly Dial[], ackDelayMs: Range): Promise<Crowd> {
  const processes: ChildProcess[] = [];
  const send = (child: ChildProcess, command: CrowdCommand) => void child.send(command);
  const count = async () => sum(await Promise.all(processes.map(countOf)));
  for (let from = 0; from < dials.length; from += SESSIONS_PER_PROCESS) {
    const child = fork(`${import.meta.dirname}/link-sidecars.ts`);
    processes.push(child);
    send(child, {
      kind: 'dial',
      dials: dials.slice(from, from + SESSIONS_PER_PROCESS),
      ackDelayMs,
    });
  }
  await waitUntil(
    `${dials.length} sidecars are connected`,
    async () => (await count()).connected === dials.length,
  );
  return {
    count,
    resetCounts: () => {
      for (const child of processes) send(child, { kind: 'begin anew' });
    },
    setEndpoint: (isPresent) => {
      for (const child of processes) send(child, { kind: 'endpoint', isPresent });
    },
    editLive: () => {
      for (const child of processes) send(child, { kind: 'live edit' });
    },
    close: () => {
      for (const child of processes) child.disconnect();
    },
  };
}

async function countOf(child: ChildProcess): Promise<Count> {
  child.send({ kind: 'count' } satisfies CrowdCommand);
  const [count] = (await once(child, 'message')) as [Count];
  return count;
}

function sum(counts: readonly Count[]): Count {
  const sumOf = (field: 'connected' | 'acked' | 'fired' | 'unstaged') =>
    counts.reduce((total, count) => total + count[field], 0);
  return {
    connected: sumOf('connected'),
    acked: sumOf('acked'),
    fired: sumOf('fired'),
    unstaged: sumOf('unstaged'),
    firstAssignedAt: Math.min(...counts.map(({ firstAssignedAt }) => firstAssignedAt)),
    lastAckedAt: Math.max(...counts.map(({ lastAckedAt }) => lastAckedAt)),
  };
}
