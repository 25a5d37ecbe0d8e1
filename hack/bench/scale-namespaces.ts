// The first part of the bench `scale`: the cost of one watch of Secrets for each labelled
// namespace.

import { loadavg } from 'node:os';
import { text } from 'node:stream/consumers';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Kube } from '../../lib/kube/client.ts';
import { PROTECT_LABEL } from '../../lib/workloads/pod-marks.ts';
import { mapConcurrently, metadataFor, store } from './fake-pods.ts';
import { bySize, type Figure, type Findings } from './findings.ts';
import { cpuMsOf, memoryOf, untilIdle, waitUntil } from './measure.ts';
import { operatorsWrites, startOperator } from './operator.ts';

const SECRETS_PER_NAMESPACE = 10;
/** Each watch is renewed once in this time. */
const IDLE_MS = 55_000;

/**
 * Compares the same namespaces without and with the label. It removes the label again, for the
 * benchmarks that follow.
 */
export async function measureNamespaces(kube: Kube, count: number): Promise<Findings> {
  const names = Array.from({ length: count }, (_, i) => `watched-${i}`);
  await mapConcurrently(names, (name) => kube.create('/api/v1/namespaces', { metadata: { name } }));
  await store(names.flatMap(secretsIn));
  const setLabel = async (value: string | null, expectedWatches: number) => {
    const patch = { metadata: { labels: { [PROTECT_LABEL]: value } } };
    const startedAt = performance.now();
    await mapConcurrently(names, (name) =>
      kube.patch(`/api/v1/namespaces/${name}`, patch, 'merge'),
    );
    await waitUntil(`there are ${expectedWatches} watches`, async () => {
      // The API server's metrics are large.
      await sleep(750);
      return (await countWatches(kube)) === expectedWatches;
    });
    return ((performance.now() - startedAt) / 1000).toFixed(0);
  };

  const without = await startAndMeasure(kube);
  const grantSeconds = await setLabel('true', without.watches + count);
  await without.stop();
  const labelled = await startAndMeasure(kube);
  const revokeSeconds = await setLabel(null, without.watches);
  await labelled.stop();
  const table = {
    title: 'Scale: namespaces',
    description: `${count} namespaces with ${SECRETS_PER_NAMESPACE} Secrets each, and one replica. Labelling all until they were watched took ${grantSeconds} s, and the way back ${revokeSeconds} s.`,
    ...bySize(
      new Map([
        ['without the label', without.figures],
        ['with the label', labelled.figures],
      ]),
    ),
  };
  return { tables: [table], broken: labelled.writes > 0 ? ['the operator writes at rest'] : [] };
}

async function startAndMeasure(kube: Kube) {
  const { pid, syncMs, stop } = await startOperator(kube);
  await untilIdle(pid);
  const countWrites = () =>
    operatorsWrites().filter(({ resource }) => resource !== 'leases').length;
  const [startCpuMs, writesBefore, watches] = [
    cpuMsOf(pid),
    countWrites(),
    await countWatches(kube),
  ];
  await sleep(IDLE_MS);
  const writes = countWrites() - writesBefore;
  const figures: readonly Figure[] = [
    ['watches of Secrets in one namespace', '', watches],
    ['from a restart until ready, s', '', syncMs / 1000],
    ['CPU from the start until idle, s', '', startCpuMs / 1000],
    ['RSS at rest, MB', '500', memoryOf(pid).rssMb],
    ['highest RSS, MB', '500', memoryOf(pid).peakMb],
    [
      'CPU at rest, with one collection of copies, % of a core',
      '',
      ((cpuMsOf(pid) - startCpuMs) * 100) / IDLE_MS,
    ],
    ['writes at rest', '0', writes],
    ['load average', '', loadavg()[0] ?? 0],
  ];
  return { figures, watches, writes, stop };
}

/** The open watches of Secrets in single namespaces, as the API server counts them. */
async function countWatches(kube: Kube): Promise<number> {
  const options = { query: { watch: undefined }, signal: AbortSignal.timeout(60_000) };
  const page = await text(await kube.watch('/metrics', options));
  const series =
    /^apiserver_longrunning_requests\{.*resource="secrets",scope="namespace".*verb="WATCH".*\} (\d+)$/m;
  return Number(series.exec(page)?.[1] ?? 0);
}

function secretsIn(namespace: string) {
  return Array.from({ length: SECRETS_PER_NAMESPACE }, (_, i) => ({
    apiVersion: 'v1',
    kind: 'Secret',
    metadata: metadataFor(namespace, `secret-${i}`),
    data: { password: btoa(`${namespace}-${i}`) },
  }));
}
