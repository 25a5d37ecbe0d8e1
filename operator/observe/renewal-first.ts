/** Builds the revision that rolls out next, if a machine renews a source. plan/choose-content.ts chooses it. */

import {
  findSource,
  type RevisionContent,
  revisionName,
  revisionOf,
  type SourceContent,
} from '../../lib/sources/content.ts';
import type { PresentSource, Progress, Situation } from '../../lib/model/situation.ts';
import type { Millis, Revision } from '../../lib/model/policy.ts';
import type { SourceRef } from '../../lib/sources/revisions.ts';
import { causeOf } from '../plan/causes.ts';
import { keyOfSource } from '../../lib/sources/source-cache.ts';
import { chooseContent, type ContentParts } from '../plan/choose-content.ts';

export type RenewalInput = Pick<Situation, 'progress' | 'workloads' | 'now'> & {
  readonly live: RevisionContent;
  /** The live sources that machines renew. */
  readonly renewed: readonly SourceContent[];
  readonly contents: readonly RevisionContent[];
  /** By `ConfigMap/web`: when the source was last edited. */
  readonly editedAt: ReadonlyMap<string, Millis>;
  /** The sources of a revision in quarantine, if they are known. */
  readonly sourcesOf: (revision: Revision) => readonly SourceRef[] | undefined;
};

export type RenewalTraits = Pick<
  PresentSource,
  'isRenewal' | 'includesRenewal' | 'hidesEdit' | 'isSpent'
>;

export function renewalFirst(
  input: RenewalInput,
): { readonly revision: RevisionContent } & RenewalTraits {
  const { live, renewed, contents, progress, sourcesOf, workloads, now } = input;
  const stable = contents.find(({ name }) => name === progress?.stable);
  if (progress === null || stable === undefined) return { revision: live };
  if (renewed.length === 0 || live.name === stable.name) return { revision: live };

  const isWrittenByPeople = (source: SourceRef) => findSource(renewed, source) === undefined;
  const split = (sources: readonly SourceRef[]): ContentParts => ({
    written: revisionName(sources.filter(isWrittenByPeople)),
    renewed: revisionName(sources.filter((source) => !isWrittenByPeople(source))),
  });
  const parts = {
    live: split(live.sources),
    stable: { ...split(stable.sources), specs: progress.stableSpecs ?? undefined },
  };
  // An undo must not be superseded by a part of what it undoes.
  if (progress.undone === live.name) return { revision: live };
  if (parts.live.written === parts.stable.written) return { revision: live, isRenewal: true };

  const failed = progress.quarantined.flatMap(({ revision, reason }) => {
    const sources = revision === live.name ? live.sources : sourcesOf(revision);
    return sources === undefined ? [] : { revision, reason, ...split(sources) };
  });
  const lastTry = failed.findLast(({ written }) => written === parts.live.written);
  const ofRollout = describeRollout(input, progress, live.sources.filter(isWrittenByPeople));

  switch (chooseContent({ ...parts, failed, ...ofRollout, workloads, now })) {
    case 'live':
      return { revision: live, includesRenewal: parts.live.renewed !== parts.stable.renewed };
    case 'spent':
      // The edit takes the name of its last failed revision, so that it stays in quarantine.
      return { revision: { ...live, name: lastTry?.revision ?? live.name }, isSpent: true };
    case 'renewal': {
      const revision = revisionOf([...stable.sources.filter(isWrittenByPeople), ...renewed]);
      return { revision, isRenewal: true, hidesEdit: lastTry ? 'failed' : 'untried' };
    }
  }
}

/** `written` has the live sources that people write. */
function describeRollout(
  { live, editedAt, workloads }: RenewalInput,
  progress: Progress,
  written: readonly SourceRef[],
) {
  const { candidate, pace, startedAt, startedBy, unhealthy, uncured } = progress;
  const replicas = workloads.reduce((sum, { wanted }) => sum + wanted, 0);
  const areMost = (pods: readonly string[]) => pods.length > replicas / 2;

  const isStuck = pace !== 'Moving' && causeOf(progress).renews;
  const wasEditedSince = written.some(
    (it) => (editedAt.get(keyOfSource(it)) ?? 0) > (startedAt ?? 0),
  );
  // An edit has the new Secret only if the renewal alone got nowhere. If that renewal came back
  // during the outage, the two would supersede each other for ever.
  const mayEndOutage = startedBy?.kind === 'Edit' && areMost(unhealthy);
  return {
    isLiveRollingOut: candidate === live.name && (pace === 'Moving' || mayEndOutage),
    mayEditUnblock: isStuck && (wasEditedSince || areMost(uncured)),
  };
}
