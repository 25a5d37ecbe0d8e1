/**
 * Says what the silence of a sidecar means. A sidecar is:
 * - "unreported" until it has told a new leader which files it has.
 * - "away" after it has lost its stream.
 * - "cut off" when it has been silent for so long that it copies the live sources by itself. Only
 *   the sidecars of a generated policy do that.
 */

import type { Millis, TargetPod } from '../../../lib/model/situation.ts';
import { isFullyReady } from './pod-health.ts';
import { type Clock, type PodsAndClock, startedPods, timeoutMs } from './state.ts';

/**
 * The time that a sidecar needs to find a new leader. The sidecar gives up a silent leader after at
 * most 50 s. At least 13 s have passed when the new leader starts, so at most 37 s are left.
 */
export const REPORT_MS: Millis = 45_000;

/** A sidecar that has lost its stream begins to copy the live sources after this time. */
const CUT_OFF_MS: Millis = 90_000;

/**
 * The end of a new leader's wait for reports. The wait is at least `REPORT_MS`. Otherwise a canary
 * that reports late would lose its slot to another pod, and both would have the candidate.
 */
export function reportsDeadline({ policy, leaderSince }: Clock): Millis {
  return leaderSince + Math.max(timeoutMs(policy), REPORT_MS);
}

/**
 * Started pods that may still report to a new leader. The leader opens no wave and fails no pod
 * until they have reported.
 */
export function unreportedPods(situation: PodsAndClock): readonly TargetPod[] {
  return startedPods(situation.pods).filter((pod) => isUnreported(situation, pod));
}

export function isUnreported(clock: Clock, { link }: TargetPod): boolean {
  return link.kind === 'unreported' && clock.now < reportsDeadline(clock);
}

/** The pod is replaced to get new config, and a sidecar delivers the files that it starts with. */
export function bootsFromSidecar({ pin }: TargetPod): boolean {
  return pin?.sidecar !== undefined;
}

/**
 * The pod is replaced to get new config, and its running sidecar has not said which files it has.
 */
export function hasUnknownFiles({ pin }: TargetPod): boolean {
  return pin?.sidecar === 'running' && pin.on === null;
}

/** This leader knows which config the pod has. A pod without a sidecar needs no report. */
export function hasReported(pod: TargetPod): boolean {
  return pod.link.kind !== 'unreported' && !hasUnknownFiles(pod);
}

/**
 * When the pod's sidecar disconnected, or null while it is connected. A sidecar that has never
 * reported to this leader counts as disconnected since the leader took over.
 */
export function awaySince({ link }: TargetPod, leaderSince: Millis): Millis | null {
  if (link.kind === 'connected') return null;
  return link.kind === 'away' ? link.since : leaderSince;
}

/** The pod of a generated policy has no sidecar, or one that does not reach the operator. */
export function followsLiveSources(clock: Clock, pod: TargetPod): boolean {
  return pod.readsLive === true || isCutOff(clock, pod);
}

export function isCutOff(clock: Clock, pod: TargetPod): boolean {
  const at = cutOffAt(clock, pod);
  return at !== null && clock.now >= at;
}

/** When the pod's sidecar counts as cut off, if it stays silent. Null if that does not apply. */
export function cutOffAt(clock: Clock, pod: TargetPod): Millis | null {
  const { link, ready, bornAt } = pod;
  if (!clock.isGenerated || !ready || link.kind === 'connected') return null;
  // An unreported sidecar may have had its stream until this leader began. A new pod only gets the
  // time to find this leader.
  if (link.kind === 'unreported')
    return Math.max(reportsDeadline(clock), clock.leaderSince + CUT_OFF_MS, bornAt + REPORT_MS);
  // The sidecar is away. On a dead node it copies nothing, and there the pod is not fully Ready.
  return isFullyReady(pod) ? link.since + CUT_OFF_MS : null;
}
