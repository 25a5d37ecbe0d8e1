/**
 * Replaces pods in waves without a new revision, in three cases: `spec.leave` takes the pods out of Fleet Reload, `spec.pin` points them at immutable
 * copies of their config (a pin), and a renewal gives them content that a machine wrote, such as a certificate.
 */

import { isDeepStrictEqual } from 'node:util';
import { detachedToDelete, limitReplacements, countReached, whyStuck } from '../pods/limits.ts';
import { podsFailedOnRenewal, isDue, isOnCandidate, renewalReaders, sayRenewal } from '../pods/renewed.ts';
import { hasFailed, podToTry, unpinnedSince } from '../pods/state.ts';
import { INITIAL_PROGRESS, isReturning, lastRenewal } from '../progress.ts';
import { joinReasons } from '../reasons.ts';
import { nextReplacementAt, replacesFrom } from './replace.ts';
import type {
  Millis,
  Owner,
  Plan,
  ReplaceablePod,
  Progress,
  Reason,
  Renewed,
  Replacement,
  Situation,
  Snapshot,
  TargetPod,
} from '../situation.ts';
import { currentStop } from '../steps/holds.ts';
import { earliest, formatTime } from '../words.ts';

/** The time that each webhook needs to see that the policy leaves. A pod from a slower webhook is replaced once more. */
const WEBHOOK_LAG_MS: Millis = 2_000;

/**
 * Plans `spec.leave`: pods with a sidecar or a pin (`managed`) are replaced by pods that read the live objects. The pods themselves show the progress. The status
 * records only the start time.
 */
export function replaceAllLeaving(snapshot: Snapshot): Plan {
  const { owners = [], now, pods, progress: before } = snapshot;
  const remaining = pods.filter(({ managed }) => managed);
  const hasLeft = remaining.length === 0 && owners.every(({ detached }) => detached.length === 0);
  if (hasLeft) return createPlan({ ...before, phase: 'Paused', reasons: [{ reason: 'Left' }] });

  const stop = currentStop(snapshot);
  const isLeaving = before.reasons.some(({ reason }) => reason === 'Leaving');
  const since = (isLeaving ? before.progressedAt : null) ?? now;
  const isWebhookInformed = now >= since + WEBHOOK_LAG_MS;
  const { next, wakeAt } = nextInWaves(snapshot, remaining, (pod) => !pod.managed);
  const stuck = whyStuck(snapshot, [...strandedPods(remaining, owners), ...failedOnLiveObjects(snapshot)], next);
  const reasons = [...(stop?.reasons ?? []), ...(stuck === null ? [] : [stuck]), { reason: 'Leaving' } as const];
  const phase = stop?.phase ?? (stuck === null ? 'Progressing' : 'Paused');
  return createPlan(
    { ...before, phase, reasons, progressedAt: since },
    isWebhookInformed && stop === null ? limitReplacements(snapshot, next) : [],
    earliest([isWebhookInformed ? null : since + WEBHOOK_LAG_MS, stop?.until ?? null, wakeAt, nextReplacementAt(snapshot)]),
  );

  function createPlan(progress: Progress, replace: readonly Replacement[] = [], wakeAt: Millis | null = null): Plan {
    const leave = detachedToDelete(snapshot);
    return {
      progress,
      assignments: [],
      answer: null,
      measure: null,
      gates: [],
      restarts: { slots: 0, replace, leave },
      sets: [],
      held: [],
      wakeAt,
    };
  }
}

/**
 * Adds `spec.pin` to the plan: pods that read the live objects are replaced by pods that are pinned to stable. Such pods are older than their policy, or were
 * created while the webhook was down. A rollout has priority, because it replaces these pods too.
 */
