/** Sums up each revision by the kinds of its sources, for plan/state/secret-changes.ts. */

import { withoutHash } from '../../../crds/source.ts';
import type { Revision, RevisionDigests } from '../../../lib/model/situation.ts';
import type { RevisionContent, SourceContent } from '../../../lib/sources/content.ts';
import { keyOfSource } from '../../../lib/sources/source-cache.ts';
import { distinctOwners } from '../../../lib/workloads/workload-id.ts';
import type { ObserveContext } from '../observe-context.ts';
import type { Listed } from '../sources/observe-sources.ts';

/** `mounted` has keys such as `Secret/users`. */
export function digestRevisions(
  contents: readonly RevisionContent[],
  mounted: ReadonlySet<string>,
): ReadonlyMap<Revision, RevisionDigests> {
  const join = (sources: readonly SourceContent[]) =>
    sources.map(({ name, digest }) => `${name}=${digest}`).join();
  return new Map(
    contents.map(({ name, sources }) => {
      const { Secret = [], ConfigMap = [] } = Object.groupBy(sources, ({ kind }) => kind);
      const mountedSecrets = join(Secret.filter((it) => mounted.has(keyOfSource(it))));
      return [name, { configMaps: join(ConfigMap), secrets: join(Secret), mountedSecrets }];
    }),
  );
}

/** The sources that a workload of the policy mounts as a directory. */
export function findMountedSources(
  { policy, workloads, sources }: Listed,
  { shapeOf }: Pick<ObserveContext, 'shapeOf'>,
): ReadonlySet<string> {
  if (!sources.some(({ kind }) => kind === 'Secret')) return new Set();
  const owners = distinctOwners(workloads.selected);
  const uses = [...owners.values()].flatMap(
    (it) => shapeOf(policy.metadata.namespace, it)?.uses ?? [],
  );
  const objects = new Set(
    uses
      .filter(({ directories }) => directories.length > 0)
      .map(({ source }) => withoutHash(source)),
  );
  const isMounted = ({ kind, name, object }: Listed['sources'][number]) =>
    [name, withoutHash(object)].some((it) => objects.has(`${kind}/${it}`));
  return new Set(sources.filter(isMounted).map(keyOfSource));
}
