// Creates Pod objects on a real API server that look Ready, but never run. Benchmarks use them to
// simulate a large cluster.

import { execFile } from 'node:child_process';
import { hash, randomUUID } from 'node:crypto';
import { promisify } from 'node:util';
import pLimit from 'p-limit';
import { API_VERSION, GROUP } from '../../crds/kind.ts';
import type { ReloadPolicy } from '../../crds/reload-policy.ts';
import { keyOf } from '../../lib/kube/cache.ts';
import { type Kube, POLICIES, pathIn } from '../../lib/kube/client.ts';
import { nullIf } from '../../lib/kube/errors.ts';
import { AUDIENCE } from '../../lib/protocol/protocol.ts';
import { SIDECAR_CONTAINER } from '../../lib/workloads/pod-marks.ts';
import type { Dial } from './fake-sidecar.ts';
import type { BenchCluster } from './findings.ts';
import { waitUntil } from './measure.ts';

export type FakePod = {
  readonly metadata: { readonly namespace: string; readonly name: string; readonly uid: string };
};

/**
 * This node has no kubelet, so its pods never run. They have no grace period, so they can still be
 * deleted.
 */
const NODE = 'made-up';
const MAX_CONCURRENT_REQUESTS = 32;

/** Creates the fake node and a namespace, and waits for the namespace's ServiceAccount. */
export async function makeNamespace(kube: Kube, name: string): Promise<void> {
  await kube
    .create('/api/v1/nodes', { apiVersion: 'v1', kind: 'Node', metadata: { name: NODE } })
    .catch(nullIf('AlreadyExists'));
  await kube
    .create('/api/v1/namespaces', {
      apiVersion: 'v1',
      kind: 'Namespace',
      metadata: { name, labels: { 'fleetreload.dev/protect': 'manual' } },
    })
    .catch(nullIf('AlreadyExists'));
  await waitUntil(
    `${name} has its ServiceAccount`,
    async () => (await kube.get(`/api/v1/namespaces/${name}/serviceaccounts/default`)) !== null,
  );
}

/** Creates Ready pods with a sidecar and an app. */
export async function makePods(
  namespace: string,
  names: readonly string[],
  labels: object,
): Promise<readonly FakePod[]> {
  const initContainers = [
    {
      ...containerNamed(SIDECAR_CONTAINER),
      restartPolicy: 'Always',
      volumeMounts: [{ name: 'state', mountPath: '/fleet/state' }],
    },
  ];
  const pods = names.map((name) =>
    readyPod(metadataFor(namespace, name, { labels }), {
      initContainers,
      containers: [containerNamed('app')],
      volumes: [{ name: 'state', emptyDir: {} }],
    }),
  );
  await store(pods);
  return pods;
}

export function metadataFor(
  namespace: string,
  name: string,
  more: object = {},
): FakePod['metadata'] {
  const metadata = {
    namespace,
    name,
    uid: randomUUID(),
    creationTimestamp: timestamp(),
    generation: 1,
    ...more,
  };
  return metadata;
}

export function containerNamed(name: string) {
  return {
    name,
    image: 'localhost/none:1',
    resources: { requests: { cpu: '50m', memory: '64Mi' } },
  };
}

type Containers = readonly { readonly name: string; readonly image: string }[];

/** The object is as large as a small real pod without its managedFields. */
export function readyPod(
  metadata: FakePod['metadata'],
  spec: {
    readonly initContainers?: Containers;
    readonly containers: Containers;
    readonly volumes?: readonly object[];
  },
) {
  const now = timestamp();
  const statusOf = ({ name, image }: Containers[number]) => ({
    name,
    image,
    containerID: `containerd://${hash('sha256', metadata.uid + name)}`,
    ready: true,
    started: true,
    state: { running: { startedAt: now } },
  });
  const conditions = ['Initialized', 'Ready', 'ContainersReady', 'PodScheduled'].map((type) => ({
    type,
    status: 'True',
    lastTransitionTime: now,
  }));
  const statuses = {
    initContainerStatuses: spec.initContainers?.map(statusOf),
    containerStatuses: spec.containers.map(statusOf),
  };
  return {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata,
    // Without a toleration, the API server adds some at the first update. The chart forbids the
    // operator such a change of the spec.
    spec: {
      ...spec,
      nodeName: NODE,
      serviceAccountName: 'default',
      terminationGracePeriodSeconds: 0,
      tolerations: [{ operator: 'Exists' }],
    },
    status: { phase: 'Running', podIP: '172.16.0.1', startTime: now, conditions, ...statuses },
  };
}

function timestamp(): string {
  return `${new Date().toISOString().slice(0, 19)}Z`;
}

const OBJECTS_PER_PROCESS = 500;

