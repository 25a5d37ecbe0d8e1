/**
 * What machines renew, such as a certificate, is never pinned: pods read it live. A renewal is a rollout of its own, on stable. It replaces the pods that started with
 * older content, in waves, and waits for no window and no approval. There is no way back from it.
 */

import { isDeepStrictEqual } from 'node:util';
import { limitReplacements, stuckOn } from '../pods/limits.ts';
import { failedPods, isDue, isOnCandidate, readersOf, sayRenewal } from '../pods/renewed.ts';
import { hasFailed } from '../pods/state.ts';
import { beginning, isReturning, lastRenewal } from '../progress.ts';
import { joinReasons } from '../reasons.ts';
import type { TargetPod, Millis, Plan, Progress, Reason, Renewed, Situation, Snapshot } from '../situation.ts';
import { currentStop } from '../steps/holds.ts';
import { earliest } from '../words.ts';
import { nextInWaves } from './all-pods.ts';
import { replacesFrom } from './replace.ts';

/** A machine makes a deleted object again. Of those that are gone, so many are remembered. */
const MAX_GONE = 16;
/** Machines renew several objects one after another. No pod is replaced before this time is over. */
const TOGETHER_MS: Millis = 5_000;
/** Another object that is renewed a little later joins the same replacement. Few pods have been replaced by then. */
const JOIN_MS: Millis = 60_000;

/** Takes up what was renewed, unless pods were replaced for another renewal a short time ago. If that one failed, the next one may mend it. */
export function followRenewals(situation: Situation): Progress {
  const progress = situation.progress ?? beginning;
  const { renewed: present, now, policy } = situation;
  if (present === undefined) return progress;
  const last = lastRenewal(progress);
  // The pods failed on what was taken up, and not on what is there now.
  const failed = failedPods({ ...situation, progress, renewed: progress.renewed });
  const isDue = last === null || now >= last + policy.trigger.renewalIntervalMs || failed.length > 0;
  const renewed = present.map(({ source, digest }): Renewed => {
    const before = progress.renewed.find((it) => it.source === source);
    if (before === undefined) return { source, digest, at: null };
    if (before.digest === digest) return before;
    if (last !== null && now < last + (before.at === last ? TOGETHER_MS : JOIN_MS)) return { source, digest, at: last };
    return isDue ? { source, digest, at: now } : before;
  });
  const gone = progress.renewed.filter(({ source }) => !present.some((it) => it.source === source)).slice(-MAX_GONE);
  const all = [...gone, ...renewed];
  return isDeepStrictEqual(all, progress.renewed) ? progress : { ...progress, renewed: all };
}

/**
 * Adds the replacement of pods that started with older content to the plan. A rollout that moves comes first: its new pods read the present content. But it may wait
 * for a pod that is unhealthy on the older content.
 */
export function replaceForRenewal(before: Snapshot, plan: Plan): Plan {
  const { progress, restarts } = plan;
  const snapshot = { ...before, progress };
  const reason = sayRenewal(snapshot);
  if (restarts === null || reason === null) return plan;
  const mayBeHealthy = !isMoving(snapshot);
  const due = snapshot.fleet.filter((pod) => isDue(snapshot, pod) && (mayBeHealthy || hasFailed(pod, snapshot)));
  if (!mayBeHealthy && due.length === 0) return plan;

  const { now } = snapshot;
  const last = lastRenewal(progress) ?? 0;
  // Where successors come first, an unhealthy pod holds up no other, and may be unhealthy for ever. Else it goes first: it serves nobody, and holds up all others.
  const withSurge = new Set((snapshot.owners ?? []).flatMap(({ name, surge }) => (surge > 0 ? [name] : [])));
  const isFirst = (pod: TargetPod) => hasFailed(pod, snapshot) !== withSurge.has(pod.pin?.owner ?? '');
  const first = due.filter(isFirst);
  const behind = new Set(due);
  const { next, wakeAt } = nextInWaves(readersOf(snapshot), first.length > 0 ? first : due, (pod) => !behind.has(pod));
  const isStopped = reason.reason === 'RenewalFailed';
  const stop = currentStop({ ...snapshot, window: { open: true, changesAt: null } });
  const outside = readersOf(snapshot).fleet.flatMap(({ name, ready, pin }) =>
    !ready && pin?.trouble?.cause === 'outside' ? [`${name} does not start: ${pin.trouble.message}`] : [],
  );
  const stuck = stuckOn(snapshot, outside, next);
  const startsAt = Math.max(last + TOGETHER_MS, replacesFrom(snapshot));
  // What is replaced for another reason takes the budget of this reconcile.
  const isHeld = stop !== null || isStopped || now < startsAt || restarts.replace.length > 0;
  // Pods that were away before the renewal are not missed more than before.
  const replace = isHeld ? [] : limitReplacements({ ...snapshot, progress: { ...progress, startedAt: last } }, next);
  const isHealthy = progress.phase === 'Healthy';
  const phase = stop?.phase ?? (isStopped ? 'Degraded' : stuck === null ? 'Progressing' : 'Paused');
  const others = progress.reasons.filter(({ reason }) => !OWN.includes(reason));
  return {
    ...plan,
    progress: {
      ...progress,
      phase: isHealthy ? phase : progress.phase,
      reasons: joinReasons(isHealthy ? [] : others, stop?.reasons, stuck === null ? [] : [stuck], [reason]),
    },
    restarts: {
      ...restarts,
      // The successor of a pod on the candidate takes its slot.
      slots: restarts.slots + next.filter((pod) => isOnCandidate(snapshot, pod) && replace.some(({ uid }) => uid === pod.uid)).length,
      replace: [...restarts.replace, ...replace],
    },
    wakeAt: earliest([
      plan.wakeAt,
      wakeAt,
      stop?.until ?? null,
      ...[startsAt, last + snapshot.policy.trigger.renewalIntervalMs].filter((time) => time > now),
    ]),
  };
}

/** Pods get another revision now. Pods that are back on stable, and not well, may need the renewal. */
function isMoving({ progress, fleet }: Snapshot): boolean {
  const { candidate, stable, phase } = progress;
  if (candidate !== null) return phase === 'Progressing';
  return isReturning(progress) && fleet.some(({ managed, pin }) => managed && pin?.on?.includes(stable ?? '') === false);
}

const OWN: readonly string[] = ['Renewing', 'RenewalWaits', 'RenewalFailed'] satisfies readonly Reason['reason'][];
