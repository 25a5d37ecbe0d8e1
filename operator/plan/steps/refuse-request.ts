/** Checks a person's request for a retry or an undo. Each `why…` returns the refusal, or null. */

import { findFleetRule, isUnproved, sayReasons } from '../../../lib/model/reasons.ts';
import type { Revision, RevisionRequest } from '../../../lib/model/situation.ts';
import { blocksOnlyTheEdit } from '../holds/index.ts';
import {
  findFailure,
  hasExpiredCertificate,
  hasRevokedVersion,
  isChangingTarget,
  liveRevision,
  pendingEdit,
  sayRevoked,
  type View,
  wasStable,
} from '../state/index.ts';

export function whyRefused(view: View, request: RevisionRequest): string | null {
  const { source } = view;
  // A fault of the sources refuses any request, unless it concerns only the edit, like a preflight.
  if (source.kind === 'blocked' && !blocksOnlyTheEdit(source)) return source.message;
  return request.kind === 'retry' ? whyNoRetry(view, request) : whyNoUndo(view, request);
}

/**
 * A retry needs a failure of that rollout: one that waits for a person, is in quarantine, or
 * happened elsewhere.
 */
function whyNoRetry(view: View, request: RevisionRequest): string | null {
  const { quarantined, rollout } = view;
  if (waitsForDecision(view, request)) return whyStopped(view);
  if (overridesRefusal(view, request)) return whyNoOverride(view);
  if (quarantined.some((it) => it.rollout === request.rollout)) return null;
  return `nothing that failed in rollout ${request.rollout} is still refused; the present one is ${rollout.number}`;
}

function whyNoOverride(view: View): string | null {
  const { broughtBack, candidate, source, rollout } = view;
  // A retry would skip the approval that an undone change needs when it comes back. The person may
  // not know that the edit has such a change.
  if (broughtBack != null) return `the edit brings back a change that was undone: ${broughtBack}`;
  if (isChangingTarget(view) && candidate !== liveRevision(source))
    return `rollout ${rollout.number} has another revision: wait for its end, or abort it`;
  return whyStopped(view);
}

/** `revision` is where the undo goes. `missing` says why its content is gone, if it is. */
function whyNoUndo(view: View, { revision, missing }: RevisionRequest): string | null {
  const { stable, candidate, quarantined } = view;
  if (missing !== null) return missing;
  if (hasExpiredCertificate(view, revision))
    return `${revision} has a certificate that has expired`;
  if (hasRevokedVersion(view, revision)) return sayNoWayBack(view, revision);
  if (stable === null)
    return 'the policy needs a stable revision before it can go to another revision';
  if (revision === stable) {
    const live = liveRevision(view.source);
    const awaitsSecondTry =
      live !== stable && quarantined.some((it) => it.revision === live && isUnproved(it.reason));
    const hasSomethingToUndo =
      isChangingTarget(view) || pendingEdit(view) !== null || awaitsSecondTry;
    return hasSomethingToUndo ? null : `${revision} is already stable`;
  }
  if (revision === candidate) return `${revision} is already rolling out`;
  const failed = findFailure(view, revision);
  if (failed !== undefined)
    return `${revision} was refused: ${failed.message}. Retry rollout ${failed.rollout} instead`;
  // An undo to a recent stable target is accepted even if the policy is paused or frozen.
  return wasStable(view, revision) ? null : whyStopped(view);
}

/** Refuses a return to a revision with a revoked version. */
export function sayNoWayBack(view: View, revision: Revision | null): string {
  const reasons = sayRevoked(view, revision);
  const source = reasons.every(({ reason }) => reason === 'SecretRevoked') ? 'Secret' : 'source';
  return `${sayReasons(reasons)}. Write a value that works into the ${source}`;
}

/**
 * Refuses a request while the policy is paused or frozen. `freeze` is the freeze's message, or
 * null. A closed window is no reason to refuse.
 */
export function whyStopped({ policy, freeze }: View): string | null {
  return policy.paused ? sayReasons([{ reason: 'PolicyPaused' }]) : freeze;
}

/** The request's rollout has failed, and `onFailure: Pause` leaves the decision to a person. */
export function waitsForDecision(view: View, request: RevisionRequest): boolean {
  const hasFailed = isChangingTarget(view) && view.rollout.failed !== null;
  return hasFailed && request.rollout === view.rollout.number;
}

/**
 * The policy waits for its fleet, or a neighbour has refused its edit. Such a retry names the
 * rollout that it will begin.
 */
export function overridesRefusal(
  { state, rollout, turn }: View,
  request: RevisionRequest,
): boolean {
  const isWaiting = state.reasons.some(({ reason }) => reason === 'RefusedElsewhere');
  const isHeld =
    (isWaiting && turn?.kind === 'refused') || findFleetRule(state.reasons) !== undefined;
  return isHeld && request.rollout === rollout.number + 1;
}
