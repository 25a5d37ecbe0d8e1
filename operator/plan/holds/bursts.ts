/** Decides which edits form a "burst": a series of edits that one rollout will cover. */

import type { Millis, Progress, Revision, Situation } from '../../../lib/model/situation.ts';

/**
 * Edits that have not started a rollout yet, as this leader saw them. `revision`: the result of the
 * last edit.
 */
export type Burst = NonNullable<Situation['edited']> & {
  readonly revision: Revision;
  /** The sources have gone back to the candidate or to stable before their edit could begin. */
  readonly isWithdrawn?: true;
};

/**
 * Returns the burst after the sources were read as `revision`. Usually null if that needs no new
 * rollout.
 */
export function burstOf(
  before: Burst | null,
  revision: Revision,
  progress: Progress | null,
  now: Millis,
): Burst | null {
  if (progress !== null && needsNoRollout(revision, progress))
    return before && followReturn(before, revision, progress, now);
  if (before === null || before.isWithdrawn) return { revision, first: now, last: now };
  return before.revision === revision ? before : { ...before, revision, last: now };
}

/** If an edit is applied together with a pod template, the template arrives within this time. */
const TEMPLATE_LAG_MS: Millis = 5_000;

/**
 * Handles sources that were edited, and then edited back. That needs no new rollout, but the time
 * of the edit is kept briefly. If an old pod template returns at about the same time, the planner
 * can tell that the two were applied together, as one revert.
 */
function followReturn(
  before: Burst,
  revision: Revision,
  progress: Progress,
  now: Millis,
): Burst | null {
  if (revision !== (progress.candidate ?? progress.stable)) return null;
  if (before.revision !== revision) return { revision, first: now, last: now, isWithdrawn: true };
  const isCurrent = before.last > (progress.startedAt ?? 0) && now < before.last + TEMPLATE_LAG_MS;
  return before.isWithdrawn && isCurrent ? before : null;
}

/** The revision is stable, rolling out, undone, or in quarantine. */
function needsNoRollout(revision: Revision, progress: Progress): boolean {
  const { stable, candidate, undone, quarantined, releases } = progress;
  // A pod template that has not passed gets another try with any different content.
  const retriesTemplate = releases.some((it) => !it.isPassed && it.revision !== revision);
  if (retriesTemplate && revision !== undone) return false;
  const isQuarantined = quarantined.some((it) => it.revision === revision);
  return isQuarantined || [stable, candidate, undone].includes(revision);
}
