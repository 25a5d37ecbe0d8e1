// Benchmarks the link: the TLS streams between the real operator and thousands of fake sidecars.

import { loadavg } from 'node:os';
import { setTimeout as sleep } from 'node:timers/promises';
import { type Kube, pathIn, POLICIES } from '../../lib/kube/client.ts';
import { createCluster } from '../../test/support/cluster.ts';
import { dialsFor, makeNamespace, makePods, sidecarPolicy } from './fake-pods.ts';
import { bySize, type Figure, type Findings, median } from './findings.ts';
import { cpuMsOf, memoryOf, untilIdle, waitUntil } from './measure.ts';
import { startOperator } from './operator.ts';
import { connectCrowd } from './sidecar-crowd.ts';

const SIZES = (process.env.LINK_SIZES ?? '1000 10000').split(' ').map(Number);
const ROUNDS = Number(process.env.ROUNDS ?? 3);
const IDLE_MS = 30_000;
/** After a burst, V8 runs a few more garbage collections. */
const SETTLE_MS = 45_000;
/** The row that counts the reloads which a restart of the operator caused. There must be none. */
const RELOADS_AFTER_RESTART = '… signals';

/** Measures the memory of one stream, and the CPU time of all streams: at rest, in a rollout, and after the operator restarts. */
export async function linkBench(): Promise<Findings> {
  const cluster = await createCluster();
  const measured = new Map<string, readonly Figure[]>();
  try {
    for (const size of SIZES) measured.set(`${size} sidecars`, await measure(cluster.kube, size));
  } finally {
    await cluster.close();
  }
  const description = `Each fake sidecar has its own TLS session and pod-bound token. Rollouts are medians of ${ROUNDS}. The targets are for 10,000.`;
  const hasReloadedAfterRestart = [...measured.values()]
    .flat()
    .some(([what, , value]) => what === RELOADS_AFTER_RESTART && value > 0);
  return {
    tables: [{ title: 'Link', description, ...bySize(measured) }],
    broken: hasReloadedAfterRestart ? ['a restart of the operator signalled pods'] : [],
  };
}

async function measure(kube: Kube, size: number): Promise<readonly Figure[]> {
  const namespace = `link-${size}`;
  const sources = `/api/v1/namespaces/${namespace}/configmaps`;
  await makeNamespace(kube, namespace);
  await kube.create(sources, {
    apiVersion: 'v1',
    kind: 'ConfigMap',
    metadata: { name: 'web' },
    data: dataOf(0),
  });
  await kube.create(
    pathIn(POLICIES, namespace),
    sidecarPolicy('web', { waves: [{ upTo: '100%', bake: '1s' }], maxUnavailable: '100%' }),
  );
  const names = Array.from({ length: size }, (_, i) => `web-${i}`);
  const pods = await makePods(namespace, names, { app: 'web' });
  const { pid, link, ports, stop } = await startOperator(kube);
  const dials = await dialsFor(kube, pods, link);
  await untilIdle(pid);
  const unconnectedMb = memoryOf(pid).rssMb;
  // The sidecars ack at once, because the time of the app is not measured here.
  const crowd = await connectCrowd(dials, { least: 0, most: 0 });
  await waitUntil('all have their first files', async () => (await crowd.count()).acked >= size);
  await sleep(SETTLE_MS);
  const [connectedMb, settledCpuMs] = [memoryOf(pid).rssMb, cpuMsOf(pid)];
  await sleep(IDLE_MS);
  const restingShare = (cpuMsOf(pid) - settledCpuMs) / IDLE_MS;

  // `ms`: from the first assignment to the last ack. `cpuMs`: from the edit until the operator is idle, less its use at rest.
  const rollouts: { readonly ms: number; readonly cpuMs: number }[] = [];
  for (let round = 1; round <= ROUNDS; round++) {
    crowd.resetCounts();
    const [from, cpuBefore] = [performance.now(), cpuMsOf(pid)];
    await kube.patch(`${sources}/web`, { data: dataOf(round) }, 'merge');
    await waitUntil('all have acked', async () => (await crowd.count()).acked >= size);
    const { firstAssignedAt, lastAckedAt } = await crowd.count();
    await untilIdle(pid);
    rollouts.push({
      ms: lastAckedAt - firstAssignedAt,
      cpuMs: cpuMsOf(pid) - cpuBefore - (performance.now() - from) * restingShare,
    });
  }

  // Restart the operator. All sidecars have to reconnect, and none may reload its app (`fired`).
  crowd.setEndpoint(false);
  await stop();
  crowd.resetCounts();
  const next = await startOperator(kube, ports);
  crowd.setEndpoint(true);
  const readyAt = performance.now();
  await waitUntil('all are back', async () => (await crowd.count()).connected === size);
  const reconnectMs = performance.now() - readyAt;
  await untilIdle(next.pid);
  const [restartCpuMs, { fired }] = [cpuMsOf(next.pid), await crowd.count()];
  crowd.close();
  await next.stop();
  return [
    // Each row has a label, a target, and the measured value.
    ['memory a session, KB', '60', ((connectedMb - unconnectedMb) * 1000) / size],
    ['RSS, MB', '', connectedMb],
    ['at rest, % of a core', '2.5', restingShare * 100],
    ['1 KiB to all and all acks, s', '1.5', median(rollouts.map(({ ms }) => ms)) / 1000],
    ['… CPU of the operator, s', '2', median(rollouts.map(({ cpuMs }) => cpuMs)) / 1000],
    ['restart: all are back, s after it is ready', '30', reconnectMs / 1000],
    ['… CPU of the operator, s', '', restartCpuMs / 1000],
    [RELOADS_AFTER_RESTART, '0', fired],
    ['load average', '', loadavg()[1] ?? 0],
  ];
}

/** Returns 1 KiB of config. */
function dataOf(version: number): object {
  return { app: `version: ${version}\n`.padEnd(1024, 'key: value\n') };
}
