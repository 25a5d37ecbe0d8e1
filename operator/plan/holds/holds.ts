/**
 * A "hold" is a reason why a rollout does not go forward. The rollback of a failed candidate is
 * never held. Several holds can apply at once, such as a pause and a freeze: `listHolds` and
 * `listStartHolds` return them all. `currentHold` and `holdBeforeStart` are for the message.
 *
 * A new hold needs a row in `HOLDS`, and a row for its reason in lib/model/reasons.ts.
 */

import { isDeepStrictEqual } from 'node:util';
import { phaseOf, traitsOf } from '../../../lib/model/reasons.ts';
import type { Reason } from '../../../lib/model/situation.ts';
import { formatTime } from '../../../lib/model/words.ts';
import {
  awaitsTurn,
  isRenewal,
  isTriedOnFirstPods,
  renewsCandidate,
  sayNoRollback,
  staysOnCandidateAfter,
} from '../releases/index.ts';
import {
  type ActiveSnapshot,
  CAUSES,
  type Cause,
  currentCause,
  findAccepted,
  hasCandidate,
  isActive,
  isChangingTarget,
  isGoingBack,
  isRevert,
  liveRevision,
  recallFailure,
  type Snapshot,
} from '../state/index.ts';
import { holdStartByArgo } from './argo-holds.ts';
import { type Hold, holdIndefinitely, holdUntil } from './create-hold.ts';
import {
  holdByConflict,
  holdByLogin,
  holdByNoRoom,
  holdBySources,
  holdByUnpinnedPods,
  holdByWebhook,
  holdStartByUnpinnedPods,
} from './fault-holds.ts';
import { holdByFleet, holdStartByFleet } from './fleet-holds.ts';
import { awaitsFinish, finishesFirst, hasWorkloadMovedOn, newerRevision } from './next-revision.ts';
import {
  hasPodToProtect,
  holdByEditRate,
  holdByOtherPolicy,
  holdByPacing,
  holdByRefusedCandidate,
  holdForPair,
} from './pacing.ts';
import { holdByPausedWorkload, holdStartByPausedWorkload } from './paused-workloads.ts';

/** `cause` is that of the rollout which would be held. Null if the hold does not apply now. */
type FindHold = (snapshot: Snapshot, cause: Cause) => Hold | null;

/** A row has a function for each moment at which it can hold, and null for the others. */
type Row = {
  /** Before the sources' revision begins its rollout. */
  readonly start: FindHold | null;
  /** During a rollout, which then reaches no more pods. */
  readonly rollout: FindHold | null;
  /** While going back to an earlier stable target. That is urgent, so few holds apply. */
  readonly back: FindHold | null;
};

/** These also stop pods that catch up with stable, and a renewal that joins a rollout. */
const STOPS: readonly Row[] = [
  { start: holdByPolicyPause, rollout: holdByPolicyPause, back: null },
  { start: holdByRolloutPause, rollout: holdByRolloutPause, back: holdByRolloutPause },
  { start: holdByFreeze, rollout: unlessAtZero(holdByFreeze), back: null },
  { start: holdByWindow, rollout: unlessAtZero(holdByWindow), back: null },
];

/** All holds, in the order in which the message prefers them. */
const HOLDS: readonly Row[] = [
  { start: null, rollout: holdByConflict, back: holdByConflict },
  { start: holdBySources, rollout: holdBySources, back: null },
  {
    start: holdStartByUnpinnedPods,
    rollout: holdByUnpinnedPods,
    back: unlessLive(holdByUnpinnedPods),
  },
  ...STOPS,
  { start: null, rollout: holdByFailure, back: holdByFailure },
  { start: null, rollout: holdByRefusedCandidate, back: null },
  { start: holdStartByPausedWorkload, rollout: holdByPausedWorkload, back: null },
  { start: holdStartByArgo, rollout: null, back: null },
  { start: holdByPacing, rollout: null, back: null },
  { start: null, rollout: holdByWebhook, back: unlessLive(holdByWebhook) },
  { start: null, rollout: holdByNoRoom, back: holdByNoRoom },
  { start: holdStartByTurn, rollout: holdByTurn, back: null },
  { start: null, rollout: holdByNextRevision, back: null },
  { start: null, rollout: holdByNextTemplate, back: holdByNextTemplate },
  // The fleet comes late, so that a policy queues only if it is ready to begin.
  { start: holdStartByFleet, rollout: holdByFleet, back: null },
  // A neighbour that has only claimed the turn may be waiting for the fleet, too.
  { start: holdStartByClaim, rollout: null, back: null },
  { start: null, rollout: holdByLogin, back: holdByLogin },
];

