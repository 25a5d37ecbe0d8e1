// Benchmarks the link: the TLS streams between the real operator and thousands of fake sidecars.

import { setTimeout as sleep } from 'node:timers/promises';
import type { Kube } from '../../lib/kube/client.ts';
import { createCluster } from '../../test/support/cluster.ts';
import { type Findings, median } from './findings.ts';
import { mapConcurrently, type FakePod, makeNamespace, makePod, tokenOf } from './fake-pods.ts';
import { cpuMsOf, memoryOf, untilIdle, waitUntil } from './measure.ts';
import { nodeFlags, type Operator, startOperator } from './operator.ts';
import { createCrowd, type Crowd } from './sidecar-crowd.ts';
import type { Dial } from './fake-sidecar.ts';

/** The numbers of pods to measure. Memory is also measured at half of the first number, to get a slope. */
const SIZES = (process.env.LINK_SIZES ?? '10000 19000').split(' ').map(Number);
const ROUNDS = Number(process.env.ROUNDS ?? 3);
const IDLE_MS = 30_000;
/** After a burst, V8 runs a few more garbage collections. */
const SETTLE_MS = 45_000;
const NAMESPACE = 'link';

/** Measures the memory of one stream, and the CPU time of all streams: at rest, in a rollout, and after the operator restarts. */
export async function linkBench(): Promise<Findings> {
  const cluster = await createCluster();
  const { kube } = cluster;
  const fleet = await createLinkFleet(kube, NAMESPACE);
  let operator = await startOperator(kube);
  const measured: Measured[] = [];
  try {
    await createPolicy(kube);
    for (const [i, size] of SIZES.entries()) {
      const before = SIZES[i - 1] ?? 0;
      await fleet.grow(size);
      const memory: Memory[] = [await memoryAt(before, operator)];
      for (const sessions of [...(before === 0 ? [size / 2] : []), size]) {
        await fleet.connect(sessions, operator.link);
        await waitUntil(`${sessions} have their first files`, async () => (await fleet.count()).acked >= sessions - before);
        memory.push(await memoryAt(sessions, operator));
      }
      const idleCpuMs = await cpuAtRest(operator);
      const forward: Broadcast[] = [];
      const back: Broadcast[] = [];
      for (let round = 1; round <= ROUNDS; round++) {
        forward.push(await measureBroadcast(kube, fleet, size, operator, contentOf(`${size} ${round}`), idleCpuMs));
        back.push(await measureBroadcast(kube, fleet, size, operator, contentOf('first'), idleCpuMs));
      }
      const comebacks: Reconnection[] = [];
      for (let round = 1; round <= ROUNDS; round++) {
        const stoppedAt = performance.now();
        await operator.stop();
        fleet.resetCounts();
        operator = await startOperator(kube, operator.ports);
        comebacks.push(await measureReconnection(fleet, size, operator, stoppedAt));
      }
      measured.push({ size, memory, idleCpuMs, forward, back, comebacks });
    }
  } finally {
    fleet.close();
    await operator.stop();
    await cluster.close();
  }
  return findings(measured);
}

/** `forward` are rollouts of new content, and `back` of content that the pods had before. `comebacks` are restarts of the operator. */
type Measured = {
  readonly size: number;
  readonly memory: readonly Memory[];
  readonly idleCpuMs: number;
  readonly forward: readonly Broadcast[];
  readonly back: readonly Broadcast[];
  readonly comebacks: readonly Reconnection[];
};

type Memory = { readonly sessions: number; readonly mb: number };

async function memoryAt(sessions: number, { pid }: Operator): Promise<Memory> {
  await untilIdle(pid);
  return { sessions, mb: memoryOf(pid).rssMb };
}

async function cpuAtRest({ pid }: Operator): Promise<number> {
  await sleep(SETTLE_MS);
  const before = cpuMsOf(pid);
  await sleep(IDLE_MS);
  return cpuMsOf(pid) - before;
}

