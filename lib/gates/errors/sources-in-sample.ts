/** Says what a comparison has really read from the canary, so that the status promises no more. */

import type { SignalSource } from '../../model/situation.ts';
import { countAnswers, type Sample, sumValues } from './samples/sample.ts';
import { MIN_REQUESTS_PER_SECOND } from './signals/signal-kind.ts';

/** The sources in one interval. A few requests do not count, because they may all be probes. */
export function sourcesInSample({
  tallies,
  lines,
  shapes,
  counters,
}: Sample): readonly SignalSource[] {
  const busy = tallies.filter((it) => countAnswers(it) >= MIN_REQUESTS_PER_SECOND * it.seconds);
  const isRead: Record<SignalSource, boolean> = {
    OwnSignal: lines.source !== undefined,
    RequestMetrics: busy.some(({ isLog }) => !isLog),
    AccessLog: busy.some(({ isLog }) => isLog),
    FailureCounters: counters.counts.size > 0,
    LogLines: shapes.others + sumValues(shapes.counts) > 0,
  };
  return (Object.keys(isRead) as SignalSource[]).filter((source) => isRead[source]);
}
