import type { ReloadPolicy } from '../../crds/reload-policy.ts';
import { type Source, sourcesOf } from '../../crds/source.ts';
import type { Pod } from '../kube/pods.ts';
import { matches } from '../kube/selector.ts';
import { indexReferences } from '../sources/index-references.ts';
import { isReplacing, replacesPods, sidecarOf, takesNoPods } from './claim.ts';

/** Why the older policy keeps this one from these pods; null where each has its own part of them. */
export function conflictWith(older: ReloadPolicy, policy: ReloadPolicy, pods: readonly Pod[]): string | null {
  const { metadata, spec } = older;
  if (metadata.deletionTimestamp !== undefined || takesNoPods(older)) return null;
  const shared = pods.filter(({ labels }) => matches(spec.targets.selector, labels));
  const [first] = shared;
  if (first === undefined) return null;
  const message = (pod: Pod, what: string) => `conflict: pod ${pod.name} ${what}. This policy rolls out nothing`;
  if (isReplacing(older) && isReplacing(policy))
    return message(first, `is replaced by the older policy ${metadata.name}, which rolls out the sources of both`);
  if (replacesPods(older) && replacesPods(policy)) return message(first, `is replaced by the older policy ${metadata.name} too`);

  const [ofOlder, ofPolicy] = [sidecarOf(older), sidecarOf(policy)];
  const sources = sourcesOf(policy.spec.sources);
  const both = sourcesOf(spec.sources).filter(({ kind, name }) => sources.some((it) => it.kind === kind && it.name === name));
  for (const pod of shared) {
    const container = isReplacing(policy) ? null : ofPolicy(pod);
    const isOne = container !== null && !isReplacing(older) && container === ofOlder(pod);
    // With a sidecar of its own it has volumes of its own.
    const source = container === null || isOne ? both.find(isShownIn(pod)) : undefined;
    if (source !== undefined)
      return message(pod, `has ${source.kind} ${source.name} in a volume that belongs to the older policy ${metadata.name}`);
    if (isOne) return message(pod, `has one sidecar, and it belongs to the older policy ${metadata.name}: recreate the pod`);
  }
  return null;
}

/** The pod reads the source, or has a sidecar that fills a volume with it. */
function isShownIn({ refersTo = [] }: Pod): (source: Source) => boolean {
  const { isLive, hasStable } = indexReferences(refersTo);
  return (source) => isLive(source) || hasStable(source);
}
