/**
 * Says why pods cannot be replaced, for causes other than the config: a quota, lost nodes, or a
 * PodDisruptionBudget, for example. Such a cause pauses a rollout and its deadline.
 */

import type { Reason, TargetPod } from '../../../lib/model/situation.ts';
import { firstNames, sentence } from '../../../lib/model/words.ts';
import { isDown, maxUnavailablePods, runsCandidate, withUnaffectedPods } from '../pods/index.ts';
import type { Snapshot } from '../state/index.ts';
import { exhaustedBudgetName } from './limits.ts';

type Waiting = {
  /** The causes that the caller has found, such as a pod that is waiting for a node. */
  readonly outside?: readonly string[];
  /** The pods that are yet to be replaced. */
  readonly next?: readonly TargetPod[];
};

/** PodDisruptionBudgets count if they block all `next` pods, and no pod is missing or unready. */
export function whyReplacementsWait(snapshot: Snapshot, waiting: Waiting): Reason | null {
  const { budgets, owners, pods } = snapshot;
  const { next = [] } = waiting;
  const obstacles = findObstacles(snapshot, waiting);
  if (obstacles !== null || budgets.length === 0) return obstacles;
  // A pod of a workload with a surge is detached, and no budget blocks that.
  const names = podsToEvict(snapshot, next).flatMap((it) => exhaustedBudgetName(it, budgets) ?? []);
  const areAllBlocked = names.length > 0 && names.length === next.length;
  const mayBeFreedSoon = owners.some((it) => it.missing > 0) || pods.some((pod) => !pod.ready);
  if (!areAllBlocked || mayBeFreedSoon) return null;
  return { reason: 'BudgetExhausted', names: firstNames([...new Set(names)]) };
}

/** All causes except PodDisruptionBudgets, which a release ignores. */
export function findObstacles(
  snapshot: Snapshot,
  { outside = [], next = [] }: Waiting,
): Reason | null {
  const toEvict = podsToEvict(snapshot, next);
  const messages = [
    ...outside,
    ...snapshot.owners
      .filter(({ stuck }) => stuck !== null)
      .map(({ name, stuck }) => `${name} cannot create pods: ${stuck}`),
    ...next.flatMap(sayUnreplaceable),
    ...sayUndeletable(snapshot, next),
    ...sayUnhealthyNeighbours(snapshot, toEvict),
    ...sayLostNodes(snapshot, toEvict),
  ];
  return messages.length > 0 ? { reason: 'PodsWait', text: sentence(messages) } : null;
}

/** Without a surge, an old pod goes before its successor comes. */
function podsToEvict({ owners }: Snapshot, next: readonly TargetPod[]): readonly TargetPod[] {
  const withoutSurge = new Set(owners.filter(({ surge }) => surge === 0).map(({ name }) => name));
  return next.filter(({ owner = '' }) => withoutSurge.has(owner));
}

function sayUnreplaceable({ name, pin }: TargetPod): readonly string[] {
  const messages = [];
  // `unreplaced` is the API server's refusal. `blocked` is the planner's own reason not to try.
  if (pin?.unreplaced != null) messages.push(`${name} cannot be replaced: ${pin.unreplaced}`);
  if (pin?.blocked != null) messages.push(`${name} is not replaced, since ${pin.blocked}`);
  return messages;
}

/** A detached pod that cannot be deleted uses the surge that the `next` pods need. */
function sayUndeletable(
  { owners, removed }: Snapshot,
  next: readonly TargetPod[],
): readonly string[] {
  const isInTheWay = (uid: string) =>
    owners.some(
      ({ name, detached }) => detached.includes(uid) && next.some(({ owner }) => owner === name),
    );
  return removed
    .filter(({ uid, unreplaced }) => unreplaced !== undefined && isInTheWay(uid))
    .map(({ name, unreplaced }) => `${name} cannot be deleted: ${unreplaced}`);
}

/** A Ready pod is not evicted while another pod of its workload has failed. */
function sayUnhealthyNeighbours(
  snapshot: Snapshot,
  toEvict: readonly TargetPod[],
): readonly string[] {
  const waitingOwners = new Set(toEvict.filter(({ ready }) => ready).map(({ owner }) => owner));
  // A failed canary may still be there, because a person has promoted its wave. The candidate has
  // caused that failure, so the canary is no reason to pause the deadline.
  const isCandidateAtFault = (pod: TargetPod) =>
    runsCandidate(pod, snapshot) && !pod.isStillFailing && !pod.isLost;
  const unhealthy = withUnaffectedPods(snapshot).filter(
    (pod) => waitingOwners.has(pod.owner) && isDown(pod, snapshot) && !isCandidateAtFault(pod),
  );
  return unhealthy.map(({ name, owner, pin }) => {
    const trouble = pin?.trouble ? `: ${pin.trouble.message}` : '';
    return `the next pod of ${owner} waits until ${name} is Ready${trouble}`;
  });
}

/** `stranded` counts a DaemonSet's deleted pods on lost nodes. They get no successors. */
function sayLostNodes(snapshot: Snapshot, toEvict: readonly TargetPod[]): readonly string[] {
  return snapshot.owners
    .filter((owner) => owner.stranded && owner.stranded >= maxUnavailablePods(snapshot, owner))
    .filter(({ name }) => toEvict.some(({ owner }) => owner === name))
    .map(
      ({ name }) =>
        `lost nodes use up the maxUnavailable of ${name}: bring them back, or delete them`,
    );
}
