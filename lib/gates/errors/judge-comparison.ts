/**
 * Turns a comparison into the verdict of the gate `errors`. The canary is `alike` if no signal
 * finds a fault. As the evidence of a fault grows, the verdict becomes `rising`, `suspect`, then
 * `certain`.
 *
 * Evidence comes from statistical tests (sequential-test.ts), and from streaks of intervals in
 * which most work failed (gross-faults.ts). `stable === 'before'` means that the canary is compared
 * with a baseline from before the change.
 *
 * This file is pure. docs/guides/gates.md explains the rules, and how often they are right.
 */

import type { FindingCode } from '../../model/findings.ts';
import type { ComparisonVerdict } from '../../model/situation.ts';
import { notJudged } from '../gate.ts';
import { mayBeDenyList } from './blocks.ts';
import type { Comparison } from './comparison.ts';
import { countNewLine, hasHigherMedian, isVisiblyWorse } from './differences.ts';
import { hasSeenEnough } from './early-pass.ts';
import { type Background, isExcused, MIN_INTERVALS } from './excuses.ts';
import { isGross, isSevere, judgeStart, type Streak } from './gross-faults.ts';
import { judgeQuietFault } from './quiet-faults.ts';
import { NO_SAMPLE, type Sample } from './samples/sample.ts';
import {
  type Counts,
  hasEnoughData,
  hasLead,
  MIN_ERRORS,
  MIN_REQUESTS,
  mayBeChance,
  recentCounts,
  type Test,
  type TestState,
  weighEvidence,
} from './sequential-test.ts';
import { isSameSignal, rateOf, type Signal } from './signals/signal-kind.ts';
import {
  chartRates,
  type PodNames,
  sayAlike,
  sayFault,
  sayLatency,
  sayNewLine,
  sayNoData,
} from './verdict-words.ts';

export type Circumstances = PodNames &
  Background & {
    /** What a pod on stable showed at its own start. */
    readonly start?: Sample | undefined;
    /**
     * A failed edit would get no second try. A streak is then conclusive only if pods on stable are
     * known to start without the same fault.
     */
    readonly isLastTry?: boolean | undefined;
    /** The canary stands for the whole workload, so no other pod can have taken its work. */
    readonly mustWork?: boolean;
  };

/** The result of one signal, with the counts that it is based on. */
export type Finding = {
  readonly signal: Signal;
  readonly state: TestState;
  readonly total: Counts;
};

const WORST_FIRST = ['certain', 'suspect', 'rising', 'alike', 'not judged'];
/** A gross fault needs no more evidence after this many intervals and errors. */
const CONCLUSIVE_STREAK = { intervals: 2, errors: 10 };
/** After a rollback, a queue's consumers or a new leader may need this many intervals to resume. */
const RESUME_INTERVALS = 5;
/** A scanner with more of the requests shows as extra traffic: see failing-status.ts. */
const MAX_SCANNER_SHARE = 0.75;
/** A rollback has not helped if this share of the error rate remains. */
const UNCURED_SHARE = 0.25;
/**
 * The minimum evidence that the edit fixes a failing app: the errors on stable, the successes on
 * the canary, and the ratio of their error rates.
 */
const CURE = { stableErrors: 10, canarySuccesses: 3, factor: 10 };

export function judgeComparison(
  comparison: Comparison,
  circumstances: Circumstances,
): ComparisonVerdict {
  const fault = findFault(comparison, circumstances);
  if (fault !== undefined) return describeFault(comparison, fault, circumstances);
  const verdict = addFinding(
    judgeWithoutFault(comparison, circumstances),
    comparison,
    circumstances,
  );
  const isCalm = comparison.silentIntervals === 0 && verdict.state !== 'rising';
  const mayPassEarly = isCalm && hasSeenEnough(comparison.seen);
  return mayPassEarly ? { ...verdict, hasSeenEnough: true } : verdict;
}

/**
 * The canary is `alike` only if there was something to compare, so an idle canary (the topic
 * `work`) without requests is not judged.
 */