type Broadcast = {
  /** The time from the first assignment until the last pod has sent its ack. */
  readonly ms: number;
  /** The operator's CPU time from the edit until it is idle again, minus its usage at rest. It includes reconciles and status writes. */
  readonly cpuMs: number;
};

async function measureBroadcast(
  kube: Kube,
  fleet: LinkFleet,
  size: number,
  { pid }: Operator,
  content: string,
  idleCpuMs: number,
): Promise<Broadcast> {
  fleet.resetCounts();
  const [from, cpuBefore] = [performance.now(), cpuMsOf(pid)];
  await kube.patch(`/api/v1/namespaces/${NAMESPACE}/configmaps/web`, { data: { app: content } }, 'merge');
  await waitUntil(`all ${size} have acked`, async () => (await fleet.count()).acked >= size);
  const { firstAssignedAt, lastAckedAt } = await fleet.count();
  await untilIdle(pid);
  const atRestMs = ((performance.now() - from) * idleCpuMs) / IDLE_MS;
  return { ms: lastAckedAt - firstAssignedAt, cpuMs: cpuMsOf(pid) - cpuBefore - atRestMs };
}

type Reconnection = {
  /** The time until all sidecars have reconnected: from the stop of the old process, and from the readiness of the new one. */
  readonly fromStopMs: number;
  readonly fromReadyMs: number;
  readonly cpuMs: number;
  /** The number of apps that were told to reload. A restart of the operator must cause none. */
  readonly fired: number;
};

async function measureReconnection(fleet: LinkFleet, size: number, { pid }: Operator, stoppedAt: number): Promise<Reconnection> {
  const readyAt = performance.now();
  await waitUntil(`all ${size} are back`, async () => (await fleet.count()).connected === size);
  const now = performance.now();
  await untilIdle(pid);
  return { fromStopMs: now - stoppedAt, fromReadyMs: now - readyAt, cpuMs: cpuMsOf(pid), fired: (await fleet.count()).fired };
}

function findings(measured: readonly Measured[]): Findings {
  const medianOf = <T>(rounds: readonly T[], pick: (round: T) => number) => median(rounds.map(pick));
  const rows: readonly (readonly [string, string, (pick: Measured) => string])[] = [
    ['memory a session, KB', '60', ({ memory }) => kbPerSession(memory).join(', ')],
    ['RSS with none of these, MB', '', ({ memory }) => (memory[0]?.mb ?? 0).toFixed(0)],
    ['RSS with all, MB', '', ({ memory }) => (memory.at(-1)?.mb ?? 0).toFixed(0)],
    ['at rest, % of a core', '2.5', ({ idleCpuMs }) => ((idleCpuMs * 100) / IDLE_MS).toFixed(1)],
    ['1 KiB to all and all acks, s', '1.5', ({ forward }) => (medianOf(forward, ({ ms }) => ms) / 1000).toFixed(2)],
    ['… CPU of the operator, s', '0.8', ({ forward }) => (medianOf(forward, ({ cpuMs }) => cpuMs) / 1000).toFixed(2)],
    ['back to files that they have, s', '1.5', ({ back }) => (medianOf(back, ({ ms }) => ms) / 1000).toFixed(2)],
    ['… CPU of the operator, s', '0.8', ({ back }) => (medianOf(back, ({ cpuMs }) => cpuMs) / 1000).toFixed(2)],
    [
      'restart: all are back, s after it is ready',
      '30',
      ({ comebacks }) => (medianOf(comebacks, (it) => it.fromReadyMs) / 1000).toFixed(1),
    ],
    ['… s after the last one was told to end', '', ({ comebacks }) => (medianOf(comebacks, (it) => it.fromStopMs) / 1000).toFixed(1)],
    ['… CPU of the operator, s', '', ({ comebacks }) => (medianOf(comebacks, (it) => it.cpuMs) / 1000).toFixed(1)],
    ['… signals', '0', ({ comebacks }) => String(comebacks.reduce((all, { fired }) => all + fired, 0))],
  ];
  return {
    tables: [
      {
        title: 'Link',
        description: `The operator as a process of its own, node flags ${nodeFlags().join(' ')}; made-up pods on a real API server, a session for each over TLS, with its own pod-bound token and TokenReview, from processes of ${'2,500'} on the same machine. Memory is the slope of RSS between the numbers of sessions. Medians of ${ROUNDS}.`,
        columns: ['', 'promised at 10,000', ...measured.map(({ size }) => `${size} sessions`)],
        rows: rows.map(([what, promised, pick]) => [what, promised, ...measured.map(pick)]),
      },
    ],
    broken: measured.flatMap(({ size, comebacks }) =>
      comebacks.some(({ fired }) => fired > 0) ? [`a restart of the operator signalled pods of ${size}`] : [],
    ),
  };
}

