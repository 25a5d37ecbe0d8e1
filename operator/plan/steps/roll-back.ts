/**
 * Gives a candidate up. That only changes the state: without a candidate, move/assign.ts sends each
 * pod to stable, and await-return.ts waits for them.
 */

import { joinMessages } from '../../../lib/model/clauses.ts';
import { isByPerson } from '../../../lib/model/reasons.ts';
import type { Failure, Reason } from '../../../lib/model/situation.ts';
import { isOldSpecLost } from '../releases/index.ts';
import {
  type ActiveRollout,
  type ActiveView,
  addToQuarantine,
  causeOf,
  cutFailure,
  endAs,
  quarantineUndone,
  reasonOfFailure,
  rememberTakenBack,
  type State,
} from '../state/index.ts';

/**
 * Quarantines the candidate, and begins the rollback. The result is built on `before`: that is
 * `view.state`, with any action that the caller has just recorded.
 */
export function failCandidate(view: ActiveView, before: State, fullFailure: Failure): State {
  const { rollout, candidate, stable } = view;
  const failure = cutFailure(warnOfHalfRollback(view, fullFailure));
  const { pods = [], gates = [] } = failure;
  let state: State = { ...before, podFailures: pods, gateFailures: gates };

  // If the candidate is an undo, the revision that it was undoing goes into quarantine, too. The
  // exception is stable, to which the pods are about to return.
  const wasUndoingStable = rollout.undone === stable;
  if (!wasUndoingStable) state = quarantineUndone(view, state);
  state = addToQuarantine(view, state, rollout.candidate, failure);
  if (isEditTakenBack(rollout, failure)) state = rememberTakenBack(state, candidate, stable);
  return beginRollback(state, reasonOfFailure(candidate, failure));
}

/**
 * A person has stopped an edit after it reached pods. A later edit that brings its change back
 * needs an approval. Aborting an undo takes no edit back.
 */
function isEditTakenBack(rollout: ActiveRollout, { reason }: Failure): boolean {
  const hasReachedPods = rollout.kind !== 'Pending';
  return isByPerson(reason) && hasReachedPods && !causeOf(rollout).isUndo;
}

/**
 * Adds a warning if only the config can go back, and not the pod template. While the release is
 * still known, the reason `TemplateRefused` says this instead.
 */
function warnOfHalfRollback(view: ActiveView, failure: Failure): Failure {
  if (!isOldSpecLost(view) || view.releases.length > 0) return failure;
  const warning = 'the old pod template is gone, so the old config is tried in the new one';
  return { ...failure, ...joinMessages([failure, warning]) };
}

/**
 * Active → Returning: the pods go back to stable. Without a stable target they stay as they are.
 */
export function beginRollback(state: State, reason: Reason): State {
  const record = { ...state.rollout, stillFailing: [] };
  const rollout =
    state.stable === null
      ? endAs(record, { kind: 'Idle', outcome: 'Aborted' })
      : endAs(record, { kind: 'Returning' });
  // A failed renewal clears `renewedAt`, so its fix need not wait for `trigger.renewalInterval`.
  const renewedAt = causeOf(rollout).renews ? null : state.renewedAt;
  return { ...state, rollout, renewedAt, reasons: [reason] };
}
