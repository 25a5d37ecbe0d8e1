// Reads the content of revisions. The operator keeps an immutable copy of each source for the revisions that it may still need.

import type { Reload } from '../../crds/reload.ts';
import type { ReloadPolicy } from '../../crds/reload-policy.ts';
import { keptRevisions } from '../../lib/policy/policy-reloads.ts';
import { pathOf } from '../../lib/kube/paths.ts';
import type { SourceContent } from '../../lib/sources/content.ts';
import { kinds, type SourceData } from '../../lib/sources/source-kinds.ts';
import { keptName, type SourceRef } from '../../lib/sources/revisions.ts';
import type { Cluster } from './cluster.ts';
import { listPolicies, listReloads } from './objects.ts';

/** The sources of each kept revision in the namespace, by revision name. */
export async function readRevisions(cluster: Cluster): Promise<ReadonlyMap<string, readonly SourceRef[]>> {
  const [policies, reloads] = await Promise.all([listPolicies(cluster), listReloads(cluster)]);
  return indexRevisions(policies, reloads);
}

export function indexRevisions(policies: readonly ReloadPolicy[], reloads: readonly Reload[]): ReadonlyMap<string, readonly SourceRef[]> {
  return new Map(policies.flatMap((policy) => [...keptRevisions(policy, reloads)]));
}

/** Reads the kept copy of each source. Throws a message for the user if a copy is gone. */
export function readContents({ kube, namespace }: Cluster, sources: readonly SourceRef[]): Promise<readonly SourceContent[]> {
  return Promise.all(
    sources.map(async ({ kind, name, digest }) => {
      // A source that did not exist has no digest and no copy.
      if (digest == null) return { kind, name, digest: null, files: [] };
      const { plural, filesOf } = kinds[kind];
      const copyName = keptName(name, digest);
      const object = await kube.get<SourceData>(pathOf({ apiVersion: 'v1', plural }, { namespace, name: copyName }));
      if (object === null) throw new Error(`${kind} ${copyName} is gone: somebody deleted a revision that is kept`);
      return { kind, name, digest, files: filesOf(object) };
    }),
  );
}