export function replaceAllUnpinned(snapshot: Snapshot, plan: Plan): Plan {
  const { pods, now, progress: before } = snapshot;
  const { progress, restarts } = plan;
  const isAtRest = progress.candidate === null && progress.stable !== null && !isReturning(progress);
  const liveReaders = pods.filter((pod) => pod.managed && readsLiveObjects(pod));
  if (restarts === null || !isAtRest || progress.phase !== 'Healthy' || liveReaders.length === 0) return plan;

  const pinningReason = before.reasons.find(({ reason }) => reason === 'Pinning') ?? { reason: 'Pinning', at: formatTime(now) };
  const stop = currentStop({ ...snapshot, progress });
  const isPinned = (pod: TargetPod) => pod.managed && !readsLiveObjects(pod);
  const { next, wakeAt } = nextInWaves(snapshot, liveReaders, isPinned);
  // If successors come without a pin, the webhook is down. Then only one pod is replaced from time to time, as a test.
  const unpinned = unpinnedSince(liveReaders, Date.parse('at' in pinningReason ? pinningReason.at : ''));
  const stuck = unpinned?.reason ?? whyStuck(snapshot, failedOnStable(snapshot, isPinned), next);
  // Replacements for another reason have used the budget of this reconcile.
  const isHeld = stop !== null || now < replacesFrom(snapshot) || restarts.replace.length > 0;
  const eligible = unpinned === null ? (stuck === null ? next : []) : podToTry(unpinned, now);
  const replace = isHeld ? [] : limitReplacements({ ...snapshot, progress }, eligible);
  return {
    ...plan,
    progress: {
      ...progress,
      phase: stop?.phase ?? (stuck === null ? 'Progressing' : 'Paused'),
      reasons: [...(stop?.reasons ?? []), ...(stuck === null ? [] : [stuck]), pinningReason],
    },
    restarts: { ...restarts, replace: [...restarts.replace, ...replace] },
    wakeAt: earliest([plan.wakeAt, stop?.until ?? null, wakeAt, unpinned !== null && unpinned.triedAt > now ? unpinned.triedAt : null]),
  };
}

/**
 * Returns the pods that the next wave replaces. The wave begins when all replaced pods are Ready and the previous wave has baked. `remaining`: pods that are yet to
 * be replaced. The wave follows from the number of replaced pods, so no state is stored.
 */
function nextInWaves(
  { pods, owners = [], policy, now }: Snapshot,
  remaining: readonly TargetPod[],
  isDone: (pod: TargetPod) => boolean,
): { readonly next: readonly ReplaceablePod[]; readonly wakeAt: Millis | null } {
  const done = pods.filter(isDone);
  const missing = owners.reduce((sum, owner) => sum + owner.missing, 0);
  const wanted = pods.length + missing;
  const openIndex = policy.waves.findIndex(({ upTo }) => countReached(upTo, wanted) > done.length);
  const previousWave = policy.waves[openIndex === -1 ? policy.waves.length - 1 : openIndex - 1];
  const isBetweenWaves = previousWave !== undefined && countReached(previousWave.upTo, wanted) === done.length;
  // A successor that is yet to be made counts as not Ready.
  if (missing > 0 || done.some(({ ready }) => !ready)) return { next: [], wakeAt: null };
  const bakedAt = isBetweenWaves ? Math.max(0, ...done.map(({ pin }) => (pin?.readyAt ?? now) + previousWave.bakeMs)) : 0;
  if (bakedAt > now) return { next: [], wakeAt: bakedAt };
  const size = countReached(policy.waves[openIndex]?.upTo ?? '100%', wanted);
  const ownersWithoutSidecar = new Set(owners.flatMap(({ name, hasSidecar }) => (hasSidecar ? [] : [name])));
  const isReplaceable = (pod: TargetPod): pod is ReplaceablePod => pod.pin !== undefined && ownersWithoutSidecar.has(pod.pin.owner);
  const eligible = remaining
    .filter(isReplaceable)
    .toSorted((a, b) => (b.pin.ordinal ?? 0) - (a.pin.ordinal ?? 0) || (a.name < b.name ? -1 : 1));
  return { next: eligible.slice(0, Math.max(0, size - done.length)), wakeAt: null };
}

