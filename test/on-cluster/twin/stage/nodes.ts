/** Made-up nodes, so that a DaemonSet can have several pods. A taint keeps all other pods away. */

import type { Kube } from '../../../../lib/kube/client.ts';
import { apply, manifest } from './api.ts';
import { nodeLabel, RUN_LABEL } from './manifests.ts';

export const REAL_NODE = 'node-1';
/** Kubernetes treats a node without heartbeats as lost. */
const HEARTBEAT_MS = 5_000;

/** Returns a function that removes the nodes. */
export async function startShamNodes(kube: Kube, names: readonly string[]) {
  const spec = { taints: [{ key: RUN_LABEL, effect: 'NoSchedule' }] };
  for (const name of names) await apply(kube, manifest('v1', 'Node', name, { spec }));
  const beat = () => Promise.allSettled(names.map((name) => reportReady(kube, name)));
  await beat();
  const timer = setInterval(() => void beat(), HEARTBEAT_MS).unref();
  return async () => {
    clearInterval(timer);
    for (const name of names) await kube.remove(`/api/v1/nodes/${name}`);
  };
}

/** A DaemonSet is scaled by the number of nodes that it selects. */
export async function labelNodes(
  kube: Kube,
  nodes: readonly string[],
  namespace: string,
  count: number,
) {
  for (const [index, name] of nodes.entries()) {
    const labels = { [nodeLabel(namespace)]: index < count ? 'true' : null };
    await kube.patch(`/api/v1/nodes/${name}`, { metadata: { labels } }, 'merge');
  }
}

function reportReady(kube: Kube, name: string): Promise<unknown> {
  const conditions = [{ type: 'Ready', status: 'True', lastHeartbeatTime: new Date() }];
  return kube.patch(`/api/v1/nodes/${name}/status`, { status: { conditions } }, 'merge');
}
