/**
 * Tests whether the canary has more errors than the pods on stable, for one signal (a kind of
 * fault, such as 5xx responses).
 *
 * The test looks at how the errors are split between the two sides. The "evidence" says how much
 * more likely that split is with a broken canary than with a healthy one. It starts at 1, and each
 * interval raises or lowers it.
 *
 * The test is sequential, so its result may be read after every interval. It follows Lindon and
 * Malek, "Anytime-Valid Inference For Multinomial Count Data" (arXiv 2011.03567).
 */

import { addCounts, type Count, NO_COUNT, rateOf, type Signal } from './signals/signal-kind.ts';

/**
 * `fresh` covers the pods of `stable` that have just started or reloaded, and so are warming up
 * like the canary. Such pods exist only in the second try of an edit.
 */
export type Counts = { readonly canary: Count; readonly stable: Count; readonly fresh: Count };

export type Test = {
  readonly signal: Signal;
  readonly total: Counts;
  /** For how many intervals in a row the signal has not applied. */
  readonly skipped?: number;
  /** The likelihood ratio of each hypothesis in `FACTORS` against `TOLERATED_FACTOR`. */
  readonly ratios: readonly number[];
  /** The last intervals, oldest first. */
  readonly intervals: readonly (Counts & { readonly evidence: number })[];
};

export type TestState = 'certain' | 'suspect' | 'rising' | 'alike';

const NO_COUNTS: Counts = { canary: NO_COUNT, stable: NO_COUNT, fresh: NO_COUNT };

/** Healthy pods differ. A canary with twice the error rate of stable is still healthy. */
const TOLERATED_FACTOR = 2;
/**
 * The hypotheses: the canary fails this many times as often as stable. The evidence is the mean of
 * their likelihood ratios.
 */
const FACTORS = [4, 16, 256];
/**
 * Errors come in bursts, so one interval proves little. A suspicion needs four intervals: 6 × 6 × 6
 * × 6 > 1,000.
 */
const MAX_RATIO_OF_INTERVAL = 6;
/** Without this floor, one outage of all pods would hide every later error of the canary. */
const MIN_RATIO = 0.01;
/** At this evidence the canary is `suspect`. */
const SUSPECT_EVIDENCE = 1000;
/**
 * As much evidence as two suspicions. That needs eight intervals, so a warm-up of 80 s does not
 * reach it.
 */
const CERTAIN_EVIDENCE = SUSPECT_EVIDENCE ** 2;
/** One stray error stays below this. */
const RISING_EVIDENCE = 4;
/** Evidence that has not grown for this many intervals is not rising. */
const RISING_INTERVALS = 3;
/**
 * If fresh pods have errors too, those count as a warm-up, unless the canary's lead is this many
 * times theirs. A lead is the amount by which an error rate exceeds that of stable.
 */
const FRESH_FACTOR = 10;
/** Equal pods reach this far more rarely than pods that differ by `TOLERATED_FACTOR`. */
const MAX_CHANCE = 0.01;
export const MIN_ERRORS = 5;
export const MIN_REQUESTS = 10;
const MAX_INTERVALS = 12;
/** A wave may wait for days, and the ratios must stay finite. */
const MAX_RATIO = CERTAIN_EVIDENCE ** 2;

export function startTest(signal: Signal): Test {
  return { signal, total: NO_COUNTS, ratios: FACTORS.map(() => 1), intervals: [] };
}

export function sumCounts(all: readonly Counts[]): Counts {
  return all.reduce(
    (a, b) => ({
      canary: addCounts(a.canary, b.canary),
      stable: addCounts(a.stable, b.stable),
      fresh: addCounts(a.fresh, b.fresh),
    }),
    NO_COUNTS,
  );
}

/**
 * How many errors the canary would have for each error on stable, if their rates were equal. A
 * canary that logs only its failures seems to have few requests, so for a log the ratio of the
 * observed times is a lower bound.
 */
function weighCanary({ per }: Signal, { canary, stable }: Counts): number {
  return Math.max(canary[per] / stable[per], canary.isLog ? canary.seconds / stable.seconds : 0);
}

