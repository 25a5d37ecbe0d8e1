/** Collects the facts about old values of Secrets. plan/sources/revocation.ts judges them. */

import type { ReloadPolicy } from '../../../crds/reload-policy.ts';
import type { Progress, Revision, Situation } from '../../../lib/model/situation.ts';
import { listRevoked, type RevokedVersion } from '../../../lib/model/source-table.ts';
import { rememberedIn } from '../../../lib/policy/policy-status.ts';
import {
  containsContent,
  findSource,
  type RevisionContent,
  revisionOf,
} from '../../../lib/sources/content.ts';
import type { Reading } from '../../../lib/sources/read.ts';
import { isRevoked, pinnedName, type SourceRef } from '../../../lib/sources/revisions.ts';
import { keyOfSource } from '../../../lib/sources/source-cache.ts';
import type { Pod } from '../../../lib/workloads/pods.ts';
import { judgeOldSecret, type OldSecret } from '../../plan/sources/index.ts';
import { hasOurSidecar } from '../pods/selected-pods.ts';
import { findUrgentMarks } from '../sources/edits.ts';

type NamedSources = { readonly name: Revision; readonly sources: readonly SourceRef[] };

export type RevocationInput = {
  readonly policy: ReloadPolicy;
  readonly read: Reading;
  /** A binding class does not allow urgent edits. */
  readonly isUrgencyBanned?: boolean;
  /** The sources that the newest pod templates name, each with the name of its object. */
  readonly named: readonly (SourceRef & { readonly object: string })[];
  /**
   * Stable content that an earlier policy left, unless that policy still used it beside the live
   * content.
   */
  readonly restored: readonly SourceRef[];
  /** The result of `findLostVersions`. */
  readonly lost?: readonly SourceRef[];
  readonly pods: readonly Pod[];
};

/** The revoked values that stable or the candidate still has. */
export function findRevoked(input: RevocationInput): readonly RevokedVersion[] {
  const { policy, named, restored, lost = [] } = input;
  const inUse = (policy.status?.revisions ?? []).flatMap(({ sources }) => sources);
  const urgency = {
    needsApproval: policy.spec.waves.some(({ approval }) => approval === 'Required'),
    isExplicitlyAllowed: policy.spec.urgentEdits === 'Allow',
  };
  const revoked: RevokedVersion[] = [];
  for (const source of [...restored, ...inUse]) {
    const { kind, name, digest } = source;
    const recorded = listRevoked(policy.status).find((it) => isRevoked([it], source));
    const isLost = recorded?.isLost === true || containsContent(lost, source);
    if ((kind !== 'Secret' && !isLost) || digest == null || isRevoked(revoked, source)) continue;
    const object = findSource(named, source)?.object;
    const verdict = judgeOldSecret(
      { ...describeOldSecret(source, object, recorded, input), isLost },
      urgency,
    );
    if (verdict === 'valid') continue;
    const deletion = verdict === 'whileNamed' && { deleted: object };
    const isGone = recorded?.isDropped || (kind === 'Secret' && isUnusedAndMissing(source, input));
    revoked.push({
      ...(kind === 'ConfigMap' && { kind }),
      name,
      digest,
      ...(isLost && { isLost }),
      ...(isGone ? { isDropped: true } : deletion),
    });
  }
  return revoked;
}

/** While a source is missing, no rollout can take the value out of stable. */
function isUnusedAndMissing(source: SourceRef, { read, pods }: RevocationInput): boolean {
  const copy = `Secret/${pinnedName(source.name, source.digest)}`;
  // A sidecar holds the files itself, and a new leader needs the copy to recognize them.
  const mayHaveValue = (pod: Pod) =>
    pod.phase !== 'ended' &&
    (pod.refersTo?.includes(copy) || (pod.phase === 'Running' && hasOurSidecar(pod)));
  const isSourceMissing = read.kind === 'blocked' && read.reason === 'SourceMissing';
  return isSourceMissing && !pods.some(mayHaveValue);
}

/** `object` is the name by which the newest pod template refers to the Secret, if it does. */
function describeOldSecret(
  source: SourceRef,
  object: string | undefined,
  recorded: RevokedVersion | undefined,
  { policy, read, restored, isUrgencyBanned }: RevocationInput,
): Omit<OldSecret, 'isLost'> {
  const { observedSources = [] } = policy.status ?? {};
  const live = read.kind === 'present' ? read.revision.sources : [];
  const isAmong = (objects: readonly SourceRef[]) =>
    objects.some(({ kind, name }) => kind === 'Secret' && name === object);
  const hasJustGone =
    read.kind !== 'unknown' && isAmong(observedSources) && !isAmong(read.observed);
  return {
    isLive: containsContent(live, source),
    wasRevoked: recorded !== undefined && recorded.deleted === undefined,
    isRestored: read.kind === 'present' && restored.includes(source),
    hasUrgentEdit: !isUrgencyBanned && hasUrgentEdit(source, policy, read),
    isDeleted: object !== undefined && (hasJustGone || recorded?.deleted === object),
  };
}

function hasUrgentEdit(source: SourceRef, policy: ReloadPolicy, read: Reading): boolean {
  const mark = read.kind === 'present' ? read.urgentMarks?.get(keyOfSource(source)) : undefined;
  if (mark === undefined || rememberedIn(policy.status).usedMarks.includes(mark)) return false;
  return findUrgentMarks(policy, read).includes(mark);
}

/** Converts the revoked values for the planner. */
export function describeRevoked(
  revoked: readonly RevokedVersion[],
  revisions: readonly NamedSources[],
): Pick<Situation, 'revoked'> {
  if (revoked.length === 0) return {};
  const versionsIn = ({ sources }: NamedSources) =>
    revoked.filter((version) => sources.some((it) => isRevoked([version], it)));
  return { revoked: new Map(revisions.map((it) => [it.name, versionsIn(it)])) };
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
