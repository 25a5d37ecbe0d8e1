// Creates Pod objects on a real API server that look Ready, but never run. Benchmarks use them to simulate a large cluster.

import pLimit from 'p-limit';
import type { Kube } from '../../lib/kube/client.ts';
import { isKube } from '../../lib/kube/errors.ts';
import { SIDECAR_CONTAINER } from '../../lib/kube/pod-marks.ts';
import { AUDIENCE } from '../../lib/protocol/protocol.ts';
import { waitUntil } from './measure.ts';

export type FakePod = { readonly metadata: { readonly namespace: string; readonly name: string; readonly uid: string } };

/** This node has no kubelet, so its pods never run. They have no grace period, so they can still be deleted. */
const NODE = 'made-up';
const MAX_CONCURRENT_REQUESTS = 32;

/** Creates the fake node and a namespace, and waits for the namespace's ServiceAccount. */
export async function makeNamespace(kube: Kube, name: string): Promise<void> {
  await ignoreAlreadyExists(kube.create('/api/v1/nodes', { apiVersion: 'v1', kind: 'Node', metadata: { name: NODE } }));
  await ignoreAlreadyExists(kube.create('/api/v1/namespaces', { apiVersion: 'v1', kind: 'Namespace', metadata: { name } }));
  await waitUntil(
    `${name} has its ServiceAccount`,
    async () => (await kube.get(`/api/v1/namespaces/${name}/serviceaccounts/default`)) !== null,
  );
}

/** Creates a pod with a sidecar and an app, and sets its status to Ready. The object is as large as a small real pod. */
export async function makePod(kube: Kube, namespace: string, name: string, labels: Readonly<Record<string, string>>): Promise<FakePod> {
  const path = `/api/v1/namespaces/${namespace}/pods`;
  const container = (containerName: string) => ({
    name: containerName,
    image: 'localhost/none:1',
    resources: { requests: { cpu: '50m', memory: '64Mi' } },
  });
  const pod = await kube.create<FakePod>(path, {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { name, labels },
    spec: {
      nodeName: NODE,
      terminationGracePeriodSeconds: 0,
      initContainers: [{ ...container(SIDECAR_CONTAINER), restartPolicy: 'Always' }],
      containers: [container('app')],
    },
  });
  await kube.patch(`${path}/${name}/status`, { status: readyStatus(container(SIDECAR_CONTAINER), container('app')) }, 'merge');
  return pod;
}

/** The token that the kubelet would mount into the pod. */
export async function tokenOf(kube: Kube, { metadata: { namespace, name, uid } }: FakePod): Promise<string> {
  const boundObjectRef = { kind: 'Pod', apiVersion: 'v1', name, uid };
  const body = {
    apiVersion: 'authentication.k8s.io/v1',
    kind: 'TokenRequest',
    spec: { audiences: [AUDIENCE], expirationSeconds: 3607, boundObjectRef },
  };
  const path = `/api/v1/namespaces/${namespace}/serviceaccounts/default/token`;
  return (await kube.create<{ readonly status: { readonly token: string } }>(path, body)).status.token;
}

/** Runs `work` for all items with limited concurrency. The results keep the order of the items. */
export async function mapConcurrently<A, B>(items: readonly A[], work: (item: A, index: number) => Promise<B>): Promise<readonly B[]> {
  return await pLimit(MAX_CONCURRENT_REQUESTS).map(items, work);
}

function readyStatus(...containers: readonly { readonly name: string; readonly image: string }[]): object {
  const now = `${new Date().toISOString().slice(0, 19)}Z`;
  const statuses = containers.map(({ name, image }) => ({
    name,
    image,
    imageID: '',
    containerID: `containerd://${name.padEnd(64, '0')}`,
    ready: true,
    started: true,
    restartCount: 0,
    state: { running: { startedAt: now } },
  }));
  return {
    phase: 'Running',
    podIP: '172.16.0.1',
    startTime: now,
    conditions: ['Initialized', 'Ready', 'ContainersReady', 'PodScheduled'].map((type) => ({
      type,
      status: 'True',
      lastTransitionTime: now,
    })),
    initContainerStatuses: statuses.slice(0, 1),
    containerStatuses: statuses.slice(1),
  };
}

export async function ignoreAlreadyExists<T>(creation: Promise<T>): Promise<void> {
  await creation.catch((error: unknown) => {
    if (!isKube(error, 'AlreadyExists')) throw error;
  });
}