function kbPerSession(memory: readonly Memory[]): readonly string[] {
  return memory.slice(1).map(({ sessions, mb }, i) => {
    const before = memory[i];
    return before === undefined ? '' : (((mb - before.mb) * 1000) / (sessions - before.sessions)).toFixed(1);
  });
}

async function createPolicy(kube: Kube): Promise<void> {
  const source = { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'web' }, data: { app: contentOf('first') } };
  await kube.create(`/api/v1/namespaces/${NAMESPACE}/configmaps`, source);
  await kube.create(`/apis/fleetreload.dev/v1alpha1/namespaces/${NAMESPACE}/reloadpolicies`, {
    apiVersion: 'fleetreload.dev/v1alpha1',
    kind: 'ReloadPolicy',
    metadata: { name: 'web', namespace: NAMESPACE },
    spec: {
      sources: [{ configMap: { name: 'web' } }],
      targets: { selector: { matchLabels: { app: 'web' } } },
      handle: { signal: { signal: 'SIGHUP', process: 'nginx' }, timeout: '5m' },
      waves: [{ upTo: '100%', bake: '1s' }],
      maxUnavailable: '100%',
    },
  });
  const path = `/api/v1/namespaces/${NAMESPACE}/configmaps/fleetreload-ca`;
  await waitUntil('the CA is published', async () => (await kube.get(path)) !== null);
}

/** Returns 1 KiB of config. */
function contentOf(version: string): string {
  return `version: ${version}\n`.padEnd(1024, 'key: value\n');
}

/** Fake pods on a real API server. Each pod has a TLS session with its own pod-bound token. */
type LinkFleet = Pick<Crowd, 'count' | 'resetCounts' | 'close'> & {
  /** Creates pods until there are `pods` in total. Their sidecars do not connect yet. */
  readonly grow: (pods: number) => Promise<void>;
  /** Connects sidecars until `pods` are connected in total. */
  readonly connect: (pods: number, link: string) => Promise<void>;
};

const LABELS = { app: 'web' };

async function createLinkFleet(kube: Kube, namespace: string): Promise<LinkFleet> {
  await makeNamespace(kube, namespace);
  const pods: FakePod[] = [];
  const crowd = createCrowd();
  let dialled = 0;

  return {
    grow: async (total) => {
      const names = Array.from({ length: total - pods.length }, (_, i) => `web-${pods.length + i}`);
      pods.push(...(await mapConcurrently(names, (name) => makePod(kube, namespace, name, LABELS))));
    },
    connect: async (total, link) => {
      const path = `/api/v1/namespaces/${namespace}/configmaps/fleetreload-ca`;
      const ca = (await kube.get<{ readonly data: Readonly<Record<string, string>> }>(path))?.data['ca.crt'] ?? '';
      const dials = await mapConcurrently(pods.slice(dialled, total), async (pod): Promise<Dial> => {
        return { operator: link, token: await tokenOf(kube, pod), ca };
      });
      dialled = total;
      await crowd.connect(dials);
    },
    count: crowd.count,
    resetCounts: crowd.resetCounts,
    close: crowd.close,
  };
}
