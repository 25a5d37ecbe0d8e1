/** Renders the verdicts of the gate `errors`. Each names its signals, its counts and their source. */

import { RATE_UNITS } from '../../model/words.ts';
import type { Comparison as Verdict } from '../../model/situation.ts';
import type { Comparison } from './comparison.ts';
import { hasLead, type Test } from './sequential-test.ts';
import { type Count, rateOf, type Signal } from './signals/signal-kind.ts';

/** The pods that were compared. `before`: no pod is left on stable, so a baseline stands in. */
export type PodNames = {
  readonly canary: readonly string[];
  readonly stable: readonly string[] | 'before';
};

/** `web-7 failed 212 of 640 requests (33 %); 4 pods on stable failed 1 of 2,580, by the access log`. */
export function sayFault(
  { signal, total }: Pick<Test, 'signal' | 'total'>,
  names: PodNames,
): string {
  const { canary, stable } = total;
  const subject =
    names.canary.length === 1 ? names.canary[0] : pluralize(names.canary.length, 'pod');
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

/** `640 requests, 3 failed; errors and latency like stable, by the access log`. */
export function sayAlike(main: Test, judging: readonly Test[], names: PodNames): string {
  // Mention a difference even if it is too small or too brief to refuse the edit.
  const differing = judging.find(isVisiblyWorse);
  if (differing !== undefined) return `tolerated: ${sayFault(differing, names)}`;
  const topics = [...new Set(judging.map(({ signal }) => signal.topic))].join(' and ');
  const { canary, stable } = main.total;
  const isBetter =
    stable.errors >= VISIBLE.errors &&
    rateOf(main.signal, stable) > VISIBLE.factor * rateOf(main.signal, canary);
  const other = names.stable === 'before' ? 'before' : 'stable';
  return `${sayAmount(main)}; ${topics} ${isBetter ? 'no worse than' : 'like'} ${other}, by ${canary.source}`;
}

/**
 * A difference is worth mentioning from this many errors, and above this ratio of the rates. `lead`
 * caps the difference of the rates that a signal requires.
 */
const VISIBLE = { errors: 10, factor: 3, lead: 0.1 };

function isVisiblyWorse({ signal, total }: Test): boolean {
  const { canary, stable } = total;
  const isMultiple = rateOf(signal, canary) > VISIBLE.factor * rateOf(signal, stable);
  const minLead = Math.min(signal.minLead, VISIBLE.lead);
  return canary.errors >= VISIBLE.errors && isMultiple && hasLead({ ...signal, minLead }, total);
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

export function sayNoData({ intervals, tests }: Comparison): string {
  if (intervals < 2) return 'the pods are warming up';
  const requests = tests[0]?.total.canary.requests ?? 0;
  return requests === 0
    ? 'too few requests or log lines to compare'
    : `only ${pluralize(requests, 'request')} to compare`;
}

export function chartRates({ signal, intervals }: Test): NonNullable<Verdict['rates']> {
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
