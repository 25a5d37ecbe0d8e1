import type { ReloadPolicy } from '../../crds/reload-policy.ts';
import { sourcesOf } from '../../crds/source.ts';
import { KubeError } from '../../lib/kube/errors.ts';
import { pathOf } from '../../lib/kube/paths.ts';
import type { Cluster } from '../cluster/cluster.ts';
import { describeUnproved } from '../cluster/proof.ts';

/** By `kind/name`: the resourceVersion of each source as it is now. One that may not be read is left out. */
export type SourceVersions = ReadonlyMap<string, string>;

type ObservedSource = NonNullable<NonNullable<ReloadPolicy['status']>['observedSources']>[number];

export type Progress =
  /** `unproved`: that apps were told, and proved nothing. */
  | { readonly kind: 'succeeded'; readonly message: string; readonly unproved: string | null }
  | { readonly kind: 'failed' | 'waits'; readonly message: string };

/**
 * Whether the fleet runs what the sources say now. What was said of older sources, or of an older spec, is not believed: a pipeline asks right
 * after its edit, when the operator may not have seen it.
 */
export function judgeProgress(policy: ReloadPolicy, versions: SourceVersions): Progress {
  const { metadata, status = {} } = policy;
  const { observedGeneration, observedSources = [], conditions = [], message = '' } = status;
  if (observedGeneration !== metadata.generation) return { kind: 'waits', message: 'the operator has not seen the policy yet' };
  if (observedSources.length === 0 && versions.size > 0)
    return {
      kind: 'waits',
      message: 'its status does not say what the operator has seen of the sources: not yet, or it has no room for them',
    };
  const unseen = [...versions]
    .filter(([source, version]) => !observedSources.some(matchesSource(source, version)))
    .map(([source]) => source);
  if (unseen.length > 0)
    return { kind: 'waits', message: `the operator has not seen the last edit of ${unseen.join(', ').replaceAll('/', ' ')} yet` };
  const isTrue = (type: string) => conditions.some((it) => it.type === type && it.status === 'True');
  // The fleet is well, and does not run what the sources say.
  if (status.reasons?.some(({ reason }) => reason === 'HeldByUndo')) return { kind: 'failed', message };
  if (isTrue('Ready')) return { kind: 'succeeded', message, unproved: describeUnproved(policy) };
  return { kind: isTrue('Stalled') ? 'failed' : 'waits', message };
}

/** By kind and resourceVersion, which no two objects of a kind share: names may be cut, to the same beginning even, and what is absent has no place. */
function matchesSource(source: string, version: string) {
  return ({ kind, resourceVersion }: ObservedSource) => source.startsWith(`${kind}/`) && resourceVersion === version;
}

/** Metadata alone. Who may not read a source, or finds none, leaves it to the operator to say. */
export async function readSourceVersions({ kube, namespace }: Cluster, { spec, status }: ReloadPolicy): Promise<SourceVersions> {
  // Of a policy that names none, the operator has found them in its pods.
  const sources = spec.sources.length > 0 ? sourcesOf(spec.sources) : (status?.observedSources ?? []);
  const found = await Promise.all(
    sources.map(async ({ kind, name }) => {
      const plural = kind === 'Secret' ? 'secrets' : 'configmaps';
      const object = await kube
        .get<{ metadata: { resourceVersion: string } }>(pathOf({ apiVersion: 'v1', plural }, { namespace, name }), { metadataOnly: true })
        .catch(nullIfRefused);
      return object === null ? [] : [[`${kind}/${name}`, object.metadata.resourceVersion] as const];
    }),
  );
  return new Map(found.flat());
}

function nullIfRefused(error: unknown): null {
  if (error instanceof KubeError && error.kind === 'refusal') return null;
  throw error;
}
