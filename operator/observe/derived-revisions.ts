/** Rebuilds revisions after the policy's list of sources has changed, or after a restore. */

import type { ReloadPolicy } from '../../crds/reload-policy.ts';
import {
  type RevisionContent,
  revisionName,
  revisionOf,
  type SourceContent,
  findSource,
} from '../../lib/sources/content.ts';
import type { Reading } from '../../lib/sources/read.ts';
import { isPin } from '../../lib/sources/revisions.ts';
import { revisionInStatus } from '../../lib/policy/policy-status.ts';
import { sharedWithOlder } from '../../lib/inject/claim.ts';
import type { Pod } from '../../lib/kube/pods.ts';
import type { StableOwner } from '../../lib/sources/stable.ts';
import type { ObserveContext } from './observe-context.ts';
import { policiesIn } from '../../lib/policy/read-policy.ts';

/**
 * Rebuilds stable and the candidate after the list of sources changed, for a policy that replaces pods. Such a change is not an edit and replaces no pod, but the
 * revisions get new names. An added source is taken with its `earlier` content, or else with its live content, because pods read it live. Null if the list is unchanged.
 */
export function regroup(
  policy: ReloadPolicy,
  reading: Reading,
  contents: readonly RevisionContent[],
  earlier: readonly SourceContent[] = [],
) {
  const { status, spec } = policy;
  const active = contents.filter(
    ({ name }) => name === status?.stableRevision || name === status?.candidateRevision,
  );
  const stable = active.find(({ name }) => name === status?.stableRevision);
  if (spec.handle.restart === undefined || reading.kind !== 'present' || stable === undefined)
    return null;
  const { sources } = reading.revision;
  if (
    sources.length === stable.sources.length &&
    sources.every((source) => findSource(stable.sources, source))
  )
    return null;

  const regrouped = new Map(
    active.map((it) => [
      it.name,
      revisionOf(withKnownContent(sources, [...it.sources, ...earlier])),
    ]),
  );
  const revisions = [...new Map([...regrouped.values()].map((it) => [it.content, it])).values()];
  const liveRevision =
    revisions.find(({ content }) => content === reading.revision.content) ?? reading.revision;
  const newNames = new Map<unknown, string>([
    // The sources' revision is renamed too, because it may be rolling out or in quarantine.
    [revisionName(withKnownContent(stable.sources, sources)), liveRevision.name],
    ...[...regrouped].map(
      ([name, rebuilt]) =>
        [
          name,
          revisions.find(({ content }) => content === rebuilt.content)?.name ?? rebuilt.name,
        ] as const,
    ),
  ]);
  // Replaces the old revision names wherever they occur in the status.
  const renamed = JSON.parse(
    JSON.stringify(status),
    (_, value: unknown) => newNames.get(value) ?? value,
  ) as typeof status;
  return {
    /** The policy, with the new revision names in its status. */
    policy: { ...policy, status: { ...renamed, revisions: revisions.map(revisionInStatus) } },
    reading: { ...reading, revision: liveRevision },
    contents: [
      ...revisions,
      ...contents.filter(
        (it) => !active.includes(it) && !revisions.some(({ content }) => content === it.content),
      ),
    ],
  };
}

/** Returns `sources`, each with its content from `known` if `known` has it. */
export function withKnownContent(
  sources: readonly SourceContent[],
  known: readonly SourceContent[],
): readonly SourceContent[] {
  return sources.map((source) => findSource(known, source) ?? source);
}

/** Restored pods may be pinned to copies that another digest key named. With our names for the same content, they count as up to date and are not replaced. */
export async function withOwnDigests(
  namespace: string,
  pods: readonly Pod[],
  { revisions }: ObserveContext,
): Promise<readonly Pod[]> {
  const renamed = new Map<string, string>();
  for (const ref of new Set(
    [...new Set(pods.map(({ refersTo }) => refersTo))].flatMap((refs) => refs?.filter(isPin) ?? []),
  )) {
    const own = await revisions.withOwnDigest(namespace, ref);
    if (own !== ref) renamed.set(ref, own);
  }
  if (renamed.size === 0) return pods;
  return pods.map((pod) => ({
    ...pod,
    refersTo: (pod.refersTo ?? []).map((ref) => renamed.get(ref) ?? ref),
  }));
}

/** Describes the policy as the owner of its `<source>-stable` objects. */
export function ownerOf(
  policy: ReloadPolicy,
  { policies }: Pick<ObserveContext, 'policies'>,
): StableOwner {
  const { namespace, name } = policy.metadata;
  const others = policiesIn(policies.list(namespace));
  const isGone = (policyName: string) =>
    !others.some(({ metadata }) => metadata.name === policyName);
  return { namespace, policy: name, isSecondOn: sharedWithOlder(policy, others), isGone };
}
