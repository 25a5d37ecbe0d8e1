/**
 * Judges a pod that reloads in place, for answer.ts. The result is the pod's "answer": it has
 * `applied` the revision, is still `awaited`, or has `failed`. The sidecar has to acknowledge the
 * revision (the "ack") and stay connected. Then the app has to be Ready, without too many restarts.
 */

import { prefixMessage } from '../../../lib/model/clauses.ts';
import { READINESS_GATE } from '../../../lib/model/progress.ts';
import type {
  Failure,
  Millis,
  Revision,
  Running,
  TargetPod,
} from '../../../lib/model/situation.ts';
import {
  ackDeadline,
  awaySince,
  countedRevision,
  countRestarts,
  hasReloaded,
  isExhausted,
  isSince,
  isUnconfirmed,
  probeRecoversBy,
  readyDeadline,
  reloadingUntil,
  restartsSince,
  retryWaitsUntil,
  timeoutMs,
  wasOnceReady,
  wasUnhealthyBefore,
} from '../pods/index.ts';
import { isActive, type PodAnswer, type Snapshot } from '../state/index.ts';

/**
 * Kubernetes reports starts in whole seconds. A start in the second of the ack may have been before
 * or after the ack. So it explains an unready pod, but is not counted against a Ready one.
 */
const SECOND_MS: Millis = 1_000;

/**
 * A readiness probe may fail up to this long before a busy kubelet reports that the container
 * ended.
 */
const KUBELET_LAG_MS: Millis = 10_000;

/** The extra time for an app that starts on the revision, instead of reloading it. */
const START_MS: Millis = 300_000;

const APPLIED: PodAnswer = { kind: 'applied' };

export function readSidecarAnswer(
  snapshot: Snapshot,
  pod: TargetPod,
  revision: Revision,
): PodAnswer {
  const { policy, leaderSince } = snapshot;
  const { name, asked, running, refused } = pod;
  if (isExhausted(snapshot, pod, revision)) {
    const said = prefixMessage(`${name} refused ${revision}: `, refused ?? { message: '' });
    const handle = refused?.isUnfired && policy.handleDigest;
    const failure: Failure = { reason: 'PodRefused', ...said, ...(handle && { handle }) };
    return { kind: 'failed', failure };
  }
  if (asked?.revision === revision) {
    const message = `${name} did not answer within ${policy.timeoutMs / 1000}s`;
    return failAt(snapshot, ackDeadline(pod, policy) ?? 0, 'PodLost', message);
  }

  // A pod that is being asked for another revision may have left this one already.
  const hasApplied = running !== null && countedRevision(pod) === revision && asked === null;
  const disconnectedAt = awaySince(pod, leaderSince);
  if (disconnectedAt !== null) {
    const lastSeen = hasApplied ? `applied ${revision},` : 'was asked';
    const message = `${name} ${lastSeen} and has been disconnected since`;
    return failAt(snapshot, disconnectedAt + timeoutMs(policy), 'PodLost', message);
  }
  if (!hasApplied) {
    const until = retryWaitsUntil(snapshot, pod);
    return { kind: 'awaited', until, message: `${name} is yet to be asked` };
  }
  if (countBlamedRestarts(snapshot, pod, running) > policy.restarts)
    return failedAnswer('PodRestarted', `${name} restarted after it applied ${revision}`);
  if (skipsReadiness(snapshot, pod)) return APPLIED;
  const isAsReadyAsBefore = pod.ready || wasPartUnreadyBefore(snapshot, pod);
  return isAsReadyAsBefore
    ? awaitReload(snapshot, pod, running)
    : judgeUnreadyPod(snapshot, pod, running);
}

/**
 * The app is ready, and another part of its pod has been unready since before the rollout, as
 * during an outage of the load balancer. That is no excuse if an earlier edit may be the cause.
 */
