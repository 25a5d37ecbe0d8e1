/**
 * Finds the workloads whose pods get no config edits without the operator, and says how to restart
 * them.
 */

import { type Kube, PODS, pathIn } from '../../lib/kube/client.ts';
import { isJob } from '../../lib/workloads/pod-config.ts';
import { isSidecarContainer, PIN_SUFFIX, SLOT_ANNOTATION } from '../../lib/workloads/pod-marks.ts';
import { ownerOf } from '../../lib/workloads/pod-owner.ts';
import { containersIn, isLiveVolume, referencesIn } from '../../lib/workloads/pod-spec.ts';
import type { RawPod } from '../../lib/workloads/pods.ts';
import { BUILT_IN_WORKLOADS, type RawWorkload } from '../../lib/workloads/workloads.ts';
import { listAll } from './cluster.ts';
import { createLookup, type Lookup } from './lookup.ts';
import { formatWorkload } from './workloads.ts';

export type StaleWorkload = {
  readonly namespace: string;
  /** As kubectl names it: `deployment/web`. */
  readonly workload: string;
  /** The command that restarts it, or advice if no single command is safe. */
  readonly remedy: string;
};

type StaleOptions = {
  readonly isAffected?: (namespace: string) => Promise<boolean>;
  /** The sidecars keep their connection to the operator, as after `kubectl reload off`. */
  readonly staysConnected?: boolean;
};

/** Needs neither the operator nor its CRDs. A null `namespace` means all namespaces. */
export async function findStaleWorkloads(
  kube: Kube,
  namespace: string | null,
  { isAffected = async () => true, staysConnected = false }: StaleOptions = {},
): Promise<readonly StaleWorkload[]> {
  const keepIfStale = (pod: RawPod) =>
    needsOperatorForEdits(pod, staysConnected) ? toStalePod(pod) : [];
  const pods = (await listAll(kube, pathIn(PODS, namespace), keepIfStale)).flat();
  const affected = new Set<string>();
  for (const name of new Set(pods.map((it) => it.namespace)))
    if (await isAffected(name)) affected.add(name);
  const lookups = new Map(
    BUILT_IN_WORKLOADS.map((it) => [
      it.kind as string,
      createLookup(kube, it, namespace, readUpdates),
    ]),
  );
  const stale: StaleWorkload[] = [];
  for (const group of Map.groupBy(pods, (it) => `${it.namespace} ${it.workload}`).values()) {
    const [pod] = group;
    if (pod === undefined || !affected.has(pod.namespace)) continue;
    const podNames = group.map(({ name }) => name);
    const remedy = await findRemedy(lookups.get(pod.owner?.kind ?? ''), pod, podNames);
    stale.push({ namespace: pod.namespace, workload: pod.workload, remedy });
  }
  return stale;
}

export function describeStaleWorkload({ namespace, workload, remedy }: StaleWorkload): string {
  return `${workload} in ${namespace} gets no edits until its pods are replaced: ${remedy}`;
}

/**
 * A pinned pod reads immutable copies. A sidecar passes edits on only if it mounts the live
 * sources, and has lost the operator.
 */
function needsOperatorForEdits(
  { metadata, spec = {}, status }: RawPod,
  staysConnected: boolean,
): boolean {
  if (metadata.deletionTimestamp || status?.phase === 'Failed' || isJob(spec)) return false;
  const { volumes = [] } = spec;
  if (hasSidecar(spec) && (staysConnected || !volumes.some(isLiveVolume))) return true;
  if (metadata.annotations?.[SLOT_ANNOTATION] === undefined) return false;
  // The copies from which the sidecar starts do not count.
  const containers = containersIn(spec).filter((it) => !isSidecarContainer(it));
  const mounted = new Set(containers.flatMap((it) => it.volumeMounts ?? []).map((it) => it.name));
  const references = referencesIn({
    containers,
    volumes: volumes.filter(({ name }) => mounted.has(name)),
  });
  return references.some((it) => PIN_SUFFIX.test(it));
}

function hasSidecar(spec: RawPod['spec']): boolean {
  return containersIn(spec).some(isSidecarContainer);
}

type StalePod = ReturnType<typeof toStalePod>;

function toStalePod({ metadata }: RawPod) {
  const { namespace = '', name } = metadata;
  const { owner, controller } = ownerOf(metadata);
  const top = owner ?? controller ?? { kind: 'Pod', name };
  return { namespace, name, owner, controller, workload: formatWorkload(top.kind, top.name) };
}

/** What a `rollout restart` of the workload would leave as it is. */
function readUpdates({ spec: { template, updateStrategy } = {} }: RawWorkload) {
  return {
    keepsSidecar: hasSidecar(template?.spec),
    skipsPods:
      updateStrategy?.type === 'OnDelete' || (updateStrategy?.rollingUpdate?.partition ?? 0) > 0,
  };
}

/** `findWorkload` is undefined unless the pod belongs to a built-in kind of workload. */
async function findRemedy(
  findWorkload: Lookup<ReturnType<typeof readUpdates>> | undefined,
  { namespace, owner, controller, workload }: StalePod,
  podNames: readonly string[],
): Promise<string> {
  const others =
    podNames.length > 1 ? `, and then, one at a time, ${podNames.slice(1).join(', ')}` : '';
  const deletePods = `kubectl delete pod ${podNames[0]} -n ${namespace}${others}`;
  if (owner === null) return controller ? deletePods : 'create the pod again from its manifest';
  if (findWorkload === undefined)
    return `kubectl argo rollouts restart ${owner.name} -n ${namespace}`;
  const { keepsSidecar, skipsPods } = (await findWorkload({ namespace, name: owner.name })) ?? {};
  if (keepsSidecar) return 'apply its manifest without the sidecar';
  return skipsPods ? deletePods : `kubectl rollout restart ${workload} -n ${namespace}`;
}
