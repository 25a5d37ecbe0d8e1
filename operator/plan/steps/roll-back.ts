/**
 * Gives a candidate up. If it failed, it goes into quarantine, which keeps it from rolling out
 * again.
 */

import type {
  Failure,
  Quarantined,
  Reason,
  Revision,
  Target,
} from '../../../lib/model/situation.ts';
import { sayStart } from '../../../lib/model/words.ts';
import { cut } from '../../../lib/text/cut.ts';
import { causeOf } from '../causes.ts';
import { endAs, type State } from '../rollout.ts';
import type { ActiveView, Snapshot } from '../snapshot.ts';
import { isOldSpecLost } from '../way-back.ts';

/**
 * The maximum length of a failure's message in the status, alone and in a list. It is cut only
 * here, because later reconciles compare it with the record.
 */
export const MESSAGE_MAX = 512;
export const LISTED_MESSAGE_MAX = 180;

const MAX_QUARANTINED = 20;
const MAX_TAKEN_BACK = 3;

/**
 * Quarantines the candidate, and calls its pods back. `state` is the view's, or what the caller
 * made of it.
 */
export function failCandidate(view: ActiveView, state: State, fullFailure: Failure): State {
  const { rollout, candidate, stable } = view;
  const failure = cutFailure(warnOfHalfRollback(view, fullFailure));
  const withUndone = rollout.undone === stable ? state : quarantineUndone(view, state);
  const refused = addToQuarantine(view, withUndone, rollout.candidate, failure);
  const returning = callBack(refused, reasonOfFailure(candidate, failure));

  const isTakenBack = failure.reason === 'Aborted' || failure.reason === 'Undone';
  const hadPodsOnEdit = rollout.kind !== 'Pending' && !causeOf(rollout).bypassesSources;
  return isTakenBack && hadPodsOnEdit ? rememberUndone(returning, candidate, stable) : returning;
}

/** While the release is still known, the reason `TemplateRefused` says this instead. */
function warnOfHalfRollback(view: ActiveView, failure: Failure): Failure {
  if (!isOldSpecLost(view) || view.releases.length > 0) return failure;
  const warning = 'the old pod template is gone, so the old config is tried in the new one';
  return { ...failure, message: `${failure.message}; ${warning}` };
}

/**
 * The sources still have the revision that an undo has left. Without this, it would roll out next.
 */
export function quarantineUndone(view: ActiveView, state: State): State {
  const { rollout } = view;
  const { undone, candidate, startedBy } = rollout;
  if (undone === null || state.quarantined.some(({ revision }) => revision === undone))
    return state;
  const failure = { reason: causeOf(rollout).undoesAs, message: sayStart(startedBy) };
  return addToQuarantine(view, state, { ...candidate, revision: undone }, failure);
}

/**
 * Records that a person has left `revision` for `base`. A later rollout that brings this change
 * back needs an approval.
 */
export function rememberUndone(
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
export function callBack(state: State, reason: Reason): State {
  const record = { ...state.rollout, uncured: [] };
  const rollout =
    state.stable === null
      ? endAs(record, { kind: 'Idle', outcome: 'Aborted' })
      : endAs(record, { kind: 'Returning' });
  // The correction of a failed renewal does not wait for `trigger.renewalInterval`.
  const renewedAt = causeOf(rollout).renews ? null : state.renewedAt;
  return { ...state, rollout, renewedAt, reasons: [reason] };
}

/** Puts the target last in the list, so that it is the last one to be forgotten. */
export function addToQuarantine(
  { now }: Pick<Snapshot, 'now'>,
  state: State,
  { revision, specs }: Target,
  { reason, message }: Failure,
): State {
  const { rollout, quarantined } = state;
  const entry: Quarantined = {
    revision,
    ...(specs !== undefined && { specs }),
    at: now,
    reason,
    message: cut(message, LISTED_MESSAGE_MAX),
    rollout: rollout.number,
    ...(causeOf(rollout).isLastTry && { isFinal: true }),
  };
  const others = quarantined.filter((it) => it.revision !== revision);
  return { ...state, quarantined: [...others, entry].slice(-MAX_QUARANTINED) };
}

export function reasonOfFailure(revision: Revision, { reason, message }: Failure): Reason {
  return { reason, revision, text: message };
}

/**
 * Returns the failure with its full message if `reasons` still has it. The quarantine list keeps
 * only the beginning.
 */
export function recallFailure(
  { reasons }: State,
  failed: Failure & { readonly revision: Revision },
): Reason {
  const recorded = reasons.find(
    (it) => it.reason === failed.reason && 'revision' in it && it.revision === failed.revision,
  );
  return recorded ?? reasonOfFailure(failed.revision, failed);
}

export function cutFailure({ reason, message }: Failure): Failure {
  return { reason, message: cut(message, MESSAGE_MAX) };
}
