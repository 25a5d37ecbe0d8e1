/**
 * Records failed targets in the quarantine, and turns their failures into reasons for the status.
 */

import type {
  Failure,
  Quarantined,
  Reason,
  Revision,
  Target,
} from '../../../lib/model/situation.ts';
import { cut } from '../../../lib/text/cut.ts';
import { causeOf } from '../causes.ts';
import type { State } from '../rollout.ts';
import type { Snapshot } from '../snapshot.ts';

/**
 * The maximum length of a failure's message in the status. The planner cuts it, because later
 * reconciles compare it with the record.
 */
export const MESSAGE_MAX = 512;

/** The same limit for an entry of the quarantine. */
export const LISTED_MESSAGE_MAX = 180;

const MAX_QUARANTINED = 20;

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
