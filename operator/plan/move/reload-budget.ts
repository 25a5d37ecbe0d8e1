/**
 * Says how many pods may reload at the same time. The budget is `maxUnavailable`, minus the pods
 * that are reloading, are coming up, or have stopped being Ready in this rollout. With a limit of
 * 3, one pod reloading and another one unready, one more Ready pod may reload. A pod is reloading
 * until it is known to serve again: see pods/reloading.ts.
 *
 * In a rollback, a pod that fails goes back to stable at once. A pod that serves may be down for
 * its reload, so such pods go within `maxUnavailable`. No hold slows them.
 *
 * A pod that has failed delays the others only until its own reload has ended or timed out. But if
 * pods stop serving because they go back, the rollback stops: see `findBrokenByRollback`.
 */

import type { Millis, Reason, TargetPod, Uid } from '../../../lib/model/situation.ts';
import { firstNamesOf } from '../../../lib/model/words.ts';
import { currentHold } from '../holds/index.ts';
import {
  ackDeadline,
  allowedUnavailable,
  byName,
  hasReloaded,
  isNewerThanStable,
  isSince,
  isStarted,
  readyDeadline,
  reloadingUntil,
  reloadsInPlace,
  restartsSince,
  runsOrIsAskedFor,
  startedPods,
  timeoutMs,
  wasOnceReady,
} from '../pods/index.ts';
import { lastFailure, type Snapshot } from '../state/index.ts';

export type ReloadBudget = {
  /** Reserves budget for the pod. Returns false if none is left. */
  readonly take: (pod: TargetPod) => boolean;
  /** Whether there will be budget again when the present reloads have finished. */
  readonly isFreedSoon: () => boolean;
};

/**
 * Creates the budget for reloads, which is 0 during a hold. The pods that are `returning` to stable
 * come first. A reload is no disruption, so PodDisruptionBudgets do not apply.
 */
export function createBudget(
  snapshot: Snapshot,
  isHeld: boolean,
  returning: readonly TargetPod[],
): ReloadBudget {
  // `limitReplacements` applies the limit for pods that are replaced.
  if (snapshot.replacesPods) return { take: () => !isHeld, isFreedSoon: () => false };
  const max = isHeld ? 0 : maxReloading(snapshot);
  const reloading = new Set([...findMidReload(snapshot), ...returning].map(({ uid }) => uid));
  const becameUnready = new Set<Uid>(podsUnreadySinceStart(snapshot).map(({ uid }) => uid));
  const mayBeDown = new Set<Uid>(findSoonServing(snapshot).map(({ uid }) => uid));
  const unavailable = reloading.union(becameUnready).union(mayBeDown);
  const aboutToCome = countAboutToCome(snapshot);
  return {
    take: ({ uid, ready }) => {
      // An unready pod is unavailable already, so only other reloads can make it wait.
      const competing = ready ? unavailable : reloading;
      const countWithPod = competing.size + (competing.has(uid) ? 0 : 1);
      if (countWithPod + (ready ? aboutToCome : 0) > max) return false;
      reloading.add(uid);
      unavailable.add(uid);
      return true;
    },
    isFreedSoon: () =>
      reloading.size + mayBeDown.size + aboutToCome > 0 && becameUnready.size < max,
  };
}

function maxReloading({ policy, pods }: Snapshot): number {
  return allowedUnavailable(policy.maxUnavailable, startedPods(pods).length);
}

function findMidReload(snapshot: Snapshot): readonly TargetPod[] {
  return snapshot.pods.filter((pod) => isStarted(pod) && isMidReload(snapshot, pod));
}

/** Pods that are reloading or coming up. They use budget for a limited time. */
function findSoonServing(snapshot: Snapshot): readonly TargetPod[] {
  return snapshot.pods.filter(
    (pod) =>
      (isStarted(pod) && reloadingUntil(snapshot, pod) !== null) ||
      comingUpUntil(snapshot, pod) !== null,
  );
}

/**
 * A new pod is unavailable until it is Ready. It counts for `timeout` from its creation, and again
 * from its first files. So a slow start does not keep a bad edit on the other pods. Null for any
 * other pod.
 */
export function comingUpUntil({ policy, now }: Snapshot, pod: TargetPod): Millis | null {
  const since = pod.ready || pod.isLost ? null : comingUpSince(pod, now);
  if (since === null) return null;
  const until = since + timeoutMs(policy);
  return now < until ? until : null;
}

function comingUpSince({ link, running, phase, asked, bornAt }: TargetPod, now: Millis) {
  // The pod is waiting for a node or an image, or its sidecar is starting.
  if (link.kind !== 'connected' || running === null) return phase === 'booting' ? bornAt : null;
  if (running.proof !== 'Booted') return null;
  const getsFilesNow = phase === 'booting' && running.revision === null && asked === null;
  return getsFilesNow ? now : running.at;
}

/**
 * The pods that their controllers are about to create, as after a scale-up. Only a Deployment says
 * reliably when it cannot. Another workload counts until its controller has seen the change.
 */
function countAboutToCome({ workloads, isChanging }: Snapshot): number {
  return workloads
    .filter(({ kind, stuck }) => stuck === null && (kind === 'Deployment' || isChanging))
    .reduce((sum, { missing }) => sum + missing, 0);
}

/**
 * Returns a reason if unready pods use up the whole budget, so that no `waiting` pod can reload.
 * Null if a hold explains the wait, or if the wait may soon end by itself.
 */
