/** Holds: the reasons why a rollout does not go forward. A rollback is never held. */

import { isDue, renewalReaders, sayRenewal } from '../pods/renewed.ts';
import { hasFailed, isSince, unpinnedSince } from '../pods/state.ts';
import { nextTemplateUntil } from '../new-templates.ts';
import { isQuarantined, isRelease } from '../progress.ts';
import type { Millis, Progress, Reason, Situation, Snapshot } from '../situation.ts';
import { formatTime } from '../words.ts';
import { recallFailure } from './roll-back.ts';

/** The time from the beginning of a rollout until another edit may supersede it. */
const SUPERSEDE_MS: Millis = 5_000;

/** How often to poll whether another policy has passed the same edit, or still refuses it. */
const TURN_POLL_MS: Millis = 3_000;
const REFUSED_POLL_MS: Millis = 30_000;

/** `until`: the time when the hold ends by itself, or null. */
export type Hold = { readonly reasons: readonly Reason[]; readonly until: Millis | null; readonly phase: Progress['phase'] };

/** The hold of the current rollout, or null. */
export function currentHold(snapshot: Snapshot): Hold | null {
  return holdForPerson(snapshot) ?? holdByNextRevision(snapshot);
}

/** The hold that keeps the sources' revision from starting a rollout, or null. A failure of the current rollout is no such hold. */
export function holdBeforeStart(snapshot: Snapshot): Hold | null {
  // A fix starts without a person's decision. It needs an open window, even if the current rollout was exempt from windows.
  const asNewEdit: Snapshot = { ...snapshot, progress: { ...snapshot.progress, failed: null, startedBy: { kind: 'Edit' } } };
  const isRenewal = snapshot.source.kind === 'present' && snapshot.source.isRenewal === true;
  if (isRenewal) return holdForPerson({ ...asNewEdit, window: { open: true, changesAt: null } }) ?? holdByEditRate(snapshot);
  return (
    holdForPerson(asNewEdit) ??
    holdByEditRate(snapshot) ??
    holdByInterval(snapshot) ??
    holdByRenewal(snapshot) ??
    holdByOtherPolicy(snapshot)
  );
}

/** A pause, a freeze or a closed window. It stops every assignment except a rollback, including pods that catch up with stable. */
export function currentStop({ policy, freeze, window, progress }: Snapshot): Hold | null {
  if (policy.paused) return paused({ reason: 'PolicyPaused' });
  const pause = progress.candidate === null ? undefined : progress.heard.find(({ verb, refused }) => verb === 'pause' && refused === null);
  if (pause !== undefined) return paused({ reason: 'RolloutPaused', by: pause.by, text: pause.reason ?? '' });
  if (freeze !== null) return paused({ reason: 'Frozen', text: freeze });
  if (!window.open && !isExemptFromWindows(progress)) {
    if (window.changesAt === null) return { reasons: [{ reason: 'WindowInvalid', text: window.mistake }], until: null, phase: 'Degraded' };
    const until = window.changesAt;
    return { ...paused({ reason: 'WindowClosed', at: formatTime(until) }), until };
  }
  return null;
}

/** An edit that preflight rejects has failed, like an edit that a pod refused. Other faults of the sources may be intended, so they only pause. */
export function phaseOfFault({ reason }: Situation['source'] & { readonly kind: 'held' }): Progress['phase'] {
  if (reason === 'PreflightRunning') return 'Progressing';
  return reason === 'PreflightFailed' ? 'Degraded' : 'Paused';
}

/** These reasons hold an edit. They do not hold an undo, which goes to a revision that the pods have run before. */
export function holdsOnlyTheEdit({ reason }: Situation['source'] & { readonly kind: 'held' }): boolean {
  return reason === 'PreflightRunning' || reason === 'PreflightFailed' || reason === 'RevisionsTooLarge';
}

/**
 * The holds that usually need a person: a fault of the sources, new pods that the webhook missed, a pause, freeze or window, or a failure that awaits a
 * decision.
 */
function holdForPerson(snapshot: Snapshot): Hold | null {
  const { source, progress } = snapshot;
  const { candidate, failed } = progress;
  const isUndo = candidate !== null && progress.startedBy?.kind === 'Undo';
  if (source.kind === 'held' && !(isUndo && holdsOnlyTheEdit(source)))
    return { ...paused({ reason: source.reason, text: source.message }), phase: phaseOfFault(source) };
  const unpinned = holdByUnpinnedPods(snapshot);
  if (unpinned !== null) return unpinned;
  const stop = currentStop(snapshot);
  if (failed === null) return stop;
  const failure = recallFailure(progress, { revision: candidate ?? '', ...failed });
  const next: Reason = { reason: isRelease(progress) ? 'AwaitingRelease' : 'AwaitingDecision' };
  return paused(...(stop?.reasons ?? []), failure, next);
}

