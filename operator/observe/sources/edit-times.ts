/**
 * Tracks when a policy's sources are edited.
 * - A "burst" is a series of edits that one rollout will cover.
 * - A source is "restless" if it changes too often to be config.
 */

import type { ReloadPolicy } from '../../../crds/reload-policy.ts';
import type { Millis, Progress, Situation } from '../../../lib/model/situation.ts';
import { listRecords } from '../../../lib/model/source-table.ts';
import type { SourceContent } from '../../../lib/sources/content.ts';
import type { Reading } from '../../../lib/sources/read.ts';
import { type Burst, burstOf } from '../../plan/holds/index.ts';

/**
 * Updates the policy's burst in `bursts` (keyed by policy uid), and returns the times of its first
 * and last edit. Null without a burst.
 */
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

/**
 * For each source, keyed like `ConfigMap web`: its digest, and the times of the changes that this
 * leader saw in the last hour.
 */
export type Changes = ReadonlyMap<
  string,
  { readonly digest: string | null; readonly times: readonly Millis[] }
>;

const HOUR_MS: Millis = 3_600_000;
const MAX_PER_HOUR = 20;

/**
 * Updates `changesByPolicy` (keyed by policy uid), and returns the sources that change too often to
 * be config. A new leader starts with the list in the status.
 */
export function restlessSources(
  changesByPolicy: Map<string, Changes>,
  { metadata: { uid }, status }: Pick<ReloadPolicy, 'metadata' | 'status'>,
  reading: Reading,
  now: Millis,
): readonly string[] {
  const overLimit = { digest: null, times: Array<Millis>(MAX_PER_HOUR + 1).fill(now) };
  const before: Changes =
    changesByPolicy.get(uid) ??
    new Map(
      listRecords(status)
        .filter((it) => it.isRestless)
        .map((it) => [it.source.replace('/', ' '), overLimit]),
    );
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
