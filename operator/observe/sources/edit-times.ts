/**
 * Tracks when a policy's sources are edited.
 * - A "burst" is a series of edits that one rollout will cover.
 * - A source is "restless" if it changes too often to be config.
 */

import type { ReloadPolicy } from '../../../crds/reload-policy.ts';
import type { Millis, Progress, Revision, Situation } from '../../../lib/model/situation.ts';
import type { SourceContent } from '../../../lib/sources/content.ts';
import type { Reading } from '../../../lib/sources/read.ts';

/** Edits that have not started a rollout yet, as this leader saw them. `revision`: the result of the last edit. */
export type Burst = NonNullable<Situation['edited']> & { readonly revision: Revision };

/** Updates the policy's burst in `bursts` (keyed by policy uid), and returns the times of its first and last edit. Null without a burst. */
export function editedSince(
  bursts: Map<string, Burst>,
  uid: string,
  reading: Reading,
  progress: Progress | null,
  now: Millis,
): Situation['edited'] {
  const before = bursts.get(uid) ?? null;
  // Unreadable or missing sources neither start nor end a burst.
  const burst =
    reading.kind === 'present' ? burstOf(before, reading.revision.name, progress, now) : before;
  if (burst === null) bursts.delete(uid);
  else bursts.set(uid, burst);
  return burst === null ? null : { first: burst.first, last: burst.last };
}

/** Returns the burst after the sources were read as `revision`. Usually null if that needs no new rollout. */
export function burstOf(
  before: Burst | null,
  revision: Revision,
  progress: Progress | null,
  now: Millis,
): Burst | null {
  if (needsNoRollout(revision, progress)) return returnToCandidate(before, revision, progress, now);
  if (before === null) return { revision, first: now, last: now };
  return before.revision === revision ? before : { ...before, revision, last: now };
}

/** If an edit is applied together with a pod template, the template arrives within this time. */
const TEMPLATE_LAG_MS: Millis = 5_000;

/**
 * Handles sources that were edited during a rollout, and then edited back to the candidate. That
 * needs no new rollout, but the time of the edit is kept briefly. If an old pod template returns at
 * about the same time, the planner can tell that the two were applied together, as one revert.
 */
function returnToCandidate(
  before: Burst | null,
  revision: Revision,
  progress: Progress | null,
  now: Millis,
): Burst | null {
  if (before === null || revision !== progress?.candidate) return null;
  if (before.revision !== revision) return { revision, first: now, last: now };
  const cameDuringRollout = before.last > (progress.startedAt ?? 0);
  return cameDuringRollout && now < before.last + TEMPLATE_LAG_MS ? before : null;
}

/** The revision is stable, rolling out, undone, or in quarantine. */
function needsNoRollout(revision: Revision, progress: Progress | null): boolean {
  if (progress === null) return false;
  const { stable, candidate, undone, quarantined, releases } = progress;
  // A pod template that has not passed gets another try with any different content.
  const retriesTemplate = releases.some((it) => !it.isPassed && it.revision !== revision);
  if (retriesTemplate && revision !== undone) return false;
  const isQuarantined = quarantined.some((it) => it.revision === revision);
  return isQuarantined || [stable, candidate, undone].includes(revision);
}

/** For each source, keyed like `ConfigMap web`: its digest, and the times of the changes that this leader saw in the last hour. */
export type Changes = ReadonlyMap<
  string,
  { readonly digest: string | null; readonly times: readonly Millis[] }
>;

const HOUR_MS: Millis = 3_600_000;
const MAX_PER_HOUR = 20;

/** Updates `changesByPolicy` (keyed by policy uid), and returns the sources that change too often to be config. A new leader starts with the list in the status. */
export function restlessSources(
  changesByPolicy: Map<string, Changes>,
  { metadata: { uid }, status }: Pick<ReloadPolicy, 'metadata' | 'status'>,
  reading: Reading,
  now: Millis,
): readonly string[] {
  const overLimit = { digest: null, times: Array<Millis>(MAX_PER_HOUR + 1).fill(now) };
  const before: Changes =
    changesByPolicy.get(uid) ??
    new Map((status?.memory?.restless ?? []).map((source) => [source, overLimit]));
  const changes =
    reading.kind === 'present' ? changesOf(before, reading.revision.sources, now) : before;
  changesByPolicy.set(uid, changes);
  return restlessIn(changes);
}

type SourceDigest = Pick<SourceContent, 'kind' | 'name' | 'digest'>;

export function changesOf(before: Changes, sources: readonly SourceDigest[], now: Millis): Changes {
  return new Map(
    sources.map(({ kind, name, digest }) => {
      const source = `${kind} ${name}`;
      const last = before.get(source);
      const recent = (last?.times ?? []).filter((time) => time > now - HOUR_MS);
      const hasChanged = last !== undefined && last.digest !== digest;
      const times = hasChanged ? [...recent, now].slice(-MAX_PER_HOUR - 1) : recent;
      return [source, { digest, times }];
    }),
  );
}

/** Sources with more than `MAX_PER_HOUR` changes. A program probably writes them. */
export function restlessIn(changes: Changes): readonly string[] {
  return [...changes].flatMap(([source, { times }]) =>
    times.length > MAX_PER_HOUR ? [source] : [],
  );
}
