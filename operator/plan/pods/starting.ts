/**
 * An app that is starting may not be able to reload: a signal ends it, or its port is closed. Two
 * rules protect it:
 * 1. The app is not told until it has been Ready once, or its time to start is over.
 * 2. Readiness may say nothing, so the sidecar also looks for an obstacle before it tells the app.
 *    While a start explains the obstacle, the attempt is repeated, and does not count as a failure.
 *
 * A pod is not starting while one of its containers is down. It gets its files at once, so a fix
 * reaches a crash loop.
 */

import type { Millis, Reason, TargetPod } from '../../../lib/model/situation.ts';
import { sentence } from '../../../lib/model/words.ts';
import type { Snapshot } from '../state/index.ts';
import { ACK_GRACE_MS, reloadsInPlace, timeoutMs } from './state.ts';

/** How long after its start an app may lack its signal handler or its port. */
const OBSTACLE_MS: Millis = 300_000;

/** An attempt that met an obstacle is repeated at this interval. */
export const OBSTACLE_RETRY_MS: Millis = 3_000;

/** The kubelet may report that a pod is not Ready this long after it has restarted a container. */
const RESTART_LAG_MS: Millis = 3_000;

/** The end of the time in which the pod's app is not told to reload. Null if it may be told. */
export function startingUntil({ policy, now }: Snapshot, pod: TargetPod): Millis | null {
  // A pod without a probe is Ready at once. If the sidecar cannot see the app's start either, the
  // app counts as starting for a fixed time after each start.
  const isHidden = policy.isBlindToStart && pod.isUnprobed && reloadsInPlace(pod);
  const starts = isHidden ? pod.startedAt : startsWithoutReady(pod);
  if (starts.length === 0 || !areContainersUp(pod)) return null;
  // The time of a startup probe counts only once. The kubelet restarts an app that hangs when that
  // time ends, so such an app would always be starting.
  const byStartupProbe = Math.min(...starts) + (pod.startupMs ?? 0) + ACK_GRACE_MS;
  const until = Math.max(Math.max(...starts) + timeoutMs(policy), byStartupProbe);
  return now < until ? until : null;
}

/** The app has started, and has not been Ready since. */
export function isYetToBeReady(pod: TargetPod): boolean {
  return startsWithoutReady(pod).length > 0;
}

/** The starts of the app's containers after which the pod has not been Ready. */
function startsWithoutReady(pod: TargetPod): readonly Millis[] {
  if (pod.ready || !reloadsInPlace(pod)) return [];
  return pod.startedAt.filter((start) => start + RESTART_LAG_MS >= (pod.unreadySince ?? 0));
}

function areContainersUp({ startedAt, endedAt }: TargetPod): boolean {
  return startedAt.length > 0 && endedAt.length === 0;
}

/** The pod's last attempt met an obstacle, and the start of its app explains that. */
export function awaitsApp({ candidate, rollout }: Snapshot, pod: TargetPod): boolean {
  const { refused, startedAt, startupMs = 0, readySince = 0 } = pod;
  if (refused?.obstacle === undefined) return false;
  // Each start begins a new wait, so the repeats of a crash loop need their own limit.
  if (countRepeats(pod) * OBSTACLE_RETRY_MS >= OBSTACLE_MS) return false;
  // The container has started again, and the kubelet has yet to report that.
  if (!areContainersUp(pod)) return true;
  const wasYetToBeReady = isYetToBeReady(pod) || readySince + RESTART_LAG_MS > refused.at;
  // An app that is stuck on its config may find the fix by itself, however long ago it started.
  const mayBeFix = wasYetToBeReady && refused.revision === candidate;
  const since = Math.max(...startedAt, mayBeFix ? (rollout.startedAt ?? 0) : 0);
  if (refused.at >= since + Math.max(OBSTACLE_MS, startupMs)) return false;
  // An app may become Ready before it installs its handler.
  if (refused.obstacle === 'Uncaught') return true;
  // If the app had passed a readiness probe, the policy has the wrong process, port or signal.
  return pod.isUnprobed === true || wasYetToBeReady;
}

/** 2 if the pod has refused `7.1-2`: see attempts.ts. */
export function countRepeats({ refused }: TargetPod): number {
  return Number(/-(\d{1,9})$/.exec(refused?.attempt ?? '')?.[1] ?? 0);
}

/** Says what a starting app is waited for. Null for any other pod. */
export function describeWait(snapshot: Snapshot, pod: TargetPod): string | null {
  if (startingUntil(snapshot, pod) !== null)
    return `${pod.name} ${pod.ready ? 'has only just started' : 'has not been Ready yet'}`;
  return awaitsApp(snapshot, pod) ? `${pod.name}: ${pod.refused?.message}` : null;
}

/** Names those of the pods that cannot reload yet. Null if there is none. */
export function sayStartingApps(snapshot: Snapshot, pods: readonly TargetPod[]): Reason | null {
  const awaited = pods.filter((pod) => describeWait(snapshot, pod) !== null);
  if (awaited.length === 0) return null;
  const text = sentence(awaited.flatMap((pod) => describeWait(snapshot, pod) ?? []));
  // An app that has passed its probe has most likely started, and will never have the handler.
  const lacksHandler = ({ ready, isUnprobed, refused }: TargetPod) =>
    ready && !isUnprobed && refused?.obstacle === 'Uncaught';
  return { reason: awaited.every(lacksHandler) ? 'NoSignalHandler' : 'AppStarting', text };
}
