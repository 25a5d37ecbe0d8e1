/**
 * A "hold" is a reason why a rollout does not go forward. A rollback is never held.
 * - `currentHold` keeps a running rollout from reaching more pods.
 * - `holdBeforeStart` keeps a new revision from beginning its rollout.
 * - `currentStop` is a part of both: a pause, a freeze or a closed window.
 *
 * Each asks its questions in order, and returns the first hold that applies.
 */

import { isDeepStrictEqual } from 'node:util';
import { isQuarantined, openedWaves } from '../../../lib/model/progress.ts';
import type {
  Millis,
  Reason,
  Revision,
  Situation,
  TargetPod,
} from '../../../lib/model/situation.ts';
import { formatTime } from '../../../lib/model/words.ts';
import { type Cause, causeOf, CAUSES, currentCause, currentRestart } from '../causes.ts';
import { isSince } from '../pods/state.ts';
import { unpinnedSince } from '../pods/unpinned.ts';
import { waitingReleases } from '../releases/find-releases.ts';
import { awaitsEditUntil, awaitsTemplateUntil } from '../releases/pairing.ts';
import { recordsOfRollout } from '../releases/release-records.ts';
import { isRenewal, nextRenewalAt, waitsForEdit } from '../renewals.ts';
import { isActive } from '../rollout.ts';
import { type ActiveSnapshot, hasCandidate, liveRevision, type Snapshot } from '../snapshot.ts';
import { isRevert } from '../targets.ts';
import { hasWayBack } from '../way-back.ts';
import { recallFailure } from './roll-back.ts';

/** The time from the beginning of a rollout until another edit may supersede it. */
const SUPERSEDE_MS: Millis = 5_000;

/** How often to poll whether another policy has passed the same edit, or still refuses it. */
const TURN_POLL_MS: Millis = 3_000;
const REFUSED_POLL_MS: Millis = 30_000;

/** `until`: the time when the hold ends by itself, or null. */
export type Hold = { readonly reasons: readonly Reason[]; readonly until: Millis | null };

/** The hold of the current rollout, or null. */
export function currentHold(snapshot: Snapshot): Hold | null {
  const { rollout } = snapshot;
  if (isActive(rollout) && rollout.noWaves === 'GoingBack')
    return holdByConflict(snapshot) ?? pauseOfRollout(snapshot);
  return (
    holdByConflict(snapshot) ??
    holdBySources(snapshot, currentCause(rollout)) ??
    holdByUnpinnedPods(snapshot) ??
    holdByFailure(snapshot) ??
    currentStop(snapshot) ??
    holdByNextRevision(snapshot)
  );
}

/**
 * The hold that keeps the sources' revision from starting a rollout, or null. A failure of the
 * current rollout is no such hold.
 */
export function holdBeforeStart(snapshot: Snapshot): Hold | null {
  const { source } = snapshot;
  if (source.kind === 'present' && isRevert(snapshot, source.revision))
    return holdForPair(snapshot);
  const cause = isRenewal(snapshot) ? CAUSES.Renewal : CAUSES.Edit;
  const hold =
    holdBySources(snapshot, cause) ??
    holdByUnpinnedPods(snapshot) ??
    currentStop(snapshot, cause) ??
    holdByEditRate(snapshot);
  if (hold !== null) return hold;
  if (cause.renews) return holdOfRenewal(snapshot);
  return holdByInterval(snapshot) ?? holdByOtherPolicy(snapshot);
}

/**
 * A pause, a freeze or a closed window. It stops every assignment except a rollback, including pods
 * that catch up with stable.
 */
export function currentStop(
  snapshot: Snapshot,
  cause: Cause = currentCause(snapshot.rollout),
): Hold | null {
  const { policy, freeze, window } = snapshot;
  if (policy.paused) return untimed({ reason: 'PolicyPaused' });
  const pause = pauseOfRollout(snapshot);
  if (pause !== null) return pause;
  if (freeze !== null) return untimed({ reason: 'Frozen', text: freeze });
  if (window.open || !cause.waitsForWindow) return null;
  if (window.changesAt === null) return untimed({ reason: 'WindowInvalid', text: window.mistake });
  return timed({ reason: 'WindowClosed', at: formatTime(window.changesAt) }, window.changesAt);
}

