/** Log lines at error level, or matches of the user's own pattern. */

import { countAnswers } from '../samples/sample.ts';
import { GOOD } from '../samples/statuses.ts';
import {
  type Count,
  countIn,
  MIN_REQUESTS_PER_SECOND,
  type Side,
  type Signal,
} from './signal-kind.ts';

/** For a pod that shows few requests or none, such as a queue worker. */
export const errorLines: Signal = {
  verb: 'had',
  topic: 'errors',
  per: 'seconds',
  minLead: 0,
  isFailure: true,
  appliesTo: (canary) => !isBusy(canary),
  count: countLines,
};

/** For a busy pod. A few new error lines stop nothing while its requests succeed. */
export const errorsBesideAnswers: Signal = {
  verb: 'logged an error for',
  topic: 'errors',
  per: 'requests',
  minLead: 0.5,

  // Some programs count a failed request as a good one, as older versions of CoreDNS do.
  isFailure: true,
  atStart: errorLines,
  appliesTo: isBusy,
  count: (side, _stable, canary) => {
    const { lines } = side;
    // A baseline's totals do not say how many requests its lines belong to. The canary's rate stands in.
    const { statuses } = side.statuses.seconds > 0 ? side : canary;
    if (lines.seconds === 0 || statuses.seconds === 0) return countIn(statuses, 0, 0);
    const requests = countAnswers(statuses);
    const good = statuses.answers.get(GOOD) ?? 0;
    // The log may cover another time than the counter.
    const logged = lines.errors * (statuses.seconds / lines.seconds);
    // A failed request explains one line, and has its own signal.
    const unexplained = Math.max(0, Math.min(good, logged - (requests - good)));
    return { ...countIn(statuses, unexplained, requests), source: countLines(side).source };
  },
};

function countLines({ lines: { source, errors, calm, seconds } }: Side): Count {
  const isLog = source === undefined;
  return {
    source: source ?? 'log lines at error level',
    isLog,
    seconds,
    errors,
    requests: errors + calm,
  };
}

function isBusy({ statuses }: Side): boolean {
  return countAnswers(statuses) / statuses.seconds >= MIN_REQUESTS_PER_SECOND;
}
