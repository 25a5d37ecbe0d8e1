/** Writes the state of the simulated cluster to its API server. */

import { observeProbe } from '../fake-cluster/index.ts';
import { NAMESPACE, put, SYSTEM } from './api.ts';
import { planProbe } from './kubelet.ts';
import { isReady, kubePod, matchesStoredPod } from './pod.ts';
import type { Context } from './world.ts';

/** Creates the namespaces and nodes that every story starts with. */
export function tellCluster({ api }: Context): void {
  for (const namespace of [NAMESPACE, SYSTEM])
    put(api, 'namespaces', namespace, { annotations: {} });
  for (const node of ['node-1', 'node-2', 'node-3'])
    put(api, 'nodes', node, { 'topology.kubernetes.io/zone': node === 'node-3' ? 'b' : 'a' });
}

/** Brings the Pod objects up to date, as the kubelets and controllers would. */
export function tellPods(context: Context): void {
  const { api, pods, wall, lag } = context;
  const { tables } = api;
  for (const { uid, name } of tables.pods.values())
    if (pods.get(name)?.uid !== uid) put(api, 'pods', uid, null);
  for (const pod of pods.values()) {
    const { app } = pod;
    planProbe(context, pod);
    app.endedAt = app.alive || app.startedAt === null ? null : (app.endedAt ?? wall());
    app.unreadySince = isReady(app) ? null : (app.unreadySince ?? wall());
    app.readySince = isReady(app) ? (app.readySince ?? wall()) : null;
    if (matchesStoredPod(pod, tables.pods.get(pod.uid))) continue;
    const probes = lag !== null && pod.managed && observeProbe(lag.probe);
    put(api, 'pods', pod.uid, { ...kubePod(pod), ...probes });
  }
}
