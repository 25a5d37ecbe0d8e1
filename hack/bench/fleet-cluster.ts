/** The cluster of the benchmark `fleet`. Only the pods of the apps are simulated. */

import { readFileSync } from 'node:fs';
import { resolve } from 'node:path';
import { nullIf } from '../../lib/kube/errors.ts';
import { PROTECT_LABEL } from '../../lib/workloads/pod-marks.ts';
import { apply, manifest } from '../../test/on-cluster/twin/stage/api.ts';
import type { RawPod } from '../../test/on-cluster/twin/stage/objects.ts';
import { runShamPod, type ShamContext } from '../../test/on-cluster/twin/stage/sham-kubelet.ts';
import { type ControlPlane, startControlPlane } from '../local/control-plane.ts';
import { installOnNewNode, writePrograms } from '../local/install.ts';
import type { Workspace } from '../local/workspace.ts';
import { operatorsWrites } from './operator.ts';

export type FleetCluster = Awaited<ReturnType<typeof startFleetCluster>>;

export const REPLICAS = 2;
export const CONFIG_NAME = 'base';

export async function startFleetCluster(workspace: Workspace) {
  const auditLog = `${workspace.folder}/audit.log`;
  const controlPlane = await startControlPlane(workspace, {
    'audit-policy-file': resolve('hack/bench/audit-policy.yaml'),
    'audit-log-path': auditLog,
  });
  const { kube, watch } = controlPlane;
  await writePrograms(workspace);
  // The node starts a process for each pod that it sees.
  await installOnNewNode(workspace, {
    ...controlPlane,
    watch: (_, onChange) => watch('/api/v1/namespaces/fleet-reload-system/pods', onChange),
  });
  const writeConfig = (namespace: string, value: string) =>
    apply(kube, manifest('v1', 'ConfigMap', CONFIG_NAME, { data: { value } }), namespace);
  return {
    ...controlPlane,
    operatorPid: findOperatorPid(),
    countPods: simulatePods(workspace, controlPlane),
    listWrites: () => operatorsWrites(auditLog),
    writeConfig,
    createApp: async (namespace: string, labels: Readonly<Record<string, string>>) => {
      const metadata = { labels: { ...labels, [PROTECT_LABEL]: 'true' } };
      await apply(kube, manifest('v1', 'Namespace', namespace, { metadata }));
      await writeConfig(namespace, 'first');
      await apply(kube, deployment(), namespace);
    },
  };
}

function findOperatorPid(): number {
  const children = readFileSync(`/proc/self/task/${process.pid}/children`, 'utf8');
  const isOperator = (pid: string) =>
    readFileSync(`/proc/${pid}/cmdline`, 'utf8').includes('operator.mjs');
  return Number(children.trim().split(' ').find(isOperator));
}

/** The returned function counts the pods that run a value. */
function simulatePods(workspace: Workspace, { kube, watch }: ControlPlane) {
  const values = new Map<string, string>();
  const gone = new Set<string>();
  const context: ShamContext = {
    kube,
    standIns: { good: '192.0.2.200', bad: '192.0.2.201' },
    nodes: [],
    seconds: () => 0,
    isAlive: ({ metadata }) => !gone.has(metadata.uid),
    onConfigRead: ({ metadata }, value) => void values.set(metadata.uid, value),
  };
  watch<RawPod>('/api/v1/pods', ({ kind, object }) => {
    if (object.metadata.namespace === 'fleet-reload-system') return;
    if (kind === 'removed') gone.add(object.metadata.uid);
    if (kind === 'added')
      runShamPod(context, object).catch(nullIf('NotFound')).catch(workspace.fail);
  });
  return (wanted: string) =>
    [...values].filter(([uid, value]) => value === wanted && !gone.has(uid)).length;
}

/** The app reads a variable, so an edit replaces its pods. */
function deployment() {
  const labels = { app: 'web' };
  const valueFrom = { configMapKeyRef: { name: CONFIG_NAME, key: 'value' } };
  const app = {
    name: 'web',
    image: 'localhost/web:v0',
    env: [{ name: 'VALUE', valueFrom }],
    readinessProbe: { tcpSocket: { port: 8080 }, periodSeconds: 1 },
  };
  const template = { metadata: { labels }, spec: { containers: [app] } };
  return manifest('apps/v1', 'Deployment', 'web', {
    spec: { replicas: REPLICAS, selector: { matchLabels: labels }, template },
  });
}