/** All holds of the current rollout. */
export function listHolds(snapshot: Snapshot): readonly Hold[] {
  const { rollout } = snapshot;
  const moment = isActive(rollout) && isGoingBack(rollout) ? 'back' : 'rollout';
  return findHolds(HOLDS, moment, snapshot, currentCause(rollout));
}

/** All holds that keep the sources' revision from starting. A failed rollout is no such hold. */
export function listStartHolds(snapshot: Snapshot): readonly Hold[] {
  const { source } = snapshot;
  // A revert is urgent. It only waits a moment for a template that may come with it.
  if (source.kind === 'present' && isRevert(snapshot, source.revision))
    return [holdForPair(snapshot)].filter((hold) => hold !== null);
  // A renewal joins an edit that is waiting for pods at zero replicas. That edit has passed the
  // other holds already, and no pod is replaced.
  if (renewsCandidate(snapshot)) return findHolds(STOPS, 'start', snapshot, CAUSES.Renewal);
  return findHolds(HOLDS, 'start', snapshot, isRenewal(snapshot) ? CAUSES.Renewal : CAUSES.Edit);
}

function findHolds(rows: readonly Row[], moment: keyof Row, snapshot: Snapshot, cause: Cause) {
  return rows.flatMap((row) => row[moment]?.(snapshot, cause) ?? []);
}

/** The hold of the current rollout, or null. */
export function currentHold(snapshot: Snapshot): Hold | null {
  return chooseShown(listHolds(snapshot));
}

/** The hold that keeps the sources' revision from starting a rollout, or null. */
export function holdBeforeStart(snapshot: Snapshot): Hold | null {
  return chooseShown(listStartHolds(snapshot));
}

/** A pause, a freeze or a closed window. `next` is the cause of a rollout that has yet to begin. */
export function currentStop(snapshot: Snapshot, next?: Cause): Hold | null {
  const moment = next === undefined ? 'rollout' : 'start';
  return chooseShown(findHolds(STOPS, moment, snapshot, next ?? currentCause(snapshot.rollout)));
}

/** A pod tries a failed login again, unless the rollout has another hold. */
export function stopsLoginRetries(snapshot: Snapshot): boolean {
  return listHolds(snapshot).some(({ reasons }) => reasons[0]?.reason !== 'LoginFailed');
}

/**
 * The message shows the first hold. If that may last long, a failure here or in the fleet follows
 * it. For example, `kubectl reload wait` has to fail at once, and not when a freeze ends.
 */
function chooseShown([first, ...others]: readonly Hold[]): Hold | null {
  if (first === undefined) return null;
  const isRoutine = phaseOf(first.reasons) === 'Progressing';
  const failure = isRoutine || isFailure(first) ? undefined : others.find(isFailure);
  return failure ? { ...first, reasons: [...first.reasons, ...failure.reasons] } : first;
}

function isFailure({ reasons: [reason] }: Hold): boolean {
  const kind = reason && traitsOf(reason)?.kind;
  return kind === 'failure' || kind === 'fleetStop';
}

function holdByPolicyPause({ policy }: Snapshot): Hold | null {
  return policy.paused ? holdIndefinitely({ reason: 'PolicyPaused' }) : null;
}

function holdByRolloutPause({ rollout }: Snapshot): Hold | null {
  const pause = findAccepted(rollout, 'pause');
  if (pause === undefined || !isActive(rollout)) return null;
  return holdIndefinitely({ reason: 'RolloutPaused', by: pause.by, text: pause.reason ?? '' });
}

function holdByFreeze({ freeze }: Snapshot): Hold | null {
  return freeze === null ? null : holdIndefinitely({ reason: 'Frozen', text: freeze });
}

function holdByWindow({ window }: Snapshot, cause: Cause): Hold | null {
  const waitsForWindow = cause.isNewChange || cause.restart !== null;
  if (window.open || !waitsForWindow) return null;
  // A closed window has no opening time only if the policy's windows cannot be read.
  if (window.changesAt === null)
    return holdIndefinitely({ reason: 'WindowInvalid', text: window.mistake });
  return holdUntil({ reason: 'WindowClosed', at: formatTime(window.changesAt) }, window.changesAt);
}

