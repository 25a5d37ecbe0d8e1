/**
 * Builds the revision that rolls out next if the sources contain a "renewal": a change that a
 * machine wrote, such as a new certificate. If a person has edited a source too, the renewal
 * usually rolls out first, on top of stable. plan/choose-content.ts makes that choice.
 */

import type { Millis, Revision } from '../../../lib/model/policy.ts';
import type { PresentSource, Progress, Situation } from '../../../lib/model/situation.ts';
import {
  findSource,
  type RevisionContent,
  revisionName,
  revisionOf,
  type SourceContent,
} from '../../../lib/sources/content.ts';
import type { SourceRef } from '../../../lib/sources/revisions.ts';
import { keyOfSource } from '../../../lib/sources/source-cache.ts';
import { type ContentParts, chooseContent, keepsItsTurn } from '../../plan/releases/index.ts';
import { causeOf } from '../../plan/state/index.ts';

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
  'isRenewal' | 'includesRenewal' | 'hidesEdit' | 'isSpent' | 'renewsCandidate'
>;

export function renewalFirst(
  input: RenewalInput,
): { readonly revision: RevisionContent } & RenewalTraits {
  const { live, renewed, contents, progress, sourcesOf, workloads, now } = input;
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
  const parts = {
    live: split(live.sources),
    stable: { ...split(stable.sources), specs: progress.stableSpecs ?? undefined },
  };
  // A person has undone the live content. Rolling out its renewal would supersede that undo.
  if (progress.undone === live.name) return { revision: live };
  if (parts.live.written === parts.stable.written) return { revision: live, isRenewal: true };

  // The next pods are to start on the edit that is waiting for them, so the renewal joins it.
  const waiting = findEditAtZero(input, progress);
  if (
    waiting &&
    waiting.name !== live.name &&
    split(waiting.sources).written === parts.live.written
  )
    return { revision: live, includesRenewal: true, renewsCandidate: true };

  const failed = progress.quarantined.flatMap(({ revision, reason }) => {
    const sources = revision === live.name ? live.sources : sourcesOf(revision);
    return sources === undefined ? [] : { revision, reason, ...split(sources) };
  });
  const lastTry = failed.findLast(({ written }) => written === parts.live.written);
  const isLiveRollingOut = progress.candidate === live.name && keepsItsTurn(progress);
  const isRenewalStuck = progress.pace !== 'Moving' && causeOf(progress).renews;
  const isNewEdit = (source: SourceRef) =>
    (input.editedAt.get(keyOfSource(source)) ?? 0) > (progress.startedAt ?? 0);
  const isEditedWhileStuck =
    isRenewalStuck && live.sources.filter(isWrittenByPeople).some(isNewEdit);

  const choice = { ...parts, failed, isLiveRollingOut, isEditedWhileStuck, workloads, now };
  switch (chooseContent(choice)) {
    case 'live':
      return { revision: live, includesRenewal: parts.live.renewed !== parts.stable.renewed };
    case 'spent':
      // The edit has no try left. It takes the name of its last failed revision, so that it stays
      // in quarantine.
      return { revision: { ...live, name: lastTry?.revision ?? live.name }, isSpent: true };
    case 'renewal': {
      const revision = revisionOf([...stable.sources.filter(isWrittenByPeople), ...renewed]);
      return { revision, isRenewal: true, hidesEdit: lastTry ? 'failed' : 'untried' };
    }
  }
}

/** The candidate, if it came at zero replicas, has not failed, and no pod is wanted now. */
function findEditAtZero({ contents, workloads }: RenewalInput, progress: Progress) {
  const { isAtZero, failed, candidate } = progress;
  if (!isAtZero || failed !== null || workloads.some(({ wanted }) => wanted > 0)) return undefined;
  return contents.find(({ name }) => name === candidate);
}