/**
 * Whether a healthy canary may have had this share of all errors by chance. Beside two stable pods
 * without errors, that holds for up to six errors. This is Chernoff's bound for a binomial
 * distribution, so it never underrates chance.
 */
export function mayBeChance(signal: Signal, counts: Counts, factor = TOLERATED_FACTOR): boolean {
  const { canary, stable } = counts;
  const odds = factor * weighCanary(signal, counts);
  const all = canary.errors + stable.errors;
  const expected = (all * odds) / (1 + odds);
  if (canary.errors <= expected) return true;
  const surprise = (seen: number, mean: number) => (seen > 0 ? seen * Math.log(seen / mean) : 0);
  const sum = surprise(canary.errors, expected) + surprise(stable.errors, all - expected);
  return Math.exp(-sum) > MAX_CHANCE;
}

/** Updates the evidence with one interval. Both the canary and stable must have data in it. */
export function addInterval(test: Test, counts: Counts): Test {
  const { signal } = test;
  const { canary, stable } = counts;
  const weight = weighCanary(signal, counts);
  /**
   * The logarithm of the chance that the errors fall on the two sides as they did, if the canary's
   * rate is `factor` times as high.
   */
  const logChance = (factor: number) =>
    canary.errors * Math.log(factor * weight) -
    (canary.errors + stable.errors) * Math.log1p(factor * weight);
  const ratios = FACTORS.map((factor, i) => {
    const ratio = Math.min(
      Math.exp(logChance(factor) - logChance(TOLERATED_FACTOR)),
      MAX_RATIO_OF_INTERVAL,
    );
    return Math.min(Math.max((test.ratios[i] ?? 1) * ratio, MIN_RATIO), MAX_RATIO);
  });
  const evidence = ratios.reduce((sum, ratio) => sum + ratio) / ratios.length;
  const intervals = [...test.intervals, { ...counts, evidence }].slice(-MAX_INTERVALS);
  return { signal, total: sumCounts([test.total, counts]), ratios, intervals };
}

/**
 * Records an interval in which the signal did not apply. After a few of those the test starts over.
 * Otherwise a pod that has recovered would stay suspect.
 */
export function skipInterval(test: Test): Test {
  const skipped = (test.skipped ?? 0) + 1;
  return skipped < RISING_INTERVALS ? { ...test, skipped } : startTest(test.signal);
}

export function hasEnoughData({ signal, total: { canary, stable } }: Test): boolean {
  if (signal.per === 'requests') return Math.min(canary.requests, stable.requests) >= MIN_REQUESTS;
  // An empty log is no evidence. A zero from the user's own counter or pattern is.
  return canary.seconds > 0 && (!canary.isLog || canary.requests > 0);
}

/** The canary is `alike` unless the evidence against it is growing or certain. */
export function weighEvidence({ total, intervals }: Test): TestState {
  const evidence = intervals.at(-1)?.evidence ?? 1;
  const hasErrors = total.canary.errors >= MIN_ERRORS;
  if (hasErrors && evidence >= CERTAIN_EVIDENCE) return 'certain';
  const isGrowing = evidence > (intervals.at(-1 - RISING_INTERVALS)?.evidence ?? 1);
  if (!isGrowing || evidence < RISING_EVIDENCE) return 'alike';
  return hasErrors && evidence >= SUSPECT_EVIDENCE ? 'suspect' : 'rising';
}

export function recentCounts({ intervals }: Test): Counts {
  return sumCounts(intervals.slice(-RISING_INTERVALS));
}

/** Whether the canary's error rate exceeds stable's by `minLead`, and no warm-up explains that. */
export function hasLead(signal: Signal, { canary, stable, fresh }: Counts): boolean {
  const excess = (count: Count) => rateOf(signal, count) - rateOf(signal, stable);
  const isWarmUp = fresh.errors > 0 && FRESH_FACTOR * excess(fresh) > excess(canary);
  return !isWarmUp && excess(canary) >= signal.minLead;
}
