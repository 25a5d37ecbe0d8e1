/**
 * Finds the stored copies of ConfigMaps and Secrets that policies, Reloads and pods still refer to.
 * collect.ts and forget-kept.ts check this before they delete a copy.
 */

import type { Reload } from '../../../crds/reload.ts';
import type { ReloadPolicy } from '../../../crds/reload-policy.ts';
import { sourcesOfPolicy } from '../../../crds/source.ts';
import { alwaysReplacesPods, takesNoPods } from '../../../lib/inject/claim.ts';
import { type Kube, listInPages, PODS, POLICIES, pathIn } from '../../../lib/kube/client.ts';
import { listRevoked } from '../../../lib/model/source-table.ts';
import { keptRevisions } from '../../../lib/policy/policy-reloads.ts';
import { rememberedIn } from '../../../lib/policy/policy-status.ts';
import { hasUnreadableParts, policiesIn } from '../../../lib/policy/read-policy.ts';
import type { SourceKind } from '../../../lib/sources/content.ts';
import {
  COPY_LABEL,
  isDropped,
  isStableOf,
  keptName,
  type SourceRef,
} from '../../../lib/sources/revisions.ts';
import { kinds, type SourceData } from '../../../lib/sources/source-kinds.ts';
import { POLICY_LABEL } from '../../../lib/workloads/pod-marks.ts';
import { referencesIn } from '../../../lib/workloads/pod-spec.ts';
import type { RawPod } from '../../../lib/workloads/pods.ts';
import type { ReportContext } from '../report-context.ts';

export type StoredCopy = Pick<SourceData, 'metadata'>;

const COPIES_PER_PAGE = 500;

/** Lists the metadata of the copies that match a label selector. A null namespace means all. */
export function listCopies(
  kube: Pick<Kube, 'list'>,
  kind: SourceKind,
  namespace: string | null,
  labelSelector: string,
) {
  const options = { query: { labelSelector }, metadataOnly: true };
  return listInPages<StoredCopy>(kube, pathIn(kinds[kind], namespace), COPIES_PER_PAGE, options);
}

/** The sources of all revisions in the policies' statuses and in the Reloads. */
export function sourcesNamedBy(
  policies: readonly ReloadPolicy[],
  reloads: readonly Reload[],
): readonly SourceRef[] {
  const inStatuses = policies.flatMap((policy) =>
    withoutDropped(policy, policy.status?.revisions?.flatMap(({ sources }) => sources) ?? []),
  );
  return [
    ...inStatuses,
    ...reloads.flatMap(({ spec }) => [...(spec.sources ?? []), ...(spec.fromSources ?? [])]),
  ];
}

function withoutDropped({ status }: ReloadPolicy, sources: readonly SourceRef[]) {
  const revoked = listRevoked(status);
  return sources.filter((it) => !isDropped(revoked, it));
}

export function copyNames(sources: readonly SourceRef[]): readonly string[] {
  return sources.flatMap(({ kind, name, digest }) =>
    digest ? `${kind}/${keptName(name, digest)}` : [],
  );
}

/**
 * Returns a test of whether a policy needs a copy: for stable, the candidate, or the present
 * content. Every copy counts as needed while a policy is unreadable, or policies are not watched
 * yet.
 */
export function neededByPolicies(
  namespace: string,
  kind: SourceKind,
  { sees, policies, cache }: Pick<ReportContext, 'sees' | 'policies' | 'cache'>,
): (copy: StoredCopy) => boolean {
  const entries = policies.list(namespace);
  if (sees.policiesSince(namespace) === null || entries.some(hasUnreadableParts)) return () => true;
  const all = policiesIn(entries);
  const inMemory = all.flatMap((policy) => {
    const { stableRevision, candidateRevision, sourceRevision } = policy.status ?? {};
    return [stableRevision, candidateRevision, sourceRevision].flatMap((revision = '') =>
      withoutDropped(policy, cache.content(policy.metadata.uid, revision)?.sources ?? []),
    );
  });
  const revisions = new Set(copyNames([...sourcesNamedBy(all, []), ...inMemory]));
  const byName = new Map(all.map((policy) => [policy.metadata.name, policy]));
  return ({ metadata: { name, labels } }) => {
    if (labels?.[COPY_LABEL] !== 'stable') return revisions.has(`${kind}/${name}`);
    const policy = byName.get(labels[POLICY_LABEL] ?? '');
    return policy !== undefined && needsStableCopy(policy, kind, name);
  };
}

