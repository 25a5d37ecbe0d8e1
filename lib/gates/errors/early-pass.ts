/**
 * Says when the gate `errors` has seen enough to pass before its bake is over.
 *
 * sequential-test.ts refuses a canary when the likelihood ratio of "broken" against "healthy" is
 * high. This file is the other boundary, as in Wald's sequential probability ratio test: the canary
 * passes when that ratio is low for every signal. It counts errors against time, because the split
 * of errors between two sides says nothing if neither side has any.
 *
 * Without errors, a canary with 4 requests a second passes after two intervals, and any other after
 * four. Each error puts the pass off. So does a canary that shows nothing beside busy pods: see
 * silence.ts.
 */

import { type Counts, sumCounts } from './sequential-test.ts';
import type { Signal } from './signals/signal-kind.ts';

export type SignalCounts = { readonly signal: Signal; readonly counts: Counts };

/** All that was counted in a bake. It includes the warm-up, whose errors only delay the pass. */
export type Seen = {
  /** The intervals in which both sides could be read. */
  readonly intervals: number;
  readonly totals: readonly SignalCounts[];
};

export const NOTHING_SEEN: Seen = { intervals: 0, totals: [] };

/** The smallest fault to rule out reaches all three of these. A whole bake rarely proves less. */
const FAULT = { timesStable: 4, shareOfRequests: 0.05, errorsPerInterval: 1 };
/** At most this share of such faults passes early. A fault of twice the size: 1 in 2,500. */
const MISSED_SHARE = 0.02;
/** Pods on stable may have had no error by luck. */
const ASSUMED_ERRORS = 0.5;
/** sequential-test.ts skips the first interval, so it has had no say before the second. */
const MIN_INTERVALS = 2;

export function addSeen(seen: Seen, interval: readonly SignalCounts[]): Seen {
  if (interval.length === 0) return seen;
  const totals = new Map(seen.totals.map((it) => [it.signal.verb, it]));
  for (const { signal, counts } of interval) {
    const before = totals.get(signal.verb)?.counts;
    totals.set(signal.verb, { signal, counts: before ? sumCounts([before, counts]) : counts });
  }
  return { intervals: seen.intervals + 1, totals: [...totals.values()] };
}

/**
 * Whether each fault is ruled out, or the pods show nothing. Pods that cannot be read never pass.
 */
export function hasSeenEnough({ intervals, totals }: Seen): boolean {
  if (intervals < MIN_INTERVALS) return false;
  // The silence of a general signal proves nothing, so only its errors are worth waiting for.
  const relevant = totals.filter(
    ({ signal, counts }) => !signal.isGeneral || counts.canary.errors > 0,
  );
  return relevant.every(isSilent) || relevant.every((it) => isRuledOut(it, intervals));
}

/** A zero from the user's own counter or pattern is evidence, and not silence. */
function isSilent({ counts: { canary, stable } }: SignalCounts): boolean {
  return canary.isLog && canary.requests === 0 && stable.requests === 0;
}

function isRuledOut({ signal, counts }: SignalCounts, intervals: number): boolean {
  const { per, minLead } = signal;
  const { canary, stable } = counts;
  const canRefuse = minLead !== Infinity;
  if (!canRefuse) return true;
  const usualErrors = ((stable.errors + ASSUMED_ERRORS) * canary[per]) / stable[per];
  const extraErrors = Math.max(
    (FAULT.timesStable - 1) * usualErrors,
    per === 'requests' ? Math.max(FAULT.shareOfRequests, minLead) * canary.requests : 0,
    FAULT.errorsPerInterval * intervals,
  );
  // The likelihood ratio of two Poisson distributions, with and without the extra errors.
  const logRatio = canary.errors * Math.log1p(extraErrors / usualErrors) - extraErrors;
  return logRatio <= Math.log(MISSED_SHARE);
}
