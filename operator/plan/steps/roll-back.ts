/**
 * Gives a candidate up, so that its pods go back to stable. Two records keep a change from coming
 * back by accident: the quarantine, and `takenBack` for what a person has aborted or undone.
 *
 * "Undone" is about the sources: `rollout.undone` is the revision that they still have during an
 * undo. "Taken back" is about the future: a later edit may contain the same change again.
 */

import type { Failure, Reason, Revision } from '../../../lib/model/situation.ts';
import { sayStart } from '../../../lib/model/words.ts';
import { causeOf } from '../causes.ts';
import { endAs, type State } from '../rollout.ts';
import type { ActiveView } from '../snapshot.ts';
import { isOldSpecLost } from '../way-back.ts';
import { addToQuarantine, cutFailure, reasonOfFailure } from './quarantine.ts';

const MAX_TAKEN_BACK = 3;

/**
 * Quarantines the candidate, and calls its pods back. `state` is the view's, or what the caller
 * made of it.
 */
export function failCandidate(view: ActiveView, state: State, fullFailure: Failure): State {
  const { rollout, candidate, stable } = view;
  const failure = cutFailure(warnOfHalfRollback(view, fullFailure));
  // If an undo fails, what it undid is quarantined too, unless the pods now return to just that.
  const withUndone = rollout.undone === stable ? state : quarantineUndone(view, state);
  const refused = addToQuarantine(view, withUndone, rollout.candidate, failure);
  const returning = beginRollback(refused, reasonOfFailure(candidate, failure));

  const isTakenBack = failure.reason === 'Aborted' || failure.reason === 'Undone';
  const hadPodsOnEdit = rollout.kind !== 'Pending' && !causeOf(rollout).bypassesSources;
  return isTakenBack && hadPodsOnEdit ? rememberTakenBack(returning, candidate, stable) : returning;
}

/**
 * Adds a warning if only the config can go back, and not the pod template. While the release is
 * still known, the reason `TemplateRefused` says this instead.
 */
function warnOfHalfRollback(view: ActiveView, failure: Failure): Failure {
  if (!isOldSpecLost(view) || view.releases.length > 0) return failure;
  const warning = 'the old pod template is gone, so the old config is tried in the new one';
  return { ...failure, message: `${failure.message}; ${warning}` };
}

/**
 * An undo does not change the sources, so they still have the revision `rollout.undone`. It goes
 * into quarantine, or it would roll out next.
 */
export function quarantineUndone(view: ActiveView, state: State): State {
  const { rollout } = view;
  const { undone, candidate, startedBy } = rollout;
  if (undone === null || state.quarantined.some(({ revision }) => revision === undone))
    return state;
  const failure = { reason: causeOf(rollout).undoesAs, message: sayStart(startedBy) };
  // The workloads have the candidate's pod specs now, so that is the target that must not roll out.
  return addToQuarantine(view, state, { ...candidate, revision: undone }, failure);
}

/**
 * Records that a person has left `revision` for `base`. A later rollout that brings this change
 * back needs an approval.
 */
export function rememberTakenBack(
  state: State,
  revision: Revision | null,
  base: Revision | null,
): State {
  if (revision === null || base === null || revision === base) return state;
  return {
    ...state,
    takenBack: [...state.takenBack, { revision, base }].slice(-MAX_TAKEN_BACK),
  };
}

/**
 * Active → Returning: the pods go back to stable. Without a stable target they stay as they are.
 */
export function beginRollback(state: State, reason: Reason): State {
  const record = { ...state.rollout, uncured: [] };
  const rollout =
    state.stable === null
      ? endAs(record, { kind: 'Idle', outcome: 'Aborted' })
      : endAs(record, { kind: 'Returning' });
  // The correction of a failed renewal does not wait for `trigger.renewalInterval`.
  const renewedAt = causeOf(rollout).renews ? null : state.renewedAt;
  return { ...state, rollout, renewedAt, reasons: [reason] };
}
