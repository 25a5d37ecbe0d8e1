import type { ReloadPolicy } from '../../crds/reload-policy.ts';
import type { Reload } from '../../crds/reload.ts';
import { type Content, nextContent } from '../plan/next-content.ts';
import { isByPerson } from '../plan/reasons.ts';
import { keptRevisions } from '../../lib/policy/policy-reloads.ts';
import { type RevisionContent, revisionName, revisionOf } from '../../lib/sources/content.ts';
import type { Reading } from '../../lib/sources/read.ts';
import type { SourceRef } from '../../lib/sources/revisions.ts';

type Next = {
  readonly reading: Reading;
  readonly contents: readonly RevisionContent[];
  /** The reading has what a machine renewed, beside what people wrote last that was good. */
  readonly isRenewal: boolean;
};

/** Where sidecars bring the files, a revision has what people write and what machines renew. A renewal is a rollout of its own, which no edit holds back. */
export function renewalFirst(
  policy: ReloadPolicy,
  reloads: readonly Reload[],
  read: Reading,
  { reading, contents }: Pick<Next, 'reading' | 'contents'>,
): Next {
  const { stableRevision, quarantined = [] } = policy.status ?? {};
  const as = (revision: Reading, more: readonly RevisionContent[] = []): Next => ({
    reading: revision,
    contents: [...contents, ...more.filter(({ name }) => !contents.some((it) => it.name === name))],
    isRenewal: more.length > 0,
  });
  const stable = contents.find(({ name }) => name === stableRevision);
  if (reading.kind !== 'present' || read.kind !== 'present' || stable === undefined) return as(reading);
  const { revision } = reading;
  const machines = read.revision.sources.filter(({ isRenewed }) => isRenewed);
  if (machines.length === 0 || revision.name === stable.name) return as(reading);

  const isWritten = (source: SourceRef) => !machines.some((it) => isSame(it, source));
  const contentOf = (sources: readonly SourceRef[]): Content => ({
    written: revisionName(sources.filter(isWritten)),
    renewed: revisionName(sources.filter((source) => !isWritten(source))),
  });
  const kept = quarantined.length === 0 ? new Map<string, readonly SourceRef[]>() : keptRevisions(policy, reloads);
  const failed = quarantined.flatMap(({ revision: name, reason }) => {
    const sources = kept.get(name);
    return sources === undefined ? [] : [{ name, isFinal: isByPerson(reason), ...contentOf(sources) }];
  });
  const live = contentOf(revision.sources);
  const next = nextContent(live, contentOf(stable.sources), failed);
  if (next === live) return as(reading);
  if (next === null) {
    // The edit had its second try. It stands as the revision that failed last.
    const last = failed.findLast(({ written }) => written === live.written);
    return as(last === undefined ? reading : { ...reading, revision: { ...revision, name: last.name } });
  }
  const renewal = revisionOf([...stable.sources.filter(isWritten), ...machines]);
  return as({ ...reading, revision: renewal }, [renewal]);
}

function isSame(a: SourceRef, b: SourceRef): boolean {
  return a.kind === b.kind && a.name === b.name;
}
