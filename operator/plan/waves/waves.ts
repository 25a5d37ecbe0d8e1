/**
 * Finds the open wave and the next one. `rollout.waves` records the waves that were opened, and its
 * last entry is the open wave. `policy.waves` may have been edited since then.
 */

import { isLastWave, savedBakeMs } from '../../../lib/model/progress.ts';
import type { Millis, Share, TargetPod, Wave } from '../../../lib/model/situation.ts';
import { byOwner, countReached, isInWaves, startedPods } from '../pods/index.ts';
import { bakingSince, isActive, type Snapshot } from '../state/index.ts';

export const ALL_AT_ONCE: Wave = { upTo: '100%', bakeMs: 0, approval: false, spread: null };

/**
 * How many pods the open wave reaches. An edit of the policy applies only from the next wave on.
 */
export function waveSize(snapshot: Snapshot): number {
  const open = snapshot.rollout.waves.at(-1);
  return open === undefined ? 0 : countPicked(snapshot, open.upTo);
}

/**
 * How many pods a wave of size `upTo` picks. Only pods without a role count: see roles.ts. The
 * extra pods of a rolling update are left out, so 50% of 4 replicas is 2 pods even while 6 are
 * running. Only 100% reaches all 6.
 */
function countPicked({ pods, workloads }: Snapshot, upTo: Share): number {
  const inWaves = startedPods(pods).filter(isInWaves);
  if (upTo === '100%') return inWaves.length;
  const podsOf = byOwner(inWaves);
  const surge = workloads
    .filter(({ wanted }) => wanted > 0)
    .reduce((sum, owner) => sum + Math.max(0, podsOf(owner).length - owner.wanted), 0);
  return countReached(upTo, inWaves.length - surge);
}

/**
 * The bake of the open wave. A wave that is no longer in the policy bakes as long as the last one.
 */
export function openBakeMs(snapshot: Snapshot): Millis {
  const { rollout, policy } = snapshot;
  // `isCure`: pods on stable fail, and the canary does not. `isUrgent`: the edit is marked urgent.
  const skipsBakes = isActive(rollout) && (rollout.isCure || rollout.isUrgent);
  if (skipsBakes || pinsWithoutBakes(snapshot)) return 0;
  const bakeMs = (findOpenWave(snapshot) ?? policy.waves.at(-1))?.bakeMs ?? 0;
  if (!makesUpForShortBakes(snapshot)) return Math.max(bakeMs, secondTryBakeMs(snapshot));
  // A last wave that adds no pod continues the earlier bake, and its own time may be over already.
  const openedAt = rollout.waves.at(-1)?.openedAt ?? 0;
  const continuedMs = openedAt - (bakingSince(rollout) ?? openedAt);
  return Math.max(bakeMs, continuedMs) + savedBakeMs(rollout.waves);
}

/** See `isReadinessEnough` in steps/restarts.ts. */
export function pinsWithoutBakes({ rollout: { startedBy } }: Snapshot): boolean {
  return startedBy?.kind === 'Pin' && startedBy.skipsBakes === true;
}

/** The least bake of the open wave after a late failure, or 0: see judge/second-try.ts. */
export function secondTryBakeMs({ rollout: { startedBy, wave } }: Snapshot): Millis {
  return startedBy?.kind === 'SecondTry' && wave === 0 ? (startedBy.firstBakeMs ?? 0) : 0;
}

/** The last wave is open, and bakes longer because earlier bakes ended early. */
export function makesUpForShortBakes({ rollout }: Snapshot): boolean {
  return isLastWave(rollout) && savedBakeMs(rollout.waves) > 0;
}

/**
 * The wave after the open one, or the first one. Where the open wave is no longer in the policy:
 * the first wave that reaches further. If 30% is open, and the waves are now 10%, 50% and 100%,
 * that is 50%.
 */
export function nextWave(snapshot: Snapshot): Wave {
  const { policy, rollout } = snapshot;
  const { waves } = policy;
  const open = rollout.waves.at(-1);
  if (open === undefined) return waves[0] ?? ALL_AT_ONCE;
  // The open wave is usually at the index `rollout.wave`. An edit of the policy may have moved it,
  // so it is recognized by its share.
  const isOpen = (wave: Wave | undefined) => wave !== undefined && wave.upTo === open.upTo;
  const openIndex = isOpen(waves[rollout.wave]) ? rollout.wave : waves.findIndex(isOpen);
  const next =
    openIndex >= 0 ? waves[openIndex + 1] : waves.find((wave) => reachesFurther(snapshot, wave));
  return next ?? waves.at(-1) ?? ALL_AT_ONCE;
}

/**
 * The wave reaches more pods than the open wave. For example, 10% of ten pods reaches no further
 * than a first wave of 1.
 */
export function reachesFurther(snapshot: Snapshot, { upTo }: Pick<Wave, 'upTo'>): boolean {
  const openUpTo = snapshot.rollout.waves.at(-1)?.upTo ?? 0;
  if (countPicked(snapshot, upTo) > countPicked(snapshot, openUpTo)) return true;
  // A release that goes in waves applies the share to the replicas of its own workload.
  const replicaCounts = snapshot.releases.flatMap(({ stage, noWaves, owner }) =>
    stage === 'open' && noWaves === null ? owner.wanted : [],
  );
  return replicaCounts.some((count) => countReached(upTo, count) > countReached(openUpTo, count));
}

export function findOpenWave({ policy, rollout }: Snapshot): Wave | undefined {
  const upTo = rollout.waves.at(-1)?.upTo;
  return policy.waves.find((wave) => wave.upTo === upTo);
}

/**
 * A pod that was made in this wave, and did not get the candidate, is not replaced for this long.
 * Otherwise pods would be replaced in a loop while the webhook cannot reach the leader.
 */
export const MIN_POD_AGE_MS: Millis = 60_000;

export function wasJustCreatedInWave({ now, rollout }: Snapshot, { bornAt }: TargetPod): boolean {
  return bornAt >= (rollout.waves.at(-1)?.openedAt ?? 0) && now < bornAt + MIN_POD_AGE_MS;
}
