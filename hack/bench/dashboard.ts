// Benchmarks the server of `kubectl reload dashboard`, with fake pods in the middle of a rollout.
// No browser runs.

import { loadavg } from 'node:os';
import { createInterface } from 'node:readline';
import { Readable } from 'node:stream';
import { createCluster } from '../../cli/cluster/cluster.ts';
import { createDashboard, type PageUpdate } from '../../cli/dashboard/dashboard.ts';
import { rolling } from '../../cli/testing/objects.ts';
import { type Kube, POLICIES, pathIn } from '../../lib/kube/client.ts';
import { makeNamespace, makePods, sidecarPolicy } from './fake-pods.ts';
import { bySize, type Figure, type Findings } from './findings.ts';
import { cpuMsOf } from './measure.ts';

/** Above 1, because a log may be read again before the first result has reached the page. */
const MAX_LOG_REQUESTS_PER_POD = 1.5;

export async function dashboardBench(): Promise<Findings> {
  const { kube } = await createCluster({});
  const measured = new Map<string, readonly Figure[]>();
  const broken: string[] = [];
  for (const size of [300, 3000]) {
    const namespace = `dashboard-${size}`;
    const policies = pathIn(POLICIES, namespace);
    const names = Array.from({ length: size }, (_, i) => `web-${i}`);
    await makeNamespace(kube, namespace);
    await makePods(namespace, names, { app: 'web' });
    await kube.create(policies, sidecarPolicy('web', {}));
    await kube.patch(`${policies}/web/status`, { status: rolling }, 'merge');
    // The same pods are measured twice: under a policy that reloads them, where the dashboard reads
    // each sidecar's log, and under one that replaces them, where it should read no log.
    const reloaded = await openPage(kube, namespace, size);
    await kube.patch(
      `${policies}/web`,
      [{ op: 'replace', path: '/spec/handle', value: { restart: {} } }],
      'json',
    );
    const replaced = await openPage(kube, namespace, size);
    if (replaced.logRequests > 0 || reloaded.logRequests > size * MAX_LOG_REQUESTS_PER_POD)
      broken.push(`the dashboard of ${size} pods reads too many logs`);
    // Each row has a label, a target, and the measured value.
    measured.set(`${size} pods`, [
      ['pods that are replaced, s', '3', replaced.seconds],
      ['… CPU, s', '', replaced.cpuSeconds],
      ['… log requests', '0', replaced.logRequests],
      ['pods with a sidecar, s', '3', reloaded.seconds],
      ['… CPU, s', '', reloaded.cpuSeconds],
      ['… log requests', '1 a pod', reloaded.logRequests],
      ['load average', '', loadavg()[0] ?? 0],
    ]);
  }
  await kube.close();
  const description =
    'From the start until the page has the state of each pod. No kubelet runs, so each request for a log gets an error.';
  return { tables: [{ title: 'Dashboard', description, ...bySize(measured) }], broken };
}

/**
 * Starts a dashboard, and reads its updates as the page does, until each pod has a state or an
 * error.
 */
async function openPage(kube: Kube, namespace: string, size: number) {
  const shutdown = new AbortController();
  const startedAt = performance.now();
  const cpuBefore = cpuMsOf(process.pid);
  let logRequests = 0;
  const watch: Kube['watch'] = (path, options) => {
    if (path.endsWith('/log')) logRequests += 1;
    return kube.watch(path, options);
  };
  const dashboard = await createDashboard({ kube: { ...kube, watch } }, namespace, {
    port: 0,
    signal: shutdown.signal,
  });
  const url = new URL(dashboard.url);
  const { body } = await fetch(`${url.origin}/live`, {
    headers: { authorization: url.hash.replace('#token=', 'Bearer ') },
  });
  const updates = Readable.from(body ?? []);
  for await (const line of createInterface(updates)) {
    const { pods = '' } = (JSON.parse(line) as PageUpdate).policies[0] ?? {};
    const isEveryPodReported =
      typeof pods !== 'string' &&
      pods.filter(({ mark, message }) => mark !== '?' || message).length === size;
    if (isEveryPodReported) break;
  }
  // Stopping the server breaks the stream, so ignore that error.
  updates.removeAllListeners('error').on('error', () => {});
  shutdown.abort();
  return {
    seconds: (performance.now() - startedAt) / 1000,
    cpuSeconds: (cpuMsOf(process.pid) - cpuBefore) / 1000,
    logRequests,
  };
}
