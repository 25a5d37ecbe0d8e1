/**
 * Builds revisions that combine stored content with live content. That is needed after the policy's list of sources changed, and for a renewal: a
 * machine rewrote a source, such as a certificate.
 */

import type { ReloadPolicy } from '../../crds/reload-policy.ts';
import type { Reload } from '../../crds/reload.ts';
import { keptRevisions } from '../../lib/policy/policy-reloads.ts';
import { type RevisionContent, revisionName, revisionOf, type SourceContent, findSource } from '../../lib/sources/content.ts';
import type { Reading } from '../../lib/sources/read.ts';
import type { SourceRef } from '../../lib/sources/revisions.ts';
import { type ContentParts, nextContent } from '../plan/pods/renewed.ts';
import { isByPerson } from '../plan/reasons.ts';
import { revisionInStatus } from '../../lib/policy/policy-status.ts';

type Regrouped = {
  /** The policy, with the new revision names in its status. */
  readonly policy: ReloadPolicy;
  readonly reading: Reading;
  readonly contents: readonly RevisionContent[];
};

/**
 * Rebuilds stable and the candidate after the list of sources changed, for a policy that replaces pods. Such a change is no edit and replaces no pod, but the
 * revisions get new names. An added source is taken with its `earlier` content, or else with its live content, because pods read it live. Null if the list is unchanged.
 */
export function regroup(
  policy: ReloadPolicy,
  reading: Reading,
  contents: readonly RevisionContent[],
  earlier: readonly SourceContent[] = [],
): Regrouped | null {
  const { status, spec } = policy;
  const active = contents.filter(({ name }) => name === status?.stableRevision || name === status?.candidateRevision);
  const stable = active.find(({ name }) => name === status?.stableRevision);
  if (spec.handle.restart === undefined || reading.kind !== 'present' || stable === undefined) return null;
  const { sources } = reading.revision;
  if (sources.length === stable.sources.length && sources.every((source) => findSource(stable.sources, source))) return null;

  const regrouped = new Map(active.map((it) => [it.name, revisionOf(withKnownContent(sources, [...it.sources, ...earlier]))]));
  const revisions = [...new Map([...regrouped.values()].map((it) => [it.content, it])).values()];
  const liveRevision = revisions.find(({ content }) => content === reading.revision.content) ?? reading.revision;
  const newNames = new Map<unknown, string>([
    // The sources' revision is renamed too, because it may be rolling out or in quarantine.
    [revisionName(withKnownContent(stable.sources, sources)), liveRevision.name],
    ...[...regrouped].map(
      ([name, rebuilt]) => [name, revisions.find(({ content }) => content === rebuilt.content)?.name ?? rebuilt.name] as const,
    ),
  ]);
  // Replaces the old revision names wherever they occur in the status.
  const renamed = JSON.parse(JSON.stringify(status), (_, value: unknown) => newNames.get(value) ?? value) as typeof status;
  return {
    policy: { ...policy, status: { ...renamed, revisions: revisions.map(revisionInStatus) } },
    reading: { ...reading, revision: liveRevision },
    contents: [...revisions, ...contents.filter((it) => !active.includes(it) && !revisions.some(({ content }) => content === it.content))],
  };
}

/** Returns `sources`, each with its content from `known` if `known` has it. */
export function withKnownContent(sources: readonly SourceContent[], known: readonly SourceContent[]): readonly SourceContent[] {
  return sources.map((source) => findSource(known, source) ?? source);
}

type Next = {
  readonly reading: Reading;
  readonly contents: readonly RevisionContent[];
  /** The reading combines renewed content with the last good edit. */
  readonly isRenewal: boolean;
  /** A newer edit waits for that renewal. */
  readonly hidesEdit?: boolean;
};

/** Picks the revision that rolls out next, if sidecars deliver both edited and renewed sources. A renewal gets its own rollout, so that no edit holds it back. */
export function renewalFirst(
  policy: ReloadPolicy,
  reloads: readonly Reload[],
  read: Reading,
  { reading, contents }: Pick<Next, 'reading' | 'contents'>,
): Next {
  const { stableRevision, quarantined = [] } = policy.status ?? {};
  const result = (revision: Reading, added: readonly RevisionContent[] = []): Next => ({
    reading: revision,
    contents: [...contents, ...added.filter(({ name }) => !contents.some((it) => it.name === name))],
    isRenewal: added.length > 0,
  });
  const stable = contents.find(({ name }) => name === stableRevision);
  if (reading.kind !== 'present' || read.kind !== 'present' || stable === undefined) return result(reading);
  const { revision } = reading;
  const renewedSources = read.revision.sources.filter(({ isRenewed }) => isRenewed);
  if (renewedSources.length === 0 || revision.name === stable.name) return result(reading);

  const isWrittenByPeople = (source: SourceRef) => findSource(renewedSources, source) === undefined;
  const splitContent = (sources: readonly SourceRef[]): ContentParts => ({
    written: revisionName(sources.filter(isWrittenByPeople)),
    renewed: revisionName(sources.filter((source) => !isWrittenByPeople(source))),
  });
  const kept = quarantined.length === 0 ? new Map<string, readonly SourceRef[]>() : keptRevisions(policy, reloads);
  const failed = quarantined.flatMap(({ revision: name, reason }) => {
    const sources = kept.get(name);
    return sources === undefined ? [] : [{ name, isFinal: isByPerson(reason), ...splitContent(sources) }];
  });
  const live = splitContent(revision.sources);
  const next = nextContent(live, splitContent(stable.sources), failed);
  if (next === live) return result(reading);
  if (next === null) {
    // The edit has no try left. It takes the name of its last failed revision, so that it stays in quarantine.
    const last = failed.findLast(({ written }) => written === live.written);
    return result(last === undefined ? reading : { ...reading, revision: { ...revision, name: last.name } });
  }
  const renewal = revisionOf([...stable.sources.filter(isWrittenByPeople), ...renewedSources]);
  return { ...result({ ...reading, revision: renewal }, [renewal]), hidesEdit: live.written !== next.written };
}