/** Messages about pods that would come back with a sidecar, or would not come back at all. */
function strandedPods(remaining: readonly TargetPod[], owners: readonly Owner[]): readonly string[] {
  const templateMessages = owners.flatMap(({ name, hasSidecar }) =>
    hasSidecar ? [`${name} has the sidecar in its own template: take it out there`] : [],
  );
  const names = new Set(owners.map(({ name }) => name));
  const withoutController = remaining.filter(({ pin }) => pin === undefined || !names.has(pin.owner));
  return [...templateMessages, ...withoutController.map(({ name }) => `no controller recreates pod ${name}: delete the pod yourself`)];
}

/** Messages about pods that read the live objects and do not get Ready. */
function failedOnLiveObjects({ pods, policy, now }: Snapshot): readonly string[] {
  const failed = pods.filter((pod) => !pod.managed && hasFailed(pod, { policy, now }));
  return failed.map(({ name, pin }) => `${name} reads the live objects, and is not Ready${pin?.trouble ? `: ${pin.trouble.message}` : ''}`);
}

function failedOnStable({ pods, policy, now }: Snapshot, isPinned: (pod: TargetPod) => boolean): readonly string[] {
  const failed = pods.filter((pod) => isPinned(pod) && hasFailed(pod, { policy, now }));
  return failed.map(({ name, pin }) => `${name} is not Ready on stable${pin?.trouble ? `: ${pin.trouble.message}` : ''}`);
}

function readsLiveObjects({ pin }: TargetPod): boolean {
  return pin?.isPinned === false || pin?.mayBeOlder === true;
}

/** The number of deleted renewed sources that are remembered. A machine usually creates such an object again. */
const MAX_DELETED_SOURCES = 16;
/** Machines renew several objects one after another. No pod is replaced before this time is over. */
const RENEWAL_DELAY_MS: Millis = 5_000;
/** Another object that is renewed a little later joins the same replacement. Few pods have been replaced by then. */
const JOIN_MS: Millis = 60_000;

/**
 * Records new digests of renewed sources, such as certificates, which pods always read live. A renewal waits for `renewalIntervalMs` after the previous one,
 * unless that one failed: the new content may be the fix.
 */
export function followRenewals(situation: Situation): Progress {
  const progress = situation.progress ?? INITIAL_PROGRESS;
  const { renewed: liveDigests, now, policy } = situation;
  if (liveDigests === undefined) return progress;
  const lastRenewalAt = lastRenewal(progress);
  // Failures are judged against the recorded digests, not against the current ones.
  const failed = podsFailedOnRenewal({ ...situation, progress, renewed: progress.renewed });
  const mayBegin = lastRenewalAt === null || now >= lastRenewalAt + policy.trigger.renewalIntervalMs || failed.length > 0;
  const renewed = liveDigests.map(({ source, digest }): Renewed => {
    const before = progress.renewed.find((it) => it.source === source);
    if (before === undefined) return { source, digest, at: null };
    if (before.digest === digest) return before;
    // A change soon after the last renewal joins that renewal.
    if (lastRenewalAt !== null && now < lastRenewalAt + (before.at === lastRenewalAt ? RENEWAL_DELAY_MS : JOIN_MS))
      return { source, digest, at: lastRenewalAt };
    return mayBegin ? { source, digest, at: now } : before;
  });
  const deleted = progress.renewed.filter(({ source }) => !liveDigests.some((it) => it.source === source)).slice(-MAX_DELETED_SOURCES);
  const all = [...deleted, ...renewed];
  return isDeepStrictEqual(all, progress.renewed) ? progress : { ...progress, renewed: all };
}

/**
 * Adds a renewal to the plan: pods that started with older content are replaced in waves. A renewal needs no window and no approval, and has no rollback. A moving
 * rollout has priority, because its new pods read the current content. Only failed pods are replaced then, because the rollout may be waiting for them.
 */
