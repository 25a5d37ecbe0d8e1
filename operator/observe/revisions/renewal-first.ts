/**
 * Builds the revision that rolls out next if the sources contain a "renewal": a change that a
 * machine wrote, such as a new certificate. If a person has edited a source too, the renewal
 * usually rolls out first, on top of stable. plan/releases/choose-content.ts makes that choice.
 */

import type { Millis, Revision } from '../../../lib/model/policy.ts';
import type { Situation } from '../../../lib/model/situation.ts';
import {
  findSource,
  type RevisionContent,
  revisionName,
  revisionOf,
  type SourceContent,
} from '../../../lib/sources/content.ts';
import type { SourceRef } from '../../../lib/sources/revisions.ts';
import { keyOfSource } from '../../../lib/sources/source-cache.ts';
import {
  type ContentParts,
  chooseNextContent,
  type RenewalTraits,
} from '../../plan/releases/index.ts';

type RenewalInput = Pick<Situation, 'progress' | 'workloads' | 'now'> & {
  readonly live: RevisionContent;
  /** The live sources that machines renew. */
  readonly renewed: readonly SourceContent[];
  readonly contents: readonly RevisionContent[];
  /** By `ConfigMap/web`: when the source was last edited. */
  readonly editedAt: ReadonlyMap<string, Millis>;
  /** The sources of a revision in quarantine, if they are known. */
  readonly sourcesOf: (revision: Revision) => readonly SourceRef[] | undefined;
};

export function renewalFirst(
  input: RenewalInput,
): { readonly revision: RevisionContent } & RenewalTraits {
  const { live, renewed, contents, progress, sourcesOf, editedAt, workloads, now } = input;
  const stable = contents.find(({ name }) => name === progress?.stable);
  if (progress === null || stable === undefined) return { revision: live };
  if (renewed.length === 0 || live.name === stable.name) return { revision: live };

  // Each revision is split into two digests: one of the sources that people write, and one of those
  // that machines renew. So a failed edit is still recognized after a renewal has changed the
  // revision's name.
  const isWrittenByPeople = (source: SourceRef) => findSource(renewed, source) === undefined;
  const split = (sources: readonly SourceRef[]): ContentParts => ({
    written: revisionName(sources.filter(isWrittenByPeople)),
    renewed: revisionName(sources.filter((source) => !isWrittenByPeople(source))),
  });
  const candidate = contents.find(({ name }) => name === progress.candidate);
  const next = chooseNextContent({
    progress,
    live: { ...split(live.sources), revision: live.name },
    stable: split(stable.sources),
    candidate: candidate && split(candidate.sources),
    partsOf: (revision) => {
      const sources = sourcesOf(revision);
      return sources && split(sources);
    },
    editTimes: live.sources
      .filter(isWrittenByPeople)
      .map((it) => editedAt.get(keyOfSource(it)) ?? 0),
    workloads,
    now,
  });
  switch (next.kind) {
    case 'live':
      return { revision: live, ...next.traits };
    case 'spent':
      return { revision: { ...live, name: next.name }, ...next.traits };
    case 'renewal': {
      const revision = revisionOf([...stable.sources.filter(isWrittenByPeople), ...renewed]);
      return { revision, ...next.traits };
    }
  }
}
