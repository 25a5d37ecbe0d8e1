/** A fault is "gross" if the canary fails most of its work, and stable fails almost none. */

import { ACCESS_LOG } from './samples/sample-log.ts';
import { countAnswers, findTally, NO_TALLY, type Sample } from './samples/sample.ts';
import { type Counts, hasLead, MIN_ERRORS, sumCounts, MIN_REQUESTS } from './sequential-test.ts';
import { type Count, rateOf, type Signal } from './signals/signal-kind.ts';

/** A fault that has been gross in every interval since the bake began. */
export type Streak = {
  readonly signal: Signal;
  readonly total: Counts;
  readonly intervals: number;
};

/** The canary's rate is at least this many times that of stable. */
const GROSS_FACTOR = 10;

export function isGross(signal: Signal, counts: Counts): boolean {
  const { canary, stable } = counts;
  const isFarAhead = (per: Signal['per']) =>
    canary.errors / canary[per] >= (GROSS_FACTOR * stable.errors) / stable[per];
  // A canary that logs only its failures is not ahead per second.
  const isTrusted = !canary.isLog || isFarAhead('seconds');
  return (
    failsMostly(signal, canary) && isFarAhead(signal.per) && isTrusted && hasLead(signal, counts)
  );
}

/** A worker logs an entry or two when it takes a job, and one more when the job fails. */
function failsMostly({ per }: Signal, { errors, requests, seconds }: Count): boolean {
  if (per === 'requests') return errors > requests / 2;
  // A program that logs nothing but errors does not show how much of its work succeeds.
  const minPerSecond = errors === requests ? 1 : 0.3;
  return errors > requests / 4 && errors >= minPerSecond * seconds;
}

/** Returns the streak with one more interval, or null if that interval ends it. */
export function extendStreak(streak: Streak, counts: Counts): Streak | null {
  const { signal, intervals } = streak;
  const total = sumCounts([streak.total, counts]);
  const goesOn = failsMostly(signal, counts.canary) && isGross(signal, total);
  return goesOn ? { signal, total, intervals: intervals + 1 } : null;
}

/**
 * Whether a pod on stable had the same fault at its own start. `start` has the first minute of its
 * log, unless that was rotated, and the totals of its counters.
 */
export function judgeStart(streak: Streak, start: Sample): 'clean' | 'failed' | 'unknown' {
  const { total } = streak;
  const signal = streak.signal.atStart ?? streak.signal;
  const logged = findTally(start, ACCESS_LOG);
  const statuses = countAnswers(logged) > 0 ? logged : findTally(start, total.canary.source);
  const side = { statuses, timed: NO_TALLY, work: NO_TALLY, lines: start.lines };
  const count = signal.count(side, side, side);
  const wasSeen = signal.per === 'requests' ? count.requests >= MIN_REQUESTS : count.seconds > 0;
  if (!wasSeen) return 'unknown';
  if (count.errors < MIN_ERRORS) return 'clean';
  // A counter does not say when its errors happened.
  if (count.seconds === 0) return 'unknown';
  return GROSS_FACTOR * rateOf(signal, count) <= rateOf(signal, total.canary) ? 'clean' : 'failed';
}
