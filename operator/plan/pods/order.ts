/**
 * Decides the order in which pods get the candidate, and which pods the open wave reaches. A wave
 * of three pods has three "slots". Pods that hold one keep it, and free slots are filled in order.
 */

import { hash } from 'node:crypto';
import { isLastWave } from '../../../lib/model/progress.ts';
import type { TargetPod } from '../../../lib/model/situation.ts';
import { causeOf } from '../causes.ts';
import { isActive, type Rollout } from '../rollout.ts';
import type { Snapshot } from '../snapshot.ts';
import { hasRefused } from './attempts.ts';
import {
  areAllPodsDown,
  isCrashing,
  isFailing,
  isInWaves,
  runsOrIsAskedFor,
  isOnSuperseded,
  isUnreported,
  runsStable,
  startedPods,
} from './state.ts';
import { findOpenWave, waveSize } from './waves.ts';

/** Pods are sorted by these groups first. */
const GROUPS = {
  /** Changing a failing pod costs no availability, and may cure it. */
  failing: '0',
  /** The pod got the candidate before its template came. Any other pod would be a second canary. */
  lacksTemplate: '1',
  /** The pod has an earlier edit. Taking it again lets a burst of edits use one canary. */
  offStable: '2',
  usual: '3',
  /** The pod was created during the rollout, or a gate compares the canaries with it. */
  late: '4',
  /** The pod must not be replaced. */
  blocked: '5',
};

export function orderPods(snapshot: Snapshot): readonly TargetPod[] {
  const fresh = freshPods(snapshot);
  return startedPods(snapshot.pods)
    .map((pod) => ({ pod, key: groupOf(snapshot, pod, fresh) + rankInGroup(snapshot, pod) }))
    .toSorted((a, b) => (a.key < b.key ? -1 : 1))
    .map(({ pod }) => pod);
}

function groupOf(snapshot: Snapshot, pod: TargetPod, fresh: readonly TargetPod[]): string {
  if (pod.pin?.blocked != null) return GROUPS.blocked;
  if (goesFirst(snapshot, pod)) return GROUPS.failing;
  const revision = pod.running?.revision;
  if (pod.isBehind && revision !== snapshot.stable)
    return revision === snapshot.candidate ? GROUPS.lacksTemplate : GROUPS.offStable;
  if (isLate(pod, snapshot.rollout) || fresh.includes(pod)) return GROUPS.late;
  return isOnSuperseded(pod, snapshot) ? GROUPS.offStable : GROUPS.usual;
}

function rankInGroup(snapshot: Snapshot, pod: TargetPod): string {
  const { uid, ordinal } = pod;
  // Each revision gets different canaries, and a restarted operator picks the same ones again.
  if (ordinal === undefined) return hash('sha256', `${snapshot.candidate}/${uid}`);
  // A StatefulSet's pods go from the highest number down, as its own controller replaces them.
  // Failing pods go from the lowest up, because the controller creates no pod behind one that
  // fails.
  const rank = goesFirst(snapshot, pod) ? ordinal : 1e9 - ordinal;
  return String(rank).padStart(10, '0');
}

/**
 * The pod of each workload that got stable last. When a suspected edit is tried again, the gate
 * `errors` compares the canary with this pod, because both are warming up.
 */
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
 * The pods that the open wave reaches: first the pods that have a slot, then the next ones in
 * `order`. Pods that are away or not Ready are skipped. A scale-down takes the candidate from no
 * pod. The slot of a deleted pod goes to the next pod.
 */
export function reachedPods(snapshot: Snapshot, order: readonly TargetPod[]): readonly TargetPod[] {
  const { rollout } = snapshot;
  const inWaves = order.filter(isInWaves);
  const slotHolders = inWaves.filter((pod) => hasSlot(snapshot, pod));
  const takesAll =
    areAllPodsDown(snapshot) || (rollout.noWaves !== null && snapshot.driver.replacesPods);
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
  const ordered = spread === null ? waiting : spreadOver(spread, inWave, waiting);
  return ordered.slice(0, Math.max(0, count));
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

/**
 * The pod was created after the rollout began. It comes last in the order, and does not restart the
 * bake.
 */
export function isLate({ bornAt }: TargetPod, { startedAt }: Rollout): boolean {
  return startedAt !== null && bornAt > startedAt;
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