function pauseOfRollout({ rollout }: Snapshot): Hold | null {
  const pause = rollout.heard.find(({ verb, refused }) => verb === 'pause' && refused === null);
  if (pause === undefined || !isActive(rollout)) return null;
  return untimed({ reason: 'RolloutPaused', by: pause.by, text: pause.reason ?? '' });
}

/**
 * These reasons hold an edit. They do not hold an undo, which goes to a revision that the pods have
 * run before.
 */
export function holdsOnlyTheEdit({
  reason,
}: Situation['source'] & { readonly kind: 'held' }): boolean {
  return (
    reason === 'PreflightRunning' || reason === 'PreflightFailed' || reason === 'RevisionsTooLarge'
  );
}

/** The pods belong to an older policy, so no rollout can move them, whatever its cause. */
function holdByConflict({ source }: Snapshot): Hold | null {
  if (source.kind !== 'held' || source.reason !== 'PolicyConflict') return null;
  return untimed({ reason: source.reason, text: source.message });
}

/** A fault of the sources holds each rollout that needs their content. */
function holdBySources({ source }: Snapshot, { restart, bypassesSources }: Cause): Hold | null {
  if (source.kind !== 'held' || restart !== null) return null;
  if (bypassesSources && holdsOnlyTheEdit(source)) return null;
  return untimed({ reason: source.reason, text: source.message });
}

/** The candidate has failed. It waits for a person, or for its pods to recover. */
function holdByFailure(snapshot: Snapshot): Hold | null {
  const { state, rollout } = snapshot;
  if (!isActive(rollout) || rollout.failed === null) return null;
  const failure = recallFailure(state, { ...rollout.candidate, ...rollout.failed });
  const reason = hasWayBack(snapshot) ? 'AwaitingDecision' : 'NoWayBack';
  return untimed(...(currentStop(snapshot)?.reasons ?? []), failure, { reason });
}

/** Whether the rollout ends before the next edit begins. */
export function finishesFirst(snapshot: ActiveSnapshot): boolean {
  const { policy, rollout, candidate, stable, broughtBack } = snapshot;
  const { restart, bypassesSources } = causeOf(rollout);
  const releasing = recordsOfRollout(snapshot).map(({ owner }) => owner);
  // A workload has gone on to another template, so its release cannot finish.
  const hasMovedOn = waitingReleases(snapshot).some(({ owner }) => releasing.includes(owner.name));
  if (hasMovedOn || restart !== null) return false;
  // An edit that still has the undone change must not end the undo.
  if (bypassesSources && broughtBack !== undefined) return true;
  // An edit belongs to a template that came alone only until that has passed its first wave.
  const isProvedTemplate = candidate === stable && openedWaves(rollout) > 1;
  return policy.onNewRevision === 'Finish' || isProvedTemplate;
}

/** The sources' revision, if it is neither a part of the rollout nor in quarantine. */
function newerRevision(snapshot: ActiveSnapshot): Revision | null {
  const live = liveRevision(snapshot.source);
  if (live === null || isQuarantined(snapshot, live)) return null;
  return live === snapshot.candidate || live === snapshot.rollout.undone ? null : live;
}

/**
 * Names a newer revision, and why it does not supersede the candidate yet. `hold` is said already.
 */
export function queuedRevision(snapshot: ActiveSnapshot, hold: Hold | null): Hold | null {
  const revision = newerRevision(snapshot);
  if (revision === null) return null;
  if (finishesFirst(snapshot)) return untimed({ reason: 'RevisionComesAfter', revision });
  const startHold = holdBeforeStart(snapshot);
  if (startHold === null) return null;
  const unsaid = isDeepStrictEqual(startHold.reasons, hold?.reasons) ? [] : startHold.reasons;
  return { ...startHold, reasons: [{ reason: 'RevisionComesNext', revision }, ...unsaid] };
}

/** Another rollout begins in a moment, so no more pods get this candidate. */
function holdByNextRevision(snapshot: Snapshot): Hold | null {
  if (!hasCandidate(snapshot) || currentRestart(snapshot.rollout) !== null) return null;
  const revision = newerRevision(snapshot);
  if (revision === null || revision === snapshot.stable || finishesFirst(snapshot)) return null;
  const hold = holdByEditRate(snapshot);
  return hold && { ...hold, reasons: [{ reason: 'RevisionComesNext', revision }, ...hold.reasons] };
}

