/**
 * Compares the error counters of the canary and of stable for the gate `metrics`, with the
 * statistics of the gate `errors`. A round is one poll of Prometheus. A counter changes only when
 * its pod is scraped, and each pod is scraped at a different time, so some rounds have no new data.
 */

import { AFTER_WARM_UP, addRound } from '../errors/comparison.ts';
import { judgeComparison } from '../errors/judge-comparison.ts';
import { sampleCounts } from '../errors/samples/sample-page.ts';
import { notJudged, type Outcome } from '../gate.ts';

/** The names of the pods. */
type Sides = { readonly canary: readonly string[]; readonly stable: readonly string[] };

/** The default scrape interval of Prometheus. Few people set a longer one. */
export const MAX_SCRAPE_MS = 60_000;

type Round = {
  readonly sides: Sides;
  /** In milliseconds. */
  readonly at: number;
  /** Canary errors and stable errors. Then canary requests and stable requests, if counted. */
  readonly totals: readonly number[];
};

/** Returns a function that takes each round of a bake in order, and returns the verdict so far. */
export function createCounterComparison(per: 'requests' | 'seconds'): (round: Round) => Outcome {
  // One side may be scraped twice in an interval, and the other side once. Dividing by requests
  // cancels that out. Without requests, we average over two intervals.
  const windowSize = per === 'requests' ? 1 : 2;
  /** The last `windowSize` rounds that ended an interval, oldest first. */
  let recentRounds: readonly Round[] = [];
  let lastErrorAt = Number.NEGATIVE_INFINITY;
  let comparison = AFTER_WARM_UP;

  return (round) => {
    const { sides, at } = round;
    const [oldest] = recentRounds;
    const increases = increasesSince(recentRounds.at(-1), round);
    const [newCanaryErrors, _newStableErrors, ...newRequests] = increases;
    if (newCanaryErrors !== 0) lastErrorAt = at;

    // A round without a new scrape would look free of errors, so it is merged into a later round.
    const hasNewScrape =
      per === 'requests'
        ? newRequests.every((count) => count > 0)
        : newCanaryErrors !== 0 || at > lastErrorAt + MAX_SCRAPE_MS;
    const wasReset = !increases.every((increase) => increase >= 0 && Number.isFinite(increase));

    if (oldest === undefined || !hasSamePods(oldest, round) || wasReset) {
      // There are no earlier totals that these can be compared with.
      recentRounds = [round];
    } else if (hasNewScrape) {
      if (recentRounds.length === windowSize)
        comparison = addRound(comparison, meanSamples(oldest, round, windowSize));
      recentRounds = [...recentRounds, round].slice(-windowSize);
    }
    return comparison === AFTER_WARM_UP
      ? notJudged('no pods were compared yet')
      : judgeComparison(comparison, sides);
  };
}

function hasSamePods(a: Round, b: Round): boolean {
  return JSON.stringify(a.sides) === JSON.stringify(b.sides);
}

/** The samples of an average interval between two rounds that are `intervals` apart. */
function meanSamples(from: Round, to: Round, intervals: number) {
  const means = increasesSince(from, to).map((increase) => increase / intervals);
  const [canaryErrors = 0, stableErrors = 0, canaryRequests, stableRequests] = means;
  const seconds = (to.at - from.at) / 1000 / intervals;
  const source = 'prometheus.errors';
  return {
    canary: sampleCounts(source, canaryErrors, canaryRequests, seconds * to.sides.canary.length),
    stable: sampleCounts(source, stableErrors, stableRequests, seconds * to.sides.stable.length),
  };
}

function increasesSince(earlier: Round | undefined, { totals }: Round): readonly number[] {
  return totals.map((total, i) => total - (earlier?.totals[i] ?? 0));
}
