/**
 * Tells whether one pod serves, and if not, how bad that is. For a pod that is replaced, each of
 * three questions is narrower than the one before:
 *
 * | The unready pod                  | `isDown` | `isFailing` | `isCrashing` |
 * | -------------------------------- | -------- | ----------- | ------------ |
 * | stopped being Ready 10 s ago     | no       | no          | no           |
 * | finds no node                    | yes      | no          | no           |
 * | stopped being Ready 40 s ago     | yes      | yes         | no           |
 * | has a container that has exited  | yes      | yes         | yes          |
 *
 * Only a pod that is replaced has a `pin`, which records how its start went.
 *
 * `ready` is the planner's main question. For a pod that is replaced, it means Available: Ready for
 * `minReadySeconds`. `pin.readyAt` is when that is reached, and null while the pod is not Ready.
 * For a pod that reloads, it means Ready, whatever our own sidecar does.
 */

import type { Millis, Policy, TargetPod } from '../../../lib/model/situation.ts';
import type { Snapshot } from '../state/index.ts';
import { isSince, reloadsInPlace, startedPods, timeoutMs } from './state.ts';

/**
 * A pod that was Ready has this time to be Ready again. The failover of a shared dependency makes
 * all pods unready for some seconds.
 */
export const UNREADY_MS: Millis = 30_000;

/**
 * Kubernetes calls the pod Ready, though maybe not yet for its owner's `minReadySeconds`. Such a
 * pod has not failed, and budgets protect it.
 */
export function isServing({ ready, pin }: TargetPod): boolean {
  return ready || pin?.readyAt != null;
}

/** Unlike `ready`, this is false while our own sidecar keeps the pod from being Ready. */
export function isFullyReady({ ready, unreadySince }: TargetPod): boolean {
  return ready && unreadySince === null;
}

/** When the pod last became Ready, plus `minReadySeconds` if it has a pin. 0 if it is not Ready. */
export function lastReadyAt({ pin, readySince }: TargetPod): Millis {
  return pin?.readyAt ?? readySince ?? 0;
}

export function wasEverReady({ ready, pin }: TargetPod): boolean {
  return ready || pin?.firstReadyAt != null;
}

/** The pod was Ready before, and is not Ready now. Known only for pods that are replaced. */
export function hasLostReadiness(pod: TargetPod): boolean {
  const { pin, unreadySince } = pod;
  if (isServing(pod) || pin?.begunAt == null) return false;
  const wasSeenReady = pin.firstReadyAt !== null;
  // A new leader has not seen the pod Ready. But a pod that was never Ready has been unready since
  // before its first container started (`begunAt`).
  const becameUnreadyAfterStart = (unreadySince ?? 0) > pin.begunAt;
  return wasSeenReady || becameUnreadyAfterStart;
}

/**
 * Whether an unready pod that reloads has been Ready before. A pod that was never Ready has an
 * `unreadySince` before the first start of its app.
 */
export function wasOnceReady({ unreadySince, startedAt }: TargetPod): boolean {
  return (unreadySince ?? -Infinity) > (startedAt[0] ?? Infinity);
}

/** The pod does not serve, and is not known to have served before. */
export function isYetToServe(pod: TargetPod): boolean {
  return !isServing(pod) && !hasLostReadiness(pod);
}

/** The pod does not serve. Either the cause is known (`trouble`), or its grace period is over. */
export function isDown(pod: TargetPod, { policy, now }: Pick<Snapshot, 'policy' | 'now'>): boolean {
  return !isServing(pod) && (pod.pin?.trouble != null || now >= graceEndsAt(pod, policy));
}

/** The pod fails in a way that other config may cure. */
export function isFailing(pod: TargetPod, snapshot: Pick<Snapshot, 'policy' | 'now'>): boolean {
  const { pin, ready, endedAt } = pod;
  // An unready pod that reloads may be a standby, so only a crash loop counts: a container is down
  // now, and there was a restart before.
  if (reloadsInPlace(pod)) return !ready && endedAt.length > 0 && countRestarts(pod) > 0;
  // `outside`: the config cannot be the cause, as when the pod finds no node.
  return isDown(pod, snapshot) && pin?.trouble?.cause !== 'outside';
}

/**
 * A container has exited (`ended`), or cannot start (`config`). Such a pod cannot be a standby.
 */
export function isCrashing(pod: TargetPod): boolean {
  const cause = pod.pin?.trouble?.cause;
  return !isServing(pod) && (cause === 'ended' || cause === 'config');
}

/** A pod that reloads has got its revision while it was down, and has not started on it yet. */
export function hasExitedBeforeRevision(pod: TargetPod): boolean {
  const { pin, running, startedAt, endedAt } = pod;
  if (pin !== undefined || running?.proof !== 'Booted' || endedAt.length === 0) return false;
  const hasRunBefore = startedAt.some((at) => !isSince(at, running.at));
  return hasRunBefore && endedAt.every((at) => at <= running.at);
}

/** The end of the time in which an unready pod may start or recover. */
export function graceEndsAt(pod: TargetPod, policy: Policy): Millis {
  const { pin, bornAt, unreadySince } = pod;
  return hasLostReadiness(pod)
    ? (unreadySince ?? 0) + UNREADY_MS
    : (pin?.begunAt ?? bornAt) + timeoutMs(policy, pin);
}

/** The observed restarts of a pod that reloads. The first start of each container is not one. */
export function countRestarts({ startedAt, firstStarts = 1 }: TargetPod): number {
  return Math.max(0, startedAt.length - firstStarts);
}

/** The pod does not serve, and has not served since before the rollout began at `startedAt`. */
export function wasUnhealthyBefore(pod: TargetPod, startedAt: Millis): boolean {
  const notServingSince = Math.max(pod.unreadySince ?? 0, pod.bornAt);
  return !isServing(pod) && !isSince(notServingSince, startedAt);
}

/** The started pods, without those that were unhealthy before the rollout, such as standbys. */
export function podsHealthyBefore({ pods, rollout }: Snapshot): readonly TargetPod[] {
  return startedPods(pods).filter((pod) => !wasUnhealthyBefore(pod, rollout.startedAt ?? 0));
}

/** The restarts of a pod that is replaced, without those that follow a failed first start. */
export function restartsAfterReady({ pin, startedAt }: TargetPod): readonly Millis[] {
  return startedAt.filter((at) => at > (pin?.firstReadyAt ?? Infinity));
}
