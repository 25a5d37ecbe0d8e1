/**
 * Secrets only move forward. A Secret's old value is usually the way back until its new value is
 * stable. In three cases it is "revoked" sooner, and no further pod gets it:
 * - The Secret was deleted, and the newest pod template names it.
 * - The Secret has an urgent edit.
 * - The policy has lost its status, and no record says that the new value was being held back.
 *
 * See docs/design/decisions/0103-secrets-only-move-forward.md.
 */

import type { RevokedSecret } from '../../../crds/memory.ts';
import type { ReloadPolicy } from '../../../crds/reload-policy.ts';
import { stableIn } from '../../../crds/reload-policy-status.ts';
import type { Progress, Revision, Situation } from '../../../lib/model/situation.ts';
import { rememberedIn } from '../../../lib/policy/policy-status.ts';
import {
  findSource,
  type RevisionContent,
  revisionName,
  revisionOf,
} from '../../../lib/sources/content.ts';
import type { Reading } from '../../../lib/sources/read.ts';
import { isRevoked, type SourceRef } from '../../../lib/sources/revisions.ts';
import { keyOfSource } from '../../../lib/sources/source-cache.ts';
import { findUrgentMarks } from '../sources/edits.ts';

type NamedSources = { readonly name: Revision; readonly sources: readonly SourceRef[] };

export type RevocationInput = {
  readonly policy: ReloadPolicy;
  readonly read: Reading;
  /** A binding class does not allow urgent edits. */
  readonly isUrgencyBanned?: boolean;
  /** The sources that the newest pod templates name, each with the name of its object. */
  readonly named: readonly (SourceRef & { readonly object: string })[];
  /** Stable content that an earlier policy left, unless that policy still used it beside the live content. */
  readonly restored: readonly SourceRef[];
};

/** The revoked values that stable or the candidate still has. */
export function findRevoked(input: RevocationInput): readonly RevokedSecret[] {
  const { policy, read, restored } = input;
  const inUse = (policy.status?.revisions ?? []).flatMap(({ sources }) => sources);
  const live = read.kind === 'present' ? read.revision.sources : [];
  const revoked: RevokedSecret[] = [];
  for (const source of [...restored, ...inUse]) {
    const { kind, name, digest } = source;
    if (kind !== 'Secret' || digest == null || isRevoked(revoked, source)) continue;
    // Only the user brings a value back, by writing it into the Secret.
    if (findSource(live, source)?.digest === digest) continue;
    const revocation = findRevocation(source, input);
    if (revocation !== null) revoked.push({ name, digest, ...revocation });
  }
  return revoked;
}

function findRevocation(
  source: SourceRef,
  { policy, read, named, restored, isUrgencyBanned }: RevocationInput,
): Pick<RevokedSecret, 'deleted'> | null {
  const { memory, observedSources = [] } = policy.status ?? {};
  const recorded = memory?.revoked?.find((it) => isRevoked([it], source));
  if (recorded !== undefined && recorded.deleted === undefined) return {};
  const isRestored = read.kind === 'present' && restored.includes(source);
  const isUrgent = !isUrgencyBanned && hasUrgentEdit(source, policy, read);
  if (isRestored || isUrgent) return {};

  // We may see a prune before the template that goes with it. So a deletion counts only for as long
  // as the newest template names the deleted object.
  const name = findSource(named, source)?.object;
  if (name === undefined) return null;
  const isAmong = (objects: readonly SourceRef[]) =>
    findSource(objects, { kind: 'Secret', name }) !== undefined;
  const isDeleted = read.kind !== 'unknown' && isAmong(observedSources) && !isAmong(read.observed);
  return isDeleted || recorded?.deleted === name ? { deleted: name } : null;
}

function hasUrgentEdit(source: SourceRef, policy: ReloadPolicy, read: Reading): boolean {
  const mark = read.kind === 'present' ? read.urgentMarks?.get(keyOfSource(source)) : undefined;
  if (mark === undefined || rememberedIn(policy.status).usedMarks.includes(mark)) return false;
  return mayRevokeByMark(policy) && findUrgentMarks(policy, read).includes(mark);
}

/** A revocation gives new pods the edit at once. The editor's own mark must not replace an approval. */
function mayRevokeByMark({ spec }: ReloadPolicy): boolean {
  return (
    spec.urgentEdits === 'Allow' || spec.waves.every(({ approval }) => approval !== 'Required')
  );
}

/** Converts the revoked values for the planner. */
export function describeRevoked(
  revoked: readonly RevokedSecret[],
  revisions: readonly NamedSources[],
): Pick<Situation, 'revoked'> {
  if (revoked.length === 0) return {};
  const namesIn = ({ sources }: NamedSources) =>
    sources.filter((it) => isRevoked(revoked, it)).map(({ name }) => name);
  return { revoked: new Map(revisions.map((it) => [it.name, namesIn(it)])) };
}

/** An earlier revision's ConfigMaps with the Secrets of stable. Its own Secrets are never read again. */
export function withStableSecrets(
  { status }: ReloadPolicy,
  earlier: readonly SourceRef[],
): NamedSources {
  const secrets = stableIn(status)?.sources.filter(({ kind }) => kind === 'Secret') ?? [];
  const sources = [...earlier.filter(({ kind }) => kind !== 'Secret'), ...secrets];
  return { name: revisionName(sources), sources };
}

/** The way back of a rollout that began at zero replicas. Undefined for any other rollout. */
export function findStableWithNewSecrets(
  progress: Progress | null,
  contents: readonly RevisionContent[],
): RevisionContent | undefined {
  if (!progress?.isAtZero) return undefined;
  const stable = contents.find(({ name }) => name === progress.stable);
  const candidate = contents.find(({ name }) => name === progress.candidate);
  if (stable === undefined || candidate === undefined) return undefined;
  const mixed = revisionOf([
    ...stable.sources.filter(({ kind }) => kind !== 'Secret'),
    ...candidate.sources.filter(({ kind }) => kind === 'Secret'),
  ]);
  return [stable, candidate, ...contents].find((it) => it.content === mixed.content) ?? mixed;
}