/**
 * Writes objects straight into etcd, with their status. That takes far less CPU
 * time than the API. Each object gets its own write. Objects of one transaction would share a
 * resourceVersion, and a watch that resumes there would miss some.
 */
export async function store(
  objects: readonly (FakePod & { readonly apiVersion: string; readonly kind: string })[],
): Promise<void> {
  const base64 = (text: string) => Buffer.from(text).toString('base64');
  for (let from = 0; from < objects.length; from += OBJECTS_PER_PROCESS) {
    const requests = objects.slice(from, from + OBJECTS_PER_PROCESS).map((object) => {
      const group = object.apiVersion === API_VERSION ? `${GROUP}/` : '';
      const plural = `${object.kind.toLowerCase().replace(/y$/, 'ie')}s`;
      const key = `/registry/${group}${plural}/${keyOf(object)}`;
      const body = JSON.stringify({ key: base64(key), value: base64(JSON.stringify(object)) });
      return `url = http://127.0.0.1:2379/v3/kv/put\nfail\ndata = ${body}\n`;
    });
    // etcd listens only inside the node's network, so `cluster in` runs curl there. One curl
    // process reads a whole batch of requests from stdin, in the format of its config file.
    const curl = promisify(execFile)('test/cluster/cluster', [
      'in',
      'curl',
      '-sS',
      '--fail-early',
      '--config',
      '-',
    ]);
    curl.child.stdin?.end(requests.join('next\n'));
    await curl;
  }
}

/**
 * Returns the address, the CA and the token that the kubelet would give to the sidecar of each pod.
 */
export async function dialsFor(
  kube: Kube,
  pods: readonly FakePod[],
  operator: string,
): Promise<readonly Dial[]> {
  const path = `/api/v1/namespaces/${pods[0]?.metadata.namespace}`;
  let ca = '';
  await waitUntil('the CA is published', async () => {
    ca =
      (
        await kube.get<{ readonly data: Readonly<Record<string, string>> }>(
          `${path}/configmaps/fleetreload-ca`,
        )
      )?.data['ca.crt'] ?? '';
    return ca !== '';
  });
  return await mapConcurrently(pods, async ({ metadata: { name, uid } }) => {
    const spec = {
      audiences: [AUDIENCE],
      expirationSeconds: 3607,
      boundObjectRef: { kind: 'Pod', apiVersion: 'v1', name, uid },
    };
    const body = { apiVersion: 'authentication.k8s.io/v1', kind: 'TokenRequest', spec };
    const { status } = await kube.create<{ readonly status: { readonly token: string } }>(
      `${path}/serviceaccounts/default/token`,
      body,
    );
    return { operator, ca, token: status.token };
  });
}

/** Runs `work` for all items with limited concurrency. The results keep the order of the items. */
export async function mapConcurrently<A, B>(
  items: readonly A[],
  work: (item: A, index: number) => Promise<B>,
): Promise<readonly B[]> {
  return await pLimit(MAX_CONCURRENT_REQUESTS).map(items, work);
}

/**
 * A policy `name` for the ConfigMap and the pods of that name, whose sidecars reload. `spec` has
 * further fields.
 */
export function sidecarPolicy(name: string, spec: object): object {
  const handle = { signal: { signal: 'SIGHUP', process: 'nginx' }, timeout: '5m' };
  return {
    apiVersion: 'fleetreload.dev/v1alpha1',
    kind: 'ReloadPolicy',
    metadata: { name },
    spec: {
      sources: [{ configMap: { name } }],
      targets: { selector: { matchLabels: { app: name } } },
      handle,
      ...spec,
    },
  };
}

/**
 * Creates a namespace with the ConfigMap `web` and its policy, and waits until the operator has
 * adopted that source.
 */
export async function makeTenant(
  { kube, follow, after }: BenchCluster,
  namespace: string,
  waves: readonly object[],
) {
  await makeNamespace(kube, namespace);
  after(() => kube.remove(`/api/v1/namespaces/${namespace}`));
  const sources = `/api/v1/namespaces/${namespace}/configmaps`;
  await kube.create(sources, {
    apiVersion: 'v1',
    kind: 'ConfigMap',
    metadata: { name: 'web' },
    data: { app: 'first' },
  });
  await kube.create(pathIn(POLICIES, namespace), sidecarPolicy('web', { waves }));
  const policies = await follow<ReloadPolicy>(pathIn(POLICIES, namespace));
  const status = () => policies.get(`${namespace}/web`)?.status ?? {};
  await waitUntil('the source is adopted', () => status().stableRevision !== undefined);
  // The timeout is long, because the API server may be busy.
  return {
    status,
    edit: (data: object) => kube.patch(`${sources}/web`, { data }, 'merge', { timeoutMs: 120_000 }),
  };
}
