/** Decides which edits form a "burst": a series of edits that one rollout will cover. */

import type { Millis, Progress, Revision, Situation } from '../../../lib/model/situation.ts';

/**
 * Edits that have not started a rollout yet, as this leader saw them. `revision`: the result of the
 * last edit.
 */
export type Burst = NonNullable<Situation['edited']> & {
  readonly revision: Revision;
  /** The sources have gone back to stable before their edit could begin. */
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
  if (needsNoRollout(revision, progress))
    return progress?.candidate === null && revision === progress.stable
      ? returnToStable(before, revision, now)
      : returnToCandidate(before, revision, progress, now);
  if (before === null || before.isWithdrawn) return { revision, first: now, last: now };
  return before.revision === revision ? before : { ...before, revision, last: now };
}

/** If an edit is applied together with a pod template, the template arrives within this time. */
const TEMPLATE_LAG_MS: Millis = 5_000;

/** The time is kept briefly, because a template that waited with the edit may go back, too. */
function returnToStable(before: Burst | null, revision: Revision, now: Millis): Burst | null {
  if (before === null) return null;
  if (before.revision !== revision) return { revision, first: now, last: now, isWithdrawn: true };
  return before.isWithdrawn && now < before.last + TEMPLATE_LAG_MS ? before : null;
}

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