function judgeWithoutFault(
  comparison: Comparison,
  circumstances: Circumstances,
): ComparisonVerdict {
  const usable = comparison.tests.filter(hasEnoughData);
  const decidingTests = usable.filter(({ signal }) => signal.topic !== 'work' && !signal.isGeneral);
  const idle = usable.find(
    ({ signal, total }) => signal.topic === 'work' && isGross(signal, total),
  );
  const hasRequests = decidingTests.some(({ signal }) => signal.per === 'requests');
  if (idle !== undefined && !hasRequests) return notJudged(sayFault(idle, circumstances));
  const [main] = decidingTests;
  if (main === undefined) return notJudged(sayNoData(comparison, circumstances));

  // Do not report "like before" for pods that are failing most of their requests.
  const { errors, requests } = recentCounts(main).canary;
  const isOutage = main.signal.per === 'requests' && errors > requests / 2;
  if (isOutage && circumstances.stable === 'before')
    return notJudged(sayFault(main, circumstances));

  const isCure = circumstances.stable !== 'before' && failsOnlyOnStable(main);
  return {
    kind: 'compared',
    state: 'alike',
    message: sayAlike(main, comparison.notes, circumstances),
    rates: chartRates(main),
    ...(isCure && { failsOnlyOnStable: true }),
  };
}

/** Reports the most serious difference that is too small or too brief to refuse the edit. */
function addFinding(
  verdict: ComparisonVerdict,
  comparison: Comparison,
  names: Circumstances,
): ComparisonVerdict {
  const { tests, notes } = comparison;
  const tolerate = (finding: FindingCode, words: string) => ({
    ...verdict,
    finding,
    message: `tolerated: ${words}`,
  });
  // A failure is often quicker than an answer, so the latency of a failing stable says nothing.
  const isTimed = verdict.failsOnlyOnStable !== true;
  const visible = tests
    .filter((test) => isTimed || test.signal.isFailure)
    .filter(hasEnoughData)
    .filter(isVisiblyWorse);
  const worse = visible.filter((test) => !isExcused(test, comparison, names));
  const worst = worse.find(({ signal }) => signal.isFailure) ?? worse[0];
  if (worst !== undefined) {
    const reported = tolerate(findingOf(worst.signal), sayFault(worst, names));
    // `rising` makes a short bake longer, which shows whether errors or a cold cache last.
    const isOpen = names.stable === 'before' && worst.intervals.length < MIN_INTERVALS;
    return isOpen || !worst.signal.isFailure ? { ...reported, state: 'rising' } : reported;
  }
  if (isTimed && hasHigherMedian(notes) && !names.hasSlowStart)
    return { ...tolerate('HigherLatency', sayLatency(notes, names)), state: 'rising' };
  const [excused] = visible;
  // The verdict must not say "errors like stable".
  if (excused !== undefined)
    return { ...verdict, message: `tolerated: ${sayFault(excused, names)}` };
  const newLines = countNewLine(notes);
  if (newLines === 0) return verdict;
  // A new line may be harmless, so it does not replace other news, such as an idle canary.
  return tolerate('NewLogLine', `${sayNewLine(newLines, names)}; ${verdict.message}`);
}

function findingOf({ isFailure }: Signal): FindingCode {
  return isFailure ? 'MoreErrors' : 'HigherLatency';
}

/** Returns the fault with the strongest evidence, or undefined if there is none. */
export function findFault(
  { tests, streaks }: Comparison,
  circumstances: Circumstances,
): Finding | undefined {
  const findings = [
    ...tests
      .filter((test) => hasEnoughData(test) && !mayBeDenyList(test))
      .map((test) => ({ ...test, state: judgeTest(test, circumstances) })),
    ...streaks
      .filter((streak) => !mayBeDenyList(streak))
      .map((streak) => ({ ...streak, state: judgeStreak(streak, circumstances) })),
  ];
  return findWorst(
    findings.filter((it) => it.state !== 'alike' && !isHarmlessIdling(it, circumstances)),
  );
}

/**
 * After a rollback: `certain` if the fault that caused it is still there, so the edit was not its
 * cause.
 */
