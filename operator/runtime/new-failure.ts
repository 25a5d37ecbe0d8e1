/**
 * Notices the reconcile in which a rollout fails. Evidence is collected then, before the canary is
 * gone.
 */

import { isByPerson } from '../../lib/model/reasons.ts';
import type { Progress } from '../../lib/model/situation.ts';

/** The candidate that fails in this reconcile, and why. Null also if a person took it back. */
export function findNewFailure(before: Progress | null, after: Progress) {
  const { failed, quarantined, rollout } = after;
  if (before?.rollout !== rollout || before.failed !== null || before.candidate === null)
    return null;
  const failure = failed ?? quarantined.findLast((it) => it.rollout === rollout);
  if (failure === undefined || isByPerson(failure.reason)) return null;
  return { candidate: before.candidate, reason: failure.reason };
}
