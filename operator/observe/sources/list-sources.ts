/**
 * Lists the ConfigMaps and Secrets (sources) that a policy rolls out, before they are read.
 * A policy either names its sources, or they are discovered from its pods. A generated policy also
 * has a "delivery" for each source, which says how edits reach the pods. With Live, pods read the
 * source directly. With NextStart, an edit waits until a pod is created for another reason.
 */

import type { ReloadPolicy } from '../../../crds/reload-policy.ts';
import {
  entriesOf,
  parseSourceKey,
  SOURCES_MAX,
  type Source,
  sourcesOf,
  sourcesOfPolicy,
} from '../../../crds/source.ts';
import type { Deliveries } from '../../../lib/delivery/choose-deliveries.ts';
import { hasRefusedEdit, isGenerated } from '../../../lib/inject/claim.ts';
import { findBans } from '../../../lib/policy/binding-bans.ts';
import { type Names, sourceFor } from '../../../lib/sources/names.ts';
import { isPin, pinPrefixOf, withoutDigest } from '../../../lib/sources/revisions.ts';
import { keyOfSource } from '../../../lib/sources/source-cache.ts';
import type { Pod } from '../../../lib/workloads/pods.ts';
import { distinctOwners, workloadId } from '../../../lib/workloads/workload-id.ts';
import type { ObserveContext } from '../observe-context.ts';
import { selectedPods } from '../pods/selected-pods.ts';
import { reloadedIn, sourcesOfYounger } from '../policies/other-policies.ts';
import { newestTemplates, type Workloads } from '../workloads/observe-workloads.ts';

type SourceList = {
  /** The policy, with all sources that it rolls out in `spec.sources`. */
  readonly policy: ReloadPolicy;
  /** The objects that the pods refer to. Null if the policy names its sources. */
  readonly found: ReadonlySet<string> | null;
  /** A message if there are too many sources, or null. */
  readonly tooManyMessage: string | null;
};

type Readers = Pick<Workloads, 'selected' | 'templates' | 'deliveries'> & {
  /** The sources that a new template has split off, and that no pod reads yet. */
  readonly splitOff?: readonly string[];
};

/** Completes the source list of a policy that replaces pods. Other policies are returned as is. */
export async function withSources(
  policy: ReloadPolicy,
  workloads: Readers,
  names: Names,
  context: ObserveContext,
): Promise<SourceList> {
  if (policy.spec.handle.restart === undefined)
    return { policy, found: null, tooManyMessage: null };
  if (policy.spec.sources.length === 0)
    return await withDiscoveredSources(policy, workloads, names, context);
  const named = await withNamedSources(policy, context);
  const delivered = withoutLiveDeliveries(named, workloads.deliveries, names);
  return { policy: delivered, found: null, tooManyMessage: null };
}

/** A policy without a handle may have deliveries, although it names its sources. */
function withoutLiveDeliveries(
  policy: ReloadPolicy,
  deliveries: Deliveries | null,
  names: Names,
): ReloadPolicy {
  if (deliveries === null || isGenerated(policy)) return policy;
  const isDelivered = findDelivered(policy, deliveries, names);
  // A source that no workload reads yet goes the way of the others.
  const followsOthers = deliveries.harm === null || [...isDelivered.values()].includes(true);
  const followed = sourcesOf(policy.spec.sources).filter(
    (source) => isDelivered.get(keyOfSource(source)) ?? followsOthers,
  );
  return withSourceList(policy, followed);
}

/**
 * Drops the sources with `live: true`, unless that is banned. Adds the sources of younger policies
 * for the same pods.
 */
