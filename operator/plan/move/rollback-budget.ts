/**
 * Says when pods that reload go back to stable. A pod that fails goes at once. A pod that serves
 * may be down for its reload, so such pods go within `maxUnavailable`. No hold slows them.
 *
 * A pod that has failed delays the others only until its own reload has ended or timed out. But if
 * pods stop serving because they go back, the rollback stops: see `findBrokenByRollback`.
 */

import type { TargetPod } from '../../../lib/model/situation.ts';
import {
  allowedUnavailable,
  hasReloaded,
  reloadingUntil,
  reloadsInPlace,
  startedPods,
} from '../pods/index.ts';
import { lastFailure, type Snapshot } from '../state/index.ts';
import { findSoonServing, isMidReload } from './reload-budget.ts';

/** Those of `sentBack` that are asked for stable in this reconcile. */
export function chooseReturning(
  snapshot: Snapshot,
  sentBack: readonly TargetPod[],
): readonly TargetPod[] {
  if (sentBack.length === 0) return [];
  const started = startedPods(snapshot.pods);
  const atOnce = sentBack.filter((pod) => returnsAtOnce(snapshot, pod));
  const unavailable = new Set([
    ...atOnce,
    ...started.filter((pod) => isMidReload(snapshot, pod)),
    ...findSoonServing(snapshot),
    ...findBrokenByRollback(snapshot),
  ]);
  const max = allowedUnavailable(snapshot.policy.maxUnavailable, started.length);
  // A pod that counts as unavailable already goes first, because it needs no more budget.
  const serving = sentBack
    .filter((pod) => !returnsAtOnce(snapshot, pod))
    .toSorted(
      (a, b) =>
        Number(unavailable.has(b)) - Number(unavailable.has(a)) || (a.name < b.name ? -1 : 1),
    );
  const returning = [...atOnce];
  for (const pod of serving) {
    if (unavailable.add(pod).size > max) break;
    returning.push(pod);
  }
  return returning;
}

/** The pod is unready, has crashed or refused, or is in the middle of another reload. */
export function returnsAtOnce({ stable }: Snapshot, pod: TargetPod): boolean {
  const { ready, running, asked, refused, startedAt } = pod;
  // limits.ts has the budget of pods that are replaced.
  if (!reloadsInPlace(pod)) return true;
  if (!ready || asked !== null || !running?.revision) return true;
  const hasCrashed = hasReloaded(pod) && startedAt.some((at) => at > running.at);
  return hasCrashed || (refused !== null && refused.revision !== stable);
}

/**
 * The pods that stop the rollback, because they use all of `maxUnavailable` and their time to
 * reload is over. Otherwise empty.
 */
export function findRollbackBlockers(snapshot: Snapshot): readonly TargetPod[] {
  const { policy, pods } = snapshot;
  const down = findBrokenByRollback(snapshot).filter(
    (pod) => !isMidReload(snapshot, pod) && reloadingUntil(snapshot, pod) === null,
  );
  return down.length >= allowedUnavailable(policy.maxUnavailable, startedPods(pods).length)
    ? down
    : [];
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
