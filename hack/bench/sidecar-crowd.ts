import { type ChildProcess, fork } from 'node:child_process';
import { once } from 'node:events';
import type { Count, Told } from './link-sidecars.ts';
import type { Dial } from './sidecar.ts';
import { waitUntil } from './wait-until.ts';

/** Sidecars by the thousand, in processes of their own, so that what they cost is not the operator's. */
export type Crowd = {
  /** Dials for each, and waits until all are connected. */
  readonly connect: (dials: readonly Dial[]) => Promise<void>;
  readonly count: () => Promise<Count>;
  /** Counts from nothing, but for who is connected. */
  readonly beginAnew: () => void;
  readonly close: () => void;
};

/** node's own memory is some 60 KB a session, and no process may have more than 20,000 files. */
const SESSIONS_A_PROCESS = 2_500;
/** In each process, so that the operator's entrance turns nobody away. */
const BETWEEN_DIALS_MS = 20;

export function createCrowd(): Crowd {
  const processes: ChildProcess[] = [];
  let dialled = 0;
  const tell = (child: ChildProcess, told: Told) => void child.send(told);
  const count = async () => sum(await Promise.all(processes.map(countOf)));

  return {
    connect: async (dials) => {
      for (let from = 0; from < dials.length; from += SESSIONS_A_PROCESS) {
        const child = fork(`${import.meta.dirname}/link-sidecars.ts`);
        processes.push(child);
        tell(child, { kind: 'dial', dials: dials.slice(from, from + SESSIONS_A_PROCESS), betweenMs: BETWEEN_DIALS_MS });
      }
      dialled += dials.length;
      await waitUntil(`${dialled} sidecars are connected`, async () => (await count()).connected === dialled);
    },
    count,
    beginAnew: () => {
      for (const child of processes) tell(child, { kind: 'begin anew' });
    },
    close: () => {
      for (const child of processes) child.disconnect();
    },
  };
}

async function countOf(child: ChildProcess): Promise<Count> {
  child.send({ kind: 'count' } satisfies Told);
  const [count] = (await once(child, 'message')) as [Count];
  return count;
}

function sum(counts: readonly Count[]): Count {
  const all = (field: 'connected' | 'assigned' | 'acked' | 'fired') => counts.reduce((total, count) => total + count[field], 0);
  return {
    connected: all('connected'),
    assigned: all('assigned'),
    acked: all('acked'),
    fired: all('fired'),
    firstAssignedAt: Math.min(...counts.map(({ firstAssignedAt }) => firstAssignedAt)),
    lastAckedAt: Math.max(...counts.map(({ lastAckedAt }) => lastAckedAt)),
  };
}
