// Benchmarks the link: the TLS streams between the real operator and thousands of fake sidecars.

import { randomUUID } from 'node:crypto';
import { loadavg } from 'node:os';
import { setTimeout as sleep } from 'node:timers/promises';
import { type Kube, POLICIES, pathIn } from '../../lib/kube/client.ts';
import { CUT_OFF_MS } from '../../sidecar/runtime/follow-live.ts';
import { createCluster } from '../../test/support/cluster.ts';
import { dialsFor, makeNamespace, makePods, sidecarPolicy } from './fake-pods.ts';
import { bySize, type Figure, type Findings, median } from './findings.ts';
import { cpuMsOf, memoryOf, untilIdle, waitUntil } from './measure.ts';
import { startOperator } from './operator.ts';
import { connectCrowd } from './sidecar-crowd.ts';

const SIZES = (process.env.LINK_SIZES ?? '10000').split(' ').map(Number);
/** One edit can cost twice as much as the next, so a median needs many. */
const ROUNDS = Number(process.env.ROUNDS ?? 9);
/**
 * A checkout of an earlier commit, with its node_modules. Its operator runs beside ours, with a
 * workload of the same size.
 */
const BASELINE = process.env.BASELINE;
const IDLE_MS = 30_000;
/** After a burst, V8 runs a few more garbage collections. */
const SETTLE_MS = 45_000;
/**
 * A starved operator runs for a tenth of the time, and for longer than a sidecar waits for a lost
 * one.
 */
const STARVED = { runMs: 20, stopMs: 180, forMs: CUT_OFF_MS + 30_000 };
/** The target of the counts that fail the run. */
const NONE = '0';

type Workload = Awaited<ReturnType<typeof connectWorkload>>;
type Restarted = Awaited<ReturnType<typeof measureRestart>>;
type Rested = Awaited<ReturnType<typeof measureRest>>;
type Edit = Awaited<ReturnType<typeof measureEdit>>;

/**
 * Measures the memory of one stream, and the CPU time of all streams: after the operator restarts,
 * at rest, and in a rollout.
 */
export async function linkBench(): Promise<Findings> {
  const cluster = await createCluster();
  const baseline = new Map<string, readonly Figure[]>();
  const measured = new Map<string, readonly Figure[]>();
  const starved = new Map<string, readonly Figure[]>();
  try {
    for (const size of SIZES) {
      await using earlier = BASELINE ? await connectWorkload(cluster.kube, size, BASELINE) : null;
      await using workload = await connectWorkload(cluster.kube, size);
      const [ours = [], theirs] = await measureInTurns(earlier ? [workload, earlier] : [workload]);
      if (theirs) baseline.set(`${size}, baseline`, theirs);
      measured.set(`${size} sidecars`, ours);
      starved.set(`${size} sidecars`, await starveRestart(workload));
    }
  } finally {
    await cluster.close();
  }
  return {
    tables: [
      {
        title: 'Link',
        description: `Each fake sidecar has its own TLS session and pod-bound token. Rollouts are medians of ${ROUNDS}. The targets are for 10,000.`,
        ...bySize(new Map([...baseline, ...measured])),
      },
      {
        title: 'A starved restart',
        description: 'An edit arrives while the operator restarts, with a tenth of a core.',
        ...bySize(starved),
      },
    ],
    broken: [...measured.values(), ...starved.values()]
      .flat()
      .filter(([, target, value]) => target === NONE && value > 0)
      .map(([what, , value]) => `${what}: ${value}`),
  };
}

/**
 * Creates a policy with that many pods, starts an operator, and waits until all sidecars have their
 * first files.
 */
async function connectWorkload(kube: Kube, size: number, checkout = '.') {
  const namespace = `${checkout === '.' ? 'link' : 'baseline'}-${size}`;
  const options = { checkout, ...(BASELINE && { namespace }) };
  const sources = `/api/v1/namespaces/${namespace}/configmaps`;
  await makeNamespace(kube, namespace);
  await kube.create(sources, {
    apiVersion: 'v1',
    kind: 'ConfigMap',
    metadata: { name: 'web' },
    data: newData(),
  });
  await kube.create(
    pathIn(POLICIES, namespace),
    sidecarPolicy('web', { waves: [{ upTo: '100%', bake: '1s' }], maxUnavailable: '100%' }),
  );
  const names = Array.from({ length: size }, (_, i) => `web-${i}`);
  const pods = await makePods(namespace, names, { app: 'web' });
  let operator = await startOperator(kube, options);
  const dials = await dialsFor(kube, pods, operator.link);
  await untilIdle(operator.pid);
  const unconnectedMb = memoryOf(operator.pid).rssMb;
  // The sidecars ack at once, because the time of the app is not measured here.
  const crowd = await connectCrowd(dials, { least: 0, most: 0 });
  await waitUntil('all have their first files', async () => (await crowd.count()).acked >= size);
  return {
    size,
    crowd,
    unconnectedMb,
    edit: () => kube.patch(`${sources}/web`, { data: newData() }, 'merge'),
    /**
     * Returns the pid of the new operator, when it is ready. An edit reaches the pods' live volumes
     * meanwhile.
     */
    restart: async () => {
      crowd.setEndpoint(false);
      await operator.stop();
      await waitUntil('all are away', async () => (await crowd.count()).connected === 0);
      crowd.resetCounts();
      crowd.editLive();
      operator = await startOperator(kube, { ...options, ports: operator.ports });
      crowd.setEndpoint(true);
      return operator.pid;
    },
    untilBack: () =>
      waitUntil('all are back', async () => (await crowd.count()).connected === size),
    [Symbol.asyncDispose]: async () => {
      crowd.close();
      await operator.stop();
    },
  };
}

