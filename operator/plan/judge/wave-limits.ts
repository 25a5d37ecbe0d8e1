/**
 * The limits that end a wave in which no remaining pod and no gate has failed. The first is the
 * progress deadline.
 *
 * A wave of up to three pods also has a limited number of canaries. For example, if the only canary
 * is deleted three times before its bake ends, no fourth pod gets the candidate.
 *
 * A canary counts as failed if the kubelet evicted it for exceeding its own storage limits. That
 * needs a separate check, because an evicted pod is no longer in the wave, and its successor may
 * look healthy. An eviction by a node drain does not count.
 */

import { isLastWave } from '../../../lib/model/progress.ts';
import type { Failure, Millis, RemovedPod, Uid } from '../../../lib/model/situation.ts';
import { earliest, latest, sentence } from '../../../lib/model/words.ts';
import { isSince, runsCandidate, startedPods, wasRemovedWithCandidate } from '../pods/index.ts';
import { type ActiveSnapshot, type ActiveView, currentRestart } from '../state/index.ts';
import { openBakeMs } from '../waves/index.ts';
import { probesAnswerAt } from './await-probes.ts';
import { readsDueAt } from './await-reads.ts';
import { watchedSince } from './measurements.ts';

/**
 * A wave stops when it has lost this many canaries per slot. Drains and scale-downs take canaries
 * away, and each successor exposes one more pod to the candidate.
 */
const LOSSES_PER_SLOT = 3;

/** The canaries of a larger wave are not recorded, because each would cost a status write. */
const MAX_RECORDED_WAVE_SIZE = 3;

/**
 * The uids of the pods that have had the candidate in the open wave, including those that are gone.
 */
export function recordCanaries(view: ActiveView): readonly Uid[] {
  const { rollout, reached } = view;
  const { canaries, failed } = rollout;
  // After a failure, a person deletes pods on purpose. A restart risks no new content. After a
  // scale from zero, an autoscaler adds and removes pods, and all of them get the candidate.
  const expectsDeletions = failed !== null || rollout.isAtZero || currentRestart(rollout) !== null;
  if (reached.length > MAX_RECORDED_WAVE_SIZE || expectsDeletions) return canaries;
  const current = reached.filter((pod) => runsCandidate(pod, view)).map(({ uid }) => uid);
  // An unschedulable pod has never run the candidate, so it does not count.
  const unschedulable = reached.filter(({ pin }) => pin?.trouble?.isUnschedulable);
  const neverRan = new Set(unschedulable.map(({ uid }) => uid));
  // Each slot has the pods that are gone, and the current one.
  const maxRecorded = (LOSSES_PER_SLOT + 1) * MAX_RECORDED_WAVE_SIZE;
  return [...new Set([...canaries, ...current]).difference(neverRan)].slice(-maxRecorded);
}

/**
 * The failure of a wave in which too many recorded canaries are gone, or null. The last wave
 * has no such limit, because every pod gets the candidate there anyway.
 */
export function judgeLostCanaries(view: ActiveView): Failure | null {
  const { rollout, candidate, pods, reached } = view;
  const isThere = (uid: Uid) => pods.some((pod) => pod.uid === uid && !pod.isLost);
  const gone = rollout.canaries.filter((uid) => !isThere(uid)).length;
  const limit = LOSSES_PER_SLOT * Math.max(1, reached.length);
  if (isLastWave(rollout) || gone < limit) return null;
  return {
    reason: 'PodLost',
    message: `${gone} pods on ${candidate} were deleted or evicted before wave ${rollout.wave + 1} had passed`,
  };
}

/**
 * The deadline during an "outage", in which both the canaries and the pods on stable fail. It is
 * the usual one, but at least `deadline` after the first pod of the wave became unready.
 */
export function outageDeadline(view: ActiveView): Millis | null {
  const deadline = progressDeadline(view);
  const beganAt = earliest(view.reached.map(({ unreadySince }) => unreadySince));
  if (deadline === null || beganAt === null) return deadline;
  return Math.max(deadline, beganAt + view.policy.deadlineMs);
}

/**
 * The time when the rollout fails for lack of progress: `deadline` after the last step of a pod, or
 * after the end of the last hold. A running bake counts as progress. Null if there are no pods.
 * With a deadline of 10 minutes and a bake that ends at 10:05, that is 10:15.
 */
export function progressDeadline(snapshot: ActiveSnapshot): Millis | null {
  const { policy, pods, now, rollout } = snapshot;
  const started = startedPods(pods);
  if (started.length === 0) return null;
  const plannedEnd = rollout.kind === 'Baking' ? watchedSince(snapshot) + openBakeMs(snapshot) : 0;
  const bakeEndsAt = Math.max(plannedEnd, probesAnswerAt(snapshot), readsDueAt(snapshot));
  const onCandidate = started.filter((pod) => runsCandidate(pod, snapshot));
  const progressTimes = [
    // The birth of the oldest pod, so that time without any pod does not count.
    started.reduce((oldest, { bornAt }) => Math.min(oldest, bornAt), Infinity),
    rollout.startedAt ?? 0,
    rollout.waves.at(-1)?.openedAt ?? 0,
    rollout.progressedAt ?? 0, // For example, the end of the last hold.
    bakeEndsAt,
    ...onCandidate.map(({ running }) => running?.at ?? 0), // When each pod got the candidate.
  ];
  // Only the end of a bake may lie in the future. A later time came from a clock that was ahead.
  return Math.min(latest(progressTimes), Math.max(now, bakeEndsAt)) + policy.deadlineMs;
}

/**
 * Returns a failure if more canaries were evicted than `rollout.forgiven`. That field is the number
 * of failed pods that a person has accepted by promoting the rollout.
 */
export function judgeEvictions(view: ActiveView): Failure | null {
  const { rollout, candidate } = view;
  const messages = evictedCanaries(view).map(
    ({ name }) => `the kubelet evicted ${name} on ${candidate}, because it exceeded its own limits`,
  );
  return messages.length > rollout.forgiven
    ? { reason: 'PodLost', message: sentence(messages) }
    : null;
}

/** The evicted pods that were recorded as canaries, or started on the candidate in this rollout. */
export function evictedCanaries(view: ActiveView): readonly RemovedPod[] {
  const { removed, rollout } = view;
  // A restart keeps the content, which therefore cannot be the cause.
  if (currentRestart(rollout) !== null) return [];
  const startedOnCandidate = (pod: RemovedPod) =>
    wasRemovedWithCandidate(pod, view) && isSince(pod.bornAt, rollout.startedAt ?? 0);
  return removed
    .filter(({ state }) => state === 'evicted')
    .filter((pod) => rollout.canaries.includes(pod.uid) || startedOnCandidate(pod));
}
