/**
 * Stands in for the scheduler and the kubelet. It starts pods, probes them each second, and reports
 * their status. It never stops or restarts a container, because a reload needs neither.
 */

import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Kube, KubeObject } from '../../lib/kube/client.ts';
import type { PodSpec, Volume } from '../../lib/workloads/pod-spec.ts';
import { createContainer, type Sandbox } from './container.ts';
import type { ControlPlane } from './control-plane.ts';
import type { Workspace } from './workspace.ts';

type ApiPod = KubeObject & { readonly spec: PodSpec };
export type LocalPod = ApiPod & { readonly ip: string; isReady: boolean };

type NodeContext = ControlPlane & {
  readonly workspace: Workspace;
  readonly entrypoints: Sandbox['entrypoints'];
  /** The address of each `NAME.NAMESPACE.svc`. The one pod with the ServiceAccount NAME gets it. */
  readonly hosts: Readonly<Record<string, string>>;
};

const NODE = 'local';
const FIRST_POD_ADDRESS = 10;

/** Returns the node's pods. The list grows as pods are created. */
export async function startNode(context: NodeContext): Promise<readonly LocalPod[]> {
  const { kube, workspace, hosts } = context;
  const status = { conditions: [{ type: 'Ready', status: 'True' }] };
  await kube.create('/api/v1/nodes', { metadata: { name: NODE }, status });
  const pods: LocalPod[] = [];
  context.watch<ApiPod>('/api/v1/pods', ({ kind, object }) => {
    if (kind !== 'added') return;
    const host = `${object.spec.serviceAccountName}.${object.metadata.namespace}.svc`;
    const ip = hosts[host] ?? `${workspace.subnet}.${FIRST_POD_ADDRESS + pods.length}`;
    const pod = { ...object, ip, isReady: false };
    pods.push(pod);
    runPod(pod, context).catch(workspace.fail);
  });
  return pods;
}

async function runPod(pod: LocalPod, context: NodeContext): Promise<void> {
  const { kube, workspace } = context;
  const { name } = pod.metadata;
  const path = pathBeside(pod, `pods/${name}`);
  await kube.create(`${path}/binding`, { metadata: { name }, target: { name: NODE } });
  const sandbox = await createSandbox(pod, context);
  const sidecars = (pod.spec.initContainers ?? []).map((it) => createContainer(it, sandbox));
  const apps = pod.spec.containers.map((it) => createContainer(it, sandbox));
  const containers = [...sidecars, ...apps];
  const startTime = new Date();
  let lastTransitionTime = startTime;
  let reported = '';
  for (; !workspace.signal.aborted; await sleep(1000)) {
    for (const container of containers) if (!(await container.sync())) break;
    const isReady = containers.every((it) => it.status().ready);
    if (isReady !== pod.isReady) lastTransitionTime = new Date();
    pod.isReady = isReady;
    const condition = { status: isReady ? 'True' : 'False', lastTransitionTime };
    const status = {
      phase: 'Running',
      podIP: pod.ip,
      startTime,
      conditions: ['Ready', 'ContainersReady'].map((type) => ({ type, ...condition })),
      initContainerStatuses: sidecars.map((it) => it.status()),
      containerStatuses: apps.map((it) => it.status()),
    };
    if (JSON.stringify(status) === reported) continue;
    reported = JSON.stringify(status);
    await kube.patch(`${path}/status`, { status }, 'strategic');
  }
}

async function createSandbox(pod: LocalPod, context: NodeContext): Promise<Sandbox> {
  const { kube, workspace, entrypoints, hosts, writeKubeconfig } = context;
  const { name, namespace } = pod.metadata;
  for (const volume of pod.spec.volumes ?? []) await fillVolume(pod, volume, context);
  const env = {
    POD_NAME: name,
    POD_NAMESPACE: namespace,
    POD_IP: pod.ip,
    HOSTS: JSON.stringify(hosts),
    KUBECONFIG: writeKubeconfig(name, await createToken(kube, pod)),
    NODE_OPTIONS: `--require=${workspace.folder}/app/pod-network.cjs`,
  };
  return { workspace, podName: name, ip: pod.ip, env, entrypoints };
}

/** Writes a volume's ConfigMaps and tokens, once. */
async function fillVolume(pod: ApiPod, volume: Volume, { kube, workspace }: NodeContext) {
  const folder = `${pod.metadata.name}/volumes/${volume.name}`;
  mkdirSync(join(workspace.folder, folder), { recursive: true });
  const sources = volume.projected?.sources ?? [];
  for (const token of sources.flatMap((it) => it.serviceAccountToken ?? []))
    workspace.write(`${folder}/${token.path}`, await createToken(kube, pod, token.audience));
  for (const { name, optional } of [volume, ...sources].flatMap((it) => it.configMap ?? [])) {
    const read = () =>
      kube.get<{ data?: Record<string, string> }>(pathBeside(pod, `configmaps/${name}`));
    const found = await (optional ? read() : workspace.waitFor(`the ConfigMap ${name}`, read));
    for (const [key, text] of Object.entries(found?.data ?? {}))
      workspace.write(`${folder}/${key}`, text);
  }
}

async function createToken(kube: Kube, pod: ApiPod, audience?: string): Promise<string> {
  const boundObjectRef = { apiVersion: 'v1', kind: 'Pod', name: pod.metadata.name };
  const spec = { audiences: audience ? [audience] : [], boundObjectRef };
  const path = pathBeside(pod, `serviceaccounts/${pod.spec.serviceAccountName}/token`);
  return (await kube.create<{ status: { token: string } }>(path, { spec })).status.token;
}

function pathBeside(pod: ApiPod, rest: string): string {
  return `/api/v1/namespaces/${pod.metadata.namespace}/${rest}`;
}
