import type { Reload } from '../../../crds/reload.ts';
import type { Source } from '../../../crds/source.ts';
import { createInterner } from '../../../lib/kube/cache.ts';
import type { Kube } from '../../../lib/kube/client.ts';
import type { DisruptionBudget, LimitRange } from '../../../lib/kube/namespace-limits.ts';
import { POLICIES } from '../../../lib/kube/paths.ts';
import type { Pod } from '../../../lib/kube/pods.ts';
import type { Copy } from '../../../lib/kube/reflector.ts';
import type { Template, Workload } from '../../../lib/kube/workloads.ts';
import { partsOf } from '../../link/authenticate.ts';
import type { Log } from '../../../lib/process/process.ts';
import { kinds } from '../../../lib/sources/source-kinds.ts';
import { createConcernedPolicies } from './concerned-policies.ts';
import type { PolicyEntry } from '../../../lib/policy/read-policy.ts';
import { createReflectors } from '../../../lib/kube/reflectors.ts';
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

export type Watches = {
  readonly policies: Copy<PolicyEntry>;
  readonly reloads: Copy<Reload>;
  readonly pods: Copy<Pod>;
  /** By name: why it is frozen, or null. */
  readonly freezes: Pick<Copy<string | null>, 'get'>;
  /** The label on the Namespace has all its pods take part. */
  readonly isLabelled: (namespace: string) => boolean;
  /** By name: its labels. */
  readonly nodes: Copy<Labels>;
  readonly budgets: Copy<DisruptionBudget>;
  readonly limitRanges: Copy<LimitRange>;
  readonly podOf: (uid: string) => Pod | undefined;
  /** The pod of a sidecar that the link knows by this address. */
  readonly podAt: (address: string) => Pod | undefined;
  /** `Deployment web` of that namespace; undefined where there is none, or no right to look. */
  readonly workloadOf: (namespace: string, owner: string) => Workload | undefined;
  /** From which workloads make, or made, their pods. */
  readonly templatesOf: (namespace: string) => readonly Template[];
  /** Null where there is no such object. */
  readonly versionOf: (kind: Source['kind'], namespace: string, name: string) => string | null;
  /** It is there, and has the operator's mark. */
  readonly isMarked: (kind: Source['kind'], namespace: string, name: string) => boolean;
  /** The policies that select the pod. */
  readonly policiesOf: (pod: Pod) => readonly string[];
  readonly stores: Readonly<Record<string, Pick<Copy<unknown>, 'health'>>>;
  readonly sees: Sees;
  /** All is known that there is a right to. */
  readonly known: () => Promise<void>;
  /** What is not known yet, such as `pods in shop`. */
  readonly missing: () => readonly string[];
};

type WatchOptions = {
  readonly kube: Kube;
  readonly rights: Rights;
  /** The operator's own: a freeze of it is one of the cluster. */
  readonly namespace: string;
  readonly listener: Listener;
  readonly log: Log;
  readonly signal: AbortSignal;
  /** Traces are on: pods are kept with the times that only traces need. */
  readonly isTraced?: boolean;
};

/** Copies of all that a reconcile looks at. ConfigMaps and Secrets are copied without their content, which is read by name. */
export function createWatches({ kube, rights, namespace: own, listener, log, signal, isTraced = false }: WatchOptions): Watches {
  const reflectors = createReflectors({ kube, log, signal });
  const concerned = createConcernedPolicies(() => policies);
  const watching: Watching = { reflectors, concerned, listener, rights, once: createInterner(), log };
  const podsByUid = new Map<string, Pod>();

  const reloads = watchReloads(watching);
  const pods = watchPods(watching, podsByUid, isTraced);
  const namespaces = watchNamespaces(watching, own);
  const nodes = watchNodes(watching);
  const budgets = watchBudgets(watching, pods);
  const limitRanges = watchLimitRanges(watching);
  const workloads = watchWorkloads(watching);
  const templates = watchTemplates(watching);
  const versions = { ConfigMap: watchVersions(watching, 'ConfigMap'), Secret: watchVersions(watching, 'Secret') };
  const policies = watchPolicies(watching);

  return {
    policies,
    reloads,
    pods,
    freezes: { get: (name) => namespaces.get(name)?.freeze },
    isLabelled: (name) => namespaces.get(name)?.isLabelled ?? false,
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
      return workloads.get(kind)?.get(`${namespace}/${name}`);
    },
    templatesOf: (namespace) => templates.flatMap((copy) => copy.list(namespace)),
    versionOf: (kind, namespace, name) => versions[kind].versionOf(namespace, name),
    isMarked: (kind, namespace, name) => versions[kind].isMarked(namespace, name),
    policiesOf: concerned.selecting,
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
