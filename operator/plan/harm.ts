/**
 * Decides whether replacing a pod for an edit would harm its workload. The label alone is no
 * request for such a restart, so a generated policy lets these workloads read their sources live.
 * `mustRunAlone` answers a similar question for releases.
 */

import type { Owner } from '../../lib/model/situation.ts';

/** Each harm, with the reason that the status gives. */
export const HARMS = {
  OnDelete: 'its update strategy is OnDelete',
  OnlyPodStops: 'its only pod would stop before the next one starts',
  OnlyPodHoldsState: 'its only pod writes to a persistent volume',
} as const;

export type Harm = keyof typeof HARMS;

export type WorkloadShape = {
  /** How many pods the workload wants. */
  readonly wanted: number;
  /** How many extra pods may exist during a replacement. */
  readonly surge: number;
  readonly isOnDelete?: boolean;
  readonly hasWritableClaim?: boolean;
};

/** Returns null if pods can be replaced without harm. */
export function harmOfReplacing(shape: WorkloadShape): Harm | null {
  if (shape.isOnDelete) return 'OnDelete';
  if (shape.wanted !== 1) return null;
  if (shape.surge === 0) return 'OnlyPodStops';
  return shape.hasWritableClaim ? 'OnlyPodHoldsState' : null;
}

/** One replica may be a database, so its pods overlap no longer than Kubernetes would let them. */
export function mustRunAlone({ wanted, canRunTwice }: Owner): boolean {
  return wanted === 1 && canRunTwice !== true;
}
