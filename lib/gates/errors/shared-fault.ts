/**
 * Finds a fault that the canary shares with the pods on stable. Members of a cluster that disagree
 * about a password refuse each other, so the two sides look alike. Only their past shows the fault.
 *
 * An outage elsewhere looks the same. So the fault must be gross on both sides since the canary
 * started, and the edit is blamed only if the rollback cures it. This file is pure.
 */

import type { ComparisonVerdict } from '../../model/situation.ts';
import { mayBeDenyList } from './blocks.ts';
import type { Comparison } from './comparison.ts';
import { describeFault, type Finding } from './judge-comparison.ts';
import { MIN_ERRORS } from './sequential-test.ts';
import { isSameSignal } from './signals/signal-kind.ts';

/** Each side, compared with the baseline from before the first wave. */
export type AgainstBefore = { readonly canary: Comparison; readonly stable: Comparison };

/** A cluster that gets a new member may need half a minute to settle. */
const CONCLUSIVE_INTERVALS = 4;

/** The finding has the counts of the pods on stable. */
export function findSharedFault({ canary, stable }: AgainstBefore): Finding | undefined {
  const streak = stable.streaks.find(
    ({ signal, total }) =>
      signal.isFailure &&
      total.canary.errors >= MIN_ERRORS &&
      canary.streaks.some((it) => isSameSignal(it.signal, signal) && !mayBeDenyList(it)),
  );
  if (streak === undefined) return undefined;
  return { ...streak, state: streak.intervals >= CONCLUSIVE_INTERVALS ? 'certain' : 'rising' };
}

export function describeSharedFault(
  { stable }: AgainstBefore,
  fault: Finding,
  podsOnStable: readonly string[],
): ComparisonVerdict {
  const verdict = describeFault(stable, fault, { canary: podsOnStable, stable: 'before' });
  return {
    ...verdict,
    isSplit: true,
    message: `pods on stable fail like the canary since it started: ${verdict.message}`,
  };
}
