/**
 * Says what a pod's readiness means after a reload. The kubelet lags: with the default probe, a
 * broken app stays Ready for up to 31 s, and a recovered one stays unready for up to 11 s. So
 * readiness from before the reload says nothing about the new config.
 *
 * The proof `Confirmed` means that the reload has ended. `Delivered` means only that it has begun.
 * A pod without a readiness probe can show nothing. It is waited for only on the way back to a
 * stable revision, which has no canary.
 */

import type { AppReads } from '../../../lib/model/pod.ts';
import type { Millis, Policy, Running, TargetPod } from '../../../lib/model/situation.ts';
import { isActive, type Snapshot, wasGivenUp } from '../state/index.ts';
import { countRestarts, wasOnceReady } from './pod-health.ts';
import { isUnreported, reportsDeadline } from './sidecar-reports.ts';
import { countRepeats } from './starting.ts';
import { reloadsInPlace, timeoutMs } from './state.ts';

/** The time that a probe's result needs to reach the operator. */
const STATUS_LAG_MS: Millis = 3_000;

/** `Booted` and `Adopted` mean that the app has had these files from its start. */
export function hasReloaded({ running }: TargetPod): boolean {
  return running?.proof !== 'Booted' && running?.proof !== 'Adopted';
}

/** The times of the restarts after `since`. Empty for a pod that has not reloaded. */
export function restartsSince(pod: TargetPod, since: Millis): readonly Millis[] {
  // If the node's clock is ahead, even a first start seems to come after the reload.
  const hasExited = countRestarts(pod) > 0 || pod.endedAt.length > 0;
  return hasReloaded(pod) && hasExited ? pod.startedAt.filter((start) => start > since) : [];
}

/** The app was told to reload, and nothing confirms that it has finished. */
export function isUnconfirmed(pod: TargetPod): boolean {
  const { proof, isConfirmedEarly = false } = pod.running ?? {};
  return reloadsInPlace(pod) && (proof === 'Delivered' || isConfirmedEarly);
}

/** An app that polls its files begins to reload when it reads them. */
function loadedAt({ at, readAt = 0 }: Running): Millis {
  return Math.max(at, readAt);
}

/** The kubelet has seen the pod become Ready on its present files. */
export function isReadyAnew({ running, readySince = 0 }: TargetPod): boolean {
  return running !== null && readySince > running.at + STATUS_LAG_MS;
}

/** When a pod that its reload broke would be seen unready. Null without a reload or a probe. */
export function probeFailsBy(pod: TargetPod): Millis | null {
  const { running, probes } = pod;
  if (running === null || probes?.readiness === undefined) return null;
  if (!reloadsInPlace(pod) || !hasReloaded(pod)) return null;
  return loadedAt(running) + probes.readiness.failureMs + STATUS_LAG_MS;
}

/** When a pod that has served since its ack would be seen Ready. Null without a probe. */
export function probeRecoversBy({ running, probes }: TargetPod): Millis | null {
  if (running === null || probes?.readiness === undefined) return null;
  return running.at + probes.readiness.recoveryMs + STATUS_LAG_MS;
}

/** The app has the policy's timeout to serve again, and then its probe has to notice that. */
export function readyDeadline({ running, probes }: TargetPod, policy: Policy): Millis {
  return (
    (running === null ? 0 : loadedAt(running)) +
    timeoutMs(policy) +
    (probes?.readiness?.recoveryMs ?? 0)
  );
}

/**
 * Until when a pod may be down for its reload, even one from an earlier rollout. Null once it is
 * known to serve: it is Ready, and its sidecar or the kubelet has seen the probe pass.
 */
export function reloadingUntil(snapshot: Snapshot, pod: TargetPod): Millis | null {
  const { now, policy, rollout } = snapshot;
  const { running, ready, probes } = pod;
  // The last leader may just have told this pod to reload.
  if (probes?.readiness !== undefined && isUnreported(snapshot, pod))
    return reportsDeadline(snapshot);
  const backBy = Math.max(mayReloadLateUntil(pod, policy), mayRestoreUntil(pod, policy) ?? 0);
  if (now < backBy) return backBy;
  if (running === null) return null;
  const timesOutAt = running.at + policy.timeoutMs;
  const showsNothing = probes?.readiness === undefined && isUnconfirmed(pod);
  if (showsNothing && hasGoneBack(snapshot, running)) return now < timesOutAt ? timesOutAt : null;

  const knownBy = ready ? mayTurnUnreadyUntil(pod) : mayRecoverUntil(pod, policy);
  if (knownBy === null) return null;
  // A slow probe must not delay a kill switch or a rollback. The reload still gets its time.
  const isInHaste = isActive(rollout)
    ? rollout.isUrgent || rollout.noWaves !== null
    : wasGivenUp(rollout) && ready;
  const until = isInHaste ? Math.min(knownBy, timesOutAt) : knownBy;
  return now < until ? until : null;
}

/** The pod got its files by a rollback, an undo or a revert. An urgent edit does not count. */
function hasGoneBack({ rollout, stable, candidate }: Snapshot, { revision }: Running): boolean {
  if (!isActive(rollout)) return wasGivenUp(rollout) && revision === stable;
  return rollout.noWaves === 'GoingBack' && !rollout.isUrgent && revision === candidate;
}

/**
 * A sidecar may act on its assignment late. So a pod that becomes unready after it was asked gets
 * the whole timeout from that moment, although its answer is overdue sooner. 0 for any other pod.
 */
function mayReloadLateUntil(pod: TargetPod, policy: Policy): Millis {
  const { asked, ready, unreadySince } = pod;
  if (asked === null || ready || unreadySince === null || unreadySince <= asked.at) return 0;
  return unreadySince + timeoutMs(policy);
}

/** After a refusal the sidecar reloads the last good files, and does not wait for a slow app. */
function mayRestoreUntil(pod: TargetPod, policy: Policy): Millis | null {
  const { refused, ready, probes } = pod;
  // An obstacle has kept the app from reloading at all.
  if (refused === null || refused.obstacle || probes?.readiness === undefined) return null;
  // A failed login is repeated without a limit, so this pod would never leave the budget to others.
  if (refused.isLoginFailure && countRepeats(pod) > 0) return null;
  const unnoticedMs = ready ? probes.readiness.failureMs + STATUS_LAG_MS : Infinity;
  return refused.at + Math.min(unnoticedMs, policy.timeoutMs);
}

function mayTurnUnreadyUntil(pod: TargetPod): Millis | null {
  if (!isUnconfirmed(pod) || pod.running?.isServing || isReadyAnew(pod)) return null;
  return probeFailsBy(pod);
}

/** A pod that was never Ready, such as a standby, is not expected to recover. */
function mayRecoverUntil(pod: TargetPod, policy: Policy): Millis | null {
  if (!wasOnceReady(pod) || !reloadsInPlace(pod) || !hasReloaded(pod)) return null;
  // A readiness gate or a proxy does not tell when it will recover.
  if (pod.unreadyPart !== undefined) return readyDeadline(pod, policy);
  if (probeFailsBy(pod) === null) return null;
  return isUnconfirmed(pod) ? readyDeadline(pod, policy) : probeRecoversBy(pod);
}

/** The changed files that the app read at its start, and is known not to have read since. */
export function listUnreadFiles({ running }: TargetPod): AppReads['files'] {
  return running?.reads?.files.filter(({ state }) => state === 'Unread') ?? [];
}
