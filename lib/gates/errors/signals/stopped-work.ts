/**
 * The signal for a canary that is idle while pods on stable are busy. Work is measured in requests
 * or jobs, or in log entries if there are none. Each missing unit of work counts as one error.
 * judge-comparison.ts decides whether an idle canary is a fault.
 */

import { countAnswers, NO_TALLY } from '../samples/sample.ts';
import {
  type Count,
  countIn,
  MIN_REQUESTS_PER_SECOND,
  type Side,
  type Signal,
} from './signal-kind.ts';

/** Some counters include probes, so an idle pod does not show exactly zero. */
const IDLE_SHARE = 0.1;

export const stoppedWork: Signal = {
  verb: 'missed',
  topic: 'work',
  per: 'requests',
  minLead: 0.9,
  isFailure: false,
  appliesTo: (_canary, stable) => usualRate(stable) >= MIN_REQUESTS_PER_SECOND,
  count: (side, stable) => {
    const done = countWork(side, stable);
    const expected = usualRate(stable) * done.seconds;
    const isIdle = done.requests <= IDLE_SHARE * expected;
    return countIn(done, isIdle ? expected - done.requests : 0, expected);
  },
};

/** The work of one pod on stable per second, or 0 if the sample's period is unknown. */
function usualRate(stable: Side): number {
  const { requests, seconds } = countWork(stable, stable);
  return seconds === 0 ? 0 : requests / seconds;
}

/** Returns the amount of work in the field `requests`. */
function countWork({ work, lines }: Side, stable: Side): Count {
  // With `isLog`, idleness is only reported, and never fails the gate.
  const untrusted = { isLog: true, seconds: lines.seconds };
  if (countAnswers(stable.work) === 0)
    return countIn({ ...untrusted, source: 'log lines' }, 0, lines.calm);
  // Many counters appear with the first request. But a missing counter may also have been renamed.
  if (work === NO_TALLY)
    return countIn({ ...untrusted, source: `${stable.work.source}, which is missing` }, 0, 0);
  return countIn(work, 0, countAnswers(work));
}