/** Another rollout begins in a moment, so no more pods get this candidate. */
function holdByNextRevision(snapshot: Snapshot): Hold | null {
  const { source, policy, progress } = snapshot;
  const { candidate, stable, undone } = progress;
  if (candidate === null || source.kind !== 'present' || policy.onNewRevision === 'Finish') return null;
  const { revision } = source;
  if ([candidate, stable, undone].includes(revision) || isQuarantined(progress, revision)) return null;
  const pace = holdByEditRate(snapshot);
  return pace && { ...pace, reasons: [{ reason: 'RevisionComesNext', revision }, ...pace.reasons] };
}

/** Slows down a burst of edits, or a writer in a loop. */
function holdByEditRate(snapshot: Snapshot): Hold | null {
  const { policy, edited, now, progress } = snapshot;
  // Each rollout keeps its revision as an object. A writer in a loop must not fill the cluster with them.
  const supersedableAt = (progress.startedAt ?? 0) + SUPERSEDE_MS;
  if (progress.candidate !== null && progress.failed === null && now < supersedableAt)
    return progressing({ reason: 'JustBegun' }, supersedableAt);
  const templateWaitEndsAt = nextTemplateUntil(snapshot);
  if (templateWaitEndsAt !== null) return progressing({ reason: 'AwaitingTemplate' }, templateWaitEndsAt);
  const { quietMs, maxWaitMs } = policy.trigger;
  if (edited !== null && quietMs > 0) {
    const until = Math.min(edited.last + quietMs, edited.first + maxWaitMs);
    if (now < until) return progressing({ reason: 'AwaitingQuiet' }, until);
  }
  return null;
}

function holdByInterval({ policy, now, progress }: Snapshot): Hold | null {
  const next = (progress.startedAt ?? 0) + policy.trigger.minIntervalMs;
  if (progress.startedAt !== null && now < next) return progressing({ reason: 'AwaitingInterval', at: formatTime(next) }, next);
  return null;
}

/** An edit waits for a renewal, so that a failure has only one possible cause. A stuck renewal holds no edit, because the edit may be the fix. */
function holdByRenewal(snapshot: Snapshot): Hold | null {
  const renewal = sayRenewal(snapshot);
  if (renewalReaders(snapshot).pods.some((pod) => hasFailed(pod, snapshot) && !isDue(snapshot, pod))) return null;
  return renewal?.reason === 'Renewing' ? { reasons: [renewal], until: null, phase: 'Progressing' } : null;
}

/** Waits for another policy that has the same edit first. No event reports its progress, so this hold polls. */
function holdByOtherPolicy({ turn, now }: Snapshot): Hold | null {
  if (turn === null) return null;
  const names = [turn.policy];
  if (turn.kind === 'begun') return progressing({ reason: 'AwaitingTurn', names }, now + TURN_POLL_MS);
  return { reasons: [{ reason: 'RefusedElsewhere', names }], until: now + REFUSED_POLL_MS, phase: 'Paused' };
}

/** Holds the rollout if the webhook did not pin a new pod to immutable copies of its config. Each further replacement would create another pod that reads the live objects. */
function holdByUnpinnedPods({ pods, progress, now }: Snapshot): Hold | null {
  const { startedAt, candidate } = progress;
  if (candidate === null || startedAt === null) return null;
  // An unpinnable pod matters only if its owner has managed pods. Otherwise it is not the successor of a replaced pod.
  const unpinnable = pods.filter(({ pin, bornAt }) => pin?.unpinnable != null && isSince(bornAt, startedAt));
  const managedOwners = new Set(unpinnable.length === 0 ? [] : pods.filter(({ managed }) => managed).map(({ pin }) => pin?.owner));
  const blockingPod = unpinnable.find(({ pin }) => managedOwners.has(pin?.owner));
  if (blockingPod !== undefined)
    return paused({ reason: 'PodUnpinnable', text: `${blockingPod.name} reads the live objects: ${blockingPod.pin?.unpinnable}` });
  const unpinned = unpinnedSince(pods, startedAt);
  return unpinned && { ...paused(unpinned.reason), until: unpinned.triedAt > now ? unpinned.triedAt : null };
}

/** Windows apply only to rollouts that an edit started. */
function isExemptFromWindows({ candidate, startedBy }: Progress): boolean {
  return candidate !== null && startedBy !== null && startedBy.kind !== 'Edit';
}

function paused(...reasons: readonly Reason[]): Hold {
  return { reasons, until: null, phase: 'Paused' };
}

function progressing(reason: Reason, until: Millis): Hold {
  return { reasons: [reason], until, phase: 'Progressing' };
}
