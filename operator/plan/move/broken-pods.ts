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
  if (snapshot.candidate === null) return toleratedInRollback(snapshot, owner, broken);
  // A successor that may still be starting uses the surge. One that has surely failed must not
  // block the candidate, which may be its fix.
  const starting = findAwaitedSuccessors(snapshot, owner).filter(
    (pod) => pod.pin?.trouble == null && snapshot.now < surelyLateAt(pod, snapshot.policy),
  );
  const others = broken.filter((pod) => !starting.includes(pod));
  return toleratedInRollout(snapshot, owner, others);
}

const CLOCK_SKEW_MS = 30_000;

/** When a new pod has used up its timeout, even if the cluster's clocks are behind ours. */
export function surelyLateAt(pod: TargetPod, policy: Policy): Millis {
  return graceEndsAt(pod, policy) + CLOCK_SKEW_MS;
}

/**
 * All pods that broke before the rollout, and up to `maxUnavailable` that have broken since. With 2
 * from before, 3 since and a limit of 1, that makes 3.
 */
function toleratedInRollout(
  { policy, rollout }: Snapshot,
  { wanted }: Owner,
  broken: readonly TargetPod[],
): number {
  const before = broken.filter((pod) => wasUnreadyBefore(rollout, pod)).length;
  const since = broken.length - before;
  return before + Math.min(since, allowedUnavailable(policy.maxUnavailable, wanted));
}

/**
 * A rollback has to end, so it tolerates every broken pod, except one successor for each detached
 * pod: that replacement is still under way, and so uses the budget. With 3 new pods that never
 * became Ready and 1 detached pod, it tolerates 2.
 */
function toleratedInRollback(
  snapshot: Snapshot,
  owner: Owner,
  broken: readonly TargetPod[],
): number {
  // A pod is new if it was created or became unready during the rollout. Known successors always
  // count as new, because they seem older than the rollout if the cluster's clocks are behind ours.
  const knownSuccessors = findAwaitedSuccessors(snapshot, owner);
  const isNew = (pod: TargetPod) =>
    !wasUnreadyBefore(snapshot.rollout, pod) || knownSuccessors.includes(pod);
  const possibleSuccessors = broken.filter((pod) => isNew(pod) && isYetToServe(pod));
  const replacementsUnderWay = Math.min(possibleSuccessors.length, owner.detached.length);
  return broken.length - replacementsUnderWay;
}

function wasUnreadyBefore({ startedAt }: Rollout, { unreadySince, bornAt }: TargetPod): boolean {
  return startedAt !== null && !isSince(unreadySince ?? bornAt, startedAt);
}
