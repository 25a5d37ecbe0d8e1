/**
 * A workload is protected if a bad edit of its config would be stopped before it reaches all pods. This file makes one row for each
 * workload that reads config. `kubectl reload status` prints the rows, and `doctor` sums them up.
 */

import { gatesIn } from '../../crds/gates/gates.ts';
import type { ReloadPolicy } from '../../crds/reload-policy.ts';
import { sourcesOfPolicy } from '../../crds/source.ts';
import { sourcesIn } from '../../lib/gates/errors/errors-gate.ts';
import type { PodManifest } from '../../lib/kube/pod-spec.ts';
import {
  isGenerated,
  isReplacing,
  ownedBy,
  takesNoPods,
  readsLive,
} from '../../lib/inject/claim.ts';
import { type Labels, listInPages, pathIn, type Resource, PODS } from '../../lib/kube/client.ts';
import { INJECT_LABEL, PROTECT_LABEL } from '../../lib/kube/pod-marks.ts';
import { type Pod, type RawPod, stripPod } from '../../lib/kube/pods.ts';
import { WORKLOADS } from '../../lib/kube/workloads.ts';
import {
  indexPolicies,
  type Protectable,
  type RawProtectable,
  readProtectable,
  whyUnprotected,
} from '../../lib/policy/protection.ts';
import { isPin, pinPrefixOf, withoutDigest } from '../../lib/sources/revisions.ts';
import type { Cluster } from '../cluster/cluster.ts';
import { listPolicies } from '../cluster/objects.ts';
import { findOperatorNamespace, getNamespace } from '../cluster/operators.ts';
import { type Finding, runCheck } from './checks.ts';

/** `gap` says what is missing, and the command that adds it. A gap with `isChosen` is somebody's decision, and no fault. */
export type ProtectionRow = {
  readonly namespace: string;
  /** As kubectl names it: `deployment/web`. */
  readonly workload: string;
  readonly policies: readonly string[];
  readonly pods: number;
  readonly protectedPods: number;
  /** What would detect a bad edit, such as `readiness` or `http gate`. */
  readonly judgedBy: readonly string[];
  readonly gap: {
    readonly message: string;
    readonly command: string;
    readonly isChosen?: true;
  } | null;
};

/** `namespaceLabels` is null if the user may not read the Namespace. */
export type WorkloadState = {
  readonly namespace: string;
  readonly namespaceLabels: Labels | null;
  readonly workload: Protectable;
  readonly template: PodManifest;
  readonly policies: readonly ReloadPolicy[];
  readonly pods: readonly Pod[];
};

/** Leaves out kube-system and the operator's namespace, where no pod can be protected. */
export async function readProtection(
  cluster: Cluster,
  everywhere = false,
): Promise<readonly ProtectionRow[]> {
  const { kube } = cluster;
  const listAll = async <Raw, T>(
    resource: Resource,
    strip: (raw: Raw) => T,
  ): Promise<readonly T[]> => {
    const all: T[] = [];
    for await (const { items } of listInPages<Raw>(
      kube,
      pathIn(resource, everywhere ? null : cluster.namespace),
      500,
    ))
      all.push(...items.map((item) => strip(item)));
    return all;
  };
  const policies = await listPolicies(cluster, { everywhere });
  const workloadLists = WORKLOADS.map(({ kind, plural }) =>
    listAll({ apiVersion: 'apps/v1', plural }, (raw: RawProtectable) => ({
      namespace: raw.metadata.namespace ?? '',
      workload: readProtectable(kind, raw),
      template: raw.spec?.template as PodManifest,
    })),
  );
  const [pods, operatorNamespace, ...workloads] = await Promise.all([
    listAll(PODS, (raw: RawPod) => stripPod(raw)),
    findOperatorNamespace(cluster),
    ...workloadLists,
  ]);
  const livePods = pods.filter(({ terminating, phase }) => !terminating && phase !== 'ended');
  const podsByOwner = Map.groupBy(livePods, (pod) => `${pod.namespace} ${pod.owner?.key}`);
  const configReaders = workloads.flat().filter(({ workload }) => workload.readsConfig);
  const rows: ProtectionRow[] = [];
  for (const [namespace, found] of Map.groupBy(configReaders, (it) => it.namespace)) {
    if (namespace === 'kube-system' || namespace === operatorNamespace) continue;
    const namespaceObject = await getNamespace(cluster, namespace).catch(() => null);
    const namespaceLabels = namespaceObject && (namespaceObject.metadata.labels ?? {});
    const policiesOf = indexPolicies(
      policies.filter(({ metadata }) => metadata.namespace === namespace),
    );
    for (const it of found) {
      const ownPods = podsByOwner.get(`${namespace} ${it.workload.owner.key}`) ?? [];
      rows.push(
        describeWorkload({
          ...it,
          namespaceLabels,
          policies: policiesOf(it.workload),
          pods: ownPods,
        }),
      );
    }
  }
  return rows.toSorted(
    (a, b) => a.namespace.localeCompare(b.namespace) || a.workload.localeCompare(b.workload),
  );
}

export function describeWorkload(state: WorkloadState): ProtectionRow {
  const { namespace, workload, template, policies, pods } = state;
  // The other policies only observe, are leaving, or leave edits to Kubernetes.
  const enforcing = policies.filter((policy) => !takesNoPods(policy) && !readsLive(policy));
  const isOwnedByEach = enforcing.map(ownedBy);
  const name = `${workload.ref.kind.toLowerCase()}/${workload.ref.name}`;
  const protectedPods =
    enforcing.length === 0
      ? 0
      : pods.filter((pod) => isOwnedByEach.every((isOwned) => isOwned(pod))).length;
  return {
    namespace,
    workload: name,
    policies: policies.map(({ metadata }) => metadata.name),
    pods: pods.length,
    protectedPods,
    judgedBy: [...new Set(enforcing.flatMap((policy) => judgesOf(policy, template)))],
    gap: findGap(state, name, enforcing),
  };
}