async function withNamedSources(
  policy: ReloadPolicy,
  context: ObserveContext,
): Promise<ReloadPolicy> {
  const { namespace } = policy.metadata;
  const pods = selectedPods(policy, context.pods.list(namespace));
  const own = sourcesOf(policy.spec.sources);
  const younger = await sourcesOfYounger(policy, pods, context);
  // A younger policy's mistake must not hold this policy. So its sources are optional, and Secrets
  // that the operator may not read are left out.
  const readable = younger.filter(
    ({ kind }) => kind !== 'Secret' || context.sees.secrets(namespace),
  );
  const adopted = readable.map((it) => ({ ...it, optional: true }));
  const byKey = new Map([...adopted, ...own].map((it) => [keyOfSource(it), it]));
  const withinLimit = byKey.size <= SOURCES_MAX ? [...byKey.values()] : own;
  const isLiveBanned = findBans(namespace, context).live !== null;
  const followed = withinLimit.filter(({ live }) => isLiveBanned || live !== true);
  const isUnchanged = followed.length === own.length && followed.every((it) => own.includes(it));
  return isUnchanged ? policy : withSourceList(policy, followed);
}

/** Finds the sources of a policy that names none, in its pods. */
async function withDiscoveredSources(
  policy: ReloadPolicy,
  { selected, templates, deliveries, splitOff = [] }: Readers,
  names: Names,
  context: ObserveContext,
): Promise<SourceList> {
  const { namespace, uid } = policy.metadata;
  const pods = withoutAddedSources(
    selected.filter(({ phase, owner }) => phase !== 'ended' && owner !== null),
  );
  const predicted = pods.length === 0 ? predictReferences(policy, deliveries, context) : [];
  const newPodReferences = new Set([...context.slots.expected(uid), ...predicted, ...splitOff]);
  const found = collectReferences(pods, newPodReferences);
  const tooMany = (count: string): SourceList => ({
    // The policy keeps the sources that it had: the API server refuses a status with more.
    policy: withSourceList(policy, sourcesOfPolicy(policy)),
    found,
    tooManyMessage: `its pods refer to ${count} ConfigMaps and Secrets, and a policy has at most ${SOURCES_MAX} sources: name those that matter in spec.sources, or create a policy for each app`,
  });
  if (found.size > MAX_REFERENCES) return tooMany(`more than ${MAX_REFERENCES}`);

  const workloadUids = findWorkloadUids(namespace, pods, context);
  const isDelivered = findDelivered(policy, deliveries, names);
  const newest = [...newestTemplates(templates).values()];
  const discovered = await context.discovery.sourcesFor(policy, {
    pods,
    newPodReferences,
    workloadUids,
    names,
    templates: newest,
    isDelivered,
  });
  const reloadedByOthers = await reloadedIn(pods, policy.metadata, context);

  const inNewestTemplates = new Set(
    newest.flatMap(({ usages = {} }) => Object.keys(usages).map((it) => sourceFor(names, it))),
  );
  // A source that only the pods of another template read has no delivery of its own. We roll it
  // out, unless `harm` forbids replacing pods. Then it stays live, because the app may reread it.
  const followsOthers = deliveries?.harm == null;
  // Deliveries come from the workload, which may name a renamed object before any template does.
  // Dropping the source for that moment would lose its stable content.
  const stillFollowed = inNewestTemplates.intersection(
    new Set(sourcesOfPolicy(policy).map(keyOfSource)),
  );
  const isFollowed = (key: string) =>
    isDelivered.get(key) ?? (followsOthers || stillFollowed.has(key));
  // A release may delete a source that only the old template uses. If that source were required,
  // it would hold the release forever.
  const mayBeDeleted = (source: Source) =>
    templates.length > 0 && !inNewestTemplates.has(keyOfSource(source));
  const sources = discovered
    .filter((source) => isFollowed(keyOfSource(source)))
    .filter((source) => !reloadedByOthers.has(keyOfSource(source)))
    .map((source) => (mayBeDeleted(source) ? { ...source, optional: true } : source));
  return sources.length <= SOURCES_MAX
    ? { policy: withSourceList(policy, sources), found, tooManyMessage: null }
    : tooMany(`${sources.length}`);
}

/** What another webhook adds belongs to that webhook's owner. The pods read it live. */
function withoutAddedSources(pods: readonly Pod[]): readonly Pod[] {
  return pods.map((pod) => {
    const { refersTo = [], addedSources } = pod;
    if (addedSources === undefined) return pod;
    return { ...pod, refersTo: refersTo.filter((it) => !addedSources.includes(it)) };
  });
}

