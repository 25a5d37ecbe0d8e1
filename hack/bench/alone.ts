// Benchmarks the link, which is the operator's server for the connections of sidecars. The server runs in a child process.

import { fork } from 'node:child_process';
import { once } from 'node:events';
import { openSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { tokenOf } from '../../operator/link/testing/a-link.ts';
import type { AloneAddress, AloneCommand } from './alone-server.ts';
import { type Findings, median } from './findings.ts';
import { nodeFlags } from './operator.ts';
import { cpuMsOf, memoryOf, waitUntil } from './measure.ts';
import { createCrowd } from './sidecar-crowd.ts';
import { MALLOC_ENV } from '../images/programs.ts';

const SESSIONS = Number(process.env.ALONE_SESSIONS ?? 5_000);
const ROUNDS = Number(process.env.ROUNDS ?? 5);
const IDLE_MS = Number(process.env.IDLE_MS ?? 30_000);

/** Measures the cost of the link alone, without reconciles, watches and TokenReviews. */
export async function aloneBench(): Promise<Findings> {
  const log = openSync(process.env.ALONE_LOG ?? '/dev/null', 'w');
  const server = fork(`${import.meta.dirname}/alone-server.ts`, {
    execArgv: [...nodeFlags()],
    env: { ...process.env, ...MALLOC_ENV },
    stdio: ['ignore', log, 'inherit', 'ipc'],
  });
  const pid = server.pid ?? 0;
  const send = (command: AloneCommand) => void server.send(command);
  const crowd = createCrowd();
  try {
    send({ kind: 'serve', pods: SESSIONS });
    const [{ port, ca }] = (await once(server, 'message')) as [AloneAddress];
    const dials = Array.from({ length: SESSIONS }, (_, i) => ({ operator: `localhost:${port}`, token: tokenOf(`${i}`), ca }));
    const warmUpSessions = Math.floor(SESSIONS / 4);
    await crowd.connect(dials.slice(0, warmUpSessions));
    const before = { mb: memoryOf(pid).rssMb, cpuMs: cpuMsOf(pid) };
    await crowd.connect(dials.slice(warmUpSessions));
    const connectCpuUs = ((cpuMsOf(pid) - before.cpuMs) * 1000) / (SESSIONS - warmUpSessions);
    await sleep(IDLE_MS / 3);
    const memoryKb = ((memoryOf(pid).rssMb - before.mb) * 1000) / (SESSIONS - warmUpSessions);

    const idleFrom = cpuMsOf(pid);
    await sleep(IDLE_MS);
    const idleCpuMs = cpuMsOf(pid) - idleFrom;

    const rounds: { readonly ms: number; readonly cpuMs: number }[] = [];
    for (let round = 0; round <= ROUNDS; round++) {
      crowd.resetCounts();
      const cpuBefore = cpuMsOf(pid);
      send({ kind: 'assign', text: `version: ${round}\n`.padEnd(1024, 'key: value\n') });
      await waitUntil('all have acked', async () => (await crowd.count()).acked >= SESSIONS);
      const { firstAssignedAt, lastAckedAt } = await crowd.count();
      rounds.push({ ms: lastAckedAt - firstAssignedAt, cpuMs: cpuMsOf(pid) - cpuBefore });
    }
    // The first round is not counted, because the pods have no files yet.
    const measuredRounds = rounds.slice(1);
    const memoryAfterRoundsKb = ((memoryOf(pid).rssMb - before.mb) * 1000) / (SESSIONS - warmUpSessions);
    const secondsFor10000 = (us: number) => ((us * 10_000) / 1e6).toFixed(2);
    const cpuUs = (median(measuredRounds.map(({ cpuMs }) => cpuMs)) * 1000) / SESSIONS;
    return {
      tables: [
        {
          title: 'The link alone',
          description: `${SESSIONS} sidecars, the operator's side with its flags and its log, and no Kubernetes. Medians of ${ROUNDS}.`,
          columns: ['', 'measured', 'promised at 10,000'],
          rows: [
            ['memory a session, KB', memoryKb.toFixed(1), '60'],
            ['… after assignments', memoryAfterRoundsKb.toFixed(1), '60'],
            ['a dial, µs of CPU', connectCpuUs.toFixed(0), ''],
            ['10,000 at rest, % of a core', ((idleCpuMs / IDLE_MS) * 100 * (10_000 / SESSIONS)).toFixed(1), '2.5'],
            ['1 KiB out and an ack in, µs of CPU', cpuUs.toFixed(0), ''],
            ['… of 10,000, s', secondsFor10000(cpuUs), '0.8'],
            ['… by the clock, s', (median(measuredRounds.map(({ ms }) => ms)) / 1000).toFixed(2), ''],
          ],
        },
      ],
      broken: [],
    };
  } finally {
    crowd.close();
    server.disconnect();
  }
}
