/**
 * Turns a share into a number of pods. A share is a number or a percentage, as in `maxUnavailable`.
 */

import type { Owner, Share } from '../../../lib/model/situation.ts';
import type { Snapshot } from '../state/index.ts';

/** 10% of 25 pods is 3: a wave rounds up, so a canary is never empty. */
export function countReached(share: Share, podCount: number): number {
  return Math.min(Math.ceil(toPods(share, podCount)), podCount);
}

/**
 * 25% of 10 pods is 2: the limit rounds down. It is at least 1, or the rollout could never move.
 */
export function allowedUnavailable(share: Share, podCount: number): number {
  return Math.max(1, Math.floor(toPods(share, podCount)));
}

/** 5% of 10 pods is 0: the limit rounds down. */
export function allowedFailures(share: Share, podCount: number): number {
  return Math.floor(toPods(share, podCount));
}

function toPods(share: Share, podCount: number): number {
  return typeof share === 'number' ? share : (podCount * Number.parseFloat(share)) / 100;
}

/**
 * How many pods of the workload may be away at once: as many as the policy and the workload's own
 * strategy both allow.
 */
export function maxUnavailablePods({ policy }: Snapshot, owner: Owner): number {
  const { unavailable: strategyLimit, wanted } = owner;
  return Math.min(strategyLimit, allowedUnavailable(policy.maxUnavailable, wanted));
}
