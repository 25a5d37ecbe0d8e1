/**
 * The webhook may keep a StatefulSet or DaemonSet from deleting a pod (see hold-workloads.ts).
 * These reads show, without the leader, whether the workload or the pod's node has changed since.
 */

import { type Kube, type KubeObject, pathOf } from '../../lib/kube/client.ts';
import { matchesNode } from '../../lib/kube/selector.ts';
import type { WorkloadId } from '../../lib/kube/workload-id.ts';
import { type RawWorkload, stripWorkload } from '../../lib/kube/workloads.ts';

export type PodOwner = { readonly namespace: string; readonly owner: WorkloadId };
type Reader = Pick<Kube, 'get'>;

/** A review has one second for these reads, so they must run in parallel. */
const FULL_OBJECT = { timeoutMs: 750 };
const METADATA_ONLY = { ...FULL_OBJECT, metadataOnly: true };

/** The workload's `metadata.generation`. Undefined if it cannot be read in time. */
export async function readGeneration(kube: Reader, pod: PodOwner): Promise<number | undefined> {
  const workload = await kube.get<KubeObject>(workloadPath(pod), METADATA_ONLY).catch(() => null);
  return workload?.metadata.generation;
}

/** Whether a DaemonSet no longer selects the pod's node. False if that cannot be read in time. */
export async function isMisplaced(
  kube: Reader,
  pod: PodOwner & { readonly node: string | undefined },
): Promise<boolean> {
  if (pod.owner.kind !== 'DaemonSet' || pod.node === undefined) return false;
  const [daemonSet, node] = await Promise.all([
    kube.get<RawWorkload>(workloadPath(pod), FULL_OBJECT),
    kube.get<KubeObject>(`/api/v1/nodes/${encodeURIComponent(pod.node)}`, METADATA_ONLY),
  ]).catch(() => []);
  if (!daemonSet || !node) return false;
  const { nodes = [], misscheduled = 0 } = stripWorkload('DaemonSet', daemonSet);
  const { name, labels = {} } = node.metadata;
  const isSelected = nodes.some((selector) => matchesNode(selector, name, labels));
  return !isSelected && misscheduled > 0;
}

function workloadPath({ namespace, owner: { kind, name } }: PodOwner): string {
  return pathOf({ apiVersion: 'apps/v1', plural: `${kind.toLowerCase()}s` }, { namespace, name });
}
