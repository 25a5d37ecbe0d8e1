/** Holds: the reasons why a rollout does not go forward. A rollback is never held. */

import { CAUSES, currentCause, currentRestart, hasWayBack } from '../causes.ts';
import { sayRenewal } from '../pods/renewed.ts';
import { isSince, unpinnedSince } from '../pods/state.ts';
import { isQuarantined, openedWaves } from '../../../lib/model/progress.ts';
import { phaseOf } from '../../../lib/model/reasons.ts';
import { awaitsEditUntil, awaitsTemplateUntil, isRevert } from '../releases.ts';
import type { Millis, Reason, Situation, Snapshot } from '../../../lib/model/situation.ts';
import { formatTime } from '../../../lib/model/words.ts';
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
  if (snapshot.progress.noWaves === 'GoingBack' && snapshot.progress.candidate !== null)
    return pauseOfRollout(snapshot);
  return holdForPerson(snapshot) ?? holdByNextRevision(snapshot);
}

/** The hold that keeps the sources' revision from starting a rollout, or null. A failure of the current rollout is no such hold. */
export function holdBeforeStart(snapshot: Snapshot): Hold | null {
  const { source, progress } = snapshot;
  if (source.kind === 'present' && isRevert(snapshot, source.revision))
    return holdForPair(snapshot);
  // A fix starts without a person's decision. It needs an open window, even if the current rollout was exempt from windows.
  const asNewEdit: Snapshot = {
    ...snapshot,
    progress: { ...progress, failed: null, startedBy: { kind: 'Edit' } },
  };
  if (source.kind === 'present' && source.isRenewal === true)
    return (
      holdForPerson({ ...asNewEdit, window: { open: true, changesAt: null } }) ??
      holdByEditRate(snapshot)
    );
  return (
    holdForPerson(asNewEdit) ??
    holdByEditRate(snapshot) ??
    holdByInterval(snapshot) ??
    holdByRenewal(snapshot) ??
    holdByOtherPolicy(snapshot)
  );
}

/** A pause, a freeze or a closed window. It stops every assignment except a rollback, including pods that catch up with stable. */
export function currentStop(snapshot: Snapshot): Hold | null {
  const { policy, freeze, window, progress } = snapshot;
  if (policy.paused) return untimed({ reason: 'PolicyPaused' });
  const pause = pauseOfRollout(snapshot);
  if (pause !== null) return pause;
  if (freeze !== null) return untimed({ reason: 'Frozen', text: freeze });
  if (window.open || !currentCause(progress).waitsForWindow) return null;
  if (window.changesAt === null) return untimed({ reason: 'WindowInvalid', text: window.mistake });
  return timed({ reason: 'WindowClosed', at: formatTime(window.changesAt) }, window.changesAt);
}

function pauseOfRollout({ progress }: Snapshot): Hold | null {
  const pause =
    progress.candidate === null
      ? undefined
      : progress.heard.find(({ verb, refused }) => verb === 'pause' && refused === null);
  return pause === undefined
    ? null
    : untimed({ reason: 'RolloutPaused', by: pause.by, text: pause.reason ?? '' });
}

/** These reasons hold an edit. They do not hold an undo, which goes to a revision that the pods have run before. */
export function holdsOnlyTheEdit({
  reason,
}: Situation['source'] & { readonly kind: 'held' }): boolean {
  return (
    reason === 'PreflightRunning' || reason === 'PreflightFailed' || reason === 'RevisionsTooLarge'
  );
}

/**
 * The holds that usually need a person: a fault of the sources, new pods that the webhook missed, a pause, freeze or window, or a failure that awaits a
 * decision.
 */
function holdForPerson(snapshot: Snapshot): Hold | null {
  const { source, progress } = snapshot;
  const { candidate, failed } = progress;
  const needsNoEdit =
    candidate !== null &&
    (progress.startedBy?.kind === 'Undo' || currentRestart(progress) !== undefined);
  if (
    source.kind === 'held' &&
    !(needsNoEdit && (holdsOnlyTheEdit(source) || currentRestart(progress)))
  )
    return untimed({ reason: source.reason, text: source.message });
  const unpinned = holdByUnpinnedPods(snapshot);
  if (unpinned !== null) return unpinned;
  const stop = currentStop(snapshot);
  if (failed === null) return stop;
  const failure = recallFailure(progress, { revision: candidate ?? '', ...failed });
  return untimed(...(stop?.reasons ?? []), failure, {
    reason: hasWayBack(snapshot) ? 'AwaitingDecision' : 'NoWayBack',
  });
}

