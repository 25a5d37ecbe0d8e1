/**
 * Reads the Reloads of a policy. A Reload is the operator's record of a rollout, named
 * `<policy>-<n>`.
 */

import { Reload, type ReloadStatus } from '../../crds/reload.ts';
import type { ReloadPolicy } from '../../crds/reload-policy.ts';
import { sourcesOfPolicy } from '../../crds/source.ts';
import type { Revision } from '../model/situation.ts';
import { revisionName } from '../sources/content.ts';
import type { SourceRef } from '../sources/revisions.ts';
import { keyOfSource } from '../sources/source-cache.ts';
import { pickFields } from '../text/json.ts';
import { compareNaturally } from '../text/natural-order.ts';
import { CACHED_METADATA } from './read-policy.ts';

/**
 * New rollouts are numbered after the highest existing Reload. One that is further ahead of its
 * policy than this is ignored as forged, because a huge number could exhaust the range.
 */
const MAX_AHEAD = 1_000;
/**
 * A policy that was created again has no rollout number, while its old Reloads may have high ones.
 */
const MAX_AHEAD_OF_NEW_POLICY = 1_000_000;

/**
 * Returns the highest n of the Reloads named `<policy>-<n>`, or 0. `rollout` is the policy's own
 * last rollout.
 */
export function lastReloadOf(
  policy: ReloadPolicy,
  reloads: readonly Reload[],
  rollout: number | null,
): number {
  const highest = rollout ? rollout + MAX_AHEAD : MAX_AHEAD_OF_NEW_POLICY;
  const { namespace, name } = policy.metadata;
  const numbers = reloads.flatMap(({ metadata }) =>
    metadata.namespace === namespace ? (numberIn(metadata.name, name) ?? []) : [],
  );
  // Math.max(...numbers) would fail with more than about 100,000 arguments.
  return numbers.reduce((last, number) => (number > last && number <= highest ? number : last), 0);
}

/** A reconcile reads at most this many Reloads of a policy. */
export const MAX_RELOADS = 500;

/** Returns the policy's Reloads. Above MAX_RELOADS, it returns the newest ones. */
export function reloadsOf(
  { metadata, status }: ReloadPolicy,
  reloads: readonly Reload[],
): readonly Reload[] {
  const own = reloads.filter(
    (reload) =>
      reload.metadata.namespace === metadata.namespace && reload.spec.policy === metadata.name,
  );
  if (own.length <= MAX_RELOADS) return own;
  const last = status?.rollout ?? Number.POSITIVE_INFINITY;
  return own
    .filter(({ spec }) => spec.rollout <= last)
    .toSorted((a, b) => b.spec.rollout - a.spec.rollout)
    .slice(0, MAX_RELOADS);
}

/**
 * Sorts the oldest Reload first. Reloads of the same second are sorted by the numbers in their
 * names.
 */
export function byAge({ metadata: a }: Reload, { metadata: b }: Reload): number {
  const [createdA, createdB] = [a.creationTimestamp ?? '', b.creationTimestamp ?? ''];
  if (createdA !== createdB) return createdA < createdB ? -1 : 1;
  return compareNaturally(a.name, b.name);
}

function numberIn(name: string, policy: string): number | null {
  const rest = name.slice(policy.length);
  return name.startsWith(policy) && /^-[1-9][0-9]{0,8}$/.test(rest) ? Number(rest.slice(1)) : null;
}

type Sources = readonly SourceRef[];

/**
 * Returns the revisions that the policy can go to, with their sources: stable, the candidate, and
 * those in the history. Without the admission policy, a user could forge a history. So a recorded
 * revision counts only under two conditions:
 * - It consists of the policy's own sources. Otherwise it could expose another Secret.
 * - Its name matches its digests. Otherwise quarantined content could return under a new name.
 */
export function keptRevisions(
  policy: ReloadPolicy,
  reloads: readonly Reload[],
): ReadonlyMap<Revision, Sources> {
  const own = new Set(sourcesOfPolicy(policy).map(keyOfSource));
  const isOwn = (source: SourceRef) => own.has(keyOfSource(source));
  const isGenuine = (name: Revision, sources: Sources) =>
    sources.length > 0 && sources.every(isOwn) && revisionName(sources) === name;

  const kept = new Map<Revision, Sources>();
  for (const { name, sources } of policy.status?.revisions ?? []) kept.set(name, sources);
  const newestFirst = reloadsOf(policy, reloads).toSorted(
    (a, b) => b.spec.rollout - a.spec.rollout,
  );
  for (const { revision, sources, from, fromSources } of newestFirst.map(({ spec }) => spec)) {
    if (sources && isGenuine(revision, sources)) kept.set(revision, sources);
    if (from && fromSources && isGenuine(from, fromSources)) kept.set(from, fromSources);
  }
  return kept;
}

const CACHED_STATUS = [
  'outcome',
  'actions',
  'templates',
  'change',
  'awaitsApproval',
  'undoneIn',
  'messages',
] as const;

/**
 * Parses a Reload, and keeps only the fields that the operator reads. Throws if the object does not
 * match the schema.
 */
export function stripReload(raw: unknown): Reload {
  const { apiVersion, kind, metadata, spec, status } = Reload.parse(raw);
  return {
    apiVersion,
    kind,
    metadata: pickFields(metadata, CACHED_METADATA),
    spec,
    ...(status !== undefined && { status: pickFields(status, CACHED_STATUS) }),
  };
}

/**
 * The status of a Reload as the watch reports it, and what the leader has written since. `written`
 * is keyed by the Reload's uid.
 */
export function knownStatus(
  { metadata, status }: Reload,
  { written }: { readonly written: ReadonlyMap<string, ReloadStatus> },
): ReloadStatus {
  return { ...status, ...written.get(metadata.uid) };
}
