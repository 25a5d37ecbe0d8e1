/**
 * Records failed targets in the quarantine, and turns their failures into reasons for the status.
 */

import { cutMessage } from '../../../lib/model/clauses.ts';
import { INITIAL_PROGRESS, isQuarantined } from '../../../lib/model/progress.ts';
import { asText } from '../../../lib/model/reasons.ts';
import type {
  Failure,
  Millis,
  Progress,
  Quarantined,
  Reason,
  Revision,
  Target,
} from '../../../lib/model/situation.ts';
import { shortenDigests } from '../../../lib/text/cut.ts';
import { causeOf } from './causes.ts';
import type { State } from './rollout.ts';
import type { Facts, Snapshot } from './snapshot.ts';

/**
 * The maximum length of a failure's message in the status. The planner cuts the message itself, so
 * that it still equals the recorded one when a later reconcile compares the two.
 */
export const MESSAGE_MAX = 512;

/** The shorter limit for a message in a list, such as the quarantine. */
export const LISTED_MESSAGE_MAX = 180;

export const MAX_QUARANTINED = 20;

/** Puts the target last, in place of any entry for its revision. A full list drops its oldest. */
export function addToQuarantine(
  { now }: Pick<Snapshot, 'now'>,
  state: State,
  { revision, specs }: Target,
  { reason, message, clauses, handle, awaitsRecovery }: Failure,
): State {
  const { rollout, quarantined } = state;
  const entry: Quarantined = {
    revision,
    ...(specs !== undefined && { specs }),
    at: now,
    reason,
    ...cutMessage({ message: shortenDigests(message), clauses }, LISTED_MESSAGE_MAX),
    ...(handle && { handle }),
    ...(awaitsRecovery && { awaitsRecovery }),
    rollout: rollout.number,
    ...(causeOf(rollout).isLastTry && { isFinal: true }),
  };
  const others = quarantined.filter((it) => it.revision !== revision);
  return { ...state, quarantined: [...others, entry].slice(-MAX_QUARANTINED) };
}

/** The entry of the quarantine for that revision, if any. */
export function findFailure(
  { quarantined }: Facts,
  revision: Revision | null,
): Quarantined | undefined {
  return quarantined.find((entry) => entry.revision === revision);
}

export function reasonOfFailure(revision: Revision, failure: Failure): Reason {
  return { reason: failure.reason, revision, ...asText(failure) };
}

/**
 * The status reason for a failure. It prefers the reason that the status already has, because an
 * entry of the quarantine keeps only the beginning of the message.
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

export function cutFailure(failure: Failure): Failure {
  const { reason, handle, awaitsRecovery, pods, gates } = failure;
  return {
    reason,
    ...cutMessage(failure, MESSAGE_MAX),
    ...(handle && { handle }),
    ...(awaitsRecovery && { awaitsRecovery }),
    ...(pods && { pods }),
    ...(gates && { gates }),
  };
}

const RESTORED_FAILURE = {
  reason: 'GateFailed',
  message: 'it was refused before the policy was restored or created again',
} as const;

/**
 * Puts a revision into quarantine again, after its policy has lost its status. `refusedSpecs` are
 * the digests of the pod specs in which it was refused.
 */
export function restoreRefusal(
  progress: Progress | null,
  revision: Revision,
  refusedSpecs: readonly string[],
  at: Millis,
): Progress {
  const before = progress ?? INITIAL_PROGRESS;
  if (isQuarantined(before, revision)) return before;
  // A quarantine entry can name only one pod spec digest. If the record has several, the entry
  // names none, rather than limiting the refusal to one of them.
  const specs = refusedSpecs.length === 1 && { specs: refusedSpecs[0] };
  const entry = { ...RESTORED_FAILURE, ...specs, revision, at, rollout: 0 };
  return { ...before, quarantined: [...before.quarantined, entry] };
}
