/**
 * Keeps pods that are down on stable ("broken") from blocking the replacement of other pods.
 *
 * An unready pod normally uses up one of the replacements that may run at once: see
 * replacement-budget.ts. But if the workload has a `maxSurge`, an old pod serves until its
 * successor is Ready, so a replacement takes no capacity away. Most broken pods can then be
 * "tolerated", which means that they are not counted. Checking for a surge is left to the caller.
 */

import type { Millis, Owner, Policy, TargetPod } from '../../../lib/model/situation.ts';
import {
  allowedUnavailable,
  findAwaitedSuccessors,
  graceEndsAt,
  isDown,
  isSince,
  isYetToServe,
  runsStable,
} from '../pods/index.ts';
import type { Rollout, Snapshot } from '../state/index.ts';

/** How many of the workload's `unready` pods do not count against its budget for replacements. */
export function countTolerated(
  snapshot: Snapshot,
  owner: Owner,
  unready: readonly TargetPod[],
): number {
  // A pod that has reported no revision counts as being on stable.
  const isOnStable = (pod: TargetPod) => pod.running === null || runsStable(pod, snapshot);
  const broken = unready.filter((pod) => isOnStable(pod) && isDown(pod, snapshot));
  const successors = findAwaitedSuccessors(snapshot, owner);
  const isOld = (pod: TargetPod) => wasUnreadyBefore(snapshot.rollout, pod);

  if (snapshot.candidate === null) {
    // A rollback has to end, so it tolerates every broken pod, except one successor for each
    // detached pod: that replacement is still under way, and so uses the budget. With 3 new pods
    // that never became Ready and 1 detached pod, it tolerates 2. Known successors always count as
    // new, because they seem older than the rollout if the cluster's clocks are behind ours.
    const isNew = (pod: TargetPod) => !isOld(pod) || successors.includes(pod);
    const possibleSuccessors = broken.filter((pod) => isNew(pod) && isYetToServe(pod));
    return broken.length - Math.min(possibleSuccessors.length, owner.detached.length);
  }

  // A successor that may still be starting uses the surge. One that has surely failed must not
  // block the candidate, which may be its fix.
  const starting = successors.filter(
    (pod) => pod.pin?.trouble == null && snapshot.now < surelyLateAt(pod, snapshot.policy),
  );
  // A rollout tolerates all pods that broke before it, and up to `maxUnavailable` that have broken
  // since. With 2 from before, 3 since and a limit of 1, that makes 3.
  const others = broken.filter((pod) => !starting.includes(pod));
  const limit = allowedUnavailable(snapshot.policy.maxUnavailable, owner.wanted);
  return Math.min(others.length, others.filter(isOld).length + limit);
}

const CLOCK_SKEW_MS = 30_000;

/** When a new pod has used up its timeout, even if the cluster's clocks are behind ours. */
export function surelyLateAt(pod: TargetPod, policy: Policy): Millis {
  return graceEndsAt(pod, policy) + CLOCK_SKEW_MS;
}

function wasUnreadyBefore({ startedAt }: Rollout, { unreadySince, bornAt }: TargetPod): boolean {
  return startedAt !== null && !isSince(unreadySince ?? bornAt, startedAt);
}
