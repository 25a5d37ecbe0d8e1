/**
 * Reads a held workload from the API server, so that the webhook can end a hold without the leader.
 */

import { type Kube, type KubeObject, listInPages, pathIn, pathOf } from '../../lib/kube/client.ts';
import type { PodTemplate } from '../../lib/workloads/pod-spec.ts';
import { isFloor, REPLICA_SETS } from '../../lib/workloads/replica-sets.ts';
import { matchesNode } from '../../lib/workloads/selector.ts';
import { digestTemplate } from '../../lib/workloads/template-digests.ts';
import { type RawTemplate, stripTemplate, type Template } from '../../lib/workloads/templates.ts';
import type { WorkloadId } from '../../lib/workloads/workload-id.ts';
import {
  BUILT_IN_WORKLOADS,
  isScaledAway,
  type RawWorkload,
  stripWorkload,
  type Workload,
} from '../../lib/workloads/workloads.ts';

type Reader = Pick<Kube, 'get'>;
type Owned = { readonly namespace: string; readonly owner: WorkloadId };
export type OwnedPod = Owned & {
  readonly name: string;
  readonly ownerUid: string | undefined;
  readonly node: string | undefined;
};

/** `template` is the digest of the workload's pod template. `hasPods` is false for a DaemonSet. */
export type PresentOwner = Workload & {
  readonly podTemplate: PodTemplate;
  readonly template: string;
  readonly hasPods: boolean;
  readonly available: number;
  readonly labelSelector: string;
};

/** A review has one second for these reads, so they must run in parallel. */
const FULL_OBJECT = { timeoutMs: 750 };
const METADATA_ONLY = { ...FULL_OBJECT, metadataOnly: true };

/**
 * `gone`: the workload is deleted, or is being deleted. `unknown`: it could not be read in time.
 */
export async function readOwner(
  kube: Reader,
  { namespace, owner }: Owned,
): Promise<PresentOwner | 'gone' | 'unknown'> {
  const resource = BUILT_IN_WORKLOADS.find(({ kind }) => kind === owner.kind);
  if (resource === undefined) return 'gone';
  const path = pathOf(resource, { namespace, name: owner.name });
  const raw = await kube.get<RawWorkload>(path, FULL_OBJECT).catch(() => 'unknown' as const);
  if (raw === 'unknown') return raw;
  if (raw === null || raw.metadata.deletionTimestamp !== undefined) return 'gone';
  return {
    ...stripWorkload(resource.kind, raw),
    podTemplate: raw.spec?.template ?? {},
    template: digestTemplate(raw.spec?.template),
    hasPods: (raw.status?.replicas ?? 0) > 0,
    available: raw.status?.availableReplicas ?? 0,
    labelSelector: Object.entries(raw.spec?.selector?.matchLabels ?? {})
      .map(([key, value]) => `${key}=${value}`)
      .join(','),
  };
}

/** By default, a Deployment keeps 10 old ReplicaSets. */
const MAX_SETS = 500;

/** A Deployment's ReplicaSets. `unknown`: they are too many, or could not be read in time. */
export async function readSets(
  kube: Pick<Kube, 'list'>,
  { namespace, owner, labelSelector }: PresentOwner,
  timeoutMs: number,
): Promise<readonly Template[] | 'unknown'> {
  const path = pathIn(REPLICA_SETS, namespace);
  const options = { query: { labelSelector }, timeoutMs, signal: AbortSignal.timeout(timeoutMs) };
  const sets: Template[] = [];
  try {
    for await (const page of listInPages<KubeObject & RawTemplate>(kube, path, MAX_SETS, options)) {
      const stripped = page.items.map((raw) => stripTemplate(raw));
      sets.push(...stripped.filter((set) => set.owner?.key === owner.key));
      if (sets.length > MAX_SETS) return 'unknown';
    }
    return sets;
  } catch {
    return 'unknown';
  }
}

/**
 * Whether no ReplicaSet will create a pod. A Deployment also has no pods just after an eviction.
 */
export async function isAtZero(
  kube: Pick<Kube, 'list'>,
  deployment: PresentOwner,
  timeoutMs: number,
): Promise<boolean> {
  if (deployment.hasPods) return false;
  const sets = await readSets(kube, deployment, timeoutMs);
  return sets !== 'unknown' && sets.every(({ size }) => size === 0);
}

/**
 * Whether the caps keep a Deployment below its replicas. Its controller raises only the newest set
 * and those that have pods, so an empty stable set needs the leader.
 */
export function blocksScaleUp(sets: readonly Template[], wanted: number): boolean {
  const canAnyGrow = sets.some(
    ({ size = 0, bound }) => size > 0 && (bound === undefined || isFloor(bound)),
  );
  return !canAnyGrow && sets.reduce((sum, { size = 0 }) => sum + size, 0) < wanted;
}

/**
 * Reads the StatefulSet or DaemonSet that would create the pod's successor. `none`: the pod goes
 * for good, because its workload was deleted or scaled down, or no longer selects its node.
 */
export async function readReplacingOwner(
  kube: Reader,
  pod: OwnedPod,
): Promise<PresentOwner | 'none' | 'unknown'> {
  const [workload, node] = await Promise.all([readOwner(kube, pod), readNode(kube, pod)]);
  if (workload === 'unknown') return workload;
  if (workload === 'gone' || workload.uid !== pod.ownerUid) return 'none';
  const isSurplus =
    pod.owner.kind === 'StatefulSet'
      ? isScaledAway(pod.name, workload.firstOrdinal, workload.wanted)
      : node !== null && mustLeaveNode(workload, node);
  return isSurplus ? 'none' : workload;
}

async function readNode(kube: Reader, { owner, node }: OwnedPod): Promise<KubeObject | null> {
  if (owner.kind !== 'DaemonSet' || node === undefined) return null;
  const path = `/api/v1/nodes/${encodeURIComponent(node)}`;
  return await kube.get<KubeObject>(path, METADATA_ONLY).catch(() => null);
}

function mustLeaveNode({ nodes = [], misscheduled = 0 }: Workload, node: KubeObject): boolean {
  const { name, labels = {} } = node.metadata;
  return misscheduled > 0 && !nodes.some((selector) => matchesNode(selector, name, labels));
}
