/**
 * Says whether something other than the edit explains a canary's extra errors: a warm-up, a
 * scanner, or an outage. The finding `MoreErrors` makes a pipeline red, so such errors are only
 * named in the verdict. Nothing here keeps an edit from being refused. This file is pure.
 */

import type { Comparison } from './comparison.ts';
import { hasHigherMedian, hasMedianFallen, isVisiblyWorse, VISIBLE } from './differences.ts';
import {
  type Counts,
  MIN_ERRORS,
  mayBeChance,
  recentCounts,
  sumCounts,
  type Test,
} from './sequential-test.ts';
import { isExtraTraffic } from './signals/failing-status.ts';
import { type Count, isSameSignal, rateOf } from './signals/signal-kind.ts';
import { hasFallenSilent } from './silence.ts';

/**
 * What the first canary has shown. Later bakes are too short to see a warm-up end, and their
 * baseline lacks the pod that a scanner has chosen.
 */
export type KnownCauses = Readonly<Record<'hasWarmUp' | 'hasSlowStart' | 'hasScanner', boolean>>;

export type Background = Partial<KnownCauses> & {
  readonly stable: readonly string[] | 'before';
  /** The change may revoke a login, and a few failures may be denials in words that we lack. */
  readonly mayRevoke?: boolean;
};

/** Fewer intervals cannot tell a burst of errors from a lasting fault. */
export const MIN_INTERVALS = 4;
/** A part of a bake is calm if its error rate is below this share of the whole bake's rate. */
const CALM_SHARE = 1 / 3;
const MOST = 2 / 3;
/** With fewer errors, a lasting fault often has three calm intervals among four. */
const MANY_ERRORS = 20;
/** A fault that begins late has to outlast an outage of half a minute. */
const LASTING_INTERVALS = 5;

export function isExcused(test: Test, comparison: Comparison, background: Background): boolean {
  const { signal } = test;
  if (!signal.isFailure) return background.hasSlowStart === true || hasEnded(test);
  // Denials refuse no such change, so the finding is the only sign of a wrong password.
  if (background.mayRevoke) return false;
  if (background.hasWarmUp || isScanned(test)) return true;
  if (background.hasScanner && signal.blamesClient) return true;
  const isAgainstBefore = background.stable === 'before';
  if (isAgainstBefore && mayBeChanceAgainstBaseline(test)) return true;
  // The errors of a canary that hangs have ended, too.
  if (hasFallenSilent(comparison.silentIntervals)) return false;
  return hasEnded(test) || (isAgainstBefore ? !isLasting(test) : isBurst(test));
}

/** `seen` has the first interval, which the tests skip. A warm-up begins in it. */
export function findKnownCauses(comparison: Comparison): KnownCauses {
  const { seen, tests, silentIntervals } = comparison;
  const failures = tests.flatMap((test) => {
    const total = seen.totals.find(({ signal }) => isSameSignal(signal, test.signal))?.counts;
    if (total === undefined || !test.signal.isFailure) return [];
    return { whole: { ...test, total }, first: subtract(total.canary, test.total.canary) };
  });
  const hasWarmedUp = failures.some(({ whole, first }) => {
    const usual = rateOf(whole.signal, whole.total.stable);
    const beganBadly = rateOf(whole.signal, first) > VISIBLE.factor * usual;
    return first.errors >= MIN_ERRORS && beganBadly && hasEnded(whole);
  });
  return {
    hasWarmUp: hasWarmedUp && !hasFallenSilent(silentIntervals),
    hasSlowStart: hasBecomeQuick(comparison),
    hasScanner: failures.some(({ whole }) => isVisiblyWorse(whole) && isScanned(whole)),
  };
}

function hasBecomeQuick({ tests, notes }: Comparison): boolean {
  const slow = tests.filter((test) => test.signal.topic === 'latency' && isVisiblyWorse(test));
  return (
    (hasMedianFallen(notes) || slow.length > 0) && slow.every(hasEnded) && !hasHigherMedian(notes)
  );
}

function subtract(all: Count, part: Count): Count {
  return {
    ...all,
    errors: all.errors - part.errors,
    requests: all.requests - part.requests,
    seconds: all.seconds - part.seconds,
  };
}

function isScanned(test: Test): boolean {
  const isExtra = ({ canary, stable }: Counts) => isExtraTraffic(canary, stable);
  return test.signal.blamesClient === true && [test.total, recentCounts(test)].some(isExtra);
}

/** A stray burst may follow a warm-up, so the worst of the last intervals does not count. */
function hasEnded(test: Test): boolean {
  const { intervals, total } = test;
  if (isCalm(test, recentCounts(test))) return true;
  if (intervals.length < MIN_INTERVALS || total.canary.errors < MANY_ERRORS) return false;
  return isCalm(test, sumWithoutWorst(intervals.slice(-MIN_INTERVALS)));
}

function sumWithoutWorst(intervals: readonly Counts[]): Counts {
  return sumCounts(intervals.toSorted((a, b) => b.canary.errors - a.canary.errors).slice(1));
}

function isCalm({ signal, total }: Test, { canary }: Counts): boolean {
  return rateOf(signal, canary) < CALM_SHARE * rateOf(signal, total.canary);
}

function isBurst({ total, intervals }: Test): boolean {
  const most = Math.max(...intervals.map(({ canary }) => canary.errors));
  return intervals.length >= MIN_INTERVALS && most >= MOST * total.canary.errors;
}

/** Without pods on stable, only time tells a fault of the edit from an outage elsewhere. */
function isLasting(test: Test): boolean {
  const { intervals } = test;
  const fails = (counts: Counts) => !isCalm(test, counts);
  const failsMostly = intervals.filter(fails).length >= MOST * intervals.length;
  return failsMostly || intervals.slice(-LASTING_INTERVALS).every(fails);
}

/**
 * Each interval counts the same baseline again, so one minute without errors would look like many.
 * The pods are compared with themselves, so no difference between pods is tolerated. A healthy app
 * has a burst now and then, which a baseline of one minute often lacks. So the worst interval does
 * not count.
 */
function mayBeChanceAgainstBaseline({ signal, total, intervals }: Test): boolean {
  const usual = intervals.length < MIN_INTERVALS ? total : sumWithoutWorst(intervals);
  return mayBeChance(signal, { ...usual, stable: intervals.at(-1)?.stable ?? total.stable }, 1);
}