function wasPartUnreadyBefore({ rollout, quarantined, policy }: Snapshot, pod: TargetPod): boolean {
  const startedAt = rollout.startedAt ?? 0;
  if (pod.unreadyPart === undefined || !wasUnhealthyBefore(pod, startedAt)) return false;
  const unreadySince = pod.unreadySince ?? 0;
  if (!wasOnceReady(pod)) return true;
  const hasEditFailed = quarantined.some(({ at }) => isSince(at, unreadySince));
  // This rollout may have superseded an edit whose pod still had time to recover.
  const recoveryMs = timeoutMs(policy) + (pod.probes?.readiness?.recoveryMs ?? 0);
  const mayHaveSuperseded = rollout.number > 1 && startedAt < unreadySince + recoveryMs;
  return !hasEditFailed && !mayHaveSuperseded;
}

/**
 * The bake waits for a pod that may still be reloading, or its gates would blame the edit for the
 * reload. After `timeout` the gates begin anyway, because they may be quicker than the probe.
 */
function awaitReload(snapshot: Snapshot, pod: TargetPod, running: Running): PodAnswer {
  const { policy, now, candidate } = snapshot;
  const until = Math.min(reloadingUntil(snapshot, pod) ?? 0, running.at + policy.timeoutMs);
  if (now >= until || running.revision !== candidate) return APPLIED;
  return { kind: 'awaited', until, message: `${pod.name} is reloading` };
}

/** An urgent edit came while no pod was Ready, and the app has reloaded it and is running. */
function skipsReadiness({ rollout }: Snapshot, pod: TargetPod): boolean {
  const isSkipped = isActive(rollout) && rollout.skippedGates.includes(READINESS_GATE);
  return isSkipped && hasReloaded(pod) && pod.endedAt.length === 0;
}

/**
 * The pod has applied the revision, but is not Ready. It gets time to recover if its reload, its
 * start or an allowed restart may explain that. Otherwise it fails at once.
 */
function judgeUnreadyPod(snapshot: Snapshot, pod: TargetPod, running: Running): PodAnswer {
  const { policy, now, rollout } = snapshot;
  const { name, endedAt, unreadySince } = pod;
  const { revision, at: appliedAt } = running;
  if (pod.unreadyPart !== undefined && hasReloaded(pod)) return judgeUnreadyPart(snapshot, pod);
  // The restarts that are done, and the containers that are still waiting for theirs.
  // A pod may have got the revision while it was down.
  const exits = hasReloaded(pod) ? endedAt : endedAt.filter((at) => at > appliedAt);
  const restarts = [...restartsSince(pod, appliedAt - SECOND_MS), ...exits];
  const isInAllowedRestart = restarts.length > 0 && restarts.length <= policy.restarts;
  if (isInAllowedRestart) {
    const message = `${name} restarted after it applied ${revision}, and has not been Ready since`;
    return failAt(snapshot, Math.max(...restarts) + timeoutMs(policy), 'PodNotReady', message);
  }

  const notReady = `${name} applied ${revision}, and is not Ready`;
  const kubeletDeadline = (unreadySince ?? 0) + KUBELET_LAG_MS;
  const mayBeUnreportedRestart = restarts.length < policy.restarts && now < kubeletDeadline;
  if (mayBeUnreportedRestart)
    return { kind: 'awaited', until: kubeletDeadline, message: `${notReady} any more` };

  // A bake begins only when the pods of the wave are Ready, except those that are still booting.
  const hadAppliedWhenBakeBegan = rollout.kind === 'Baking' && appliedAt <= rollout.since;
  const wasReadyWhenBakeBegan = hadAppliedWhenBakeBegan && !isInFirstStart(pod);
  // Only its readiness probe makes a running container unready.
  const isByProbe = restarts.length === 0 && hasReloaded(pod);
  if (isByProbe && (wasReadyWhenBakeBegan || isUnconfirmed(pod)))
    return judgeFailedProbe(snapshot, pod);
  const hasExitedInReload = isUnconfirmed(pod) && endedAt.some((at) => isSince(at, appliedAt));
  if (wasReadyWhenBakeBegan || hasExitedInReload)
    return failedAnswer('PodNotReady', `${notReady} any more`);

  const extraMs = needsTimeToStart(snapshot, pod, running) ? START_MS : 0;
  return failAt(snapshot, readyDeadline(pod, policy) + extraMs, 'PodNotReady', notReady);
}

