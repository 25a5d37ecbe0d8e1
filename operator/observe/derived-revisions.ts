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
  if (areSameSources(sources, stable.sources)) return null;

  const rebuild = (old: RevisionContent) =>
    revisionOf(withKnownContent(sources, [...old.sources, ...earlier]));
  const byOldName = new Map(active.map((old) => [old.name, rebuild(old)]));
  // Revisions that now have equal content become one.
  const byContent = new Map([...byOldName.values()].map((it) => [it.content, it]));
  const merged = (revision: RevisionContent) => byContent.get(revision.content) ?? revision;
  const liveRevision = merged(reading.revision);

  // The sources' revision is renamed too, because it may be rolling out or in quarantine.
  const oldLiveName = revisionName(withKnownContent(stable.sources, sources));
  const newNames = new Map([[oldLiveName, liveRevision.name]]);
  for (const [oldName, revision] of byOldName) newNames.set(oldName, merged(revision).name);

  const rebuilt = [...byContent.values()];
  const others = contents.filter((it) => !active.includes(it) && !byContent.has(it.content));
  const renamed = renameRevisions(status, newNames);
  return {
    /** The policy, with the new revision names in its status. */
    policy: { ...policy, status: { ...renamed, revisions: rebuilt.map(revisionInStatus) } },
    reading: { ...reading, revision: liveRevision },
    contents: [...rebuilt, ...others],
  };
}

function areSameSources(a: readonly SourceContent[], b: readonly SourceContent[]): boolean {
  return a.length === b.length && a.every((source) => findSource(b, source));
}

/** Replaces the old revision names wherever they occur in the status. */
function renameRevisions(
  status: ReloadPolicy['status'],
  newNames: ReadonlyMap<unknown, string>,
): ReloadPolicy['status'] {
  return JSON.parse(JSON.stringify(status), (_, value: unknown) => newNames.get(value) ?? value);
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
  // Pods of one workload share one list.
  const lists = new Set(pods.map(({ refersTo }) => refersTo));
  const pins = new Set([...lists].flatMap((refs = []) => refs.filter(isPin)));
  const renamed = new Map<string, string>();
  for (const ref of pins) {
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