/** The uids of the pods' workloads, and of the controllers that own those workloads. */
function findWorkloadUids(
  namespace: string,
  pods: readonly Pod[],
  context: ObserveContext,
): ReadonlySet<string> {
  const workloads = [...distinctOwners(pods).values()].flatMap(
    (owner) => context.workloadOf(namespace, owner) ?? [],
  );
  return new Set(
    workloads.flatMap((it) => [it.uid, it.controller]).filter((it) => it !== undefined),
  );
}

/**
 * The objects that the first pod of a new workload is going to read. Without them, the first stable
 * revision is empty, and that pod can be pinned only after a second reconcile.
 */
function predictReferences(
  { metadata, spec, status }: ReloadPolicy,
  deliveries: Deliveries | null,
  context: ObserveContext,
): readonly string[] {
  const { workload } = spec.targets;
  if (deliveries === null || workload === undefined || status?.stableRevision !== undefined)
    return [];
  const owner = workloadId(workload.kind, workload.name);
  const wanted = context.workloadOf(metadata.namespace, owner)?.wanted ?? 0;
  return wanted > 0 ? deliveries.sources.map(({ source }) => source) : [];
}

/**
 * By source: whether the operator rolls its edits out, which it does unless the delivery is Live.
 * While an edit is refused, the policy keeps all its sources. Otherwise new pods would read that
 * edit.
 */
function findDelivered(
  policy: ReloadPolicy,
  deliveries: Deliveries | null,
  names: Names,
): ReadonlyMap<string, boolean> {
  const kept = hasRefusedEdit(policy) ? sourcesOfPolicy(policy).map(keyOfSource) : [];
  return new Map(
    deliveries?.sources.map(({ source: object, delivery }) => {
      const source = sourceFor(names, object);
      return [source, delivery !== 'Live' || kept.includes(source)];
    }),
  );
}

function withSourceList(policy: ReloadPolicy, sources: readonly Source[]): ReloadPolicy {
  return { ...policy, spec: { ...policy.spec, sources: entriesOf(sources) } };
}

/**
 * Renames the pods' references from objects to sources: kustomize's `ConfigMap/web-7c8d9bk4t2`
 * becomes `ConfigMap/web`. The same goes for a copy from the time when the object was a source of
 * its own. A pod with that copy would otherwise fit every revision, and never be replaced.
 */
export function withSourceNames(pods: readonly Pod[], names: Names): readonly Pod[] {
  if (Object.keys(names).length === 0) return pods;
  const prefixOf = (key: string) => pinPrefixOf(parseSourceKey(key));
  const newPrefixes = new Map(
    Object.entries(names).flatMap(([source, objects]) =>
      objects.map((object) => [prefixOf(object), prefixOf(source)]),
    ),
  );
  const renameObject = (object: string) => {
    const prefix = withoutDigest(object);
    const newPrefix = isPin(object) ? newPrefixes.get(prefix) : undefined;
    return newPrefix ? newPrefix + object.slice(prefix.length) : sourceFor(names, object);
  };
  // A variable is written `ConfigMap/NAME/KEY`.
  const rename = (refs: readonly string[]) =>
    refs.map((ref) => ref.replace(/^[^/]+\/[^/]+/, renameObject));
  return pods.map((pod) => ({
    ...pod,
    ...(pod.refersTo && { refersTo: rename(pod.refersTo) }),
    ...(pod.variables && { variables: rename(pod.variables) }),
    ...(pod.keysRead && { keysRead: rename(pod.keysRead) }),
  }));
}

/**
 * Above this limit, the operator does not look for sources. The limit is high because each of
 * 10,000 pods may have its own certificate.
 */
const MAX_REFERENCES = 20_000;

/** Collects the objects that the pods refer to. The search stops soon after MAX_REFERENCES. */
function collectReferences(
  pods: readonly Pod[],
  newPodReferences: ReadonlySet<string>,
): ReadonlySet<string> {
  const references = new Set(newPodReferences);
  for (const { refersTo = [] } of pods) {
    if (references.size > MAX_REFERENCES) break;
    for (const reference of refersTo) references.add(reference);
  }
  return references;
}