/** The rollout ends before the next edit begins. An edit belongs to a template that came alone only until that has passed its first wave. */
export function finishesFirst({ policy, progress, releases, broughtBack }: Snapshot): boolean {
  // A workload has gone on to another template, so its release cannot finish.
  const isInRollout = (name: string) =>
    progress.releases.some(({ owner, rollout }) => owner === name && rollout === progress.rollout);
  if (releases.some(({ state, owner }) => state === 'waiting' && isInRollout(owner.name)))
    return false;
  // An edit that still has the undone change must not end the undo.
  if (progress.startedBy?.kind === 'Undo' && broughtBack !== undefined) return true;
  const isTemplateAlone = progress.candidate === progress.stable && openedWaves(progress) > 1;
  return (
    currentRestart(progress) === undefined && (policy.onNewRevision === 'Finish' || isTemplateAlone)
  );
}

/** Another rollout begins in a moment, so no more pods get this candidate. */
function holdByNextRevision(snapshot: Snapshot): Hold | null {
  const { source, progress } = snapshot;
  const { candidate, stable, undone } = progress;
  if (
    candidate === null ||
    source.kind !== 'present' ||
    finishesFirst(snapshot) ||
    currentRestart(progress)
  )
    return null;
  const { revision } = source;
  if ([candidate, stable, undone].includes(revision) || isQuarantined(progress, revision))
    return null;
  const pace = holdByEditRate(snapshot);
  return pace && { ...pace, reasons: [{ reason: 'RevisionComesNext', revision }, ...pace.reasons] };
}

/** Slows down a burst of edits, or a writer in a loop. */
function holdByEditRate(snapshot: Snapshot): Hold | null {
  const { policy, edited, now, progress } = snapshot;
  // Each rollout keeps its revision as an object. A writer in a loop must not fill the cluster with them.
  const supersedableAt = (progress.startedAt ?? 0) + SUPERSEDE_MS;
  if (progress.candidate !== null && progress.failed === null && now < supersedableAt)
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
  const { source, progress, releases, now } = snapshot;
  const templateUntil = awaitsTemplateUntil(snapshot);
  if (templateUntil !== null) return timed({ reason: 'AwaitingTemplate' }, templateUntil);
  const editUntil = Math.max(
    0,
    ...releases.filter(({ state }) => state === 'waiting').map(awaitsEditUntil),
  );
  return source.kind === 'present' && source.revision === progress.stable && now < editUntil
    ? timed({ reason: 'AwaitingEdit' }, editUntil)
    : null;
}

function holdByInterval({ policy, now, progress }: Snapshot): Hold | null {
  const next = (progress.startedAt ?? 0) + policy.trigger.minIntervalMs;
  if (progress.startedAt !== null && now < next)
    return timed({ reason: 'AwaitingInterval', at: formatTime(next) }, next);
  return null;
}

/** An edit waits for a renewal, so that a failure has only one possible cause. A stuck renewal holds no edit, because the edit may be the fix. */
function holdByRenewal(snapshot: Snapshot): Hold | null {
  const { progress } = snapshot;
  const renewal =
    progress.candidate === null || currentCause(progress) === CAUSES.Renewal
      ? sayRenewal(snapshot)
      : null;
  const isStuck = progress.candidate !== null && phaseOf(progress.reasons) !== 'Progressing';
  return renewal?.reason === 'Renewing' && !isStuck ? untimed(renewal) : null;
}

/** Waits for another policy that has the same edit first. No event reports its progress, so this hold polls. */
function holdByOtherPolicy({ turn, now }: Snapshot): Hold | null {
  if (turn === null) return null;
  const names = [turn.policy];
  if (turn.kind === 'begun') return timed({ reason: 'AwaitingTurn', names }, now + TURN_POLL_MS);
  return timed({ reason: 'RefusedElsewhere', names }, now + REFUSED_POLL_MS);
}

/** Holds the rollout if the webhook did not pin a new pod to immutable copies of its config. Each further replacement would create another pod that reads the live objects. */
function holdByUnpinnedPods({ pods, progress, now }: Snapshot): Hold | null {
  const { startedAt, candidate } = progress;
  if (candidate === null || startedAt === null) return null;
  // An unpinnable pod matters only if its owner has managed pods. Otherwise it is not the successor of a replaced pod.
  const unpinnable = pods.filter(
    ({ pin, bornAt }) => pin?.unpinnable != null && isSince(bornAt, startedAt),
  );
  const managedOwners = new Set(
    unpinnable.length === 0 ? [] : pods.filter(({ managed }) => managed).map(({ owner }) => owner),
  );
  const blockingPod = unpinnable.find(({ owner }) => managedOwners.has(owner));
  if (blockingPod !== undefined)
    return untimed({
      reason: 'PodUnpinnable',
      text: `${blockingPod.name} reads the live objects: ${blockingPod.pin?.unpinnable}`,
    });
  const unpinned = unpinnedSince(pods, startedAt);
  return (
    unpinned && {
      ...untimed(unpinned.reason),
      until: unpinned.triedAt > now ? unpinned.triedAt : null,
    }
  );
}

function untimed(...reasons: readonly Reason[]): Hold {
  return { reasons, until: null };
}

function timed(reason: Reason, until: Millis): Hold {
  return { reasons: [reason], until };
}
