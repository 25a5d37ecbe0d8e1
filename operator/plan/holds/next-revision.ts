/**
 * Finds an edit that came during a rollout, and says whether it has to wait for the end of that
 * rollout.
 */

import { isQuarantined, openedWaves } from '../../../lib/model/progress.ts';
import { findFleetRule } from '../../../lib/model/reasons.ts';
import type { Revision } from '../../../lib/model/situation.ts';
import { awaitsScaleUp, isRenewal, recordsOfRollout, waitingReleases } from '../releases/index.ts';
import { type ActiveSnapshot, causeOf, isRevert, liveRevision } from '../state/index.ts';
import { mustCatchUp } from './backlog.ts';
import { holdByFleet } from './fleet-holds.ts';

/**
 * The sources' revision, if it is a new edit. It is not new if it is in quarantine, is the
 * candidate, or is the revision that this rollout undoes.
 */
export function newerRevision(snapshot: ActiveSnapshot): Revision | null {
  const live = liveRevision(snapshot.source);
  if (live === null || isQuarantined(snapshot, live)) return null;
  return live === snapshot.candidate || live === snapshot.rollout.undone ? null : live;
}

/** Whether `revision` waits for the rollout's end. A fix, a renewal and a revert never do. */
export function awaitsFinish(snapshot: ActiveSnapshot, revision: Revision): boolean {
  const isNewChange = !isRenewal(snapshot) && !isRevert(snapshot, revision);
  return isNewChange && snapshot.rollout.failed === null && finishesFirst(snapshot);
}

/**
 * Whether the next edit waits for the end of the rollout, instead of superseding it. The policy's
 * `onNewRevision` decides that, with seven exceptions.
 */
export function finishesFirst(snapshot: ActiveSnapshot): boolean {
  const { policy, rollout } = snapshot;
  if (hasWorkloadMovedOn(snapshot)) return false;
  if (awaitsScaleUp(snapshot)) return false;
  // A restart tests no new content, and the edit would replace the same pods a second time.
  if (causeOf(rollout).restart !== null) return false;
  if (wouldReverseUndo(snapshot)) return true;
  // The fleet or another policy may have stopped this rollout. The next edit may be its fix.
  const isStoppedByFleet = findFleetRule(holdByFleet(snapshot)?.reasons ?? []) === 'Stop';
  if (snapshot.candidateRefusedBy !== undefined || isStoppedByFleet) return false;
  if (isTemplatePastFirstWave(snapshot)) return true;
  if (mustCatchUp(snapshot)) return true;
  return policy.onNewRevision === 'Finish';
}

/** The rollout is an undo, and the new edit still has the change that is being undone. */
function wouldReverseUndo({ rollout, broughtBack }: ActiveSnapshot): boolean {
  return causeOf(rollout).isUndo && broughtBack !== undefined;
}

/**
 * The rollout has a new template but no new config, and is past its first wave. If the edit joined
 * it now and failed, a template that works would be rolled back too.
 */
function isTemplatePastFirstWave({ rollout, candidate, stable }: ActiveSnapshot): boolean {
  return candidate === stable && openedWaves(rollout) > 1;
}

/** A workload of this rollout has gone on to another template, so its release cannot finish. */
export function hasWorkloadMovedOn(snapshot: ActiveSnapshot): boolean {
  const releasing = recordsOfRollout(snapshot).map(({ owner }) => owner);
  return waitingReleases(snapshot).some(({ owner }) => releasing.includes(owner.name));
}
