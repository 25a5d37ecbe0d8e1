/** Adds the changes that have just arrived in a policy's sources to its fleet record. */

import {
  type FleetRecord,
  type FleetSituation,
  hasFailed,
  isUnderWay,
  type SharedChange,
} from '../../../lib/model/fleet.ts';
import type { Millis, Progress } from '../../../lib/model/situation.ts';
import type { Membership } from '../../../lib/policy/fleet-membership.ts';
import type { RevisionContent, SourceContent } from '../../../lib/sources/content.ts';
import type { SourceRef } from '../../../lib/sources/revisions.ts';
import { keyOfSource } from '../../../lib/sources/source-cache.ts';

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
  readonly digestInFleet: (fleet: string, source: SourceContent) => string;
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
    hasRoom: true,
    pods: 0,
  };
}

function addChanges(
  record: FleetRecord,
  listed: readonly string[],
  stable: ReadonlyMap<string, string | null> | undefined,
  { live, annotations, digestInFleet, now }: Arrivals,
): FleetRecord {
  if (live === null) return record;
  let changes = record.changes.filter(({ source }) => listed.includes(source));
  const sources: Record<string, string> = {};
  for (const content of live.sources) {
    const source = keyOfSource(content);
    if (!listed.includes(source)) continue;
    const { digest } = content;
    const annotation = annotations?.get(source) ?? record.sources[source] ?? '';
    sources[source] = annotation;
    if (digest === null || stable === undefined || stable.get(source) === digest) continue;

    // An annotation that has stayed belongs to an earlier change.
    const isNamed = annotation !== '' && annotation !== (record.sources[source] ?? annotation);
    const known = changes.find((it) => it.source === source && it.digest === digest);
    const name = isNamed ? annotation : (known?.name ?? null);
    if (known !== undefined && (isUnderWay(known) || hasFailed(known))) {
      // The first name stays. A later commit reaches the namespaces at different times.
      changes = changes.with(changes.indexOf(known), { ...known, name: known.name ?? name });
      continue;
    }
    const id = digestInFleet(record.name, content);
    const arrival = { revision: live.name, state: 'Waiting', arrivedAt: now, since: now } as const;
    const arrived: SharedChange = { source, digest, id, name, ...arrival };
    changes = [...changes.filter((it) => it !== known), arrived];
  }
  return { ...record, changes, sources };
}
