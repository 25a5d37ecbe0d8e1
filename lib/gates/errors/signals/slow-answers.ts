/** Answers that take far longer than those of stable, from a histogram or the access log. */

import { countTimed, type Tally } from '../samples/sample.ts';
import { countIn, type Signal } from './signal-kind.ts';

/** Slow is three times the 90th percentile of stable, and at least half a second. */
const SLOW = { percentile: 0.9, factor: 3, minSeconds: 0.5 };

export const slowAnswers: Signal = {
  verb: 'answered slowly to',
  topic: 'latency',
  per: 'requests',
  // A cold cache makes a part of the answers slow for minutes.
  minLead: 0.5,
  isFailure: false,
  count: ({ timed }, stable) => {
    const limit = Math.max(SLOW.minSeconds, SLOW.factor * usualSeconds(stable.timed));
    // The bucket that contains the limit counts as quick.
    const bound = lowestBound(timed, (seconds) => seconds >= limit);
    const total = countTimed(timed);
    return countIn(timed, total - (timed.durations.get(bound) ?? total), total);
  },
};

function usualSeconds(tally: Tally): number {
  return lowestBound(tally, (_seconds, count) => count >= SLOW.percentile * countTimed(tally));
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
