// Tells whether the last edit of a policy's sources has reached all pods. The commands `wait` and `leave` use this.

import type { ReloadPolicy } from '../../crds/reload-policy.ts';
import { sourcesOf } from '../../crds/source.ts';
import { KubeError } from '../../lib/kube/errors.ts';
import { pathOf } from '../../lib/kube/paths.ts';
import type { Cluster } from '../cluster/cluster.ts';
import { describeUnproved } from '../cluster/proof.ts';

/** The current resourceVersion of each source, by `kind/name`. */
export type SourceVersions = ReadonlyMap<string, string>;

type ObservedSource = NonNullable<NonNullable<ReloadPolicy['status']>['observedSources']>[number];

export type Progress =
  /** `unproved` is a warning if nothing checked that the apps loaded the edit. */
  | { readonly kind: 'succeeded'; readonly message: string; readonly unproved: string | null }
  | { readonly kind: 'failed' | 'waits'; readonly message: string };

/**
 * Decides whether the pods run the current content of the sources. A status about older sources or an older spec does not count: a pipeline
 * asks right after its edit, maybe before the operator has seen the edit.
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
  // After an undo the pods are healthy, but they do not run the content of the sources.
  if (status.reasons?.some(({ reason }) => reason === 'HeldByUndo')) return { kind: 'failed', message };
  if (isTrue('Ready')) return { kind: 'succeeded', message, unproved: describeUnproved(policy) };
  return { kind: isTrue('Stalled') ? 'failed' : 'waits', message };
}

/** Compares kind and resourceVersion, which is unique within a kind. Names are not compared, because the status may shorten them. */
function matchesSource(source: string, version: string) {
  return ({ kind, resourceVersion }: ObservedSource) => source.startsWith(`${kind}/`) && resourceVersion === version;
}

/** Reads only the metadata of the sources. Missing and forbidden sources are left out. */
export async function readSourceVersions({ kube, namespace }: Cluster, { spec, status }: ReloadPolicy): Promise<SourceVersions> {
  // If the policy names no sources, the operator has found them in the pods.
  const sources = spec.sources.length > 0 ? sourcesOf(spec.sources) : (status?.observedSources ?? []);
  const found = await Promise.all(
    sources.map(async ({ kind, name }) => {
      const plural = kind === 'Secret' ? 'secrets' : 'configmaps';
      const object = await kube
        .get<{ metadata: { resourceVersion: string } }>(pathOf({ apiVersion: 'v1', plural }, { namespace, name }), { metadataOnly: true })
        .catch(nullIfApiRefused);
      return object === null ? [] : [[`${kind}/${name}`, object.metadata.resourceVersion] as const];
    }),
  );
  return new Map(found.flat());
}

function nullIfApiRefused(error: unknown): null {
  if (error instanceof KubeError && error.kind === 'refusal') return null;
  throw error;
}
