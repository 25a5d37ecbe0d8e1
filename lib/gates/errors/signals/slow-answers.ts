/**
 * The latency signal of the gate `errors`. A response counts as an error if it takes far longer
 * than is usual on stable. Durations come as cumulative buckets, from a histogram or the access
 * log.
 */

import { countTimed, type Tally } from '../samples/sample.ts';
import { countIn, type Signal } from './signal-kind.ts';

/**
 * An answer is slow if it exceeds all three limits. The median and the quantile are those of
 * stable.
 */
const SLOW = { timesMedian: 3, quantile: 0.9, minSeconds: 0.5 };

export const slowAnswers: Signal = {
  verb: 'answered slowly to',
  topic: 'latency',
  per: 'requests',
  // The share of slow responses must exceed stable's by 50 percentage points, because a cold cache
  // can slow down some responses for minutes.
  minLead: 0.5,
  isFailure: false,
  count: ({ timed }, stable) => {
    const limit = Math.max(
      SLOW.minSeconds,
      SLOW.timesMedian * estimateMedian(stable.timed),
      quantile(stable.timed, SLOW.quantile),
    );
    // The bucket that contains the limit counts as quick.
    const bound = lowestBound(timed, (seconds) => seconds >= limit);
    const total = countTimed(timed);
    return countIn(timed, total - (timed.durations.get(bound) ?? total), total);
  },
};

/** The bounds in seconds between which the median lies. */
export function findMedianBucket(tally: Tally): { readonly from: number; readonly to: number } {
  const to = quantile(tally, 0.5);
  return { from: Math.max(0, ...tally.durations.keys().filter((bound) => bound < to)), to };
}

/**
 * Interpolates within the bucket, as Prometheus does. The limit is rounded up later. Rounding the
 * median up as well would turn 600 ms into a limit of 5 s.
 */
function estimateMedian(tally: Tally): number {
  const { from, to } = findMedianBucket(tally);
  const below = tally.durations.get(from) ?? 0;
  const within = (tally.durations.get(to) ?? 0) - below;
  return within > 0 ? from + ((to - from) * (countTimed(tally) / 2 - below)) / within : to;
}

function quantile(tally: Tally, share: number): number {
  return lowestBound(tally, (_seconds, count) => count >= share * countTimed(tally));
}

function lowestBound(
  { durations }: Tally,
  fits: (seconds: number, count: number) => boolean,
): number {
  let lowest = Infinity;
  for (const [seconds, count] of durations)
    if (seconds < lowest && fits(seconds, count)) lowest = seconds;
  return lowest;
}
