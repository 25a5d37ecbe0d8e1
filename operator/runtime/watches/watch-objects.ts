/**
 * Starts a watch for each kind. In each watch, `strip` says what is kept of an object, and
 * `onChange` says which policies a change of it concerns.
 */

import { hasLeft, isGenerated } from '../../../lib/inject/claim.ts';
import type { WatchCache } from '../../../lib/kube/reflector-group.ts';
import { type PolicyEntry, policiesIn } from '../../../lib/policy/read-policy.ts';
import { createAnalysisScope } from './analysis-scope.ts';
import { watchNamespaces } from './watch-namespaces.ts';
import { watchLimits, watchNodes, watchPods } from './watch-pods.ts';
import { watchPolicies, watchReloads } from './watch-policies.ts';
import { watchSources } from './watch-sources.ts';
import { createWatchTools, type WatchOptions } from './watch-tools.ts';
import { watchWorkloads } from './watch-workloads.ts';

/** No callback runs before this function has returned, so one may use a watch that starts later. */
export function watchObjects(options: WatchOptions) {
  const tools = createWatchTools(options, (): WatchCache<PolicyEntry> => policies);
  const { kube, log, signal, listener, reflectors, concerned } = tools;
  const analysis = createAnalysisScope({
    kube,
    log,
    signal,
    // Without the label, a generated policy exists only until its pods have left.
    needsAnalysis: (namespace): boolean =>
      namespaces.get(namespace)?.isLabelled === true ||
      policiesIn(policies.list(namespace)).some(
        (it) => isGenerated(it) || (it.spec.mode === 'Leave' && !hasLeft(it)),
      ),
    onComplete: (namespace) => {
      listener.protectionChanged(namespace);
      for (const key of concerned.matching(namespace, isGenerated)) listener.policyTouched(key);
    },
  });

  const namespaces = watchNamespaces(tools, analysis, (name): void => onRightsChange(name));
  // Pods and workloads wait for the labels. Otherwise each start would list them twice.
  const namespacesKnown = reflectors.known();
  const { reloads, requests } = watchReloads(tools);
  const { pods, podsByUid } = watchPods(tools, analysis, namespacesKnown);
  const nodes = watchNodes(tools, pods);
  const { budgets, limitRanges, quotas, autoscalers } = watchLimits(tools, pods, reloads);
  const { workloads, templates } = watchWorkloads(tools, analysis, namespacesKnown);
  const { versions, bindings, boundSecrets, onRightsChange } = watchSources(tools, namespaces);
  const { classes, policies } = watchPolicies(tools, analysis, namespaces);

  const stores = { policies, reloads, requests, pods, nodes, budgets, limitRanges };
  return {
    stores,
    podsByUid,
    analysis,
    namespaces,
    autoscalers,
    quotas,
    workloads,
    templates,
    versions,
    bindings,
    boundSecrets,
    classes,
    reflectors,
    concerned,
  };
}
