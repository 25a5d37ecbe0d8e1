/**
 * A revision's name is a digest of all its sources. The name can therefore change without an edit:
 * when a source is added to the policy or removed, or when a restore brings another digest key.
 * This file translates old names into new ones, so that such a change replaces no pods.
 */

import type { ReloadPolicy } from '../../../crds/reload-policy.ts';
import { sourcesOf } from '../../../crds/source.ts';
import { sharedWithOlder } from '../../../lib/inject/claim.ts';
import { revisionInStatus } from '../../../lib/policy/policy-status.ts';
import { policiesIn } from '../../../lib/policy/read-policy.ts';
import {
  findSource,
  type RevisionContent,
  revisionName,
  revisionOf,
  type SourceContent,
} from '../../../lib/sources/content.ts';
import { type Names, objectFor, sourceFor } from '../../../lib/sources/names.ts';
import type { Reading } from '../../../lib/sources/read.ts';
import { isPin } from '../../../lib/sources/revisions.ts';
import { keyOfSource } from '../../../lib/sources/source-cache.ts';
import type { StableOwner } from '../../../lib/sources/stable.ts';
import type { Pod } from '../../../lib/workloads/pods.ts';
import type { ObserveContext } from '../observe-context.ts';

type RegroupOptions = {
  readonly earlier?: readonly SourceContent[] | undefined;
  /** The objects that stand for each current source. */
  readonly names?: Names;
  /** By source: the source that it has just split off from. */
  readonly origins?: ReadonlyMap<string, string>;
};

/**
 * Rebuilds stable and the candidate with the current list of sources, for a policy that replaces
 * pods. For example, if stable has only source A and the policy gains B, the new stable has A's
 * stable content plus B. B has its `earlier` content if that is known, or that of its origin. Or
 * else it has its live content, which pods have been reading so far. Returns null if the list is
 * unchanged.
 */
export function regroup(
  policy: ReloadPolicy,
  reading: Reading,
  contents: readonly RevisionContent[],
  { earlier = [], names = {}, origins }: RegroupOptions = {},
) {
  const { status, spec } = policy;
  const active = contents.filter(
    ({ name }) => name === status?.stableRevision || name === status?.candidateRevision,
  );
  const stable = active.find(({ name }) => name === status?.stableRevision);
  if (spec.handle.restart === undefined || reading.kind !== 'present' || stable === undefined)
    return null;
  const { sources } = reading.revision;
  const isKnown = (source: SourceContent) => findSource(stable.sources, source);
  if (sources.length === stable.sources.length && sources.every(isKnown)) return null;

  // An object may have been a source of its own. Its content then moves with it to the new name.
  const rebuild = (old: RevisionContent) =>
    revisionOf(
      sources.map((source) => {
        const known = findSource(
          [...old.sources, ...earlier],
          withNameIn(old, source, policy, names),
        );
        const origin = old.sources.find(
          (it) => keyOfSource(it) === origins?.get(keyOfSource(source)),
        );
        return { ...(known ?? origin ?? source), name: source.name };
      }),
    );
  const byOldName = new Map(active.map((old) => [old.name, rebuild(old)]));
  // Revisions that now have equal content become one.
  const byContent = new Map([...byOldName.values()].map((it) => [it.content, it]));
  const merged = (revision: RevisionContent) => byContent.get(revision.content) ?? revision;
  const liveRevision = merged(reading.revision);

  // The sources' revision is renamed too, because it may be rolling out or in quarantine.
  const underOldNames = sources.map((source) => withNameIn(stable, source, policy, names));
  const oldLiveName = revisionName(withKnownContent(stable.sources, underOldNames));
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

/** Returns the source under the name that it had in `old`: that of its object, or else its own. */
function withNameIn(
  old: RevisionContent,
  source: SourceContent,
  { spec }: ReloadPolicy,
  names: Names,
): SourceContent {
  const { kind, name } = source;
  // The spec's object is another workload's, if this source's own workload is scaled to zero.
  const inSpec = sourcesOf(spec.sources)
    .flatMap((it) => (it.kind === kind ? (it.object ?? []) : []))
    .filter((object) => sourceFor(names, `${kind}/${object}`) === `${kind}/${name}`);
  const renamed = [...inSpec, objectFor(names, source)].map((it) => ({ ...source, name: it }));
  return renamed.find((it) => findSource(old.sources, it)) ?? source;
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

/**
 * Rewrites the pods' references to copies, in memory only, with our own digests. A digest depends
 * on a secret key of the namespace, so pods that were restored from elsewhere use
 * other names for the same content. They would otherwise look outdated, and be replaced.
 */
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
