/**
 * The benchmark `sidecar`: what the sidecar costs each pod. It needs no cluster. The real sidecar
 * and a small app run as local processes, and a fake operator sends the assignments.
 */

import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { type Handle, PING_MS } from '../../lib/protocol/protocol.ts';
import { anAssignment, type Bytes } from '../../sidecar/testing/operator-double.ts';
import { aPod, type Pod } from '../../sidecar/testing/pod.ts';
import { bundle, MALLOC_ENV, SIDECAR_FLAGS } from '../images/programs.ts';
import { type Findings, median } from './findings.ts';
import { privateMb, threadsCpuMs } from './measure.ts';

const ROUNDS = Number(process.env.ROUNDS ?? 3);
const RELOADS = 1_000;
const IDLE_MS = 60_000;
const SETTLE_MS = 10_000;
const FOLDER = 'dist/bench';
const REPORTING_APP = resolve(import.meta.dirname, '../../sidecar/testing/reporting-app.ts');

/** Measures one sidecar beside a real app: its memory and CPU time, at rest and in reloads. */
export async function podBench(): Promise<Findings> {
  mkdirSync(FOLDER, { recursive: true });
  const program = join(FOLDER, 'sidecar.cjs');
  writeFileSync(program, await bundle('sidecar/main.ts', 'cjs'));
  const rounds: Round[] = [];
  for (let i = 0; i < ROUNDS; i++) rounds.push(await measureRound(program));
  const medianOf = (pick: (round: Round) => number) => median(rounds.map(pick));
  const rows: readonly (readonly [string, string, string])[] = [
    [
      'private memory when its app has started, MB',
      '15',
      medianOf(({ startMb }) => startMb).toFixed(1),
    ],
    [
      `… right after ${RELOADS} reloads, MB`,
      '',
      medianOf(({ reloadedMb }) => reloadedMb).toFixed(1),
    ],
    ['… when it was quiet for a minute, MB', '15', medianOf(({ quietMb }) => quietMb).toFixed(1)],
    [
      'CPU at rest, with pings, % of a core',
      '0.02',
      medianOf(({ idleCpuMs }) => (idleCpuMs * 100) / IDLE_MS).toFixed(3),
    ],
    ['CPU of a reload, ms', '', medianOf(({ reloadCpuMs }) => reloadCpuMs).toFixed(1)],
  ];
  const description = `The sidecar as a process of its own, as its image starts it, beside a real app that is told by HTTP and answers with what it runs: ${RELOADS.toLocaleString('en')} reloads of 1 KiB, one after the other. Private memory is what nobody else has a share of: node's own program is one for all pods of a node. Medians of ${ROUNDS}.`;
  return {
    tables: [{ title: 'Sidecar', description, columns: ['', 'target', 'measured'], rows }],
    broken: [],
  };
}

type Round = Readonly<
  Record<'startMb' | 'reloadedMb' | 'quietMb' | 'idleCpuMs' | 'reloadCpuMs', number>
>;

async function measureRound(program: string): Promise<Round> {
  const pod = await aPod(['configmaps/web'], [...SIDECAR_FLAGS, program]);
  // Ping like the operator does. A sidecar reconnects if it gets no ping.
  const pings = setInterval(
    () => pod.operator.streams().forEach((stream) => stream.ping()),
    PING_MS,
  );
  const appArguments = [
    REPORTING_APP,
    join(pod.root, 'volumes/configmaps/web/files'),
    join(pod.root, 'app.log'),
  ];
  let app;
  try {
    const sidecar = await pod.start(MALLOC_ENV);
    const pid = sidecar.process.pid ?? 0;
    await pod.operator.next('hello');
    // The app does not run yet, so the port does not matter.
    await reload(pod, 0, httpHandle(1));
    await sidecar.startup();
    app = spawn(process.execPath, appArguments, { stdio: ['ignore', 'pipe', 'inherit'] });
    const [port] = (await once(app.stdout, 'data')) as [Buffer];
    const handle = httpHandle(Number(port.toString()));
    // The operator says that the pod is Ready, which ends the watch over the app's start.
    pod.operator.send({ type: 'check', digest: 'ready', handle, containerId: null, graceMs: 0 });
    await pod.operator.next('checked');
    const startMb = privateMb(pid);
    const before = threadsCpuMs(pid);
    for (let n = 1; n <= RELOADS; n++) await reload(pod, n, handle);
    const reloadedMb = privateMb(pid);
    const reloadCpuMs = (threadsCpuMs(pid) - before) / RELOADS;
    // The sidecar frees memory after a quiet period.
    await sleep(SETTLE_MS);
    const idleFrom = threadsCpuMs(pid);
    await sleep(IDLE_MS);
    const idleCpuMs = threadsCpuMs(pid) - idleFrom;
    return { startMb, reloadedMb, reloadCpuMs, idleCpuMs, quietMb: privateMb(pid) };
  } finally {
    app?.kill('SIGKILL');
    clearInterval(pings);
    await pod.close();
  }
}

/** Assigns version `n` and waits for the ack. Throws if the sidecar refuses the revision. */
async function reload({ operator }: Pod, n: number, handle: Handle): Promise<void> {
  const bytes: Bytes = {
    'configmaps/web': { 'app.conf': `version: ${n}\n`.padEnd(1024, 'key: value\n') },
  };
  operator.assign(
    anAssignment(bytes, { handle, epoch: [1, n + 1], attempt: `${n}.1`, timeoutMs: 20_000 }),
    bytes,
  );
  const { outcome } = await operator.next('ack');
  if (outcome.kind !== 'applied') throw new Error(`reload ${n}: ${outcome.message}`);
}

function httpHandle(port: number): Handle {
  const equals = { source: 'configmaps/web', key: 'app.conf' } as const;
  const verify = { kind: 'http', port, path: '/version', jsonPath: null, equals } as const;
  return { kind: 'http', port, path: '/-/reload', method: 'POST', headers: [], verify };
}
