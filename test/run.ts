/**
 * Runs groups of tests in order, up to the first that fails, and ends with node's own summary over all of them.
 *
 *     node test/run.ts [--tally FILE] [--cluster NAME=KUBECONFIG]... GROUP...
 *
 * With `--tally` the counts of an earlier run are read from FILE, added, and written back: the groups before a cluster is up, and those after.
 * Each `--cluster` takes the next file of a group as soon as it has none; without one, the cluster that KUBECONFIG and CLUSTER name takes them all.
 */

import assert from 'node:assert/strict';
import { existsSync, globSync, readFileSync, writeFileSync } from 'node:fs';
import { availableParallelism } from 'node:os';
import { relative } from 'node:path';
import { pipeline } from 'node:stream/promises';
import { spec } from 'node:test/reporters';
import { parseArgs } from 'node:util';
import { type Group, GROUPS } from './groups.ts';
import { runTestProcess, type TestEvent } from './support/test-process.ts';

/** The longest files of the groups on clusters, longest first: the last cluster to end has a short one then. */
const LONGEST: readonly string[] = [
  'test/integration/chart.test.ts',
  'test/integration/dockerfiles.test.ts',
  'test/integration/namespaces.test.ts',
  'test/e2e/examples.test.ts',
  'test/e2e/releases.test.ts',
  'test/e2e/restart.test.ts',
  'test/e2e/killed.test.ts',
  'test/e2e/faults-operator.test.ts',
  'test/e2e/cli.test.ts',
];

type Cluster = { readonly name: string; readonly kubeconfig: string };

/** Of each failure, at the end. */
const MOST_LINES = 30;

const { values, positionals } = parseArgs({
  options: { tally: { type: 'string' }, cluster: { type: 'string', multiple: true, default: [] } },
  allowPositionals: true,
});
const clusters = values.cluster.map((text): Cluster => {
  const [name, kubeconfig] = text.split('=');
  assert.ok(name && kubeconfig, `--cluster ${text}: write NAME=KUBECONFIG`);
  return { name, kubeconfig };
});
const counts = new Map<string, number>(values.tally && existsSync(values.tally) ? JSON.parse(readFileSync(values.tally, 'utf8')) : []);
const seconds = new Map<string, number>();
const failures: string[] = [];
for (const name of positionals) {
  await runGroup(name);
  if ((counts.get('fail') ?? 0) + (counts.get('cancelled') ?? 0) > 0 || process.exitCode) {
    process.exitCode = 1;
    break;
  }
}
const slowest = [...seconds].toSorted(([, a], [, b]) => b - a).slice(0, 5);
if (slowest.length > 0)
  console.log(`\nThe slowest files:\n${slowest.map(([what, took]) => `${String(took).padStart(6)} s  ${what}`).join('\n')}\n`);
// Once more, at the end: what went wrong stands thousands of lines above, and a CI often shows the last ones alone.
if (failures.length > 0) console.log(`What failed:\n${failures.join('\n')}\n`);
await report(
  (async function* () {
    for (const [what, count] of counts) yield summaryLine(what, count);
  })(),
);
if (values.tally) writeFileSync(values.tally, JSON.stringify([...counts]));

async function runGroup(name: string): Promise<void> {
  const group = GROUPS[name];
  if (!group) throw new Error(`no group '${name}': ${Object.keys(GROUPS).join(' ')}`);
  const files = globSync([...group.files], { exclude: [...(group.but ?? [])] }).toSorted((a, b) => rank(a) - rank(b) || (a < b ? -1 : 1));
  console.log(`\n── ${name}: ${files.length} files`);
  const began = performance.now();
  await report(onLanes(lanesOf(group, files), group.minutes * 60_000));
  console.log(`── ${name}: ${Math.round((performance.now() - began) / 1000)} s`);
}

/** One process after another, each with some files. Lanes may share a queue. */
type Lane = { readonly cluster?: Cluster | undefined; readonly queue: (readonly string[])[] };

function lanesOf({ on }: Group, files: readonly string[]): readonly Lane[] {
  const queue = files.map((file) => [file]);
  const lanes = clusters.length > 0 ? clusters.map((cluster) => ({ cluster })) : [{}];
  switch (on) {
    case 'processors':
      return Array.from({ length: availableParallelism() }, () => ({ queue }));
    case 'shared processes': {
      // Two for each processor: many tests wait for something.
      const processes = 2 * availableParallelism();
      return Array.from({ length: processes }, (_, lane) => ({ queue: [files.filter((_file, at) => at % processes === lane)] }));
    }
    case 'clusters':
      return lanes.map((lane) => ({ ...lane, queue }));
    case 'each cluster':
      return lanes.map((lane) => ({ ...lane, queue: [...queue] }));
  }
}

/** What a process says comes whole, when it has ended. */
async function* onLanes(lanes: readonly Lane[], testMs: number): AsyncGenerator<unknown> {
  const running = new Map(lanes.map((lane) => [lane, next(lane)]));
  while (running.size > 0) {
    const { lane, events } = await Promise.race(running.values());
    if (events === undefined) running.delete(lane);
    else {
      running.set(lane, next(lane));
      yield* events;
    }
  }

  async function next(lane: Lane): Promise<{ readonly lane: Lane; readonly events?: readonly unknown[] }> {
    const { cluster, queue } = lane;
    const files = queue.shift();
    if (files === undefined) return { lane };
    const [file = '', ...more] = files;
    const began = performance.now();
    const env = { ...process.env, ...(cluster && { CLUSTER: cluster.name, KUBECONFIG: cluster.kubeconfig }) };
    const { events, hang } = await runTestProcess({ files, env, testMs, processMs: 1.5 * testMs });
    if (hang !== null) failures.push(`✖ ${hang}`);
    const where = cluster ? `${file} on ${cluster.name}` : file;
    if (more.length === 0) seconds.set(where, Math.round((performance.now() - began) / 1000));
    return { lane, events: [...withoutSummary(events)] };
  }
}

function rank(file: string): number {
  const at = LONGEST.indexOf(file);
  return at === -1 ? LONGEST.length : at;
}

/** Passes the events on, but for the closing counts, which are kept: the summary comes once, at the end. */
function* withoutSummary(events: readonly TestEvent[]): Generator<TestEvent> {
  for (const event of events) {
    const { type, data } = event;
    if (type === 'test:fail' && data.details?.error?.failureType !== 'subtestsFailed') failures.push(failureOf(data));
    const count = type === 'test:diagnostic' && data.nesting === 0 && !data.file ? /^(\w+) ([\d.]+)$/.exec(data.message ?? '') : null;
    if (count?.[1] && count[2]) counts.set(count[1], (counts.get(count[1]) ?? 0) + Number(count[2]));
    else yield event;
  }
}

function failureOf({ name, file, details }: TestEvent['data']): string {
  const cause = details?.error?.cause;
  const message = cause instanceof Error ? cause.message : String(cause);
  const lines = message.split('\n').filter((line) => line.trim() !== '');
  return `✖ ${name}${file ? `, ${relative('.', file)}` : ''}\n${lines
    .slice(0, MOST_LINES)
    .map((line) => `    ${line.slice(0, 300)}`)
    .join('\n')}`;
}

function summaryLine(what: string, count: number): TestEvent {
  return { type: 'test:diagnostic', data: { nesting: 0, message: `${what} ${what === 'duration_ms' ? count.toFixed(0) : count}` } };
}

async function report(events: AsyncIterable<unknown>): Promise<void> {
  await pipeline(events, new spec(), async (texts: AsyncIterable<Buffer>) => {
    for await (const text of texts) process.stdout.write(text);
  });
}
