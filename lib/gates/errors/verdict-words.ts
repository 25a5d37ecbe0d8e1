/**
 * Renders the verdicts of the gate `errors`. Each names its signals, its counts and their source.
 */

import type { ComparisonVerdict } from '../../model/situation.ts';
import { RATE_UNITS } from '../../model/words.ts';
import type { Comparison } from './comparison.ts';
import { hasLatency, type Notes, VISIBLE } from './differences.ts';
import type { Tally } from './samples/sample.ts';
import { MIN_REQUESTS, type Test } from './sequential-test.ts';
import { type Count, rateOf, type Signal } from './signals/signal-kind.ts';
import { findMedianBucket } from './signals/slow-answers.ts';
import { hasFallenSilent } from './silence.ts';

/** The pods that were compared. `before`: no pod is left on stable, so a baseline stands in. */
export type PodNames = {
  readonly canary: readonly string[];
  readonly stable: readonly string[] | 'before';
};

/**
 * `web-7 failed 212 of 640 requests (33 %); 4 pods on stable failed 1 of 2,580, by the access log`.
 */
export function sayFault(
  { signal, total }: Pick<Test, 'signal' | 'total'>,
  names: PodNames,
): string {
  const { canary, stable } = total;
  const subject = nameCanary(names);
  const by = `by ${canary.source}`;
  if (signal.topic === 'work') {
    const usually = names.stable === 'before' ? 'before the change' : 'on stable';
    // For this signal, `requests` is the expected work, and `errors` is the part that is missing.
    const done = formatCount(canary.requests - canary.errors);
    return `${subject} did almost no work: ${done}, against ${formatCount(canary.requests)} ${usually}, ${by}`;
  }
  const rate = (count: Count) => `${shownRate(signal, count)} ${RATE_UNITS[unitOf(signal)]}`;
  const amount = ({ errors, requests }: Count) =>
    signal.per === 'seconds'
      ? formatCount(errors)
      : `${formatCount(errors)} of ${formatCount(requests)}`;
  const noun = signal.per === 'seconds' ? 'errors' : 'requests';
  const past = stable.seconds > 0 ? 'before the change' : 'from its start until the change';
  const others =
    names.stable === 'before'
      ? `${past} it was ${rate(stable)}`
      : `${pluralize(names.stable.length, 'pod')} on stable ${signal.verb} ${amount(stable)}`;
  return `${subject} ${signal.verb} ${amount(canary)} ${noun} (${rate(canary)}); ${others}, ${by}`;
}

/** `640 requests, 3 failed; errors like stable, by the access log; latency not judged`. */
export function sayAlike(main: Test, notes: Notes, names: PodNames): string {
  const { canary, stable } = main.total;
  const isBetter =
    stable.errors >= VISIBLE.errors &&
    rateOf(main.signal, stable) > VISIBLE.factor * rateOf(main.signal, canary);
  const errors =
    main.signal.topic === 'errors'
      ? `errors ${isBetter ? 'no worse than' : 'like'} ${nameOtherSide(names)}, by ${canary.source}`
      : 'errors not judged';
  return `${sayAmount(main)}; ${errors}; ${sayLatency(notes, names)}`;
}

/** `median latency 250 to 500 ms (stable: 25 to 50 ms)`. Buckets give no exact figure. */
export function sayLatency(notes: Notes, names: PodNames): string {
  if (!hasLatency(notes)) return 'latency not judged';
  const { canary, stable } = notes.timed;
  return `median latency ${sayMedian(canary)} (${nameOtherSide(names)}: ${sayMedian(stable)})`;
}

function sayMedian(tally: Tally): string {
  const { from, to } = findMedianBucket(tally);
  const inMs = (seconds: number) => Number((1000 * seconds).toPrecision(3));
  if (to === Infinity) return `over ${inMs(from)} ms`;
  return `${from === 0 ? 'up' : inMs(from)} to ${inMs(to)} ms`;
}

/** The line may hold a secret, so it is not quoted. */
export function sayNewLine(count: number, names: PodNames): string {
  return `${nameCanary(names)} logged a new line ${formatCount(count)} times`;
}

function nameCanary({ canary }: PodNames): string {
  return canary.length === 1 ? canary.join() : pluralize(canary.length, 'pod');
}

function nameOtherSide({ stable }: PodNames): string {
  return stable === 'before' ? 'before' : 'stable';
}

function sayAmount({ signal, total: { canary } }: Test): string {
  const { errors, requests, isLog } = canary;
  if (signal.per === 'seconds')
    return isLog
      ? `${pluralize(requests, 'log line')}, ${pluralize(errors, 'error')}`
      : pluralize(errors, 'error');
  const failed = signal.isFailure && errors > 0 ? `, ${formatCount(errors)} failed` : '';
  return `${pluralize(requests, 'request')}${failed}`;
}

export function sayNoData(
  { intervals, tests, silentIntervals, notes }: Comparison,
  names: PodNames,
): string {
  if (intervals < 2) return 'the pods are warming up';
  if (hasFallenSilent(silentIntervals) && names.stable !== 'before')
    return `${nameCanary(names)} fell silent while other pods were busy`;
  const requests = tests[0]?.total.canary.requests ?? 0;
  if (requests > 0) return `only ${pluralize(requests, 'request')} to compare`;
  return notes.logLines < MIN_REQUESTS
    ? 'too few requests or log lines to compare'
    : `${pluralize(notes.logLines, 'log line')}, but too few in a known format to compare`;
}

export function chartRates({ signal, intervals }: Test): NonNullable<ComparisonVerdict['rates']> {
  return {
    unit: unitOf(signal),
    canary: intervals.map(({ canary }) => shownRate(signal, canary)),
    stable: intervals.map(({ stable }) => shownRate(signal, stable)),
  };
}

function unitOf({ per }: Signal) {
  return per === 'seconds' ? 'PerPodPerMinute' : 'Percent';
}

/** The rate in the unit of `unitOf`, with two significant digits. */
function shownRate(signal: Signal, count: Count): number {
  return Number(((signal.per === 'seconds' ? 60 : 100) * rateOf(signal, count)).toPrecision(2));
}

function pluralize(count: number, noun: string): string {
  return `${formatCount(count)} ${noun}${count === 1 ? '' : 's'}`;
}

function formatCount(count: number): string {
  return count.toFixed(0).replace(/\B(?=(\d{3})+$)/g, ',');
}
