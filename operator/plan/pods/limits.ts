/**
 * Says how many pods may reload or be replaced now, and why none may. A "share" is a number of pods or a percentage, as in `maxUnavailable`. A pod has a
 * `pin` if it gets new config by being replaced.
 */

import { isQuarantined } from '../../../lib/model/progress.ts';
import type {
  Budget,
  TargetPod,
  Millis,
  Owner,
  Reason,
  Replacement,
  Restarts,
  Share,
  Situation,
  Snapshot,
  Uid,
} from '../../../lib/model/situation.ts';
import { currentHold } from '../steps/holds.ts';
import { firstNames, sentence } from '../../../lib/model/words.ts';
import {
  byOwner,
  hasFailed,
  hasStopped,
  isOnSuperseded,
  isServing,
  isSince,
  runsStable,
  startedPods,
  timeoutMs,
} from './state.ts';

/** 10% of 25 pods is 3: a wave rounds up, so a canary is never empty. */
export function countReached(share: Share, podCount: number): number {
  return Math.min(
    typeof share === 'number' ? share : Math.ceil(portion(share, podCount)),
    podCount,
  );
}

/** 25% of 10 pods is 2: the limit rounds down. It is at least 1, or the rollout could never move. */
export function allowedUnavailable(share: Share, podCount: number): number {
  return Math.max(1, typeof share === 'number' ? share : Math.floor(portion(share, podCount)));
}

/** 5% of 10 pods is 0: the limit rounds down. */
export function allowedFailures(share: Share, podCount: number): number {
  return typeof share === 'number' ? share : Math.floor(portion(share, podCount));
}

function portion(share: `${number}%`, podCount: number): number {
  return (podCount * Number.parseFloat(share)) / 100;
}

