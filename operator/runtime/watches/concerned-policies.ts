/**
 * Finds the policies that a change in the cluster concerns, so that only those are reconciled.
 * Results are keys: `namespace/name`.
 */

import type { ReloadPolicy } from '../../../crds/reload-policy.ts';
import { parseSourceKey, type Source, sourcesOfPolicy, withoutHash } from '../../../crds/source.ts';
import { alwaysReplacesPods, hasReason, hasRefusedEdit } from '../../../lib/inject/claim.ts';
import { type Change, keyOf } from '../../../lib/kube/cache.ts';
import type { WatchCache } from '../../../lib/kube/reflector-group.ts';
import { listStartupSources, readNames } from '../../../lib/model/source-table.ts';
import { type PolicyEntry, policyIn } from '../../../lib/policy/read-policy.ts';
import { objectFor } from '../../../lib/sources/names.ts';
import { isPinOf, isStableOf, startOfCopies } from '../../../lib/sources/revisions.ts';
import { keyOfSource } from '../../../lib/sources/source-cache.ts';
import { CA_CONFIG_MAP } from '../../../lib/workloads/pod-marks.ts';
import type { Pod } from '../../../lib/workloads/pods.ts';
import { selects } from '../../../lib/workloads/selector.ts';

type PolicyKeys = readonly string[];

/**
 * Above this number of pairs of a policy and a pod, all policies of the namespace are reconciled.
 * That costs less than the comparisons.
 */
const MAX_PAIRS = 10_000;

/** `policies` is a function, because the watch of policies starts last. */
export function createConcernedPolicies(policies: () => Pick<WatchCache<PolicyEntry>, 'list'>) {
  /** Without a namespace, policies of all namespaces are tried. */
  const matching = (
    namespace: string | undefined,
    isConcerned: (policy: ReloadPolicy) => boolean,
  ): PolicyKeys => {
    const keys: string[] = [];
    for (const entry of policies().list(namespace))
      if (entry.kind === 'policy' && isConcerned(entry.policy)) keys.push(keyOf(entry.policy));
    return keys;
  };
  const selecting = (pod: Pod): PolicyKeys =>
    matching(pod.namespace, ({ spec }) => selects(spec.targets, pod));

  return {
    matching,
    selecting,
    /**
     * A policy's status mentions a neighbour that has judged an edit of a shared source
     * differently. Returns the policies in which that note may be out of date after the change.
     */
    comparingVerdicts: (change: Change<PolicyEntry>): PolicyKeys => {
      const policy = policyIn(change.object);
      const before = change.kind === 'changed' ? policyIn(change.before) : undefined;
      if (policy === undefined) return [];

      const { namespace } = policy.metadata;
      const hadRefused = before !== undefined && hasRefusedEdit(before);
      if (hasRefusedEdit(policy) !== hadRefused)
        return matching(namespace, sharesSourceWith(policy));
      const hasNewStable = policy.status?.stableRevision !== before?.status?.stableRevision;
      return hasNewStable && change.kind !== 'added' ? matching(namespace, hasRefusedEdit) : [];
    },
    /**
     * Policies that may be waiting for the changed policy's result with an edit of a shared source.
     */
    awaitingTurn: (change: Change<PolicyEntry>): PolicyKeys => {
      if (change.kind === 'added') return [];
      const before = policyIn(change.kind === 'changed' ? change.before : change.object);
      const after = change.kind === 'changed' ? policyIn(change.object) : undefined;
      if (before === undefined) return [];
      if (after !== undefined && !hasNewResult(before, after)) return [];

      const sharesSource = sharesSourceWith(before);
      return matching(before.metadata.namespace, (it) => hasPendingEdit(it) && sharesSource(it));
    },
    /** Policies that select at least one of these pods of the namespace. */
    selectingAny: (namespace: string, pods: readonly Pod[]): Iterable<string> => {
      const distinctPods = onePerOwnerAndLabels(pods);
      if (distinctPods.length * policies().list(namespace).length > MAX_PAIRS)
        return matching(namespace, () => true);
      return new Set(distinctPods.flatMap(selecting));
    },
    /**
     * Policies that have the object as a source, or as a copy of a source. `key` is the object's
     * `namespace/name`.
     */
    reading: (kind: Source['kind'], key: string): PolicyKeys => {
      const [namespace, objectName = ''] = key.split('/');
      // A namespace has one CA ConfigMap, so a reconcile of any one policy with sidecars repairs
      // it.
      if (kind === 'ConfigMap' && objectName === CA_CONFIG_MAP)
        return matching(namespace, (it) => !alwaysReplacesPods(it)).slice(0, 1);
      // The comparison with `start` is cheap, and rules out nearly all policies.
      const isObject = ({ start, name, kind: readKind }: ReadObject) =>
        objectName.startsWith(start) && readKind === kind && isVersionOrCopy(name, objectName);
      return matching(namespace, (it) => recallReadObjects(it).some(isObject));
    },
  };
}

