/** Adds the changes that have just arrived in a policy's sources to its fleet record. */

import {
  type FleetRecord,
  type FleetSituation,
  listedAs,
  matchesListed,
} from '../../../lib/model/fleet.ts';
import type { Millis, Progress } from '../../../lib/model/situation.ts';
import type { Membership } from '../../../lib/policy/fleet-membership.ts';
import type { RevisionContent, SourceContent } from '../../../lib/sources/content.ts';
import type { SourceRef } from '../../../lib/sources/revisions.ts';
import { keyOfSource } from '../../../lib/sources/source-cache.ts';
import { recordArrivals } from '../../plan/steps/index.ts';

type Arrivals = {
  readonly membership: Membership;
  readonly stored: FleetRecord | undefined;
  readonly progress: Progress | null;
  /** Null if the sources could not be read. */
  readonly live: RevisionContent | null;
  /** By source: its annotation `fleetreload.dev/change`. */
  readonly annotations: ReadonlyMap<string, string> | undefined;
  /** Stable, the candidate, and any others. */
  readonly revisions: readonly { readonly name: string; readonly sources: readonly SourceRef[] }[];
  readonly digestInFleet: (fleet: string, listed: string, source: SourceContent) => string;
  readonly now: Millis;
};

const EMPTY_RECORD = {
  changes: [],
  sources: {},
  replacesSince: null,
  waits: null,
  isHeld: false,
  canProve: false,
  skippedStage: null,
};

/**
 * The policy's own part of the planner's input. fleets.ts adds the answers of the other policies.
 */
export function observeSharedChanges(arrivals: Arrivals): FleetSituation {
  const { membership, stored, live, revisions, progress } = arrivals;
  const { name, stage, rules, fault } = membership;
  const before = { ...(stored?.name === name ? stored : EMPTY_RECORD), name, stage };
  const digests = new Map(
    [...revisions, ...(live ? [live] : [])].map(({ name: revision, sources }) => [
      revision,
      new Map(sources.map((it) => [keyOfSource(it), it.digest ?? null])),
    ]),
  );
  const stable = digests.get(progress?.stable ?? '');
  return {
    record: rules === null ? before : addChanges(before, rules.sources, stable, arrivals),
    fault,
    live: live?.name ?? null,
    digests,
    answers: [],
    hasRoom: false,
  };
}

function addChanges(
  record: FleetRecord,
  listed: readonly string[],
  stable: ReadonlyMap<string, string | null> | undefined,
  { live, annotations, digestInFleet, now }: Arrivals,
): FleetRecord {
  if (live === null) return record;
  const findListed = (source: string) => listed.find((it) => matchesListed(it, source));
  const changes = record.changes.filter((it) => findListed(it.source) === listedAs(it));
  const sources = live.sources.flatMap((content) => {
    const source = keyOfSource(content);
    const entry = findListed(source);
    if (entry === undefined) return [];
    return {
      source,
      listed: entry,
      digest: content.digest,
      annotation: annotations?.get(source),
      computeId: () => digestInFleet(record.name, entry, content),
    };
  });
  return recordArrivals({ ...record, changes }, { revision: live.name, sources }, stable, now);
}
