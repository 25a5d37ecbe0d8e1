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
  const who = names.canary.length === 1 ? names.canary[0] : counted(names.canary.length, 'pod');
  const by = `by ${canary.source}`;
  if (signal.topic === 'work') {
    const usually = names.stable === 'before' ? 'before the change' : 'on stable';
    const done = whole(canary.requests - canary.errors);
    return `${who} did almost no work: ${done}, against ${whole(canary.requests)} ${usually}, ${by}`;
  }
  const rate = (count: Count) => `${shownRate(signal, count)} ${RATE_UNITS[unitOf(signal)]}`;
  const amount = ({ errors, requests }: Count) =>
    signal.per === 'seconds' ? whole(errors) : `${whole(errors)} of ${whole(requests)}`;
  const noun = signal.per === 'seconds' ? 'errors' : 'requests';
  const past = stable.seconds > 0 ? 'before the change' : 'from its start until the change';
  const others =
    names.stable === 'before'
      ? `${past} it was ${rate(stable)}`
      : `${counted(names.stable.length, 'pod')} on stable ${signal.verb} ${amount(stable)}`;
  return `${who} ${signal.verb} ${amount(canary)} ${noun} (${rate(canary)}); ${others}, ${by}`;
}

/** `640 requests, 3 failed; errors and latency like stable, by the access log`. */
export function sayAlike(main: Test, judging: readonly Test[], names: PodNames): string {
  // A difference that is too small or too short to refuse the edit is still a difference.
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

const VISIBLE = { errors: 10, factor: 3 };

function isVisiblyWorse({ signal, total }: Test): boolean {
  const { canary, stable } = total;
  const isMultiple = rateOf(signal, canary) > VISIBLE.factor * rateOf(signal, stable);
  const minLead = Math.min(signal.minLead, 0.1);
  return canary.errors >= VISIBLE.errors && isMultiple && hasLead({ ...signal, minLead }, total);
}

function sayAmount({ signal, total: { canary } }: Test): string {
  const { errors, requests, isLog } = canary;
  if (signal.per === 'seconds')
    return isLog
      ? `${counted(requests, 'log line')}, ${counted(errors, 'error')}`
      : counted(errors, 'error');
  const failed = signal.isFailure && errors > 0 ? `, ${whole(errors)} failed` : '';
  return `${counted(requests, 'request')}${failed}`;
}

export function sayNoData({ intervals, tests }: Comparison): string {
  if (intervals < 2) return 'the pods are warming up';
  const requests = tests[0]?.total.canary.requests ?? 0;
  return requests === 0
    ? 'too few requests or log lines to compare'
    : `only ${counted(requests, 'request')} to compare`;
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

function shownRate(signal: Signal, count: Count): number {
  return Number(((signal.per === 'seconds' ? 60 : 100) * rateOf(signal, count)).toPrecision(2));
}

function counted(count: number, noun: string): string {
  return `${whole(count)} ${noun}${count === 1 ? '' : 's'}`;
}

function whole(count: number): string {
  return count.toFixed(0).replace(/\B(?=(\d{3})+$)/g, ',');
}