// ── Pods that reload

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
  if (driver === 'replace') return { take: () => !isHeld, isFreedSoon: () => false };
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
function podsUnreadySinceStart({ pods, progress }: Snapshot): readonly TargetPod[] {
  const { startedAt } = progress;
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
function isMidReload({ policy, now }: Situation | Snapshot, { asked }: TargetPod): boolean {
  return asked !== null && now < asked.at + timeoutMs(policy);
}

// ── Pods that are replaced

/**
 * Returns the candidates that may be replaced now, in their order. A pod that is not Ready needs no budget. But its successor has to get Ready or time out before
 * the next pod goes, because the revision may not be the cause. `isEarly`: the pod was created before the config of its template arrived. If it was never Ready,
 * it is deleted at once.
 */
export function limitReplacements(
  fullSnapshot: Snapshot,
  candidates: readonly TargetPod[],
  isEarly: (pod: TargetPod) => boolean = () => false,
): readonly Replacement[] {
  const { owners, budgets } = fullSnapshot;
  const replaceableByOwner = byOwner(candidates.filter(({ pin }) => pin?.blocked == null));
  const podsByOwner = byOwner(fullSnapshot.pods);
  return owners.flatMap((owner) => {
    const replaceable = replaceableByOwner(owner);
    const snapshot = { ...fullSnapshot, pods: podsByOwner(owner) };
    // Three groups: early pods and unhealthy pods are deleted. Serving pods are evicted, or with a surge detached from their ReplicaSet (`release`).
    const early = replaceable.filter((pod) => !isServing(pod) && !hasStopped(pod) && isEarly(pod));
    const unhealthy = replaceable.filter(
      (pod) => !isServing(pod) && !early.includes(pod) && cannotRecover(snapshot, pod),
    );
    const unhealthyToDelete = nextUnhealthy(snapshot, owner, unhealthy, replaceable);
    const serving = replaceable.filter(isServing);
    const allowed = serving.filter(
      (pod) =>
        wayToReplace(snapshot, owner, pod) !== 'evict' ||
        exhaustedBudgetName(pod, budgets) === null,
    );
    return [
      ...[...early, ...unhealthyToDelete].map(
        ({ uid, name: pod }): Replacement => ({ uid, pod, way: 'delete' }),
      ),
      ...allowed.slice(0, Math.max(0, replacementBudget(snapshot, owner, serving))).map(
        (pod): Replacement => ({
          uid: pod.uid,
          pod: pod.name,
          way: wayToReplace(snapshot, owner, pod),
        }),
      ),
    ];
  });
}

/** A release ignores PodDisruptionBudgets, as a controller does. Its rollback has the same right. */
function wayToReplace({ progress }: Snapshot, owner: Owner, pod: TargetPod): Replacement['way'] {
  if (owner.surge > 0) return 'detach';
  const isOfFailedRelease = progress.releases.some(
    ({ template, isPassed }) => template === pod.template && !isPassed,
  );
  return progress.candidate === null && isOfFailedRelease ? 'delete' : 'evict';
}

/** The unhealthy pods that may go now. */
function nextUnhealthy(
  snapshot: Snapshot,
  owner: Owner,
  unhealthy: readonly TargetPod[],
  replaced: readonly TargetPod[],
): readonly TargetPod[] {
  const { pods } = snapshot;
  const isStarting = (pod: TargetPod) =>
    pod.owner === owner.name &&
    !isServing(pod) &&
    !replaced.includes(pod) &&
    !cannotRecover(snapshot, pod);
  if (owner.kind !== 'StatefulSet') {
    const starting = owner.missing + pods.filter(isStarting).length;
    return unhealthy.slice(
      0,
      Math.max(0, Math.max(1, maxUnavailablePods(snapshot, owner)) - starting),
    );
  }
  // A StatefulSet makes no pod before all earlier ones are Ready. So the first unhealthy pod goes first, and pods that are missing after it do not count.
  const [first] = unhealthy.toSorted((a, b) => podOrdinal(a) - podOrdinal(b));
  if (
    first === undefined ||
    pods.some((pod) => isStarting(pod) && podOrdinal(pod) < podOrdinal(first))
  )
    return [];
  const earlier = pods.filter(
    (pod) => pod.owner === owner.name && podOrdinal(pod) < podOrdinal(first),
  ).length;
  return earlier === podOrdinal(first) - owner.firstOrdinal ? [first] : [];
}

function podOrdinal({ ordinal = 0 }: TargetPod): number {
  return ordinal;
}

/** The pod will not recover by itself: its revision failed or was superseded, it is in trouble, or it timed out. A starting pod is not lost. */
function cannotRecover(snapshot: Snapshot, pod: TargetPod): boolean {
  const { progress } = snapshot;
  return (
    isQuarantined(progress, pod.running?.revision ?? '') ||
    isOnSuperseded(pod, progress) ||
    hasFailed(pod, snapshot)
  );
}

/** How many pods of the workload may be away at once: as many as the policy and the workload's own strategy both allow. */
function maxUnavailablePods({ policy }: Snapshot, { unavailable, wanted }: Owner): number {
  return Math.min(unavailable, allowedUnavailable(policy.maxUnavailable, wanted));
}

/** How many of the workload's Ready pods may be replaced now: surge plus `maxUnavailable`, minus the pods that are missing or not Ready. `replaced`: the pods that would go. */
function replacementBudget(
  snapshot: Snapshot,
  owner: Owner,
  replaced: readonly TargetPod[],
): number {
  const { policy, pods } = snapshot;
  const { name, wanted, missing, surge, kind } = owner;
  const unready = pods.filter((pod) => pod.owner === name && !pod.ready && !replaced.includes(pod));
  // With a surge, standbys and broken pods do not block. Without a surge, each replacement takes a serving pod away, so every unavailable pod counts.
  const unavailableCount =
    missing + unready.length - (surge > 0 ? countBroken(snapshot, owner, unready) : 0);
  if (kind === 'StatefulSet') return unavailableCount === 0 ? 1 : 0;
  return (
    Math.min(surge, allowedUnavailable(policy.maxUnavailable, wanted)) +
    maxUnavailablePods(snapshot, owner) -
    unavailableCount
  );
}

/**
 * Counts the unready pods that do not block replacements: pods that were unavailable before the rollout, and pods that have failed on stable since. A rollout
 * tolerates `maxUnavailable` failed pods. A rollback tolerates all, or one broken pod would block it for ever. But a rollback waits for a new pod that may be the
 * successor of a detached pod.
 */
function countBroken(
  snapshot: Snapshot,
  { wanted, detached }: Owner,
  unready: readonly TargetPod[],
): number {
  const { policy, progress } = snapshot;
  const unavailableBefore = unready.filter((pod) => wasUnavailableBefore(snapshot, pod));
  const isOnStable = (pod: TargetPod) => pod.running === null || runsStable(pod, progress);
  const failed = unready.filter(
    (pod) => !unavailableBefore.includes(pod) && isOnStable(pod) && hasFailed(pod, snapshot),
  );
  const onceReadyCount = failed.filter(hasStopped).length;
  if (progress.candidate === null)
    return (
      unavailableBefore.length +
      onceReadyCount +
      Math.max(0, failed.length - onceReadyCount - detached.length)
    );
  return (
    unavailableBefore.length +
    Math.min(failed.length, allowedUnavailable(policy.maxUnavailable, wanted))
  );
}

/** The detached pods that go now, oldest first. */
export function endDetachedPods(
  snapshot: Snapshot,
): Pick<Restarts, 'deleteDetached' | 'evictDetached'> {
  const podsByOwner = byOwner(snapshot.pods);
  const ended = snapshot.owners.map((owner) => {
    const pods = podsByOwner(owner);
    const spare = countSpare(snapshot, owner, pods);
    const replaced = Math.max(0, spare);
    const inTheWay = Math.max(0, countInTheWay(snapshot, owner, pods, spare));
    return {
      deleted: owner.detached.slice(0, replaced),
      evicted: owner.detached.slice(replaced, inTheWay),
    };
  });
  return {
    deleteDetached: ended.flatMap(({ deleted }) => deleted),
    evictDetached: ended.flatMap(({ evicted }) => evicted),
  };
}

/** How many more pods serve than the workload wants. Negative if it lacks some. */
function countSpare(snapshot: Snapshot, owner: Owner, pods: readonly TargetPod[]): number {
  const { wanted, detached } = owner;
  const { candidate, stable } = snapshot.progress;
  const unready = pods.filter(({ ready }) => !ready);
  // A detached pod with withdrawn content does not stand in for a pod that is broken anyway.
  const isWithdrawn =
    candidate === null &&
    snapshot.departed.some(({ uid, on }) => uid === detached[0] && !on.includes(stable ?? ''));
  const broken = isWithdrawn ? countBroken(snapshot, owner, unready) : 0;
  return pods.length - unready.length + broken + detached.length - wanted;
}

/** How many detached pods go to keep the surge, or to make room under a quota or on full nodes. */
function countInTheWay(
  snapshot: Snapshot,
  owner: Owner,
  pods: readonly TargetPod[],
  spare: number,
): number {
  const { detached, surge, stuck } = owner;
  if (keepsOnlyPod(snapshot, owner)) return 0;
  const hasNoRoom = stuck !== null || pods.some(({ pin }) => pin?.trouble?.isUnschedulable);
  const room = hasNoRoom ? 0 : surge;
  return Math.min(detached.length - room, spare + maxUnavailablePods(snapshot, owner));
}

/** The label stops no only pod for a bare edit. A new template is its owner's request to do so. */
function keepsOnlyPod({ isGenerated }: Snapshot, { wanted, templates }: Owner): boolean {
  const hasNewTemplate = templates.slice(1).some(({ hasPods }) => hasPods);
  return isGenerated === true && wanted === 1 && !hasNewTemplate;
}

/** The pod was not Ready before the rollout, and is not just starting: a standby, or a broken one. The rollout does not make it unavailable. */
function wasUnavailableBefore(snapshot: Snapshot, pod: TargetPod): boolean {
  const { progress } = snapshot;
  const { startedAt } = progress;
  const { bornAt, unreadySince, running } = pod;
  if (
    startedAt === null ||
    (running !== null && !runsStable(pod, progress)) ||
    isSince(unreadySince ?? bornAt, startedAt)
  )
    return false;
  return hasFailed(pod, snapshot);
}

/** The name of a PodDisruptionBudget that does not let the pod go. */
function exhaustedBudgetName({ uid }: TargetPod, budgets: readonly Budget[]): string | null {
  return budgets.find(({ left, uids }) => left <= 0 && uids.has(uid))?.name ?? null;
}

/**
 * Why pods cannot be replaced, if no revision is the cause. Such a reason pauses the rollout and its deadline. `outside`: messages of pods that wait for something
 * else, such as a node. `next`: pods that are yet to be replaced.
 */
export function whyStuck(
  {
    owners,
    pods,
    budgets,
    policy,
    now,
  }: Pick<Snapshot, 'owners' | 'pods' | 'budgets' | 'policy' | 'now'>,
  outside: readonly string[],
  next: readonly TargetPod[],
): Reason | null {
  const stuck = owners.flatMap(({ name, stuck: message }) =>
    message === null ? [] : [`${name} can make no pod: ${message}`],
  );
  const unreplaced = next.flatMap(({ name, pin }) =>
    pin?.unreplaced == null ? [] : [`${name} cannot be replaced: ${pin.unreplaced}`],
  );
  const blocked = next.flatMap(({ name, pin }) =>
    pin?.blocked == null ? [] : [`${name} is not replaced, since ${pin.blocked}`],
  );
  // Without a surge, an old pod goes before its successor comes. So a failed pod or a PodDisruptionBudget can block the workload.
  const withoutSurge = new Set(owners.flatMap(({ name, surge }) => (surge === 0 ? [name] : [])));
  const hasNoSurge = ({ owner = '' }: TargetPod) => withoutSurge.has(owner);
  const waitingOwners = new Set(
    next.filter((pod) => hasNoSurge(pod) && pod.ready).map(({ owner }) => owner),
  );
  const unhealthy = pods.filter(
    (pod) => hasFailed(pod, { policy, now }) && waitingOwners.has(pod.owner),
  );
  const blockedByUnhealthy = unhealthy.map(
    ({ name, owner, pin }) =>
      `the next pod of ${owner} waits until ${name} is Ready${pin?.trouble ? `: ${pin.trouble.message}` : ''}`,
  );
  const messages = [...outside, ...stuck, ...unreplaced, ...blocked, ...blockedByUnhealthy];
  if (messages.length > 0) return { reason: 'PodsWait', text: sentence(messages) };
  // PodDisruptionBudgets are the reason only if they block every next pod, and no pod is missing or not Ready.
  const exhaustedBudgets = next.filter(hasNoSurge).map((pod) => exhaustedBudgetName(pod, budgets));
  if (
    exhaustedBudgets.length === 0 ||
    exhaustedBudgets.length < next.length ||
    exhaustedBudgets.includes(null) ||
    owners.some(({ missing }) => missing > 0) ||
    pods.some(({ ready }) => !ready)
  )
    return null;
  return {
    reason: 'BudgetExhausted',
    names: firstNames([...new Set(exhaustedBudgets.filter((name) => name !== null))]),
  };
}