/**
 * Skips a hold for an edit that came at zero replicas. That edit passed the hold when its rollout
 * began. Holding it now would start the first pods on a stable that may be weeks old.
 */
function unlessAtZero(findHold: FindHold): FindHold {
  return (snapshot, cause) => (isTriedOnFirstPods(snapshot) ? null : findHold(snapshot, cause));
}

/**
 * Skips a hold if the sources have the candidate. After a revert, a pod without a pin reads the
 * right content. After an undo, it would read the undone edit.
 */
function unlessLive(findHold: FindHold): FindHold {
  return (snapshot, cause) =>
    snapshot.candidate === liveRevision(snapshot.source) ? null : findHold(snapshot, cause);
}

/** The candidate has failed. It waits for a person, or for its pods to recover. */
function holdByFailure(snapshot: Snapshot): Hold | null {
  const { state, rollout } = snapshot;
  if (!isActive(rollout) || rollout.failed === null) return null;
  const failure = recallFailure(state, { ...rollout.candidate, ...rollout.failed });
  const next: Reason = staysOnCandidateAfter(snapshot, rollout.failed)
    ? sayNoRollback(snapshot)
    : { reason: 'AwaitingDecision' };
  return holdIndefinitely(failure, next);
}

/** Policies that share a source take turns with an edit, but not with a renewal: see turns.ts. */
function holdStartByTurn(snapshot: Snapshot, { renews }: Cause): Hold | null {
  return renews || snapshot.turn?.kind === 'claimed' ? null : holdByOtherPolicy(snapshot);
}

function holdStartByClaim(snapshot: Snapshot, { renews }: Cause): Hold | null {
  return renews || snapshot.turn?.kind !== 'claimed' ? null : holdByOtherPolicy(snapshot);
}

/** A rollout that began at zero replicas takes its turn later. */
function holdByTurn(snapshot: Snapshot): Hold | null {
  return awaitsTurn(snapshot) ? holdByOtherPolicy(snapshot) : null;
}

/**
 * Names a newer revision, and why it does not supersede the candidate yet. The reasons of `hold`,
 * the rollout's own hold, are not repeated.
 */
export function queuedRevision(snapshot: ActiveSnapshot, hold: Hold | null): Hold | null {
  const revision = newerRevision(snapshot);
  if (revision === null) return null;
  if (awaitsFinish(snapshot, revision))
    return holdIndefinitely({ reason: 'RevisionComesAfter', revision });
  const startHold = holdBeforeStart(snapshot);
  if (startHold === null) return null;
  const newReasons = isDeepStrictEqual(startHold.reasons, hold?.reasons) ? [] : startHold.reasons;
  return { ...startHold, reasons: [{ reason: 'RevisionComesNext', revision }, ...newReasons] };
}

/**
 * A newer edit is about to supersede the candidate, after the short wait of `holdByEditRate` or
 * when its fleet allows it. No more pods get this candidate meanwhile.
 */
function holdByNextRevision(snapshot: Snapshot): Hold | null {
  if (!isChangingTarget(snapshot)) return null;
  const revision = newerRevision(snapshot);
  if (revision === null || revision === snapshot.stable || finishesFirst(snapshot)) return null;
  // In a freeze, nothing supersedes the candidate.
  if (snapshot.freeze !== null) return null;
  const hold =
    holdByEditRate(snapshot) ?? (hasPodToProtect(snapshot) ? holdStartByFleet(snapshot) : null);
  return hold && { ...hold, reasons: [{ reason: 'RevisionComesNext', revision }, ...hold.reasons] };
}

/**
 * A workload has left the template that this rollout brings, and supersede.ts has yet to follow it.
 * Until then, the waves would give the candidate to pods of the old template.
 */
function holdByNextTemplate(snapshot: Snapshot): Hold | null {
  if (!hasCandidate(snapshot) || !hasWorkloadMovedOn(snapshot)) return null;
  const { rollout, candidate } = snapshot;
  // An undo or a renewal has to go on, because the next template may be waiting for its end.
  const isUndo = rollout.undone !== null;
  if (isUndo || currentCause(rollout).renews) return null;
  const revision = newerRevision(snapshot) ?? candidate;
  const { reasons = [], until = null } = holdBeforeStart(snapshot) ?? {};
  return { reasons: [{ reason: 'RevisionComesNext', revision }, ...reasons], until };
}
