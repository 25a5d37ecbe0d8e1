/**
 * The signals for counters that say failure: see samples/failure-series.ts. Each counter has its
 * own test, because one failure may raise several counters, and each by another amount.
 */

import { addsToStatuses, GENERAL_SIGNAL } from './general-signal.ts';
import { countIn, type Side, type Signal } from './signal-kind.ts';

const MAX_SIGNALS_OF_ROUND = 3;
/** A counter gets a test once it rises this many times as fast as on stable. */
const MIN_FACTOR = 4;
/** Six failures a minute are reported. A refusal needs the lead of GENERAL_SIGNAL. */
const MIN_REPORTED_LEAD = 0.1;

export function failureCounters(canary: Side, stable: Side): readonly Signal[] {
  const leadOf = (key: string) => perSecond(key, canary) - MIN_FACTOR * perSecond(key, stable);
  return [...canary.counters.counts.keys()]
    .filter((key) => leadOf(key) >= MIN_REPORTED_LEAD)
    .toSorted((a, b) => leadOf(b) - leadOf(a))
    .slice(0, MAX_SIGNALS_OF_ROUND)
    .map(failureCounter);
}

function failureCounter(key: string): Signal {
  // A label's value may quote an error message, so a verdict names only the counter.
  const [source = ''] = key.split('{');
  return {
    ...GENERAL_SIGNAL,
    verb: 'counted',
    key,
    appliesTo: (canary, stable) => addsToStatuses(perSecond(key, canary), canary, stable),
    count: ({ counters: { counts, seconds } }) => {
      const errors = counts.get(key) ?? 0;
      return countIn({ source, isLog: false, seconds }, errors, errors);
    },
  };
}

function perSecond(key: string, { counters: { counts, seconds } }: Side): number {
  return (counts.get(key) ?? 0) / seconds;
}
