/**
 * Finds the stored copies of ConfigMaps and Secrets that policies, Reloads and pods still refer to.
 * collect.ts and forget-kept.ts check this before they delete a copy.
 */

import { listInPages, pathIn, PODS, POLICIES } from '../../../lib/kube/client.ts';
import type { SourceData } from '../../../lib/sources/source-kinds.ts';
import { keptName, type SourceRef } from '../../../lib/sources/revisions.ts';
import type { ReportContext } from '../report-context.ts';
import { referencesIn } from '../../../lib/kube/pod-spec.ts';
import type { Reload } from '../../../crds/reload.ts';
import type { ReloadPolicy } from '../../../crds/reload-policy.ts';
import type { RawPod } from '../../../lib/kube/pods.ts';

export type StoredCopy = Pick<SourceData, 'metadata'>;

export const COPIES_PER_PAGE = 500;

/** The sources of all revisions in the policies' statuses and in the Reloads. */
export function sourcesNamedBy(
  policies: readonly ReloadPolicy[],
  reloads: readonly Reload[],
): readonly SourceRef[] {
  const inStatuses = policies
    .flatMap(({ status }) => status?.revisions ?? [])
    .flatMap(({ sources }) => sources);
  return [
    ...inStatuses,
    ...reloads.flatMap(({ spec }) => [...(spec.sources ?? []), ...(spec.fromSources ?? [])]),
  ];
}

export function copyNames(sources: readonly SourceRef[]): readonly string[] {
  return sources.flatMap(({ kind, name, digest }) =>
    digest ? `${kind}/${keptName(name, digest)}` : [],
  );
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
 * The objects of `among`, such as `ConfigMap/NAME`, that a pod of the namespace mounts or takes its environment from. A pod that has ended does not count.
 * Other references are not kept: pods may have millions.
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
