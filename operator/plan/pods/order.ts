/** Decides the order in which pods get the candidate, and which pods the open wave reaches. */

import { hash } from 'node:crypto';
import { isLastWave } from '../../../lib/model/progress.ts';
import type { TargetPod } from '../../../lib/model/situation.ts';
import { causeOf } from '../causes.ts';
import { isActive, type Rollout } from '../rollout.ts';
import type { Snapshot } from '../snapshot.ts';
import { hasRefused } from './attempts.ts';
import {
  isBroken,
  isCrashing,
  isFailing,
  isOn,
  isOnSuperseded,
  isUnreported,
  runsStable,
  startedPods,
} from './state.ts';
import { findOpenWave, waveSize } from './waves.ts';

/** The first character of a pod's sort key. */
const GROUPS = { failing: '0', offStable: '1', usual: '2', late: '3', blocked: '4' };

/**
 * Sorts the started pods by a hash, so that each revision has other canaries, and a restarted operator picks the same ones. Failing pods come first:
 * that costs no availability, and may be their cure. Then come pods that are off stable, so that a burst of edits uses one canary. Pods that were
 * created during the rollout come last.
 */
export function orderPods(snapshot: Snapshot): readonly TargetPod[] {
  const { pods, stable, candidate, rollout } = snapshot;
  const fresh = freshPods(snapshot);
  const group = (pod: TargetPod) => {
    if (pod.pin?.blocked != null) return GROUPS.blocked;
    if (goesFirst(snapshot, pod)) return GROUPS.failing;
    if (pod.isBehind && pod.running?.revision !== stable) return GROUPS.offStable;
    if (isLate(pod, rollout) || fresh.includes(pod)) return GROUPS.late;
    return isOnSuperseded(pod, snapshot) ? GROUPS.offStable : GROUPS.usual;
  };
  // A StatefulSet's pods go from the highest number down, as its own controller replaces them.
  // Failing pods go from the lowest up, because the controller creates no pod behind one that fails.
  const rank = (pod: TargetPod) => {
    const { uid, ordinal } = pod;
    if (ordinal === undefined) return hash('sha256', `${candidate}/${uid}`);
    return String(goesFirst(snapshot, pod) ? ordinal : 1e9 - ordinal).padStart(10, '0');
  };
  return startedPods(pods)
    .map((pod) => ({ pod, rank: group(pod) + rank(pod) }))
    .toSorted((a, b) => (a.rank < b.rank ? -1 : 1))
    .map(({ pod }) => pod);
}

/** In a second try: of each workload, the pod that got stable last. It stays there as long as it can, for the gate `errors` to compare with. */
export function freshPods(snapshot: Snapshot): readonly TargetPod[] {
  const { pods, policy, rollout } = snapshot;
  if (!causeOf(rollout).comparesFreshPods || !policy.gates.some(({ kind }) => kind === 'errors'))
    return [];
  const onStable = startedPods(pods).filter((pod) => runsStable(pod, snapshot));
  const oldestFirst = onStable.toSorted(
    (a, b) => (a.running?.at ?? 0) - (b.running?.at ?? 0) || (a.uid < b.uid ? -1 : 1),
  );
  return [...new Map(oldestFirst.map((pod) => [pod.owner, pod])).values()];
}

/** A failing pod gets the change first, whenever it began to fail. */
function goesFirst(snapshot: Snapshot, pod: TargetPod): boolean {
  const { rollout } = snapshot;
  if (pod.ready) return false;
  const wasUnhealthy = isActive(rollout) && rollout.unhealthy.includes(pod.name);
  if (isCrashing(pod) || wasUnhealthy) return true;
  return pod.isBehind === true && isFailing(pod, snapshot);
}

/**
 * The pods that the open wave reaches: first the pods that have a slot, then the next ones in `order`. Pods that are away or not Ready are skipped.
 * A scale-down takes the candidate from no pod. The slot of a deleted pod goes to the next pod.
 */
export function reachedPods(snapshot: Snapshot, order: readonly TargetPod[]): readonly TargetPod[] {
  const { rollout } = snapshot;
  const inWaves = order.filter(({ role }) => role === undefined);
  const slotHolders = inWaves.filter((pod) => hasSlot(snapshot, pod));
  const takesAll = isBroken(snapshot) || (rollout.noWaves !== null && snapshot.driver.replacesPods);
  // Nothing catches up with a restart later, so its last wave skips no pod.
  const isDue = (pod: TargetPod) =>
    pod.ready ||
    takesAll ||
    goesFirst(snapshot, pod) ||
    (pod.isBehind === true && isLastWave(rollout));
  const eligible = inWaves.filter(
    (pod) => !hasSlot(snapshot, pod) && pod.link.kind === 'connected' && isDue(pod),
  );
  const next = pickNext(snapshot, slotHolders, eligible, waveSize(snapshot) - slotHolders.length);
  return [...order.filter(({ role }) => role === 'released'), ...slotHolders, ...next];
}

/** The first `count` of the `waiting` pods, spread as the open wave says. */
export function pickNext(
  snapshot: Snapshot,
  inWave: readonly TargetPod[],
  waiting: readonly TargetPod[],
  count: number,
): readonly TargetPod[] {
  const spread = findOpenWave(snapshot)?.spread ?? null;
  return (spread === null ? waiting : spreadOver(spread, inWave, waiting)).slice(
    0,
    Math.max(0, count),
  );
}

/**
 * A slot is a place in the open wave. A pod holds one if it has the candidate, refused it in this rollout, or may have it because it has not reported to
 * a new leader.
 */
export function hasSlot(snapshot: Snapshot, pod: TargetPod): boolean {
  const { candidate } = snapshot;
  if (candidate === null || (pod.role ?? 'released') !== 'released') return false;
  return (
    isOn(pod, candidate) || hasRefused(pod, candidate, snapshot) || isUnreported(snapshot, pod)
  );
}

/** The pod was created after the rollout began. It comes last in the order, and does not restart the bake. */
export function isLate({ bornAt }: TargetPod, { startedAt }: Rollout): boolean {
  return startedAt !== null && bornAt > startedAt;
}

/** Orders `waiting` so that the pods spread over domains. The domain with the fewest pods comes first. A domain is one value of the node label `key`. */
function spreadOver(
  key: string,
  alreadyInWave: readonly TargetPod[],
  waiting: readonly TargetPod[],
): readonly TargetPod[] {
  const domainOf = ({ topology }: TargetPod) => topology[key] ?? '';
  const counts = new Map<string, number>();
  const countOne = (domain: string) => {
    const count = counts.get(domain) ?? 0;
    counts.set(domain, count + 1);
    return count;
  };
  for (const pod of alreadyInWave) countOne(domainOf(pod));
  // The second pod of a domain comes after the first ones of all others. Within that, the order stays.
  return waiting
    .map((pod, index) => ({ pod, slot: index, turn: countOne(domainOf(pod)) }))
    .toSorted((a, b) => a.turn - b.turn || a.slot - b.slot)
    .map(({ pod }) => pod);
}