function needsStableCopy(policy: ReloadPolicy, kind: SourceKind, name: string): boolean {
  const { stableRevision, sourceRevision } = policy.status ?? {};
  if (stableRevision === undefined) return true;
  // Without sidecars, the object only tells a restore that stable differs from the sources.
  if (alwaysReplacesPods(policy) && sourceRevision === stableRevision) return false;
  const sources = [...sourcesOfPolicy(policy), ...sourcesNamedBy([policy], [])];
  return sources.some((source) => source.kind === kind && isStableOf(source.name, name));
}

/** The copies to which the leader would pin a new pod. */
export function offeredIn(
  namespace: string,
  { policies, slots }: Pick<ReportContext, 'policies' | 'slots'>,
): ReadonlySet<string> {
  const pinning = policiesIn(policies.list(namespace)).filter((policy) => !takesNoPods(policy));
  return new Set(
    copyNames(pinning.flatMap((it) => withoutDropped(it, slots.offeredSources(it.metadata.uid)))),
  );
}

/**
 * The copies before and after each undone change. They show whether an edit brings that change
 * back.
 */
export function undoneIn(
  namespace: string,
  { policies, reloads }: Pick<ReportContext, 'policies' | 'reloads'>,
): ReadonlySet<string> {
  const sources = policiesIn(policies.list(namespace)).flatMap((policy) => {
    const names = rememberedIn(policy.status).takenBack.flatMap((it) => [it.base, it.revision]);
    if (names.length === 0) return [];
    const kept = keptRevisions(policy, reloads.list(namespace));
    return names.flatMap((name) => kept.get(name) ?? []);
  });
  return new Set(copyNames(sources));
}

/** The objects that pods refer to, as far as the watch knows. */
export function watchedReferencesIn(
  namespace: string,
  { pods }: Pick<ReportContext, 'pods'>,
): ReadonlySet<string> {
  const alive = pods.list(namespace).filter(({ phase }) => phase !== 'ended');
  // Pods of one workload share one list.
  const lists = new Set(alive.map(({ refersTo }) => refersTo));
  return new Set([...lists].flatMap((refs = []) => refs));
}

/** The page is small, because a pod or a policy can have 1.5 MB. */
const OBJECTS_PER_PAGE = 50;

/**
 * The objects of `among` that a policy's status names, according to the API server. The cache may
 * lack a status if the response to its write was lost.
 */
export async function recordedIn(
  namespace: string,
  among: ReadonlySet<string>,
  { kube }: Pick<ReportContext, 'kube'>,
) {
  const recorded = new Set<string>();
  const path = pathIn(POLICIES, namespace);
  for await (const { items } of listInPages<ReloadPolicy>(kube, path, OBJECTS_PER_PAGE))
    for (const name of copyNames(sourcesNamedBy(items, [])))
      if (among.has(name)) recorded.add(name);
  return recorded;
}

/**
 * The objects of `among`, such as `ConfigMap/NAME`, that a pod of the namespace mounts or takes its
 * environment from. A pod that has ended does not count. Other references are not kept: pods may
 * have millions.
 */
export async function mountedIn(
  namespace: string,
  among: ReadonlySet<string>,
  { kube }: Pick<ReportContext, 'kube'>,
) {
  const mounted = new Set<string>();
  for await (const page of listInPages<RawPod>(kube, pathIn(PODS, namespace), OBJECTS_PER_PAGE)) {
    const alive = page.items.filter(
      ({ status }) => status?.phase !== 'Succeeded' && status?.phase !== 'Failed',
    );
    for (const { spec } of alive)
      for (const name of referencesIn(spec ?? {})) if (among.has(name)) mounted.add(name);
  }
  return mounted;
}
