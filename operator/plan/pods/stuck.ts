/** Says why pods cannot be replaced, if no revision is the cause. That pauses a rollout and its deadline. */

import type { Reason, TargetPod } from '../../../lib/model/situation.ts';
import { firstNames, sentence } from '../../../lib/model/words.ts';
import type { Snapshot } from '../snapshot.ts';
import { exhaustedBudgetName } from './limits.ts';
import { maxUnavailablePods } from './replacement-budget.ts';
import { hasFailed, runsCandidate } from './state.ts';

/**
 * `outside` has the messages of pods that wait for something else, such as a node.
 * `next` has the pods that are yet to be replaced.
 */
export function whyReplacementsWait(
  snapshot: Snapshot,
  outside: readonly string[],
  next: readonly TargetPod[],
): Reason | null {
  const { owners } = snapshot;
  // Without a surge, an old pod goes before its successor comes.
  const withoutSurge = new Set(owners.filter(({ surge }) => surge === 0).map(({ name }) => name));
  const toEvict = next.filter(({ owner = '' }) => withoutSurge.has(owner));
  const messages = [
    ...outside,
    ...owners
      .filter(({ stuck }) => stuck !== null)
      .map(({ name, stuck }) => `${name} can make no pod: ${stuck}`),
    ...next.flatMap(sayUnreplaceable),
    ...sayUnhealthyNeighbours(snapshot, toEvict),
    ...sayLostNodes(snapshot, toEvict),
  ];
  if (messages.length > 0) return { reason: 'PodsWait', text: sentence(messages) };
  return toEvict.length === next.length ? sayExhaustedBudgets(snapshot, toEvict) : null;
}

function sayUnreplaceable({ name, pin }: TargetPod): readonly string[] {
  const messages = [];
  if (pin?.unreplaced != null) messages.push(`${name} cannot be replaced: ${pin.unreplaced}`);
  if (pin?.blocked != null) messages.push(`${name} is not replaced, since ${pin.blocked}`);
  return messages;
}

/** A Ready pod is not evicted while another pod of its workload has failed. */
function sayUnhealthyNeighbours(
  snapshot: Snapshot,
  toEvict: readonly TargetPod[],
): readonly string[] {
  const waiting = new Set(toEvict.filter(({ ready }) => ready).map(({ owner }) => owner));
  // A canary's failure may have been forgiven. The candidate is its cause, so the deadline runs.
  const isCanary = (pod: TargetPod) =>
    runsCandidate(pod, snapshot) && !pod.isUncured && !pod.isLost;
  const unhealthy = snapshot.pods.filter(
    (pod) => waiting.has(pod.owner) && hasFailed(pod, snapshot) && !isCanary(pod),
  );
  return unhealthy.map(({ name, owner, pin }) => {
    const trouble = pin?.trouble ? `: ${pin.trouble.message}` : '';
    return `the next pod of ${owner} waits until ${name} is Ready${trouble}`;
  });
}

function sayLostNodes(snapshot: Snapshot, toEvict: readonly TargetPod[]): readonly string[] {
  return snapshot.owners
    .filter((owner) => owner.stranded && owner.stranded >= maxUnavailablePods(snapshot, owner))
    .filter(({ name }) => toEvict.some(({ owner }) => owner === name))
    .map(
      ({ name }) =>
        `lost nodes use up the maxUnavailable of ${name}: bring them back, or delete them`,
    );
}

function sayExhaustedBudgets(
  { budgets, owners, pods }: Snapshot,
  toEvict: readonly TargetPod[],
): Reason | null {
  const names = toEvict.flatMap((pod) => exhaustedBudgetName(pod, budgets) ?? []);
  const areAllBlocked = names.length > 0 && names.length === toEvict.length;
  if (!areAllBlocked) return null;
  const mayBeFreedSoon =
    owners.some(({ missing }) => missing > 0) || pods.some(({ ready }) => !ready);
  return mayBeFreedSoon
    ? null
    : { reason: 'BudgetExhausted', names: firstNames([...new Set(names)]) };
}
