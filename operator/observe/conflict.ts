import type { ReloadPolicy } from '../../crds/reload-policy.ts';
import { type Source, sourcesOf } from '../../crds/source.ts';
import type { Pod } from '../../lib/kube/pods.ts';
import { conflictWith, isOlder, isReplacing, takesNoPods } from '../../lib/inject/claim.ts';
import { matches } from '../../lib/kube/selector.ts';
import type { Context } from '../runtime/context.ts';

/**
 * Several policies may select one pod, each with its own volumes. Where two claim the same, the older one has it, and the other one sends nothing at all.
 */
export async function conflictOf(
  policy: ReloadPolicy,
  pods: readonly Pod[],
  { policies, turns }: Pick<Context, 'policies' | 'turns'>,
): Promise<string | null> {
  const turn = turns();
  // A namespace with 1,000 policies and 1,000 pods has a million pairs.
  for (const entry of policies.list(policy.metadata.namespace)) {
    await turn();
    if (entry.kind !== 'policy' || !isOlder(entry.policy, policy)) continue;
    const message = conflictWith(entry.policy, policy, pods);
    if (message !== null) return message;
  }
  return null;
}

/** The sources of younger policies that would replace these pods, too. A pod is made with one revision, so the oldest policy rolls out the sources of all. */
export async function sourcesOfYounger(
  policy: ReloadPolicy,
  pods: readonly Pod[],
  { policies, turns }: Pick<Context, 'policies' | 'turns'>,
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
  { policies, turns }: Pick<Context, 'policies' | 'turns'>,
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
