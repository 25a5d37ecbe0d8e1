/** Compares counters that Prometheus has scraped. They rise in steps, and each pod is scraped at another moment. */

import { addRound, AFTER_WARM_UP } from '../errors/comparison.ts';
import { sampleCounts } from '../errors/samples/sample-page.ts';
import { judgeComparison } from '../errors/judge-comparison.ts';
import { notJudged, type Outcome } from '../gate.ts';

/** The names of the pods. */
type Sides = { readonly canary: readonly string[]; readonly stable: readonly string[] };

/** The default scrape interval of Prometheus. Few people set a longer one. */
export const MAX_SCRAPE_MS = 60_000;

/** `totals`: the errors of the canary and of stable, and then their requests, if these are counted. `at` is in milliseconds. */
type Round = { readonly sides: Sides; readonly at: number; readonly totals: readonly number[] };

/** Returns a function that takes the rounds of one bake in their order, and answers the verdict so far. */
export function createCounterComparison(per: 'requests' | 'seconds'): (round: Round) => Outcome {
  // One side may have two scrapes in an interval, and the other side one. Requests show that. Without them, the mean of two intervals evens it out.
  const span = per === 'requests' ? 1 : 2;
  /** The last `span` rounds that ended an interval, oldest first. */
  let counted: readonly Round[] = [];
  let lastErrorAt = Number.NEGATIVE_INFINITY;
  let comparison = AFTER_WARM_UP;
  return (round) => {
    const { sides, at } = round;
    const [first, last] = [counted[0], counted.at(-1)];
    const rises = risesSince(last, round);
    if (rises[0] !== 0) lastErrorAt = at;
    // A round without a scrape does not show that the canary is free of errors. Its rise counts in a later round.
    const isScraped =
      per === 'requests'
        ? rises.slice(2).every((rise) => rise > 0)
        : rises[0] !== 0 || at > lastErrorAt + MAX_SCRAPE_MS;
    // Other pods, or a counter that was reset: the totals cannot be compared with the last ones.
    if (
      !first ||
      JSON.stringify(first.sides) !== JSON.stringify(sides) ||
      !rises.every((rise) => rise >= 0 && Number.isFinite(rise))
    )
      counted = [round];
    else if (isScraped) {
      const means = risesSince(first, round).map((rise) => rise / span);
      const seconds = (at - first.at) / 1000 / span;
      const sample = (i: number, pods: readonly string[]) =>
        sampleCounts('prometheus.errors', means[i] ?? 0, means[i + 2], seconds * pods.length);
      if (counted.length === span)
        comparison = addRound(comparison, {
          canary: sample(0, sides.canary),
          stable: sample(1, sides.stable),
        });
      counted = [...counted, round].slice(-span);
    }
    return comparison === AFTER_WARM_UP
      ? notJudged('no pods were compared yet')
      : judgeComparison(comparison, sides);
  };
}

function risesSince(earlier: Round | undefined, { totals }: Round): readonly number[] {
  return totals.map((total, i) => total - (earlier?.totals[i] ?? 0));
}