/**
 * A readiness gate or a proxy may have failed only because the app was down for its reload. If it
 * failed on an earlier edit, it gets as long to recover as a new pod would.
 */
function judgeUnreadyPart(snapshot: Snapshot, pod: TargetPod): PodAnswer {
  const { policy, rollout } = snapshot;
  const extraMs = wasUnhealthyBefore(pod, rollout.startedAt ?? 0) ? START_MS : 0;
  const message = `${pod.name} is not Ready after the reload, because of its ${pod.unreadyPart}`;
  return failAt(snapshot, readyDeadline(pod, policy) + extraMs, 'PodNotReady', message);
}

/** The pod has been unready since before its app started. Both times are by the node's clock. */
function isInFirstStart({ running, unreadySince, startedAt, endedAt }: TargetPod): boolean {
  if (running?.proof !== 'Booted' || unreadySince === null || endedAt.length > 0) return false;
  return startedAt.every((start) => unreadySince <= start);
}

/**
 * An unconfirmed reload may still be under way. A confirmed one has ended, but the kubelet may only
 * now report the probes that failed during it.
 */
function judgeFailedProbe({ now, policy }: Snapshot, pod: TargetPod): PodAnswer {
  const until = isUnconfirmed(pod) ? readyDeadline(pod, policy) : probeRecoversBy(pod);
  if (until !== null && now < until)
    return { kind: 'awaited', until, message: `${pod.name} is not Ready after its reload` };
  const message = `${pod.name} failed its readiness probe after the reload`;
  return { kind: 'failed', failure: { reason: 'PodNotReady', message }, probe: 'readiness' };
}

/** The policy's timeout is for a reload. A start may take much longer, unless the app crashes. */
function needsTimeToStart(
  { workloads, rollout }: Snapshot,
  pod: TargetPod,
  running: Running,
): boolean {
  // Only a release starts new pods as its canaries, and a release needs a workload.
  const canRelease = workloads.length > 0;
  // Restarts on earlier revisions count only for an excused pod: see still-failing.ts.
  const isExcused = isActive(rollout) && rollout.unhealthy.includes(pod.name);
  const starts = pod.startedAt.filter((start) => start >= running.at);
  const hasCrashedOnRevision = starts.length > (pod.endedAt.length > 0 ? 0 : 1);
  const isInCrashLoop = countRestarts(pod) > 1 && (hasCrashedOnRevision || isExcused);
  // The pod got the revision while it was down, and the kubelet may wait minutes before a restart.
  const wasDown = pod.startedAt.some((start) => !isSince(start, running.at));
  return running.proof === 'Booted' && (canRelease || wasDown) && !isInCrashLoop;
}

/** The pod is awaited until that time, and has failed afterwards. */
function failAt(
  { now }: Snapshot,
  until: Millis,
  reason: Failure['reason'],
  message: string,
): PodAnswer {
  return now < until ? { kind: 'awaited', until, message } : failedAnswer(reason, message);
}

/**
 * Counts the restarts that are blamed on the revision. After a reload, all of them are. For a pod
 * that booted on it, only those in the bake are: many apps restart until their database is up.
 */
function countBlamedRestarts({ rollout }: Snapshot, pod: TargetPod, running: Running): number {
  if (hasReloaded(pod)) return restartsSince(pod, running.at).length;
  if (rollout.kind !== 'Baking') return 0;
  const hasBootedInBake = running.at > rollout.since;
  if (hasBootedInBake) return 0;
  const startsInBake = pod.startedAt.filter((start) => start > rollout.since);
  // If the node's clock is ahead, even a first start seems to be in the bake.
  return Math.min(startsInBake.length, countRestarts(pod));
}

export function failedAnswer(reason: Failure['reason'], message: string): PodAnswer {
  return { kind: 'failed', failure: { reason, message } };
}