/** Without a readiness probe, only a crash makes a pod unready. */
function judgesOf(
  { spec: { gates, handle } }: ReloadPolicy,
  template: PodManifest,
): readonly string[] {
  const { mode = 'Enforce', counter, pattern } = gates.errors ?? {};
  const hasCounters = pattern === undefined && sourcesIn(template, counter).page !== null;
  return [
    template.spec.containers.some((container) => 'readinessProbe' in container)
      ? 'readiness'
      : 'crashes',
    ...(mode === 'Enforce' ? [`errors in ${hasCounters ? 'metrics' : 'logs'}`] : []),
    ...(handle.verify ? ['verify'] : []),
    ...new Set(
      gatesIn(gates, (_kind, _entry, kind) => (kind === 'errors' ? [] : `${kind} gate`)).flat(),
    ),
  ];
}

/** The first thing that is missing. The checks are in the order in which a user must mend them. */
function findGap(
  state: WorkloadState,
  name: string,
  enforcing: readonly ReloadPolicy[],
): ProtectionRow['gap'] {
  const { namespace, policies, pods } = state;
  const gap = gapIn(namespace);
  const restart = `rollout restart ${name}`;
  // A pinned pod refers to immutable copies of its sources. If no policy follows such a source, the pod never gets an edit of it.
  const followed = new Set(
    policies
      .filter((it) => it.spec.mode !== 'Observe')
      .flatMap((it) => sourcesOfPolicy(it).map(pinPrefixOf)),
  );
  const hasOrphanedPin = ({ slot, refersTo = [] }: Pod) =>
    slot !== undefined && refersTo.some((ref) => isPin(ref) && !followed.has(withoutDigest(ref)));
  const orphan = pods.find(hasOrphanedPin);
  if (orphan && policies.every(({ status }) => status?.stableRevision !== undefined)) {
    // `rollout restart` replaces no pod of a workload with OnDelete.
    const command = policies.some(readsLive) ? `delete pod ${orphan.name}` : restart;
    return gap('pods are pinned to config that no policy follows', command);
  }

  const [first] = policies;
  if (first === undefined) return explainMissingPolicy(state, name);
  if (readsLive(first))
    return gap('a restart could harm it, so it reads its config live', `reload init ${name}`);
  if (enforcing.length === 0) {
    const object =
      isGenerated(first) && !first.spec.leave
        ? `reloadclass ${first.spec.className}`
        : `reloadpolicy ${first.metadata.name}`;
    return {
      ...gap(first.spec.leave ? 'its policy leaves' : 'its policy only observes', `edit ${object}`),
      isChosen: true,
    };
  }
  return findGapInPods(state, restart, enforcing);
}

/** Returns a function that builds a gap from its message and the arguments for kubectl. */
function gapIn(namespace: string) {
  return (message: string, command: string) => ({
    message,
    command: `kubectl ${command}${command.startsWith('label') ? '' : ` -n ${namespace}`}`,
  });
}

function explainMissingPolicy(
  { namespace, namespaceLabels, workload }: WorkloadState,
  name: string,
): ProtectionRow['gap'] {
  const gap = gapIn(namespace);
  const protect = `label namespace ${namespace} ${PROTECT_LABEL}=true --overwrite`;
  if (workload.isOptedOut) return { ...gap('it opts out', `edit ${name}`), isChosen: true };
  if (namespaceLabels?.[PROTECT_LABEL] === 'false')
    return { ...gap('its namespace opts out', protect), isChosen: true };
  return namespaceLabels?.[PROTECT_LABEL] === 'true'
    ? gap('the operator made no policy', 'reload doctor')
    : gap('no policy', protect);
}

/** Why an enforcing policy does not protect all pods. `restart`: kubectl's arguments to restart them. */
function findGapInPods(
  { namespace, namespaceLabels, workload, pods }: WorkloadState,
  restart: string,
  enforcing: readonly ReloadPolicy[],
): ProtectionRow['gap'] {
  const gap = gapIn(namespace);
  const isLabelled =
    namespaceLabels === null ||
    [
      workload.labels[INJECT_LABEL],
      namespaceLabels[INJECT_LABEL],
      namespaceLabels[PROTECT_LABEL],
    ].includes('true');
  for (const policy of enforcing) {
    const { name: policyName } = policy.metadata;
    const unprotected = pods.filter((pod) => !ownedBy(policy)(pod));
    const refused = unprotected.find(
      ({ unpinnable, leftOut }) => (unpinnable ?? leftOut) !== undefined,
    );
    if (unprotected.length > 0 && !isLabelled)
      return gap('no label', `label namespace ${namespace} ${INJECT_LABEL}=true`);
    if (refused !== undefined)
      return gap('the webhook left pods out', `reload doctor ${refused.name}`);
    if (unprotected.length > 0)
      return isReplacing(policy)
        ? gap('pods without a pin', `reload pin ${policyName}`)
        : gap('pods without the sidecar', restart);
    const message = whyUnprotected(policy);
    if (message !== null) return gap(message, `reload get ${policyName}`);
  }
  return null;
}

export function checkProtection(cluster: Cluster): Promise<Finding> {
  return runCheck('each workload that reads config has a policy', async () => {
    const rows = await readProtection(cluster);
    const [first, ...others] = rows.filter(
      ({ policies, gap }) => policies.length === 0 && gap?.isChosen !== true,
    );
    if (first === undefined) return null;
    return `${first.workload}${others.length > 0 ? ` and ${others.length} more have` : ' has'} none, so a bad edit reaches all pods: see kubectl reload status`;
  });
}
