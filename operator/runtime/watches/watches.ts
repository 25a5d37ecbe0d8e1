/**
 * Starts the operator's watches, whose caches let a reconcile read the cluster without requests.
 * In each watch, `strip` says what is kept of an object, and `onChange` says which policies a
 * change of it concerns.
 */

import { hasLeft } from '../../../lib/inject/claim.ts';
import { PODS, POLICIES } from '../../../lib/kube/client.ts';
import type { WatchCache } from '../../../lib/kube/reflector-group.ts';
import {
  dependsOnWorkloads,
  type PolicyEntry,
  policiesIn,
} from '../../../lib/policy/read-policy.ts';
import { kinds } from '../../../lib/sources/source-kinds.ts';
import type { Sees } from '../../observe/installation/rights.ts';
import { createAnalysisScope } from './analysis-scope.ts';
import { createListWait } from './await-lists.ts';
import { createWorkloadQueries } from './find-workloads.ts';
import { createNamespaceQueries, watchNamespaces } from './watch-namespaces.ts';
import { watchLimits, watchNodes, watchPods } from './watch-pods.ts';
import { watchPolicies, watchReloads } from './watch-policies.ts';
import { createVersionQueries, watchSources } from './watch-sources.ts';
import { createWatchTools, type WatchOptions } from './watch-tools.ts';
import { watchWorkloads } from './watch-workloads.ts';

/**
 * The operator's local view of the cluster. A `WatchCache` is the cache of one watch, like an
 * informer's store: reading it makes no request.
 */
export type Watches = ReturnType<typeof createWatches>;

/**
 * Starts the watches that reconciles read. For ConfigMaps and Secrets only metadata is watched:
 * their content is read by name.
 * No callback runs before this function has returned, so one may use a watch that starts later.
 */
export function createWatches(options: WatchOptions) {
  const tools = createWatchTools(options, (): WatchCache<PolicyEntry> => policies);
  const { listener, reflectors, concerned } = tools;
  const analysis = createAnalysisScope({
    ...options,
    // Without the label, a generated policy exists only until its pods have left.
    needsAnalysis: (namespace): boolean =>
      namespaces.get(namespace)?.isLabelled === true ||
      policies.list(namespace).some(dependsOnWorkloads) ||
      policiesIn(policies.list(namespace)).some((it) => it.spec.mode === 'Leave' && !hasLeft(it)),
    onComplete: (namespace) => {
      listener.protectionChanged(namespace);
      for (const key of concerned.matching(namespace, () => true))
        if (dependsOnWorkloads(policies.get(key))) listener.policyTouched(key);
    },
  });

  const namespaces = watchNamespaces(tools, analysis, (name): void => sources.onRightsChange(name));
  // Pods and workloads wait for the labels. Otherwise each start would list them twice.
  const namespacesKnown = reflectors.known();
  const { reloads, requests } = watchReloads(tools);
  const { pods, podOf, podAt } = watchPods(tools, analysis, namespacesKnown);
  const nodes = watchNodes(tools, pods);
  const { budgets, limitRanges, quotas, autoscalers } = watchLimits(tools, pods, reloads);
  const { workloads, templates } = watchWorkloads(tools, analysis, namespacesKnown);
  const sources = watchSources(tools, namespaces);
  const { versions, bindings, boundSecrets } = sources;
  const { classes, policies } = watchPolicies(tools, analysis, namespaces);

  const caches = { policies, reloads, requests, pods, nodes, budgets };
  /**
   * Only the start waits for Secrets. A namespace that is labelled later must not make the replica
   * unready.
   */
  let isStarting = true;
  const awaitsLists = createListWait(Date.now);

  return {
    ...caches,
    ...createNamespaceQueries(namespaces),
    ...createWorkloadQueries({ workloads, templates, pods, autoscalers }),
    ...createVersionQueries(sources),
    limitRanges,
    autoscalers,
    quotas,
    bindings,
    podOf,
    podAt,
    nodes: {
      get: (name: string) => nodes.get(name)?.labels,
      list: () => nodes.list().map(({ labels }) => labels),
      lostAt: (name: string) => nodes.get(name)?.lostAt ?? null,
    },
    classOf: classes.get,
    isAnalysisPending: analysis.isPending,
    /** The policies that select the pod, as `namespace/name`. */
    policiesOf: concerned.selecting,
    /** The health of the watches, for metrics. */
    stores: {
      ...caches,
      limitranges: limitRanges,
      freezes: namespaces,
      configmaps: versions.ConfigMap,
      secrets: versions.Secret,
    },
    /** What the watches can really read. RBAC may refuse some of them. */
    sees: {
      policiesSince: (namespace) => reflectors.seesSince(POLICIES.plural, namespace),
      isCurrent: (namespace) =>
        reflectors.isCurrent(PODS.plural, namespace) &&
        !awaitsLists(namespace, [
          ...reflectors.listStale(namespace),
          ...(boundSecrets?.isStale(namespace) ? [kinds.Secret.plural] : []),
        ]),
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