/** Slows down a burst of edits, or a writer in a loop. */
function holdByEditRate(snapshot: Snapshot): Hold | null {
  const { policy, edited, now, rollout } = snapshot;
  // Each rollout keeps its revision as an object. A writer in a loop must not fill the cluster with
  // them.
  const supersedableAt = (rollout.startedAt ?? 0) + SUPERSEDE_MS;
  if (isActive(rollout) && rollout.failed === null && now < supersedableAt)
    return timed({ reason: 'JustBegun' }, supersedableAt);
  const pair = holdForPair(snapshot);
  if (pair !== null) return pair;
  const { quietMs, maxWaitMs } = policy.trigger;
  if (edited !== null && quietMs > 0) {
    const until = Math.min(edited.last + quietMs, edited.first + maxWaitMs);
    if (now < until) return timed({ reason: 'AwaitingQuiet' }, until);
  }
  return null;
}

/** An edit waits a moment for a template, and a template for an edit. */
function holdForPair(snapshot: Snapshot): Hold | null {
  const { source, now, stable } = snapshot;
  const templateUntil = awaitsTemplateUntil(snapshot);
  if (templateUntil !== null) return timed({ reason: 'AwaitingTemplate' }, templateUntil);
  const isUnedited = source.kind === 'present' && source.revision === stable;
  const editUntil = Math.max(0, ...waitingReleases(snapshot).map(awaitsEditUntil));
  return isUnedited && now < editUntil ? timed({ reason: 'AwaitingEdit' }, editUntil) : null;
}

function holdByInterval({ policy, now, rollout }: Snapshot): Hold | null {
  const next = (rollout.startedAt ?? 0) + policy.trigger.minIntervalMs;
  if (rollout.startedAt !== null && now < next)
    return timed({ reason: 'AwaitingInterval', at: formatTime(next) }, next);
  return null;
}

/** Limits how often pods are replaced for what machines write. */
function holdOfRenewal(snapshot: Snapshot): Hold | null {
  if (waitsForEdit(snapshot)) return untimed({ reason: 'RenewalComesAfter' });
  const at = nextRenewalAt(snapshot);
  return snapshot.now < at ? timed({ reason: 'RenewalWaits', at: formatTime(at) }, at) : null;
}

/**
 * Waits for another policy that has the same edit first. No event reports its progress, so this
 * hold polls.
 */
function holdByOtherPolicy({ turn, now }: Snapshot): Hold | null {
  if (turn === null) return null;
  const names = [turn.policy];
  if (turn.kind === 'begun') return timed({ reason: 'AwaitingTurn', names }, now + TURN_POLL_MS);
  return timed({ reason: 'RefusedElsewhere', names }, now + REFUSED_POLL_MS);
}

/**
 * The webhook did not pin a new pod. Each further replacement would create another pod that reads
 * the live objects.
 */
function holdByUnpinnedPods({ pods, now, candidate, rollout }: Snapshot): Hold | null {
  const { startedAt } = rollout;
  if (candidate === null || startedAt === null) return null;
  const successor = findUnpinnableSuccessor(pods, startedAt);
  if (successor !== undefined) {
    const text = `${successor.name} reads the live objects: ${successor.pin?.unpinnable}`;
    return untimed({ reason: 'PodUnpinnable', text });
  }
  const unpinned = unpinnedSince(pods, startedAt);
  if (unpinned === null) return null;
  const { reason, triedAt } = unpinned;
  return now < triedAt ? timed(reason, triedAt) : untimed(reason);
}

/** Only in a workload with managed pods can a new pod be the successor of one that we replaced. */
function findUnpinnableSuccessor(pods: readonly TargetPod[], since: Millis): TargetPod | undefined {
  const unpinnable = pods.filter(
    (pod) => pod.pin?.unpinnable != null && isSince(pod.bornAt, since),
  );
  if (unpinnable.length === 0) return undefined;
  const managedOwners = new Set(pods.filter(({ managed }) => managed).map(({ owner }) => owner));
  return unpinnable.find(({ owner }) => managedOwners.has(owner));
}

function untimed(...reasons: readonly Reason[]): Hold {
  return { reasons, until: null };
}

function timed(reason: Reason, until: Millis): Hold {
  return { reasons: [reason], until };
}
