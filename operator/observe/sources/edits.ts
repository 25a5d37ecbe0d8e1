/**
 * What a reconcile finds out about the content of an edit:
 * - Which `spec.change` it belongs to, and whether it must reach all pods together.
 * - Whether it is urgent, and whether it brings back a change that a person undid.
 */

import type { ReloadPolicy } from '../../../crds/reload-policy.ts';
import { stableIn } from '../../../crds/reload-policy-status.ts';
import { sourcesOf } from '../../../crds/source.ts';
import { joinMessages, type Message } from '../../../lib/model/clauses.ts';
import type { SourceFault } from '../../../lib/model/reasons.ts';
import type { Progress } from '../../../lib/model/situation.ts';
import { findUndoneChange } from '../../../lib/preflight/content-faults.ts';
import {
  containsContent,
  findSource,
  type RevisionContent,
  type SourceContent,
} from '../../../lib/sources/content.ts';
import type { Reading } from '../../../lib/sources/read.ts';
import type { SourceRef } from '../../../lib/sources/revisions.ts';
import { keyOfSource } from '../../../lib/sources/source-cache.ts';
import { listGuardedChanges } from '../../plan/state/index.ts';

/** The spec that the status describes: its `observedGeneration` and its `change`. */
export type Judged = { readonly generation: number; readonly change: string | undefined };

export function isNewChange({ spec, status }: ReloadPolicy): boolean {
  return spec.change !== undefined && spec.change !== status?.change;
}

/**
 * Chooses the `observedGeneration` and `change` for the status. Rollouts depend on neither.
 *
 * `spec.change` is the user's name for an edit of the sources, such as a commit. Argo CD, Flux and
 * Helm trust the status as soon as its observedGeneration is current, so it must not be current
 * before we have seen that edit. The old values therefore stay while the sources cannot be read, or
 * while one of them is annotated with another change.
 */
export function judgedSpec(policy: ReloadPolicy, reading: Reading): Judged {
  const { metadata, spec, status } = policy;
  const sourcesLag =
    reading.kind === 'unknown' ||
    (reading.kind === 'present' && reading.changes?.some((it) => it !== spec.change));
  return isNewChange(policy) && sourcesLag
    ? { generation: status?.observedGeneration ?? 0, change: status?.change }
    : { generation: metadata.generation ?? 0, change: spec.change };
}

/** Whether a source with `together: true` differs from stable. Such an edit has no waves. */
export function changesTogether({ spec, status }: ReloadPolicy, reading: Reading): boolean {
  const stable = stableIn(status);
  if (reading.kind !== 'present' || stable === undefined) return false;
  const digestIn = (sources: readonly SourceRef[], source: SourceRef) =>
    findSource(sources, source)?.digest ?? null;
  return sourcesOf(spec.sources).some(
    (it) =>
      it.together === true &&
      digestIn(stable.sources, it) !== digestIn(reading.revision.sources, it),
  );
}

/**
 * Builds the `held` state of sources that cannot roll out. Returns null if `message` is null, so
 * that callers can chain several checks with `??`.
 */
export function blockedBy(reason: SourceFault, fault: Message | string | null) {
  return fault === null ? null : ({ kind: 'blocked', reason, ...joinMessages([fault]) } as const);
}

/**
 * An undo leaves the sources unchanged, so the next edit may still contain the undone change.
 * Returns the keys or lines of such a change, if the live sources would bring it back to the pods.
 */
export function findBroughtBack(
  progress: Progress | null,
  reading: Reading,
  contents: readonly RevisionContent[],
): string | undefined {
  if (progress === null || reading.kind !== 'present') return undefined;
  const live = reading.revision.sources;
  // Renewed sources are left out: a new certificate is not part of the change.
  const sourcesIn = (revision: string | null) =>
    contents
      .find(({ name }) => name === revision)
      ?.sources.filter(({ name }) => !live.some((it) => it.name === name && it.isRenewed));
  const findChangeIn = (
    sources: readonly SourceContent[],
    change: Progress['takenBack'][number],
  ) => {
    const [before, undone] = [sourcesIn(change.base), sourcesIn(change.revision)];
    return before && undone ? findUndoneChange(before, undone, sources) : null;
  };
  const guarded = listGuardedChanges(
    progress,
    reading.revision.name,
    (revision, change) => findChangeIn(sourcesIn(revision) ?? [], change) !== null,
  );
  return guarded.flatMap((change) => findChangeIn(live, change) ?? [])[0];
}

/**
 * The sources whose content differs from stable. An absent source is not an edit. Empty without a
 * stable revision, or without content.
 */
export function editedSources(
  { status }: ReloadPolicy,
  reading: Reading,
): readonly SourceContent[] {
  const stable = stableIn(status);
  if (reading.kind !== 'present' || stable === undefined) return [];
  return reading.revision.sources.filter(
    (it) => it.digest !== null && !containsContent(stable.sources, it),
  );
}

/**
 * The `fleetreload.dev/urgent` marks of the edited sources. A new policy gets all marks, which
 * belong to earlier edits.
 */
export function findUrgentMarks(policy: ReloadPolicy, reading: Reading): readonly string[] {
  if (reading.kind !== 'present' || policy.spec.urgentEdits === 'Forbid') return [];
  const isNewPolicy = policy.status?.stableRevision === undefined;
  const sources = isNewPolicy ? reading.revision.sources : editedSources(policy, reading);
  return sources.flatMap((source) => reading.urgentMarks?.get(keyOfSource(source)) ?? []);
}
