/**
 * Decides which pods the open wave reaches. A wave of three pods has three "slots". Pods that hold
 * one keep it, and free slots are filled in the order of order.ts.
 */

import { isLastWave } from '../../../lib/model/progress.ts';
import type { TargetPod } from '../../../lib/model/situation.ts';
import {
  areAllPodsDown,
  hasRefused,
  isInWaves,
  isOnSuperseded,
  isUnreported,
  runsOrIsAskedFor,
} from '../pods/index.ts';
import type { Snapshot } from '../state/index.ts';
import { goesFirst } from './order.ts';
import { findOpenWave, waveSize } from './waves.ts';

/**
 * The pods that the open wave reaches: first the pods that have a slot, then the next ones in
 * `order`. A pod keeps its slot even if a scale-down shrinks the wave. The slot of a deleted pod
 * goes to the next pod.
 */
export function reachedPods(snapshot: Snapshot, order: readonly TargetPod[]): readonly TargetPod[] {
  const released: TargetPod[] = [];
  const slotHolders: TargetPod[] = [];
  const others: TargetPod[] = [];
  // One loop is faster than several filters, and a policy may have 10,000 pods.
  for (const pod of order) {
    if (pod.role === 'released') released.push(pod);
    if (!isInWaves(pod)) continue;
    if (hasSlot(snapshot, pod)) slotHolders.push(pod);
    else others.push(pod);
  }
  const freeSlots = waveSize(snapshot) - slotHolders.length;
  const waiting = freeSlots > 0 ? eligiblePods(snapshot, others) : [];
  const next = pickNext(snapshot, slotHolders, waiting, freeSlots);
  // The pods of a release are judged with the wave, but have their own share: see
  // waves/reach.ts.
  return [...released, ...slotHolders, ...next];
}

/** A wave skips disconnected pods, and usually those that are merely unready. */
function eligiblePods(snapshot: Snapshot, pods: readonly TargetPod[]): readonly TargetPod[] {
  const { rollout, replacesPods } = snapshot;
  const connected = pods.filter(({ link }) => link.kind === 'connected');
  // If all pods are down, a fix can only be tried on an unready pod.
  if (areAllPodsDown(snapshot)) return connected;
  const replacesWithoutWaves = replacesPods && rollout.noWaves !== null;
  if (replacesWithoutWaves) return connected;

  // A skipped pod gets new content later, but a restart does not come back to it. So the last wave
  // also takes each unready pod that the restart has yet to replace (`isBehind`).
  const isLastChance = (pod: TargetPod) => pod.isBehind === true && isLastWave(rollout);
  // No pod catches up with a stable target that is being undone, so only this wave can help it.
  const cannotCatchUp = (pod: TargetPod) =>
    rollout.noWaves === 'GoingBack' && isOnSuperseded(pod, snapshot);
  return connected.filter(
    (pod) => pod.ready || goesFirst(snapshot, pod) || isLastChance(pod) || cannotCatchUp(pod),
  );
}

/**
 * A pod holds a slot if it runs or is asked for the candidate, or has refused it in this rollout.
 * A pod that has not reported to a new leader holds one too, because it may have the candidate.
 */
export function hasSlot(snapshot: Snapshot, pod: TargetPod): boolean {
  const { candidate } = snapshot;
  if (candidate === null || pod.role === 'stable' || pod.role === 'ignored') return false;
  return (
    runsOrIsAskedFor(pod, candidate) ||
    hasRefused(pod, candidate, snapshot) ||
    isUnreported(snapshot, pod)
  );
}

/** The first `count` of the `waiting` pods, spread as the open wave says. */
export function pickNext(
  snapshot: Snapshot,
  inWave: readonly TargetPod[],
  waiting: readonly TargetPod[],
  count: number,
): readonly TargetPod[] {
  const spread = findOpenWave(snapshot)?.spread ?? null;
  const ordered = spread === null ? waiting : spreadOver(spread, inWave, waiting);
  return ordered.slice(0, Math.max(0, count));
}

/**
 * Orders `waiting` so that the pods spread over domains. The domain with the fewest pods comes
 * first. A domain is one value of the node label `key`.
 */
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
  // A pod's `turn` is the number of pods before it in its domain. Pods in the zones a, a, b have
  // the turns 0, 1, 0, so their new order is a, b, a.
  return waiting
    .map((pod) => ({ pod, turn: countOne(domainOf(pod)) }))
    .toSorted((a, b) => a.turn - b.turn)
    .map(({ pod }) => pod);
}
