/**
 * Benchmarks how much later a pod is Ready with our sidecar, and how much of that is the kubelet's.
 */

import { loadavg } from 'node:os';
import { setTimeout as sleep } from 'node:timers/promises';
import { PROTECT_LABEL } from '../../lib/workloads/pod-marks.ts';
import { apply, type Manifest, manifest, pathTo } from '../../test/on-cluster/twin/stage/api.ts';
import { isReady, type Pod, SOME_CPU } from '../../test/support/containers.ts';
import { importImage } from '../../test/support/kubectl.ts';
import { installOperator } from '../../test/support/operator.ts';
import { hasSidecar } from '../../test/support/plain-nginx.ts';
import { type BenchCluster, type Findings, median } from './findings.ts';
import { waitUntil } from './measure.ts';

const ROUNDS = Number(process.env.ROUNDS ?? 10);
const NAMESPACE = 'bench-start';
/** The kubelet looks for started containers this often. */
const RELIST_MS = 1000;

const EMPTY = {
  name: 'empty',
  image: 'localhost/busybox:1',
  command: ['sleep', '3600'],
  restartPolicy: 'Always',
  resources: { requests: { cpu: '5m' } },
};
const PASSING_PROBE = { exec: { command: ['true'] }, periodSeconds: 1, timeoutSeconds: 15 };

/** The init containers of each Deployment. The webhook adds the sidecar to `ours`. */
const SIDECARS: Readonly<Record<string, readonly object[]>> = {
  none: [],
  empty: [EMPTY],
  'empty-with-probe': [{ ...EMPTY, startupProbe: PASSING_PROBE }],
  ours: [],
};

export async function startBench(cluster: BenchCluster): Promise<Findings> {
  await installOperator(cluster);
  await importImage('busybox');
  await createObjects(cluster);
  const timeStart = await createStartTimer(cluster);
  // The first start is not counted. It fills the node's caches, and the policy becomes active.
  await timeStart('empty');

  const seconds = new Map(Object.keys(SIDECARS).map((name) => [name, [] as number[]]));
  for (let round = 0; round < ROUNDS; round++) {
    for (const [name, times] of seconds) {
      // The last pod went at a relist. Without this pause, all starts would have the same luck.
      await sleep((RELIST_MS * round) / ROUNDS);
      times.push(await timeStart(name));
    }
  }
  const floor = median(seconds.get('empty') ?? []);
  const rows = [...seconds].map(([name, times]) => {
    const figures = [median(times), median(times) - floor, Math.min(...times), Math.max(...times)];
    return [name, ...figures.map((figure) => figure.toFixed(2))];
  });
  const description = `Seconds from a scale-up until nginx is Ready, without a readiness probe. ${ROUNDS} rounds, in turn. Load average ${loadavg()[0]}.`;
  const columns = ['native sidecar', 'median', 'over empty', 'shortest', 'longest'];
  return { tables: [{ title: "A pod's start", description, columns, rows }], broken: [] };
}

/**
 * The timer scales a Deployment to one pod and back, and returns the seconds until that pod was
 * Ready.
 */
async function createStartTimer({ kube, follow }: BenchCluster) {
  const readyAt = new Map<string | undefined, number>();
  const pods = await follow<Pod>(`/api/v1/namespaces/${NAMESPACE}/pods`, (pod) => {
    const name = pod.metadata.labels?.app;
    if (isReady(pod) && !readyAt.has(name)) readyAt.set(name, performance.now());
  });
  return async (name: string): Promise<number> => {
    readyAt.clear();
    const scaledAt = performance.now();
    await apply(kube, deployment(name, 1), NAMESPACE);
    await waitUntil(`${name} is Ready`, () => readyAt.has(name));
    if (name === 'ours' && !pods.list().every(hasSidecar)) throw new Error('no sidecar was added');
    await apply(kube, deployment(name, 0), NAMESPACE);
    await waitUntil(`${name} is gone`, () => pods.list().length === 0);
    return ((readyAt.get(name) ?? Number.NaN) - scaledAt) / 1000;
  };
}

async function createObjects({ kube, after }: BenchCluster): Promise<void> {
  const labels = { [PROTECT_LABEL]: 'manual' };
  const namespace = manifest('v1', 'Namespace', NAMESPACE, { metadata: { labels } });
  await apply(kube, namespace);
  after(() => kube.remove(pathTo(namespace)));
  const spec = {
    sources: [{ configMap: { name: 'web' } }],
    targets: { selector: { matchLabels: { app: 'ours' } } },
    handle: { signal: { signal: 'SIGHUP', container: 'nginx', process: 'nginx' } },
  };
  const objects = [
    manifest('v1', 'ConfigMap', 'web', { data: { 'default.conf': 'server { listen 8080; }' } }),
    manifest('fleetreload.dev/v1alpha1', 'ReloadPolicy', 'web', { spec }),
    ...Object.keys(SIDECARS).map((name) => deployment(name, 0)),
  ];
  for (const object of objects) await apply(kube, object, NAMESPACE);
}

function deployment(name: string, replicas: number): Manifest {
  const labels = { app: name };
  const volumeMounts = [
    { name: 'config', mountPath: '/etc/nginx/conf.d' },
    { name: 'tmp', mountPath: '/tmp' },
  ];
  const spec = {
    // `sleep` would ignore SIGTERM as process 1.
    shareProcessNamespace: true,
    securityContext: { runAsUser: 101 },
    initContainers: SIDECARS[name],
    containers: [{ name: 'nginx', image: 'localhost/nginx:1', resources: SOME_CPU, volumeMounts }],
    volumes: [
      { name: 'config', configMap: { name: 'web' } },
      { name: 'tmp', emptyDir: {} },
    ],
  };
  return manifest('apps/v1', 'Deployment', name, {
    spec: { replicas, selector: { matchLabels: labels }, template: { metadata: { labels }, spec } },
  });
}
