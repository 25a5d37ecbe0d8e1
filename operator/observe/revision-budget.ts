import type { ReloadPolicy } from '../../crds/reload-policy.ts';
import type { Context } from '../runtime/context.ts';
import type { RevisionContent } from '../../lib/sources/content.ts';
import { KEY_BYTES, MAX_NAMESPACE_BYTES } from '../../lib/sources/source-cache.ts';

/**
 * The memory limits for all revisions of a namespace. A policy usually has up to three revisions: stable, the candidate, and the newest edit.
 * An earlier revision has a reserve, so that people can still go back when edits wait.
 */
const MAX_BYTES = { edit: 3 * MAX_NAMESPACE_BYTES, earlier: 4 * MAX_NAMESPACE_BYTES };

export const OVER_BUDGET = `the revisions of this namespace need more than ${MAX_BYTES.edit >> 20} MiB of memory: make sources smaller, or remove policies`;

/** `beside`: the other revisions that the policy keeps. Stable and the candidate are never asked about, so that pods can always go back. */
type ReloadRequest = {
  readonly kind: keyof typeof MAX_BYTES;
  readonly revision: RevisionContent;
  readonly beside: readonly RevisionContent[];
};

/** Whether the policy may keep the revision in memory. A revision that it has already takes no room. Bytes that several revisions share count once. */
export function fitsBudget(
  { metadata }: ReloadPolicy,
  { kind, revision, beside }: ReloadRequest,
  { policies, cache }: Pick<Context, 'policies' | 'cache'>,
): boolean {
  if ([...beside, ...cache.contentsOf(metadata.uid)].some(({ content }) => content === revision.content)) return true;
  const ofOthers = policies
    .list(metadata.namespace)
    .flatMap((entry) =>
      entry.kind === 'policy' && entry.policy.metadata.uid !== metadata.uid ? cache.contentsOf(entry.policy.metadata.uid) : [],
    );
  const counted = new Set<Buffer>();
  let total = 0;
  for (const sources of new Set([revision, ...beside, ...ofOthers].map((it) => it.sources))) {
    for (const { bytes } of sources.flatMap(({ files }) => files)) {
      total += KEY_BYTES + (counted.has(bytes) ? 0 : bytes.length);
      counted.add(bytes);
    }
    if (total > MAX_BYTES[kind]) return false;
  }
  return true;
}
