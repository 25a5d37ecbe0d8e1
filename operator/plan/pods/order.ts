/** Decides the order in which pods get the candidate, and which pods the open wave reaches. */

import { hash } from 'node:crypto';
import { isLastWave } from '../../../lib/model/progress.ts';
import type { TargetPod, Policy, Progress, Snapshot, Wave } from '../../../lib/model/situation.ts';
import { countReached } from './limits.ts';
import {
  hasRefused,
  isBroken,
  isFailing,
  isOn,
  isOnSuperseded,
  isUnreported,
  startedPods,
  runsStable,
  isCrashing,
} from './state.ts';

export const ALL_AT_ONCE: Wave = { upTo: '100%', bakeMs: 0, approval: false, spread: null };

/**
 * Sorts the started pods by a hash, so that each revision has other canaries, and a restarted operator picks the same ones. Failing pods come first:
 * that costs no availability, and may be their cure. Then come pods that are off stable, so that a burst of edits uses one canary. Pods that were
 * created during the rollout come last.
 */
export function orderPods(snapshot: Snapshot): readonly TargetPod[] {
  const { pods, progress } = snapshot;
  const fresh = freshPods(snapshot);
  const group = (pod: TargetPod) => {
    if (pod.pin?.blocked != null) return '4';
    if (goesFirst(snapshot, pod)) return '0';
    if (pod.isBehind && pod.running?.revision !== progress.stable) return '1';
    if (isLate(pod, progress) || fresh.includes(pod)) return '3';
    return isOnSuperseded(pod, progress) ? '1' : '2';
  };
  // A StatefulSet's pods go from the highest number down, as its own controller replaces them.
  // Failing pods go from the lowest up, because the controller creates no pod behind one that fails.
  const rank = (pod: TargetPod) => {
    const { uid, ordinal } = pod;
    if (ordinal === undefined) return hash('sha256', `${progress.candidate}/${uid}`);
    return String(goesFirst(snapshot, pod) ? ordinal : 1e9 - ordinal).padStart(10, '0');
  };
  return startedPods(pods)
    .map((pod) => ({ pod, rank: group(pod) + rank(pod) }))
    .toSorted((a, b) => (a.rank < b.rank ? -1 : 1))
    .map(({ pod }) => pod);
}

/** In a second try: of each workload, the pod that got stable last. It stays there as long as it can, for the gate `errors` to compare with. */
export function freshPods({ pods, progress, policy }: Snapshot): readonly TargetPod[] {
  if (
    progress.startedBy?.kind !== 'SecondTry' ||
    !policy.gates.some(({ kind }) => kind === 'errors')
  )
    return [];
  const onStable = startedPods(pods).filter((pod) => runsStable(pod, progress));
  const oldestFirst = onStable.toSorted(
    (a, b) => (a.running?.at ?? 0) - (b.running?.at ?? 0) || (a.uid < b.uid ? -1 : 1),
  );
  return [...new Map(oldestFirst.map((pod) => [pod.owner, pod])).values()];
}

/** A failing pod gets the change first, whenever it began to fail. */
function goesFirst(snapshot: Snapshot, pod: TargetPod): boolean {
  if (pod.ready) return false;
  if (isCrashing(pod) || snapshot.progress.unhealthy.includes(pod.name)) return true;
  return pod.isBehind === true && isFailing(pod, snapshot);
}

/**
 * The pods that the open wave reaches: first the pods that have a slot, then the next ones in `order`. Pods that are away or not Ready are skipped.
 * A scale-down takes the candidate from no pod. The slot of a deleted pod goes to the next pod.
 */
export function reachedPods(snapshot: Snapshot, order: readonly TargetPod[]): readonly TargetPod[] {
  const inWaves = order.filter(({ role }) => role === undefined);
  const slotHolders = inWaves.filter((pod) => hasSlot(snapshot, pod));
  const takesAll =
    isBroken(snapshot) || (snapshot.progress.noWaves !== null && snapshot.driver === 'replace');
  // Nothing catches up with a restart later, so its last wave skips no pod.
  const isDue = (pod: TargetPod) =>
    pod.ready ||
    takesAll ||
    goesFirst(snapshot, pod) ||
    (pod.isBehind === true && isLastWave(snapshot.progress));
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
  const spread = findOpenWave(snapshot.policy, snapshot.progress)?.spread ?? null;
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
  const { progress } = snapshot;
  const { candidate } = progress;
  if (candidate === null || (pod.role ?? 'released') !== 'released') return false;
  return (
    isOn(pod, candidate) || hasRefused(pod, candidate, progress) || isUnreported(snapshot, pod)
  );
}

/** How many pods the open wave reaches. The share was recorded when the wave opened, so an edit of the policy applies from the next wave on. */
export function waveSize({ pods, progress }: Snapshot): number {
  const open = progress.waves.at(-1);
  return open === undefined
    ? 0
    : countReached(open.upTo, startedPods(pods).filter(({ role }) => role === undefined).length);
}

/** The bake of the open wave. A wave that is no longer in the policy bakes as long as the last one. */
export function openBakeMs({ waves }: Policy, progress: Progress): number {
  if (progress.isCure) return 0;
  return (findOpenWave({ waves }, progress) ?? waves.at(-1))?.bakeMs ?? 0;
}

/** The wave after the open one, or the first one. Where the open wave is no longer in the policy: the first wave that reaches further. */
export function nextWave(snapshot: Snapshot): Wave {
  const { policy, progress } = snapshot;
  const { waves } = policy;
  const open = progress.waves.at(-1);
  const isOpen = (wave: Wave | undefined) => wave !== undefined && wave.upTo === open?.upTo;
  if (open === undefined) return waves[0] ?? ALL_AT_ONCE;
  const openIndex = isOpen(waves[progress.wave]) ? progress.wave : waves.findIndex(isOpen);
  const next =
    openIndex >= 0 ? waves[openIndex + 1] : waves.find((wave) => reachesFurther(snapshot, wave));
  return next ?? waves.at(-1) ?? ALL_AT_ONCE;
}

/** The wave reaches more pods than the open wave. For example, 10% of ten pods reaches no further than a first wave of 1. */
export function reachesFurther(
  { pods, progress, releases }: Snapshot,
  { upTo }: Pick<Wave, 'upTo'>,
): boolean {
  const inReleases = releases.flatMap(({ state, noWaves, owner }) =>
    state === 'open' && noWaves === null ? owner.wanted : [],
  );
  const sizes = [startedPods(pods).filter(({ role }) => role === undefined).length, ...inReleases];
  return sizes.some(
    (size) => countReached(upTo, size) > countReached(progress.waves.at(-1)?.upTo ?? 0, size),
  );
}

/** The pod was created after the rollout began. It comes last in the order, and does not restart the bake. */
export function isLate({ bornAt }: TargetPod, { startedAt }: Progress): boolean {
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

function findOpenWave({ waves }: Pick<Policy, 'waves'>, progress: Progress): Wave | undefined {
  const upTo = progress.waves.at(-1)?.upTo;
  return waves.find((wave) => wave.upTo === upTo);
}
