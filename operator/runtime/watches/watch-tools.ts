/** What the watches of all kinds share. */

import { type Change, createInterner } from '../../../lib/kube/cache.ts';
import { type Kube, pathIn, type Resource } from '../../../lib/kube/client.ts';
import {
  createReflectors,
  type Scope,
  type WatchCache,
} from '../../../lib/kube/reflector-group.ts';
import type { PolicyEntry } from '../../../lib/policy/read-policy.ts';
import type { Log } from '../../../lib/process/process.ts';
import type { Pod } from '../../../lib/workloads/pods.ts';
import { type Rights, watchedNamespaces } from '../../observe/installation/rights.ts';
import type { createAnalysisScope } from './analysis-scope.ts';
import { createConcernedPolicies } from './concerned-policies.ts';

/** The leader's callbacks for changes in the cluster. `key` is `namespace/name`. */
export type Listener = {
  /** The policy needs a reconcile. */
  readonly policyTouched: (key: string) => void;
  /** The policy is new, or selects other pods than before. */
  readonly policySelects: (key: string) => void;
  readonly policyGone: (key: string, uid: string) => void;
  /** The namespace may need other generated policies. */
  readonly protectionChanged: (namespace: string) => void;
  /** The namespace may need fewer copies than before. */
  readonly copiesChanged: (namespace: string) => void;
  /** The pod is gone or has ended, or no policy selects it any more. */
  readonly podGone: (pod: Pod) => void;
  /** The operator has taken the pod out of its ReplicaSet. */
  readonly podDetached: (key: string) => void;
  /** A freeze of that Namespace begins, ends, or has another reason. */
  readonly freezeChanged: (namespace: string) => void;
  /**
   * The namespace's label or one of our RoleBindings has changed, or its Secrets have become
   * readable.
   */
  readonly rightsChanged: (namespace: string) => void;
};

export type WatchOptions = {
  readonly kube: Kube;
  readonly rights: Rights;
  /**
   * The operator's own namespace. It is always watched, because a freeze on it applies to the whole
   * cluster.
   */
  readonly namespace: string;
  readonly listener: Listener;
  readonly log: Log;
  readonly signal: AbortSignal;
};

export type WatchTools = ReturnType<typeof createWatchTools>;
export type Analysis = ReturnType<typeof createAnalysisScope>;

/** `policies` is a function, because the watch of policies starts last. */
export function createWatchTools(options: WatchOptions, policies: () => WatchCache<PolicyEntry>) {
  const { kube, rights, listener, log, signal } = options;
  const reflectors = createReflectors({ kube, log, signal });
  const concerned = createConcernedPolicies(policies);
  // `intern` saves memory: objects with equal values in the named fields share one copy of them.
  const intern = createInterner();
  /**
   * The options for one watch in each scope. A scope is a namespace, or null for the whole cluster.
   */
  const inScopes = (resource: Resource, scopes = watchedNamespaces(rights)) => ({
    name: resource.plural,
    in: scopes,
    at: (scope: Scope) => ({ path: pathIn(resource, scope) }),
  });
  /**
   * An `onChange` that reconciles the policies that `find` returns. It skips a change that leaves
   * the kept part as it was.
   */
  const enqueueOnChange =
    <T>(find: (change: Change<T>) => Iterable<string>) =>
    (change: Change<T>) => {
      if (change.kind === 'changed' && isSame(change.before, change.object)) return;
      for (const key of find(change)) listener.policyTouched(key);
    };

  return { ...options, reflectors, concerned, intern, inScopes, enqueueOnChange };
}

export function isSame(a: unknown, b: unknown): boolean {
  return JSON.stringify(a) === JSON.stringify(b);
}
