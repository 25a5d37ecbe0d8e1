/** Judges a comparison. This file is pure. docs/concepts/errors.md has the measured error rates. */

import type { Comparison as Verdict } from '../../model/situation.ts';
import { notJudged } from '../gate.ts';
import type { Comparison } from './comparison.ts';
import { isGross, judgeStart, type Streak } from './gross-faults.ts';
import { NO_SAMPLE, type Sample } from './samples/sample.ts';
import {
  type Counts,
  hasEnoughData,
  hasLead,
  MIN_ERRORS,
  MIN_REQUESTS,
  recentCounts,
  type Test,
  type TestState,
  weighEvidence,
} from './sequential-test.ts';
import { rateOf, type Signal } from './signals/signal-kind.ts';
import { chartRates, type PodNames, sayAlike, sayFault, sayNoData } from './verdict-words.ts';

export type Circumstances = PodNames & {
  /** What a pod on stable showed at its own start. */
  readonly start?: Sample | undefined;
  /** A failure would be final, so it may not rest on a start that is unknown. */
  readonly isLastTry?: boolean | undefined;
  /** The canary stands for the whole workload, so no other pod can have taken its work. */
  readonly mustWork?: boolean;
};

/** What one signal says against the canary. */
export type Finding = {
  readonly signal: Signal;
  readonly state: TestState;
  readonly total: Counts;
};

const WORST_FIRST = ['certain', 'suspect', 'rising', 'alike', 'not judged'];
/** A gross fault needs no more evidence after this many intervals and errors. */
const QUICK = { intervals: 2, errors: 10 };
/** After a rollback, a queue's consumers or a new leader may need this many intervals to resume. */
const RESUME_INTERVALS = 5;
/** A rollback has not helped if this share of the error rate remains. */
const UNCURED_SHARE = 0.25;
/** The least evidence for a cure: errors on stable, good results on the canary, and the ratio of the rates. */
const CURE = { stableErrors: 10, canarySuccesses: 3, factor: 10 };

export function judgeComparison(comparison: Comparison, given: Circumstances): Verdict {
  const fault = findFault(comparison, given);
  if (fault !== undefined) return describeFault(comparison, fault, given);

  const usable = comparison.tests.filter(hasEnoughData);
  const judging = usable.filter(({ signal }) => signal.topic !== 'work');
  const idle = usable.find(
    ({ signal, total }) => signal.topic === 'work' && isGross(signal, total),
  );
  const hasRequests = judging.some(({ signal }) => signal.per === 'requests');
  if (idle !== undefined && !hasRequests) return notJudged(sayFault(idle, given));
  const [main] = judging;
  if (main === undefined) return notJudged(sayNoData(comparison));

  const { errors, requests } = recentCounts(main).canary;
  const isOutage = main.signal.per === 'requests' && errors > requests / 2;
  if (isOutage && given.stable === 'before') return notJudged(sayFault(main, given));

  const isCure = given.stable !== 'before' && failsOnlyOnStable(main);
  return {
    kind: 'compared',
    state: 'alike',
    message: sayAlike(main, judging, given),
    rates: chartRates(main),
    ...(isCure && { failsOnlyOnStable: true }),
  };
}

/** The finding that says most against the canary, if any does. */
export function findFault(
  { tests, streaks }: Comparison,
  given: Circumstances,
): Finding | undefined {
  const findings = [
    ...tests.filter(hasEnoughData).map((test) => ({ ...test, state: judgeTest(test, given) })),
    ...streaks.map((streak) => ({ ...streak, state: judgeStreak(streak, given) })),
  ];
  return findWorst(findings.filter((it) => it.state !== 'alike' && !isHarmlessIdling(it, given)));
}

/** After a rollback: `certain` if the fault that caused it is still there, so the edit was not its cause. */
export function judgeReturn(comparison: Comparison, blamed: Finding, names: PodNames): Verdict {
  const test = comparison.tests.find(({ signal }) => signal.verb === blamed.signal.verb);
  if (test === undefined || !isStillThere(test, blamed))
    return notJudged('the fault was not seen again');
  return describeFault(comparison, { ...test, state: 'certain' }, names);
}

function isStillThere({ signal, total, intervals }: Test, blamed: Finding): boolean {
  if (signal.topic === 'work')
    return intervals.length >= RESUME_INTERVALS && isGross(signal, total);
  const isComparable =
    rateOf(signal, total.canary) >= UNCURED_SHARE * rateOf(signal, blamed.total.canary);
  return isComparable && total.canary.errors >= MIN_ERRORS;
}

export function findWorst<It extends Pick<Verdict, 'state'>>(all: readonly It[]): It | undefined {
  return all.toSorted((a, b) => WORST_FIRST.indexOf(a.state) - WORST_FIRST.indexOf(b.state))[0];
}

function judgeTest(test: Test, { stable }: Circumstances): TestState {
  const { signal, total } = test;
  const recent = recentCounts(test);
  // Other things change with time, too. So against a baseline, only a gross and lasting fault counts.
  const isClear = stable === 'before' ? isGross(signal, recent) : hasLead(signal, total);
  // Slow answers that fade are a warm-up. Work that stops halfway is traffic that has ended.
  const isSteady = signal.isFailure || (hasLead(signal, recent) && hasLead(signal, total));
  return isClear && isSteady ? weighEvidence(test) : 'alike';
}

function judgeStreak(
  streak: Streak,
  { start = NO_SAMPLE, stable, isLastTry }: Circumstances,
): TestState {
  const { signal, total, intervals } = streak;
  if (total.canary.errors < MIN_ERRORS) return 'alike';
  const isStableKnown = signal.per === 'seconds' || total.stable.requests >= MIN_REQUESTS;
  const hasLasted = intervals >= QUICK.intervals && total.canary.errors >= QUICK.errors;
  if (!signal.isFailure || !isStableKnown || !hasLasted) return 'rising';

  const startOfStable = judgeStart(streak, start);
  if (startOfStable === 'clean') return 'certain';
  if (startOfStable === 'failed' || isLastTry) return 'rising';
  // The start is unknown. Going back will show it: in a second try, or in the check after a rollback.
  return stable === 'before' ? 'certain' : 'suspect';
}

/**
 * One idle pod is not a fault: it may be a standby, or clients may keep their old connections. A quiet
 * log is not a fault either, because the edit may have changed the log level.
 */
function isHarmlessIdling({ signal, total }: Finding, { mustWork }: Circumstances): boolean {
  return signal.topic === 'work' && (!mustWork || total.canary.isLog);
}

function describeFault({ tests }: Comparison, fault: Finding, names: PodNames): Verdict {
  const test = tests.find(({ signal }) => signal.verb === fault.signal.verb);
  return {
    kind: 'compared',
    state: fault.state,
    message: sayFault(fault, names),
    ...(test && { rates: chartRates(test) }),
    ...(names.stable === 'before' && { isAgainstBefore: true }),
  };
}

/** Most work fails on stable, and succeeds on the canary. A canary that is merely idle does not count. */
function failsOnlyOnStable({ signal, total: { canary, stable } }: Test): boolean {
  const isStableFailing = stable.errors >= Math.max(CURE.stableErrors, stable.requests / 2);
  const isCanaryWorking = canary.requests - canary.errors >= CURE.canarySuccesses;
  const isFarBetter = CURE.factor * rateOf(signal, canary) <= rateOf(signal, stable);
  return signal.isFailure && isStableFailing && isCanaryWorking && isFarBetter;
}
