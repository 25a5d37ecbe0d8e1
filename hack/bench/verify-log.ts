/**
 * Benchmarks the search for the line of `verify.log`. The logs come from memory, so the figures
 * have no network. `pace` times such a reload on a cluster.
 */

import { Readable } from 'node:stream';
import { setTimeout as sleep } from 'node:timers/promises';
import { aBake } from '../../lib/gates/testing/a-bake.ts';
import { machineClock } from '../../lib/process/process.ts';
import { createLogLineFinder } from '../../operator/gates/log-line-finder.ts';
import { type Findings, median } from './findings.ts';

const ROUNDS = Number(process.env.ROUNDS ?? 3);
const KIB = 1024;
const WANTED = 'settings reloaded in 3 ms';
const CHATTER = `{"level":30,"msg":"order stored","user":"${'x'.repeat(180)}"}`;
const PATTERNS = {
  'plain words': 'settings reloaded',
  'an expression': String.raw`(?i)(config|settings) (re)?loaded in \d+ ?ms`,
};

/** `lines` come before the wanted one, a millisecond apart. */
const CASES = [
  { pods: 1, lines: 10 },
  { pods: 250, lines: 10 },
  { pods: 1, lines: 7_000 },
  { pods: 25, lines: 7_000 },
];

type Case = (typeof CASES)[number];
type Query = {
  readonly container: string;
  readonly sinceTime?: string;
  readonly limitBytes?: number;
};

export async function verifyLogBench(): Promise<Findings> {
  const rows: (string | number)[][] = [];
  const broken: string[] = [];
  for (const [kind, pattern] of Object.entries(PATTERNS))
    for (const size of CASES) {
      const name = `${kind}, ${size.pods} × ${size.lines} lines`;
      const rounds: Awaited<ReturnType<typeof search>>[] = [];
      while (rounds.length < ROUNDS) rounds.push(await search(pattern, size));
      if (rounds.some(({ found }) => found < size.pods)) broken.push(`${name}: a line was missed`);
      const figures = (['requests', 'kib', 'cpuMs'] as const).map((figure) =>
        Math.round(median(rounds.map((it) => it[figure]))),
      );
      rows.push([name, ...figures]);
    }
  const table = {
    title: 'verify.log',
    description: 'From the trigger, until the line of each pod is found.',
    columns: ['pattern and pods', 'log requests', 'log KiB', 'CPU ms'],
    rows,
  };
  return { tables: [table], broken };
}

async function search(pattern: string, { pods, lines }: Case) {
  const swappedAt = Date.now();
  const stamp = (ms: number) => new Date(swappedAt + ms).toISOString();
  const assigned = JSON.stringify({ event: 'Assigned', revision: 'r2', ts: stamp(0) });
  const texts = [...Array.from({ length: lines }, () => CHATTER), WANTED];
  const appLog = Buffer.from(texts.map((text, ms) => `${stamp(ms)} ${text}\n`).join(''));
  const sidecarLog = Buffer.from(`${stamp(0)} ${assigned}\n`);
  const lineBytes = appLog.indexOf('\n') + 1;
  const read = { requests: 0, kib: 0 };
  const watch = async (_: string, { query }: { query: Query }) => {
    const skipped = Math.max(0, Date.parse(query.sinceTime ?? stamp(0)) - swappedAt);
    const log = query.container === 'app' ? appLog.subarray(skipped * lineBytes) : sidecarLog;
    const part = log.subarray(0, query.limitBytes);
    read.requests += 1;
    read.kib += part.length / KIB;
    return Readable.from([part]);
  };
  const context = {
    kube: { watch },
    podOf: (name: string) => ({ name, managed: true }),
    inTurn: (work: () => unknown) => work(),
  };

  let awaited = pods;
  const onNews = () => awaited--;
  const finder = createLogLineFinder(() => context as never, { clock: machineClock, onNews });
  const { policy } = aBake();
  const wanted = {
    pattern,
    containers: ['app'],
    revision: 'r2',
    swappedAt,
    endsAt: swappedAt + 20_000,
  };
  const findAll = () =>
    Array.from({ length: pods }, (_, i) => finder.find(policy, `web-${i}`, wanted));
  const before = process.threadCpuUsage();
  findAll();
  while (awaited > 0) await sleep(10);
  const cpuMs = process.threadCpuUsage(before).user / 1000;
  return { ...read, cpuMs, found: findAll().filter((it) => it === 'Found').length };
}