export function replaceForRenewal(before: Snapshot, plan: Plan): Plan {
  const { progress, restarts } = plan;
  const snapshot = { ...before, progress };
  const reason = sayRenewal(snapshot);
  if (restarts === null || reason === null) return plan;
  const mayReplaceHealthy = !isMoving(snapshot);
  const due = snapshot.pods.filter((pod) => isDue(snapshot, pod) && (mayReplaceHealthy || hasFailed(pod, snapshot)));
  if (!mayReplaceHealthy && due.length === 0) return plan;

  const { now } = snapshot;
  const lastRenewalAt = lastRenewal(progress) ?? 0;
  // With a surge, a failed pod goes last: it blocks no other pod, and may never recover. Without a surge it goes first, because it blocks all others.
  const withSurge = new Set((snapshot.owners ?? []).flatMap(({ name, surge }) => (surge > 0 ? [name] : [])));
  const goesFirst = (pod: TargetPod) => hasFailed(pod, snapshot) !== withSurge.has(pod.pin?.owner ?? '');
  const first = due.filter(goesFirst);
  const dueSet = new Set(due);
  const { next, wakeAt } = nextInWaves(renewalReaders(snapshot), first.length > 0 ? first : due, (pod) => !dueSet.has(pod));
  const hasRenewalFailed = reason.reason === 'RenewalFailed';
  const stop = currentStop({ ...snapshot, window: { open: true, changesAt: null } });
  const outside = renewalReaders(snapshot).pods.flatMap(({ name, ready, pin }) =>
    !ready && pin?.trouble?.cause === 'outside' ? [`${name} does not start: ${pin.trouble.message}`] : [],
  );
  const stuck = whyStuck(snapshot, outside, next);
  const startsAt = Math.max(lastRenewalAt + RENEWAL_DELAY_MS, replacesFrom(snapshot));
  // Replacements for another reason have used the budget of this reconcile.
  const isHeld = stop !== null || hasRenewalFailed || now < startsAt || restarts.replace.length > 0;
  // Pods that were unavailable before the renewal use no budget.
  const replace = isHeld ? [] : limitReplacements({ ...snapshot, progress: { ...progress, startedAt: lastRenewalAt } }, next);
  const isHealthy = progress.phase === 'Healthy';
  const phase = stop?.phase ?? (hasRenewalFailed ? 'Degraded' : stuck === null ? 'Progressing' : 'Paused');
  const otherReasons = progress.reasons.filter(({ reason }) => !RENEWAL_REASONS.includes(reason));
  return {
    ...plan,
    progress: {
      ...progress,
      phase: isHealthy ? phase : progress.phase,
      reasons: joinReasons(isHealthy ? [] : otherReasons, stop?.reasons, stuck === null ? [] : [stuck], [reason]),
    },
    restarts: {
      ...restarts,
      // `slots` is how many new pods may start on the candidate. The successor of a pod on the candidate needs one.
      slots: restarts.slots + next.filter((pod) => isOnCandidate(snapshot, pod) && replace.some(({ uid }) => uid === pod.uid)).length,
      replace: [...restarts.replace, ...replace],
    },
    wakeAt: earliest([
      plan.wakeAt,
      wakeAt,
      stop?.until ?? null,
      ...[startsAt, lastRenewalAt + snapshot.policy.trigger.renewalIntervalMs].filter((time) => time > now),
    ]),
  };
}

/** A rollout or a rollback is replacing pods now. A rollback whose pods are all on stable does not count, because they may need the renewal. */
function isMoving({ progress, pods }: Snapshot): boolean {
  const { candidate, stable, phase } = progress;
  if (candidate !== null) return phase === 'Progressing';
  return isReturning(progress) && pods.some(({ managed, pin }) => managed && pin?.on?.includes(stable ?? '') === false);
}

const RENEWAL_REASONS: readonly string[] = ['Renewing', 'RenewalWaits', 'RenewalFailed'] satisfies readonly Reason['reason'][];