/**
 * Pods with the same owner and labels are selected by the same policies, so one of them is enough.
 */
function onePerOwnerAndLabels(pods: readonly Pod[]): readonly Pod[] {
  const byOwner = Map.groupBy(pods, ({ owner }) => owner?.key);
  return [...byOwner.values()].flatMap((siblings) => {
    const byLabels = new Map(siblings.map((pod) => [pod.labels, pod]));
    return [...byLabels.values()];
  });
}

/** Whether the object is the source, with any hash of kustomize, or our copy of it. */
function isVersionOrCopy(source: string, object: string): boolean {
  const isVersion = [source, withoutHash(source)].includes(withoutHash(object));
  return isVersion || isStableOf(source, object) || isPinOf(source, object);
}

/** The name of each version and each copy of the object begins with `start`. */
type ReadObject = Pick<Source, 'kind' | 'name'> & { readonly start: string };

/** A cache, because each edit checks all policies of its namespace. No policy changes in place. */
const readObjects = new WeakMap<ReloadPolicy, readonly ReadObject[]>();

function recallReadObjects(policy: ReloadPolicy): readonly ReadObject[] {
  let objects = readObjects.get(policy);
  if (objects === undefined) {
    objects = listReadObjects(policy);
    readObjects.set(policy, objects);
  }
  return objects;
}

function listReadObjects(policy: ReloadPolicy): readonly ReadObject[] {
  const { status } = policy;
  const names = readNames(status);
  const sources = sourcesOfPolicy(policy);
  return [
    ...sources,
    ...sources.map((it) => ({ kind: it.kind, name: objectFor(names, it) })),
    ...listStartupSources(status).map(({ source }) => parseSourceKey(source)),
    // A source that is missing gets another delivery when it is created.
    ...(status?.deliveries ?? []).filter(({ reason }) => reason === 'Missing'),
  ].map(({ kind, name }) => ({ kind, name, start: startOfCopies(withoutHash(name)) }));
}

/**
 * Whether the change may end the policy's turn: see plan/holds/turns.ts. The start of a rollout
 * does not.
 */
function hasNewResult(before: ReloadPolicy, after: ReloadPolicy): boolean {
  const wasRolling = before.status?.candidateRevision !== undefined;
  const resultOf = (policy: ReloadPolicy) => {
    const {
      stableRevision,
      candidateRevision,
      waves,
      quarantined = [],
      pods,
    } = policy.status ?? {};
    return JSON.stringify([
      stableRevision,
      wasRolling && [candidateRevision, waves?.[0]?.passTime, pods?.managed === 0],
      quarantined.map(({ reason }) => reason),
      hasReason(policy, 'AwaitingNextStart'),
    ]);
  };
  return resultOf(before) !== resultOf(after);
}

function hasPendingEdit(policy: ReloadPolicy): boolean {
  if (hasReason(policy, 'AwaitingScaleUp')) return true;
  const { sourceRevision, stableRevision, candidateRevision } = policy.status ?? {};
  return sourceRevision !== stableRevision && sourceRevision !== candidateRevision;
}

function sharesSourceWith(policy: ReloadPolicy): (other: ReloadPolicy) => boolean {
  const sources = new Set(sourcesOfPolicy(policy).map(keyOfSource));
  return (other) => sourcesOfPolicy(other).some((it) => sources.has(keyOfSource(it)));
}
