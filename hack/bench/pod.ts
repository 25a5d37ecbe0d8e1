import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { bundle, SIDECAR_FLAGS, MALLOC_ENV } from '../images/programs.ts';
import { type Handle, PING_MS } from '../../lib/protocol/protocol.ts';
import { anAssignment, type Bytes } from '../../sidecar/testing/operator-double.ts';
import { aPod, type Pod } from '../../sidecar/testing/pod.ts';
import { type Findings, median } from './findings.ts';
import { connectionsOf, privateMb, threadsCpuMs } from './measure.ts';

const ROUNDS = Number(process.env.ROUNDS ?? 3);
const RELOADS = 1_000;
/** The first reloads fill caches, so the growth of memory is measured after this number. */
const WARM_UP_RELOADS = 200;
const RELOADS_PER_SAMPLE = 100;
const IDLE_MS = 60_000;
const SETTLE_MS = 10_000;
const FOLDER = 'dist/bench';
const REPORTING_APP = resolve(import.meta.dirname, '../../sidecar/testing/reporting-app.ts');

/** Measures one sidecar beside a real app: its cost at rest, and the memory that each reload leaks. */
export async function podBench(): Promise<Findings> {
  mkdirSync(FOLDER, { recursive: true });
  const program = join(FOLDER, 'sidecar.cjs');
  writeFileSync(program, await bundle('sidecar/main.ts', 'cjs'));
  const rounds: Round[] = [];
  for (let i = 0; i < ROUNDS; i++) rounds.push(await oneRound(program));
  const medianOf = (pick: (round: Round) => number) => median(rounds.map(pick));
  const rows: readonly (readonly [string, string, string])[] = [
    ['private memory when its app has started, MB', '15', medianOf(({ samples }) => samples[0]?.mb ?? 0).toFixed(1)],
    [`… right after ${RELOADS} reloads, MB`, '', medianOf(({ samples }) => samples.at(-1)?.mb ?? 0).toFixed(1)],
    ['… when it was quiet for a minute, MB', '15', medianOf(({ quietMb }) => quietMb).toFixed(1)],
    [`… more for each reload after the first ${WARM_UP_RELOADS}, KB`, '0', medianOf(({ samples }) => slopeKb(samples)).toFixed(2)],
    ['CPU at rest, with pings, % of a core', '0.02', medianOf(({ idleCpuMs }) => (idleCpuMs * 100) / IDLE_MS).toFixed(3)],
    ['CPU of a reload, ms', '', medianOf(({ reloadCpuMs }) => reloadCpuMs).toFixed(1)],
    ['connections at rest', '1', String(Math.max(...rounds.map(({ connections }) => connections)))],
  ];
  const description = `The sidecar as a process of its own, as its image starts it, beside a real app that is told by HTTP and answers with what it runs: ${RELOADS.toLocaleString('en')} reloads of 1 KiB, one after the other. Private memory is what nobody else has a share of: node's own program is one for all pods of a node. Medians of ${ROUNDS}.`;
  return { tables: [{ title: 'Sidecar', description, columns: ['', 'promised', 'measured'], rows }], broken: [] };
}

type Sample = { readonly reloads: number; readonly mb: number };
type Round = {
  readonly samples: readonly Sample[];
  readonly idleCpuMs: number;
  readonly quietMb: number;
  readonly reloadCpuMs: number;
  readonly connections: number;
};

async function oneRound(program: string): Promise<Round> {
  const pod = await aPod(['configmaps/web'], [...SIDECAR_FLAGS, program]);
  // Ping like the operator does. A sidecar reconnects if it gets no ping.
  const pings = setInterval(() => pod.operator.streams().forEach((stream) => stream.ping()), PING_MS);
  try {
    const sidecar = await pod.start(MALLOC_ENV);
    const pid = sidecar.process.pid ?? 0;
    await pod.operator.next('hello');
    await reload(pod, 0, 1);
    await sidecar.startup();
    const { handle, end } = await startApp(pod.root);
    try {
      const samples: Sample[] = [{ reloads: 0, mb: privateMb(pid) }];
      const before = threadsCpuMs(pid);
      for (let n = 1; n <= RELOADS; n++) {
        await reload(pod, n, handle);
        if (n % RELOADS_PER_SAMPLE === 0) samples.push({ reloads: n, mb: privateMb(pid) });
      }
      const reloadCpuMs = (threadsCpuMs(pid) - before) / RELOADS;
      // The sidecar frees memory after a quiet period.
      await sleep(SETTLE_MS);
      const idleFrom = threadsCpuMs(pid);
      await sleep(IDLE_MS);
      const idleCpuMs = threadsCpuMs(pid) - idleFrom;
      return { samples, reloadCpuMs, idleCpuMs, quietMb: privateMb(pid), connections: connectionsOf(pid) };
    } finally {
      end();
    }
  } finally {
    clearInterval(pings);
    await pod.close();
  }
}

/** Assigns version `n` and waits for the ack. `app` is the app's handle, or only a port. Throws if the sidecar refuses the revision. */
async function reload({ operator }: Pod, n: number, app: Handle | number): Promise<void> {
  const bytes: Bytes = { 'configmaps/web': { 'app.conf': `version: ${n}\n`.padEnd(1024, 'key: value\n') } };
  const handle = typeof app === 'number' ? handleOf(app) : app;
  operator.assign(anAssignment(bytes, { handle, epoch: [1, n + 1], attempt: `${n}.1`, timeoutMs: 20_000 }), bytes);
  const { outcome } = await operator.next('ack');
  if (outcome.kind !== 'applied') throw new Error(`reload ${n}: ${outcome.because}`);
}

function handleOf(port: number): Handle {
  const equals = { source: 'configmaps/web', key: 'app.conf' } as const;
  const verify = { kind: 'http', port, path: '/version', jsonPath: null, equals } as const;
  return { kind: 'http', port, path: '/-/reload', method: 'POST', headers: [], verify };
}

async function startApp(root: string): Promise<{ readonly handle: Handle; readonly end: () => void }> {
  const args = [REPORTING_APP, join(root, 'volumes/configmaps/web/files'), join(root, 'app.log')];
  const child = spawn(process.execPath, args, { stdio: ['ignore', 'pipe', 'inherit'] });
  const [port] = (await once(child.stdout, 'data')) as [Buffer];
  return { handle: handleOf(Number(port.toString())), end: () => child.kill('SIGKILL') };
}

/** Returns the growth of memory for each reload, by least squares. Samples before WARM_UP_RELOADS are ignored. */
function slopeKb(samples: readonly Sample[]): number {
  const afterWarmUp = samples.filter(({ reloads }) => reloads >= WARM_UP_RELOADS);
  const mean = (pick: (sample: Sample) => number) => afterWarmUp.reduce((sum, sample) => sum + pick(sample), 0) / afterWarmUp.length;
  const [meanReloads, meanMb] = [mean(({ reloads }) => reloads), mean(({ mb }) => mb)];
  const covariance = afterWarmUp.reduce((sum, { reloads, mb }) => sum + (reloads - meanReloads) * (mb - meanMb), 0);
  return (1000 * covariance) / afterWarmUp.reduce((sum, { reloads }) => sum + (reloads - meanReloads) ** 2, 0);
}
