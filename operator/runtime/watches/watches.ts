import type { Reload } from '../../../crds/reload.ts';
import type { Source } from '../../../crds/source.ts';
import { createInterner } from '../../../lib/kube/cache.ts';
import { type Kube, POLICIES } from '../../../lib/kube/client.ts';
import type { DisruptionBudget, LimitRange } from '../../../lib/kube/namespace-limits.ts';
import type { Pod } from '../../../lib/kube/pods.ts';
import type { Template, Workload } from '../../../lib/kube/workloads.ts';
import type { Protection } from '../../act/generate-policies.ts';
import { partsOf } from '../../link/authenticate.ts';
import type { Log } from '../../../lib/process/process.ts';
import { kinds } from '../../../lib/sources/source-kinds.ts';
import { createConcernedPolicies } from './concerned-policies.ts';
import type { PolicyEntry } from '../../../lib/policy/read-policy.ts';
import { createReflectors, type WatchCache } from '../../../lib/kube/reflector-group.ts';
import type { Rights, Sees } from '../../observe/rights.ts';
import {
  type Labels,
  type Listener,
  watchBudgets,
  watchLimitRanges,
  type Watching,
  watchNamespaces,
  watchNodes,
  watchPods,
  watchPolicies,
  watchReloads,
  watchTemplates,
  watchVersions,
  watchWorkloads,
} from './watch-objects.ts';

/** The operator's local view of the cluster. A `WatchCache` is the cache of one watch, like an informer's store: reading it makes no request. */
export type Watches = {
  readonly policies: WatchCache<PolicyEntry>;
  readonly reloads: WatchCache<Reload>;
  readonly pods: WatchCache<Pod>;
  /** The reason for a namespace's freeze, or null, by the namespace's name. */
  readonly freezes: Pick<WatchCache<string | null>, 'get'>;
  /** Whether the Namespace has the inject label or the protect label, which apply to all its pods. */
  readonly isLabelled: (namespace: string) => boolean;
  readonly protection: Protection;
  /** The labels of each node, by its name. */
  readonly nodes: WatchCache<Labels>;
  readonly budgets: WatchCache<DisruptionBudget>;
  readonly limitRanges: WatchCache<LimitRange>;
  readonly podOf: (uid: string) => Pod | undefined;
  /** The pod of a sidecar. `address` is the pod's uid, followed by `/container` if the pod has several sidecars. */
  readonly podAt: (address: string) => Pod | undefined;
  /** Finds a workload such as `Deployment web`. Undefined if it does not exist, or the operator may not list its kind. */
  readonly workloadOf: (namespace: string, owner: string) => Workload | undefined;
  /** The ReplicaSets and ControllerRevisions of a namespace: its current and earlier pod templates. */
  readonly templatesOf: (namespace?: string) => readonly Template[];
  /** The object's resourceVersion, or null if it does not exist. */
  readonly versionOf: (kind: Source['kind'], namespace: string, name: string) => string | null;
  /** Whether the object exists and has KEPT_LABEL, which is on every ConfigMap and Secret that the operator stores. */
  readonly isMarked: (kind: Source['kind'], namespace: string, name: string) => boolean;
  /** The policies that select the pod, as `namespace/name`. */
  readonly policiesOf: (pod: Pod) => readonly string[];
  /** The health of the watches, for metrics. */
  readonly stores: Readonly<Record<string, Pick<WatchCache<unknown>, 'health'>>>;
  /** What the watches can really read. RBAC may refuse some of them. */
  readonly sees: Sees;
  /** Resolves when every permitted watch has its first list. */
  readonly known: () => Promise<void>;
  /** The watches that still wait for their first list, such as `pods in shop`. */
  readonly missing: () => readonly string[];
};

type WatchOptions = {
  readonly kube: Kube;
  readonly rights: Rights;
  /** The operator's own namespace. A freeze on it applies to the whole cluster. */
  readonly namespace: string;
  readonly listener: Listener;
  readonly log: Log;
  readonly signal: AbortSignal;
  /** Traces are on: pods are kept with the times that only traces need. */
  readonly isTraced?: boolean;
};

