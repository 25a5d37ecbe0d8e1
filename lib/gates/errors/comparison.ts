/**
 * Accumulates the samples of one workload during one bake. A comparison has two sides: the canary,
 * and either pods on stable or a baseline from before the change. Both are counted for each signal
 * (a kind of fault, such as 5xx responses). This file is pure. judge-comparison.ts judges the
 * result.
 */

import { addNotes, NO_NOTES, type Notes } from './differences.ts';
import { addSeen, NOTHING_SEEN, type Seen, type SignalCounts } from './early-pass.ts';
import { extendStreak, type Streak } from './gross-faults.ts';
import {
  countAnswers,
  countTimed,
  findTally,
  NO_SAMPLE,
  NO_TALLY,
  type Sample,
  type Tally,
} from './samples/sample.ts';
import { ACCESS_LOG } from './samples/sample-log.ts';
import {
  addInterval,
  type Counts,
  MIN_REQUESTS,
  skipInterval,
  startTest,
  sumCounts,
  type Test,
} from './sequential-test.ts';
import { listSignals } from './signals/list-signals.ts';
import { isSameSignal, type Side, type Signal } from './signals/signal-kind.ts';
import { followSilence } from './silence.ts';

export type Comparison = {
  readonly intervals: number;
  /** One statistical test for each signal. */
  readonly tests: readonly Test[];
  /** The signals for which most work has failed in every interval so far: see gross-faults.ts. */
  readonly streaks: readonly Streak[];
  /** The evidence for an early pass. */
  readonly seen: Seen;
  /** Unless this is 0, the bake does not end early: see silence.ts. */
  readonly silentIntervals: number;
  readonly notes: Notes;
};

/**
 * The samples of one interval. `fresh` covers the pods of `stable` that have just started or
 * reloaded, and so are warming up like the canary.
 */
type Round = { readonly canary: Sample; readonly stable: Sample; readonly fresh?: Sample };

export const NEW_COMPARISON: Comparison = {
  intervals: 0,
  tests: [],
  streaks: [],
  seen: NOTHING_SEEN,
  silentIntervals: 0,
  notes: NO_NOTES,
};

/** A hostile page can name new counters in each round. All statuses together need about 120. */
const MAX_TESTS = 200;

/** Start from this instead of NEW_COMPARISON if no interval should be skipped as a warm-up. */
export const AFTER_WARM_UP: Comparison = { ...NEW_COMPARISON, intervals: 1 };

/**
 * Adds one interval. The tests ignore the first interval, because the app may be warming up.
 * Streaks can begin only in that interval.
 */
export function addRound(before: Comparison, round: Round): Comparison {
  const { intervals, tests, streaks } = before;
  const sides = chooseSources(round);
  const signals = listSignals(sides.canary, sides.stable);
  // A status that the canary has stopped answering is still counted.
  const known = before.seen.totals.map(({ signal }) => signal);
  // Failure counters have a `key`, and are left out. Their own tests delay an early pass.
  const regular = signals.filter(({ key }) => key === undefined);
  const seen = addSeen(before.seen, countSignals([...known, ...regular], sides));
  const silentIntervals = followSilence(before.silentIntervals, sides.canary, sides.stable);
  const notes = addNotes(before.notes, sides.canary, sides.stable, intervals === 0);
  const next = { intervals: intervals + 1, seen, silentIntervals, notes };
  if (intervals === 0) {
    const empty = signals.map((signal) => ({ signal, total: sumCounts([]), intervals: 0 }));
    return { ...next, tests, streaks: extendStreaks(empty, sides) };
  }

  const untested = signals.filter((it) => !tests.some(({ signal }) => isSameSignal(signal, it)));
  return {
    ...next,
    tests: [...tests, ...untested.map(startTest)].slice(0, MAX_TESTS).map((test) => {
      if (!applies(test.signal, sides)) return skipInterval(test);
      const counts = countSides(test.signal, sides);
      return counts === null ? test : addInterval(test, counts);
    }),
    streaks: extendStreaks(streaks, sides),
  };
}

type Sides = Readonly<Record<keyof Round, Side>>;

function countSignals(signals: readonly Signal[], sides: Sides): readonly SignalCounts[] {
  const distinct = new Map(signals.map((signal) => [signal.verb, signal]));
  return [...distinct.values()].flatMap((signal) => {
    const counts = applies(signal, sides) ? countSides(signal, sides) : null;
    return counts === null ? [] : { signal, counts };
  });
}

function extendStreaks(streaks: readonly Streak[], sides: Sides): readonly Streak[] {
  return streaks.flatMap((streak) => {
    const counts = applies(streak.signal, sides) ? countSides(streak.signal, sides) : null;
    return (counts && extendStreak(streak, counts)) ?? [];
  });
}

function applies({ appliesTo }: Signal, { canary, stable }: Sides): boolean {
  return appliesTo?.(canary, stable) ?? true;
}

/** Null if one side has no data. */
function countSides(signal: Signal, { canary, stable, fresh }: Sides): Counts | null {
  const counts = {
    canary: signal.count(canary, stable, canary),
    stable: signal.count(stable, stable, canary),
    fresh: signal.count(fresh, stable, canary),
  };
  return counts.canary[signal.per] > 0 && counts.stable[signal.per] > 0 ? counts : null;
}

/** Picks the counter, histogram or log to read. All sides use the same, to stay comparable. */
function chooseSources({ canary, stable, fresh = NO_SAMPLE }: Round): Sides {
  const shared = stable.tallies.filter(({ source }) => findTally(canary, source) !== NO_TALLY);
  const counters = stable.tallies.filter(({ isLog, seconds }) => !isLog && seconds > 0);
  const statuses = findBestSource(shared, countAnswers) ?? ACCESS_LOG;
  const timed = findBestSource(shared, countTimed) ?? ACCESS_LOG;
  // The amount of work comes from a counter if possible: an edit may change what is logged.
  const work = findBestSource(counters, countAnswers) ?? statuses;
  const sideOf = (sample: Sample) => ({
    ...sample,
    statuses: findTally(sample, statuses),
    timed: findTally(sample, timed),
    work: findTally(sample, work),
  });
  return { canary: sideOf(canary), stable: sideOf(stable), fresh: sideOf(fresh) };
}

/**
 * Returns the best-ranked source that sees more than a quarter as many requests as the busiest one.
 * That rules out sources such as the counter of an admin port.
 */
function findBestSource(
  tallies: readonly Tally[],
  count: (tally: Tally) => number,
): string | undefined {
  // Prefer recent counts to a counter's totals since the pod's start, which have `seconds` 0.
  const recent = tallies.filter((tally) => tally.seconds > 0 && count(tally) >= MIN_REQUESTS);
  const usable = (recent.length > 0 ? recent : tallies).toSorted((a, b) => a.rank - b.rank);
  const most = Math.max(...usable.map(count));
  return usable.find((tally) => count(tally) > most / 4)?.source;
}
