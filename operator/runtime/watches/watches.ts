/**
 * Starts the operator's watches, whose caches let a reconcile read the cluster without requests.
 */

import type { Source } from '../../../crds/source.ts';
import { POLICIES } from '../../../lib/kube/client.ts';
import type { Pod } from '../../../lib/kube/pods.ts';
import type { WorkloadId } from '../../../lib/kube/workload-id.ts';
import type { Workload } from '../../../lib/kube/workloads.ts';
import { readFleetLabels } from '../../../lib/policy/fleet-membership.ts';
import { kinds } from '../../../lib/sources/source-kinds.ts';
import { partsOf } from '../../link/authenticate.ts';
import type { Sees } from '../../observe/installation/rights.ts';
import type { Protection } from '../../observe/workloads/observe-protection.ts';
import { createWorkloadFinder } from './find-workloads.ts';
import { watchObjects } from './watch-objects.ts';
import { KEPT_PREFIX } from './watch-sources.ts';
import type { WatchOptions } from './watch-tools.ts';

/**
 * The operator's local view of the cluster. A `WatchCache` is the cache of one watch, like an
 * informer's store: reading it makes no request.
 */
export type Watches = ReturnType<typeof createWatches>;

/**
 * Starts the watches that reconciles read. For ConfigMaps and Secrets only metadata is watched:
 * their content is read by name.
 */
export function createWatches(options: WatchOptions) {
  const {
    stores,
    podsByUid,
    analysis,
    autoscalers,
    quotas,
    namespaces,
    workloads,
    templates,
    versions,
    bindings,
    boundSecrets,
    classes,
    reflectors,
    concerned,
  } = watchObjects(options);
  const finder = createWorkloadFinder(workloads, stores.pods);
  const { limitRanges, ...others } = stores;
  const templatesOf = (namespace?: string) => templates.flatMap((cache) => cache.list(namespace));
  const findVersion = (kind: Source['kind'], namespace: string, name: string) =>
    versions[kind].get(`${namespace}/${name}`);
  /**
   * Only the start waits for Secrets. A namespace that is labelled later must not make the replica
   * unready.
   */
  let isStarting = true;

  return {
    ...stores,
    quotas,
    bindings,
    nodes: {
      get: (name: string) => stores.nodes.get(name)?.labels,
      list: () => stores.nodes.list().map(({ labels }) => labels),
      lostAt: (name: string) => stores.nodes.get(name)?.lostAt ?? null,
    },
    /** The reason for a namespace's freeze, or null, by the namespace's name. */
    freezes: { get: (name: string) => namespaces.get(name)?.freeze },
    /** Whether the Namespace has opted in. */
    isLabelled: (name: string): boolean => namespaces.get(name)?.isLabelled ?? false,
    isOff: (name: string): boolean => namespaces.get(name)?.isOff ?? false,
    bindingClassIn: (name: string): string | null => namespaces.get(name)?.bindingClass ?? null,
    fleetLabelsOf: (name: string) => namespaces.get(name)?.fleet ?? readFleetLabels(),
    protection: {
      classesIn: (name) => namespaces.get(name) ?? { className: null, bindingClass: null },
      isUnprotectedOnPurpose: (name) => namespaces.get(name)?.isUnprotectedOnPurpose ?? false,
      workloadsIn: (namespace) => finder.list(namespace).map(({ protectable }) => protectable),
    } satisfies Protection,
    classOf: classes.get,
    isAnalysisPending: analysis.isPending,
    shapeOf: (namespace: string, { kind, name }: WorkloadId) =>
      finder.get(namespace, kind, name)?.protectable.shape,
    podOf: (uid: string): Pod | undefined => podsByUid.get(uid),
    /**
     * The pod of a sidecar. `address` is the pod's uid, followed by `/container` if the pod has
     * several sidecars.
     */
    podAt: (address: string): Pod | undefined => {
      const { podUid, container } = partsOf(address);
      const pod = podsByUid.get(podUid);
      return container === null || pod?.sidecars?.includes(container) ? pod : undefined;
    },
    /** Finds a workload. Undefined if it does not exist, or the operator may not list its kind. */
    workloadOf: (namespace: string, { kind, name, key }: WorkloadId): Workload | undefined => {
      const workload = finder.get(namespace, kind, name);
      if (workload === undefined) return undefined;
      // `Driven` means that another tool controls the workload's releases. Flagger owns only the
      // Deployment `<name>-primary`, but it also scales the user's Deployment, so both are driven.
      const primary = workloads.get(kind)?.get(`${namespace}/${name}-primary`);
      if (primary?.ownPace === 'Driven') return { ...workload, ownPace: 'Driven' };
      // If a single-pod workload has an autoscaler, its app can run in two pods at once.
      const mayHaveSpare =
        workload.wanted === 1 && workload.surge > 0 && !workload.hasWritableClaim;
      if (mayHaveSpare && autoscalers.list(namespace).some(({ scales }) => scales === key))
        return { ...workload, canRunTwice: true };
      // Only a workload with the strategy Recreate has a `digest`.
      if (workload.digest === undefined || workload.isPaused) return workload;
      // With Recreate, the controller makes the new ReplicaSet only after the old pods are gone.
      const hasNewReplicaSet = templatesOf(namespace).some(
        (it) => it.owner?.key === key && it.digest === workload.digest,
      );
      return hasNewReplicaSet ? workload : { ...workload, isChanging: true };
    },
    /**
     * The ReplicaSets and ControllerRevisions of a namespace: its current and earlier pod
     * templates.
     */
    templatesOf,
    /** The object's resourceVersion, or null if it does not exist. */
    versionOf: (kind: Source['kind'], namespace: string, name: string): string | null =>
      findVersion(kind, namespace, name)?.replace(KEPT_PREFIX, '') ?? null,
    /**
     * Like `versionOf`, but null unless the object has COPY_LABEL, which is on every ConfigMap and
     * Secret that the operator stores.
     */
    versionOfCopy: (kind: Source['kind'], namespace: string, name: string): string | null => {
      const version = findVersion(kind, namespace, name);
      return version?.startsWith(KEPT_PREFIX) ? version.slice(KEPT_PREFIX.length) : null;
    },
    /** The policies that select the pod, as `namespace/name`. */
    policiesOf: concerned.selecting,
    /** The health of the watches, for metrics. */
    stores: {
      ...others,
      limitranges: limitRanges,
      freezes: namespaces,
      configmaps: versions.ConfigMap,
      secrets: versions.Secret,
    },
    /** What the watches can really read. RBAC may refuse some of them. */
    sees: {
      policiesSince: (namespace) => reflectors.seesSince(POLICIES.plural, namespace),
      secrets: (namespace) =>
        boundSecrets?.sees(namespace) ??
        reflectors.seesSince(kinds.Secret.plural, namespace) !== null,
      boundNamespaces: () => boundSecrets?.namespaces() ?? [],
      nodes: options.rights.namespaces === null,
    } satisfies Sees,
    /** Resolves when every permitted watch has its first list. */
    known: async (): Promise<void> => {
      await reflectors.known();
      await boundSecrets?.known();
      isStarting = false;
    },
    /** The watches that still wait for their first list, such as `pods in shop`. */
    missing: (): readonly string[] => [
      ...reflectors.missing(),
      ...(isStarting && boundSecrets !== null ? [kinds.Secret.plural] : []),
    ],
  };
}