export function whyReloadsWait(snapshot: Snapshot, waiting: readonly TargetPod[]): Reason | null {
  if (currentHold(snapshot) !== null) return null;
  const maySoonBeFree = settleDeadlines(snapshot).length > 0 || findMidReload(snapshot).length > 0;
  if (maySoonBeFree) return null;
  // Unready pods do not block a pod that is unready itself.
  if (waiting.some(({ ready }) => !ready)) return null;
  const unready = podsUnreadySinceStart(snapshot);
  if (unready.length < maxReloading(snapshot)) return null;
  const names = firstNamesOf(unready);
  return { reason: 'PodsNotReady', limit: String(snapshot.policy.maxUnavailable), names };
}

/**
 * After its reload, a pod may be unready or not yet known to serve. Returns when each wait ends.
 */
export function settleDeadlines(snapshot: Snapshot): readonly Millis[] {
  const { pods, policy, now } = snapshot;
  return startedPods(pods)
    .map((pod) => (pod.ready ? (reloadingUntil(snapshot, pod) ?? 0) : readyDeadline(pod, policy)))
    .filter((time) => time > now);
}

/**
 * Pods that stopped being Ready during this rollout, or on its candidate before a retry. Other pods
 * that were not Ready before it, such as standbys, use no budget.
 */
function podsUnreadySinceStart(snapshot: Snapshot): readonly TargetPod[] {
  const { pods, rollout, candidate, stable } = snapshot;
  const { startedAt } = rollout;
  if (startedAt === null) return [];
  const isRetriedEdit = rollout.startedBy?.kind === 'Retry' && candidate !== stable;
  // In a retry, a canary of the earlier try counts from when it got the edit. A pod that only
  // missed the present stable, and so still has that content, was no canary.
  const countsFrom = (pod: TargetPod) =>
    isRetriedEdit && pod.running?.revision === candidate && isNewerThanStable(pod, snapshot)
      ? Math.min(pod.running.at, startedAt)
      : startedAt;
  const unready = pods
    .filter((pod) => pod.managed && !pod.ready && wasOnceReady(pod))
    .filter((pod) => isSince(pod.unreadySince ?? 0, countsFrom(pod)));
  // Lost pods use no budget, except for lost canaries after the first. One canary may lose its node
  // by chance. If more do, the edit may be the cause.
  const lostCanaries = unready.filter(
    (pod) => pod.isLost && runsOrIsAskedFor(pod, candidate ?? ''),
  );
  return [...unready.filter(({ isLost }) => !isLost), ...lostCanaries.slice(1)];
}

/**
 * The pod was asked to reload, and has yet to answer. After the timeout it no longer counts, so a
 * silent pod does not use budget for ever.
 */
export function isMidReload({ policy, now }: Snapshot, pod: TargetPod): boolean {
  return now < (ackDeadline(pod, policy) ?? 0);
}

/** Those of `sentBack` that are asked for stable in this reconcile. */
export function chooseReturning(
  snapshot: Snapshot,
  sentBack: readonly TargetPod[],
): readonly TargetPod[] {
  if (sentBack.length === 0) return [];
  const atOnce = sentBack.filter((pod) => returnsAtOnce(snapshot, pod));
  const unavailable = new Set([
    ...atOnce,
    ...findMidReload(snapshot),
    ...findSoonServing(snapshot),
    ...findBrokenByRollback(snapshot),
  ]);
  const max = maxReloading(snapshot);
  // A pod that counts as unavailable already goes first, because it needs no more budget.
  const serving = sentBack
    .filter((pod) => !returnsAtOnce(snapshot, pod))
    .toSorted((a, b) => Number(unavailable.has(b)) - Number(unavailable.has(a)) || byName(a, b));
  const returning = [...atOnce];
  for (const pod of serving) {
    if (unavailable.add(pod).size > max) break;
    returning.push(pod);
  }
  return returning;
}

/** The pod is unready, has crashed or refused, or is in the middle of another reload. */
export function returnsAtOnce({ stable }: Snapshot, pod: TargetPod): boolean {
  const { ready, running, asked, refused } = pod;
  // limits.ts has the budget of pods that are replaced.
  if (!reloadsInPlace(pod)) return true;
  if (!ready || asked !== null || !running?.revision) return true;
  const hasCrashed = restartsSince(pod, running.at).length > 0;
  return hasCrashed || (refused !== null && refused.revision !== stable);
}

/**
 * The pods that stop the rollback, because they use all of `maxUnavailable` and their time to
 * reload is over. Otherwise empty.
 */
export function findRollbackBlockers(snapshot: Snapshot): readonly TargetPod[] {
  const down = findBrokenByRollback(snapshot).filter(
    (pod) => !isMidReload(snapshot, pod) && reloadingUntil(snapshot, pod) === null,
  );
  return down.length >= maxReloading(snapshot) ? down : [];
}

/** Pods that served when the candidate was given up, were sent back, and do not serve now. */
function findBrokenByRollback(snapshot: Snapshot): readonly TargetPod[] {
  const { pods, rollout, stable } = snapshot;
  const since = lastFailure(snapshot)?.at ?? rollout.startedAt ?? 0;
  return startedPods(pods).filter((pod) => {
    const { ready, unreadySince, running, refused } = pod;
    if (ready || (unreadySince ?? 0) <= since || !reloadsInPlace(pod) || !hasReloaded(pod))
      return false;
    return [running, refused].some((it) => it?.revision === stable && it.at >= since);
  });
}
