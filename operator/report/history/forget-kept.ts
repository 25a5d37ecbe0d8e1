import type { ReloadPolicy } from '../../../crds/reload-policy.ts';
import { sourcesOfPolicy } from '../../../crds/source.ts';
import { isLeaving } from '../../../lib/inject/claim.ts';
import { listInPages } from '../../../lib/kube/client.ts';
import { pathOf, reloadsAt } from '../../../lib/kube/paths.ts';
import { CA_CONFIG_MAP } from '../../../lib/pki/authority.ts';
import type { SourceKind } from '../../../lib/sources/content.ts';
import { kinds, type SourceData } from '../../../lib/sources/source-kinds.ts';
import { KEPT_LABEL, keptName, stableName, stableNameFor } from '../../../lib/sources/revisions.ts';
import { POLICY_LABEL } from '../../../lib/sources/stable.ts';
import type { Context } from '../../runtime/context.ts';
import { mountedIn } from './collect.ts';
import { reloadsOf } from '../../../lib/policy/policy-reloads.ts';

type Forgetting = Pick<Context, 'kube' | 'sees' | 'policies' | 'reloads' | 'pods' | 'revisions' | 'lead' | 'log'>;

/**
 * Deletes what the operator keeps for a policy that has left: its revisions, what its pods started on, and its Reloads. With the last policy of the namespace, all
 * that is kept there goes, also what policies left behind that were deleted earlier.
 * Answers whether all of it is gone: what a pod still refers to waits until that pod is.
 */
export async function forgetKept(policy: ReloadPolicy, context: Forgetting): Promise<boolean> {
  const { namespace, name, uid } = policy.metadata;
  const entries = context.policies.list(namespace);
  // A policy that this version cannot read may name anything.
  if (entries.some(({ kind }) => kind === 'unreadable')) return true;
  // Those that leave as well keep what their pods still refer to.
  const others = entries.flatMap((entry) =>
    entry.kind === 'policy' && entry.policy.metadata.uid !== uid && !isLeaving(entry.policy) ? [entry.policy] : [],
  );
  const isLast = others.length === 0;
  const named = new Set(others.flatMap((other) => keptFor(other, context)));
  const own = new Set(keptFor(policy, context));
  const kept = isLast ? [...own, ...(await markedIn(namespace, context)), `ConfigMap/${CA_CONFIG_MAP}`] : own;
  const watched = new Set(context.pods.list(namespace).flatMap(({ phase, refersTo = [] }) => (phase === 'ended' ? [] : refersTo)));
  /** Read only where something may be deleted: this is asked every two seconds while pods end. */
  let mounted: ReadonlySet<string> | null = null;
  let areGone = true;
  for (const ref of new Set(kept)) {
    const [kind, object] = ref.split('/') as [SourceKind, string];
    if (named.has(ref) || (kind === 'Secret' && !context.sees.secrets(namespace))) continue;
    const path = pathOf({ apiVersion: 'v1', plural: kinds[kind].plural }, { namespace, name: object });
    const found = await context.kube.get<SourceData>(path);
    if (found === null || !isOurs(kind, found)) continue;
    if (!context.lead.holds()) return false;
    if (!watched.has(ref)) mounted ??= await mountedIn(namespace, new Set(kept), context);
    // Pods of a policy that was deleted may run on what is not this policy's. Nobody waits for them.
    if (watched.has(ref) || mounted?.has(ref)) areGone &&= !own.has(ref);
    else await context.kube.remove(path, { preconditions: { uid: found.metadata.uid } });
  }
  if (!areGone) return false;
  const isStaying = (its: string) => its !== name && entries.some((entry) => entry.kind === 'policy' && entry.policy.metadata.name === its);
  for (const { metadata, spec } of context.reloads.list(namespace)) {
    if (spec.policy === name || (isLast && !isStaying(spec.policy))) await context.kube.remove(reloadsAt(namespace, metadata.name));
  }
  context.log.info({ namespace, policy: name }, 'the policy has left: what was kept for it is deleted');
  return true;

  /** Whatever its name is: somebody may have made one like it. */
  function isOurs(kind: SourceKind, object: SourceData): boolean {
    const { name: its, labels } = object.metadata;
    if (its === CA_CONFIG_MAP) return true;
    return (
      context.revisions.isKept(kind, object) || (labels?.[KEPT_LABEL] === 'stable' && POLICY_LABEL in labels && its.endsWith('-stable'))
    );
  }
}

/** All that has our mark, whichever policy it was kept for. */
async function markedIn(namespace: string, { kube, sees }: Forgetting): Promise<readonly string[]> {
  const seen = (['ConfigMap', 'Secret'] as const).filter((kind) => kind === 'ConfigMap' || sees.secrets(namespace));
  const lists = seen.map(async (kind) => {
    const path = pathOf({ apiVersion: 'v1', plural: kinds[kind].plural }, { namespace });
    const options = { query: { labelSelector: KEPT_LABEL }, metadataOnly: true };
    const names: string[] = [];
    for await (const { items } of listInPages<Pick<SourceData, 'metadata'>>(kube, path, 500, options))
      names.push(...items.map(({ metadata }) => `${kind}/${metadata.name}`));
    return names;
  });
  return (await Promise.all(lists)).flat();
}

/** As `ConfigMap/web-config-3f2a9c01d2e4b6a8`. */
function keptFor(policy: ReloadPolicy, { reloads }: Pick<Context, 'reloads'>): readonly string[] {
  const recorded = reloadsOf(policy, reloads.list(policy.metadata.namespace)).flatMap(({ spec }) => [
    ...(spec.sources ?? []),
    ...(spec.fromSources ?? []),
  ]);
  const revisions = [...(policy.status?.revisions ?? []).flatMap(({ sources }) => sources), ...recorded];
  return [
    ...revisions.flatMap(({ kind, name, digest }) => (digest ? [`${kind}/${keptName(name, digest)}`] : [])),
    ...[...revisions, ...sourcesOfPolicy(policy)].flatMap(({ kind, name }) =>
      [stableName(name), stableNameFor(name, policy.metadata.name)].map((stable) => `${kind}/${stable}`),
    ),
  ];
}