/** Starts the watches that reconciles read. For ConfigMaps and Secrets only metadata is watched: their content is read by name. */
export function createWatches({
  kube,
  rights,
  namespace: operatorNamespace,
  listener,
  log,
  signal,
  isTraced = false,
}: WatchOptions): Watches {
  const reflectors = createReflectors({ kube, log, signal });
  const concernedPolicies = createConcernedPolicies(() => policies);
  const watching: Watching = { reflectors, concerned: concernedPolicies, listener, rights, once: createInterner(), log };
  const podsByUid = new Map<string, Pod>();

  const reloads = watchReloads(watching);
  const pods = watchPods(watching, podsByUid, isTraced);
  const namespaces = watchNamespaces(watching, operatorNamespace);
  const nodes = watchNodes(watching);
  const budgets = watchBudgets(watching, pods);
  const limitRanges = watchLimitRanges(watching);
  const workloads = watchWorkloads(watching);
  const templates = watchTemplates(watching);
  const templatesOf = (namespace?: string) => templates.flatMap((copy) => copy.list(namespace));
  const versions = { ConfigMap: watchVersions(watching, 'ConfigMap'), Secret: watchVersions(watching, 'Secret') };
  const { policies, classes } = watchPolicies(watching);

  return {
    policies,
    reloads,
    pods,
    freezes: { get: (name) => namespaces.get(name)?.freeze },
    isLabelled: (name) => namespaces.get(name)?.isLabelled ?? false,
    protection: {
      classNameIn: (name) => namespaces.get(name)?.className ?? null,
      isOptedOut: (name) => namespaces.get(name)?.isOptedOut ?? false,
      classOf: classes.get,
      workloadsIn: (namespace) => [...workloads.values()].flatMap((copy) => copy.list(namespace).map(({ protectable }) => protectable)),
    },
    nodes,
    budgets,
    limitRanges,
    podOf: (uid) => podsByUid.get(uid),
    podAt: (address) => {
      const { podUid, container } = partsOf(address);
      const pod = podsByUid.get(podUid);
      return container === null || pod?.sidecars?.includes(container) ? pod : undefined;
    },
    workloadOf: (namespace, owner) => {
      const [kind = '', name = ''] = owner.split(' ');
      const workload = workloads.get(kind)?.get(`${namespace}/${name}`);
      // Flagger owns the Deployment `<name>-primary`, and scales the user's Deployment, too.
      if (workload !== undefined && workloads.get(kind)?.get(`${namespace}/${name}-primary`)?.ownPace === 'Driven')
        return { ...workload, ownPace: 'Driven' };
      if (workload?.digest === undefined || workload.isPaused) return workload;
      // With Recreate, the controller makes the new ReplicaSet only after the old pods are gone.
      const hasSet = templatesOf(namespace).some((it) => it.owner === owner && it.digest === workload.digest);
      return hasSet ? workload : { ...workload, isChanging: true };
    },
    templatesOf,
    versionOf: (kind, namespace, name) => versions[kind].versionOf(namespace, name),
    isMarked: (kind, namespace, name) => versions[kind].isMarked(namespace, name),
    policiesOf: concernedPolicies.selecting,
    stores: {
      policies,
      reloads,
      pods,
      freezes: namespaces,
      nodes,
      budgets,
      limitranges: limitRanges,
      configmaps: versions.ConfigMap.copy,
      secrets: versions.Secret.copy,
    },
    sees: {
      policiesSince: (namespace) => reflectors.seesSince(POLICIES.plural, namespace),
      secrets: (namespace) => reflectors.seesSince(kinds.Secret.plural, namespace) !== null,
      nodes: rights.namespaces === null,
    },
    known: reflectors.known,
    missing: reflectors.missing,
  };
}