/**
 * Returns the figures of each workload. The workloads take turns, because a shared machine changes
 * its speed within minutes.
 */
async function measureInTurns(
  workloads: readonly Workload[],
): Promise<readonly (readonly Figure[])[]> {
  const restarted = [];
  for (const workload of workloads) restarted.push(await measureRestart(workload));
  const rested = await Promise.all(restarted.map(measureRest));
  // One garbage collection at rest would make all edits of that operator look cheaper.
  const restingShare = Math.min(...rested.map((run) => run.restingShare));
  const runs = rested.map((run) => ({ run, edits: new Array<Edit>() }));
  for (let round = 1; round <= ROUNDS; round++) {
    for (const { run, edits } of runs) edits.push(await measureEdit({ ...run, restingShare }));
    const cpuMs = runs.map(({ edits }) => edits.at(-1)?.cpuMs.toFixed(0));
    console.log(`edit ${round} of ${ROUNDS}: ${cpuMs.join(' and ')} ms of CPU`);
  }
  return runs.map(({ run, edits }) => figuresOf(run, edits));
}

async function measureRestart(workload: Workload) {
  const pid = await workload.restart();
  const readyAt = performance.now();
  await workload.untilBack();
  const reconnectMs = performance.now() - readyAt;
  await untilIdle(pid);
  const [restartCpuMs, { fired, unstaged }] = [cpuMsOf(pid), await workload.crowd.count()];
  return { workload, pid, reconnectMs, restartCpuMs, fired, unstaged };
}

async function measureRest(run: Restarted) {
  await sleep(SETTLE_MS);
  const [connectedMb, settledCpuMs] = [memoryOf(run.pid).rssMb, cpuMsOf(run.pid)];
  await sleep(IDLE_MS);
  return { ...run, connectedMb, restingShare: (cpuMsOf(run.pid) - settledCpuMs) / IDLE_MS };
}

function figuresOf(run: Rested, edits: readonly Edit[]): readonly Figure[] {
  const { workload, pid, connectedMb, restingShare, reconnectMs, restartCpuMs, fired, unstaged } =
    run;
  return [
    // Each row has a label, a target, and the measured value.
    [
      'memory for each sidecar, KB',
      '60',
      ((connectedMb - workload.unconnectedMb) * 1000) / workload.size,
    ],
    ['RSS, MB', '', connectedMb],
    ['highest RSS, MB', '', memoryOf(pid).peakMb],
    ['CPU at rest, % of a core', '2.5', restingShare * 100],
    ['edit: until all have confirmed 1 KiB, s', '1.5', median(edits.map(({ ms }) => ms)) / 1000],
    ['edit: CPU of the operator, s', '2', median(edits.map(({ cpuMs }) => cpuMs)) / 1000],
    // The median leaves out the first edit, which compiles code, and a rare full garbage
    // collection.
    [
      'edit: the same as a mean, s',
      '',
      edits.reduce((sum, { cpuMs }) => sum + cpuMs, 0) / ROUNDS / 1000,
    ],
    ['restart: from Ready until all are back, s', '30', reconnectMs / 1000],
    ['restart: CPU of the operator, s', '', restartCpuMs / 1000],
    ['restart: reloads that it caused', NONE, fired],
    ['restart: pods that got an edit without waves', NONE, unstaged],
    ['load average', '', loadavg()[1] ?? 0],
  ];
}

/**
 * `ms`: from the first assignment to the last ack. `cpuMs`: from the edit until the operator is
 * idle, less its use at rest.
 */
async function measureEdit({ workload: { crowd, size, edit }, pid, restingShare }: Rested) {
  crowd.resetCounts();
  const [from, cpuBefore] = [performance.now(), cpuMsOf(pid)];
  await edit();
  await waitUntil('all have acked', async () => (await crowd.count()).acked >= size);
  const { firstAssignedAt, lastAckedAt } = await crowd.count();
  await untilIdle(pid);
  return {
    ms: lastAckedAt - firstAssignedAt,
    cpuMs: cpuMsOf(pid) - cpuBefore - (performance.now() - from) * restingShare,
  };
}

/**
 * On a fast machine, all sidecars are back before any could give up. This restart keeps them
 * waiting.
 */
async function starveRestart({
  crowd,
  size,
  restart,
  untilBack,
}: Workload): Promise<readonly Figure[]> {
  const pid = await restart();
  const until = performance.now() + STARVED.forMs;
  while (performance.now() < until) {
    process.kill(pid, 'SIGSTOP');
    await sleep(STARVED.stopMs);
    process.kill(pid, 'SIGCONT');
    await sleep(STARVED.runMs);
  }
  const waiting = size - (await crowd.count()).connected;
  await untilBack();
  return [
    [`starved restart: sidecars that waited over ${STARVED.forMs / 1000} s`, '', waiting],
    ['starved restart: pods that got an edit without waves', NONE, (await crowd.count()).unstaged],
  ];
}

/** Returns 1 KiB of config. */
function newData(): object {
  return { app: `version: ${randomUUID()}\n`.padEnd(1024, 'key: value\n') };
}
