import type { ReloadPolicy } from '../../crds/reload-policy.ts';
import { sourcesOf } from '../../crds/source.ts';
import { KubeError } from '../../lib/kube/errors.ts';
import { pathOf } from '../../lib/kube/paths.ts';
import type { Cluster } from '../cluster/cluster.ts';
import type { Versions } from './progress.ts';

/** Metadata alone. Who may not read a source, or finds none, leaves it to the operator to say. */
export async function versionsOf({ kube, namespace }: Cluster, { spec, status }: ReloadPolicy): Promise<Versions> {
  // Of a policy that names none, the operator has found them in its pods.
  const sources = spec.sources.length > 0 ? sourcesOf(spec.sources) : (status?.observedSources ?? []);
  const found = await Promise.all(
    sources.map(async ({ kind, name }) => {
      const plural = kind === 'Secret' ? 'secrets' : 'configmaps';
      const object = await kube
        .get<{ metadata: { resourceVersion: string } }>(pathOf({ apiVersion: 'v1', plural }, { namespace, name }), { metadataOnly: true })
        .catch(nullWhereRefused);
      return object === null ? [] : [[`${kind}/${name}`, object.metadata.resourceVersion] as const];
    }),
  );
  return new Map(found.flat());
}

function nullWhereRefused(error: unknown): null {
  if (error instanceof KubeError && error.kind === 'refusal') return null;
  throw error;
}
