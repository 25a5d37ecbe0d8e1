/**
 * Decides which pods the open wave reaches. A wave of three pods has three "slots". Pods that hold
 * one keep it, and free slots are filled in the order of order.ts.
 */

import { isLastWave } from '../../../lib/model/progress.ts';
import type { TargetPod } from '../../../lib/model/situation.ts';
import type { Snapshot } from '../snapshot.ts';
import { hasRefused } from './attempts.ts';
import { goesFirst } from './order.ts';
import { runsOrIsAskedFor } from './pod-revision.ts';
import { isUnreported } from './sidecar-reports.ts';
import { areAllPodsDown, isInWaves } from './state.ts';
import { findOpenWave, waveSize } from './waves.ts';

/**
 * The pods that the open wave reaches: first the pods that have a slot, then the next ones in
 * `order`. Pods that are away or not Ready are skipped. A scale-down takes the candidate from no
 * pod. The slot of a deleted pod goes to the next pod.
 */
export function reachedPods(snapshot: Snapshot, order: readonly TargetPod[]): readonly TargetPod[] {
  const { rollout } = snapshot;
  const inWaves = order.filter(isInWaves);
  const slotHolders = inWaves.filter((pod) => hasSlot(snapshot, pod));
  // Unready pods are not skipped if no other pod is left to try a fix on, or if there are no waves.
  const takesAll =
    areAllPodsDown(snapshot) || (rollout.noWaves !== null && snapshot.driver.replacesPods);
  // A skipped pod catches up with content later, but never with a pin. So the last wave of a
  // restart takes every pod that `isBehind`.
  const isLastChance = (pod: TargetPod) => pod.isBehind === true && isLastWave(rollout);
  const isDue = (pod: TargetPod) =>
    pod.ready || takesAll || goesFirst(snapshot, pod) || isLastChance(pod);
  const eligible = inWaves.filter(
    (pod) => !hasSlot(snapshot, pod) && pod.link.kind === 'connected' && isDue(pod),
  );
  const next = pickNext(snapshot, slotHolders, eligible, waveSize(snapshot) - slotHolders.length);
  // The pods of a release are judged with the wave, but have their own share: see
  // releases/reach.ts.
  return [...order.filter(({ role }) => role === 'released'), ...slotHolders, ...next];
}

/**
 * A slot is a place in the open wave. A pod holds one if it has the candidate, refused it in this
 * rollout, or may have it because it has not reported to a new leader.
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
  // The second pod of a domain comes after the first ones of all others. Within that, the order
  // stays.
  return waiting
    .map((pod, index) => ({ pod, index, turn: countOne(domainOf(pod)) }))
    .toSorted((a, b) => a.turn - b.turn || a.index - b.index)
    .map(({ pod }) => pod);
}
