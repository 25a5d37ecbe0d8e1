/**
 * Counts a canary as failed if the kubelet evicted it for exceeding its own storage limits.
 * judge/judge.ts needs this separate check because an evicted pod is no longer in the wave, and its
 * successor may look healthy. An eviction by a node drain does not count.
 */

import type { Failure, RemovedPod } from '../../../lib/model/situation.ts';
import { sentence } from '../../../lib/model/words.ts';
import { isSince, wasRemovedWithCandidate } from '../pods/index.ts';
import { type ActiveView, currentRestart } from '../state/index.ts';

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
