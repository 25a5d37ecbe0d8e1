/** Says how many pods may reload at the same time, and why none may. */

import type { Millis, Reason, Situation, TargetPod, Uid } from '../../../lib/model/situation.ts';
import { firstNames } from '../../../lib/model/words.ts';
import type { Snapshot } from '../snapshot.ts';
import { currentHold } from '../steps/holds.ts';
import { allowedUnavailable } from './shares.ts';
import { isSince, startedPods, timeoutMs } from './state.ts';

/** The rest of `maxUnavailable`. Pods that get the candidate or catch up with stable need budget. Pods that are called back never wait for it. */
export type ReloadBudget = {
  /** False where there is no budget for the pod. */
  readonly take: (pod: TargetPod) => boolean;
  /** Only pods that are in the middle of a reload, or on their way back, use up the budget. */
  readonly isFreedSoon: () => boolean;
};

/**
 * Creates the budget for reloads. A reload is no disruption, so PodDisruptionBudgets do not apply. `isHeld`: the budget is 0. `returning`: pods that are about to
 * go back to stable. They use budget, but never wait for it.
 */
export function createBudget(
  snapshot: Snapshot,
  isHeld: boolean,
  returning: readonly TargetPod[],
): ReloadBudget {
  const { policy, pods, driver } = snapshot;
  // `limitReplacements` applies the limit for pods that are replaced.
  if (driver.replacesPods) return { take: () => !isHeld, isFreedSoon: () => false };
  const started = startedPods(pods);
  const max = isHeld ? 0 : allowedUnavailable(policy.maxUnavailable, started.length);
  const asked = new Set<Uid>(
    [...started.filter((pod) => isMidReload(snapshot, pod)), ...returning].map(({ uid }) => uid),
  );
  const becameUnready = new Set<Uid>(podsUnreadySinceStart(snapshot).map(({ uid }) => uid));
  const unavailable = asked.union(becameUnready);
  return {
    take: ({ uid, ready }) => {
      // A pod that is not Ready is unavailable already: it competes only with pods that are being asked.
      const competing = ready ? unavailable : asked;
      if (competing.size + (competing.has(uid) ? 0 : 1) > max) return false;
      asked.add(uid);
      unavailable.add(uid);
      return true;
    },
    isFreedSoon: () => asked.size > 0 && becameUnready.size < max,
  };
}

/** Why none of the `waiting` pods can be asked. Null if one can be asked now, or as soon as other pods have finished their reload and are Ready. */
export function whyBlocked(snapshot: Snapshot, waiting: readonly TargetPod[]): Reason | null {
  const { policy, pods } = snapshot;
  const started = startedPods(pods);
  if (
    currentHold(snapshot) !== null ||
    settleDeadlines(snapshot).length > 0 ||
    started.some((pod) => isMidReload(snapshot, pod))
  )
    return null;
  const unreadyNames = podsUnreadySinceStart(snapshot).map(({ name }) => name);
  // A pod that is not Ready can be asked although other pods are not Ready.
  if (
    waiting.some(({ ready }) => !ready) ||
    unreadyNames.length < allowedUnavailable(policy.maxUnavailable, started.length)
  )
    return null;
  return {
    reason: 'MembersNotReady',
    limit: String(policy.maxUnavailable),
    names: firstNames(unreadyNames),
  };
}

/** For each pod that is not Ready after a reload: the time until which that is allowed. */
export function settleDeadlines({
  pods,
  policy,
  now,
}: Pick<Situation, 'pods' | 'policy' | 'now'>): readonly Millis[] {
  return startedPods(pods)
    .filter(({ ready }) => !ready)
    .map(({ running }) => (running?.at ?? 0) + timeoutMs(policy))
    .filter((time) => time > now);
}

/** Pods that stopped being Ready during this rollout. Pods that were not Ready before it, such as standbys, use no budget. */
function podsUnreadySinceStart({ pods, rollout }: Snapshot): readonly TargetPod[] {
  const { startedAt } = rollout;
  return pods.filter((pod) => pod.managed && startedAt !== null && wasReadySince(pod, startedAt));
}

/** The pod was Ready at or after `since`, and is not Ready now. A pod that was never Ready has an `unreadySince` before the first start of its app. */
function wasReadySince(
  { ready, unreadySince, startedAt: [firstStart] }: TargetPod,
  since: Millis,
): boolean {
  return (
    !ready &&
    unreadySince !== null &&
    firstStart !== undefined &&
    unreadySince > firstStart &&
    isSince(unreadySince, since)
  );
}

/** A pod that does not answer stops counting after its timeout, so it does not use budget for ever. */
function isMidReload({ policy, now }: Snapshot, { asked }: TargetPod): boolean {
  return asked !== null && now < asked.at + timeoutMs(policy);
}