export function judgeReturn(
  comparison: Comparison,
  blamed: Finding,
  names: PodNames,
): ComparisonVerdict {
  const test = comparison.tests.find(({ signal }) => isSameSignal(signal, blamed.signal));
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

export function findWorst<It extends Pick<ComparisonVerdict, 'state'>>(
  all: readonly It[],
): It | undefined {
  return all.toSorted((a, b) => WORST_FIRST.indexOf(a.state) - WORST_FIRST.indexOf(b.state))[0];
}

function judgeTest(test: Test, { stable, mayRevoke }: Circumstances): TestState {
  const { signal, total } = test;
  const recent = recentCounts(test);
  const isClear = stable === 'before' ? isClearAgainstBaseline(test) : hasLead(signal, total);
  // Slowness and idleness must show both recently and over the whole bake. Otherwise the likely
  // cause is a warm-up, or traffic that has ended.
  const isSteady = signal.isFailure || (hasLead(signal, recent) && hasLead(signal, total));
  if (isClear && isSteady) return weighEvidence(test);
  return stable === 'before' || mayRevoke ? 'alike' : judgeQuietFault(test);
}

/**
 * Traffic and dependencies also change over time, so a fault counts only if it is gross in the most
 * recent intervals. In a long bake, a scanner will outnumber the users at some point.
 */
function isClearAgainstBaseline(test: Test): boolean {
  const { signal, total } = test;
  const recent = recentCounts(test);
  const mayBeScanner = signal.blamesClient && rateOf(signal, recent.canary) < MAX_SCANNER_SHARE;
  return isGross(signal, recent) && (!mayBeScanner || isGross(signal, total));
}

/**
 * A streak can fail the gate sooner than a test can. But some apps always fail for a while after
 * they start, so the result depends on how a pod on stable behaved at its own startup.
 */
function judgeStreak(
  streak: Streak,
  { start = NO_SAMPLE, stable, isLastTry }: Circumstances,
): TestState {
  const { signal, total, intervals } = streak;
  if (total.canary.errors < MIN_ERRORS) return 'alike';
  const isStableKnown = signal.per === 'seconds' || total.stable.requests >= MIN_REQUESTS;
  const hasLasted =
    intervals >= CONCLUSIVE_STREAK.intervals && total.canary.errors >= CONCLUSIVE_STREAK.errors;
  if (!signal.isFailure || !isStableKnown || !hasLasted) return 'rising';

  const startOfStable = judgeStart(streak, start);
  if (startOfStable === 'clean') return 'certain';
  if (startOfStable === 'failed' || isLastTry) return 'rising';
  // We do not know whether pods on stable also fail at startup. Rolling back will show that, either
  // in the second try or in `judgeReturn`.
  return stable === 'before' ? 'certain' : 'suspect';
}

/**
 * One idle pod is not a fault: it may be a standby, or clients may keep their old connections. A
 * quiet log is not a fault either, because the edit may have changed the log level.
 */
function isHarmlessIdling({ signal, total }: Finding, { mustWork }: Circumstances): boolean {
  return signal.topic === 'work' && (!mustWork || total.canary.isLog);
}

export function describeFault(
  comparison: Comparison,
  fault: Finding,
  names: Circumstances,
): ComparisonVerdict {
  const { shape, errors } = fault.total.canary;
  // The wave may still pass: in a dry run, or if the evidence stays too weak.
  const test = comparison.tests.find(({ signal }) => isSameSignal(signal, fault.signal));
  const hasExcuse = test !== undefined && isExcused(test, comparison, names);
  const isWeak = fault.state === 'rising' && (hasExcuse || mayBeChance(fault.signal, fault.total));
  const isReported = fault.signal.topic !== 'work' && errors >= MIN_ERRORS && !isWeak;
  return {
    kind: 'compared',
    state: fault.state,
    message: sayFault(fault, names),
    ...(isReported && { finding: findingOf(fault.signal) }),
    ...(shape !== undefined && { shape }),
    ...(test && { rates: chartRates(test) }),
    ...(names.stable === 'before' && { isAgainstBefore: true }),
    ...(isSevere(fault.signal, fault.total) && { isSevere: true }),
  };
}

/**
 * Most work fails on stable, and succeeds on the canary. A canary that is merely idle does not
 * count.
 */
function failsOnlyOnStable({ signal, total: { canary, stable } }: Test): boolean {
  const isStableFailing = stable.errors >= Math.max(CURE.stableErrors, stable.requests / 2);
  const isCanaryWorking = canary.requests - canary.errors >= CURE.canarySuccesses;
  const isFarBetter = CURE.factor * rateOf(signal, canary) <= rateOf(signal, stable);
  return signal.isFailure && isStableFailing && isCanaryWorking && isFarBetter;
}
