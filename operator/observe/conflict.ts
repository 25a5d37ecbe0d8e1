import type { ReloadPolicy } from '../../crds/reload-policy.ts';
import { type Source, sourcesOf } from '../../crds/source.ts';
import type { Pod } from '../kube/pods.ts';
import { isOlder, isReplacing, replacesPods, sidecarOf, takesNoPods } from '../inject/claim.ts';
import { matches } from '../kube/selector.ts';
import type { World } from '../pass/world.ts';
import { indexReferences } from '../sources/index-references.ts';

/**
 * Several policies may select one pod, each with its own volumes. Where two claim the same, the older one has it, and the other one sends nothing at all.
 */
export async function conflictOf(
  policy: ReloadPolicy,
  pods: readonly Pod[],
  { policies, turns }: Pick<World, 'policies' | 'turns'>,
): Promise<string | null> {
  const turn = turns();
  // A namespace with 1,000 policies and 1,000 pods has a million pairs.
  for (const entry of policies.list(policy.metadata.namespace)) {
    await turn();
    if (entry.kind !== 'policy' || !isOlder(entry.policy, policy)) continue;
    const because = conflictWith(entry.policy, policy, pods);
    if (because !== null) return because;
  }
  return null;
}

/** Why the older policy keeps this one from these pods; null where each has its own part of them. */
export function conflictWith(older: ReloadPolicy, policy: ReloadPolicy, pods: readonly Pod[]): string | null {
  const { metadata, spec } = older;
  if (metadata.deletionTimestamp !== undefined || takesNoPods(older)) return null;
  const shared = pods.filter(({ labels }) => matches(spec.targets.selector, labels));
  const [first] = shared;
  if (first === undefined) return null;
  const because = (pod: Pod, what: string) => `conflict: pod ${pod.name} ${what}. This policy rolls out nothing`;
  if (isReplacing(older) && isReplacing(policy))
    return because(first, `is replaced by the older policy ${metadata.name}, which rolls out the sources of both`);
  if (replacesPods(older) && replacesPods(policy)) return because(first, `is replaced by the older policy ${metadata.name} too`);

  const [ofOlder, ofPolicy] = [sidecarOf(older), sidecarOf(policy)];
  const sources = sourcesOf(policy.spec.sources);
  const both = sourcesOf(spec.sources).filter(({ kind, name }) => sources.some((it) => it.kind === kind && it.name === name));
  for (const pod of shared) {
    const container = isReplacing(policy) ? null : ofPolicy(pod);
    const isOne = container !== null && !isReplacing(older) && container === ofOlder(pod);
    // With a sidecar of its own it has volumes of its own.
    const source = container === null || isOne ? both.find(isShownIn(pod)) : undefined;
    if (source !== undefined)
      return because(pod, `has ${source.kind} ${source.name} in a volume that belongs to the older policy ${metadata.name}`);
    if (isOne) return because(pod, `has one sidecar, and it belongs to the older policy ${metadata.name}: recreate the pod`);
  }
  return null;
}

/** The pod reads the source, or has a sidecar that fills a volume with it. */
function isShownIn({ refersTo = [] }: Pod): (source: Source) => boolean {
  const { isLive, hasStable } = indexReferences(refersTo);
  return (source) => isLive(source) || hasStable(source);
}

/** The sources of younger policies that would replace these pods, too. A pod is made with one revision, so the oldest policy rolls out the sources of all. */
export async function sourcesOfYounger(
  policy: ReloadPolicy,
  pods: readonly Pod[],
  { policies, turns }: Pick<World, 'policies' | 'turns'>,
): Promise<readonly Source[]> {
  const turn = turns();
  const found: Source[] = [];
  for (const entry of policies.list(policy.metadata.namespace)) {
    await turn();
    if (entry.kind !== 'policy' || !isReplacing(entry.policy) || takesNoPods(entry.policy) || !isOlder(policy, entry.policy)) continue;
    const { targets, sources } = entry.policy.spec;
    if (pods.some(({ labels }) => matches(targets.selector, labels))) found.push(...sourcesOf(sources));
  }
  return found;
}

/** What other policies reload in these pods, such as `ConfigMap/web`: a policy that names no sources leaves it to them. */
export async function reloadedIn(
  pods: readonly Pod[],
  namespace: string,
  { policies, turns }: Pick<World, 'policies' | 'turns'>,
): Promise<ReadonlySet<string>> {
  const turn = turns();
  const reloaded = new Set<string>();
  for (const entry of policies.list(namespace)) {
    await turn();
    if (entry.kind !== 'policy' || isReplacing(entry.policy) || takesNoPods(entry.policy)) continue;
    const { metadata, spec } = entry.policy;
    if (metadata.deletionTimestamp !== undefined) continue;
    const { targets, sources } = spec;
    if (!pods.some(({ labels }) => matches(targets.selector, labels))) continue;
    for (const { kind, name } of sourcesOf(sources)) reloaded.add(`${kind}/${name}`);
  }
  return reloaded;
}
