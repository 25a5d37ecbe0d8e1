/**
 * Two signals of the gate `errors`. Both count log lines at error level, or what the user's own
 * pattern or error counter reports. The canary's request rate decides which one applies.
 */

import { countAnswers } from '../samples/sample.ts';
import { GOOD } from '../samples/statuses.ts';
import { countExtraLines, GENERAL_SIGNAL } from './general-signal.ts';
import { type Count, countIn, isBusy, type Side, type Signal } from './signal-kind.ts';

/** For a pod that shows few requests or none, such as a queue worker. */
export const errorLines: Signal = {
  verb: 'had',
  topic: 'errors',
  per: 'seconds',
  minLead: 0,
  isFailure: true,
  appliesTo: (canary, stable) => !isBusy(canary) && !areRevealedByEdit(canary, stable),
  count: countAcrossFormats,
};

/**
 * For a busy pod: errors that are logged although the requests succeed. A few of those must not
 * stop an edit, so the required lead is large.
 */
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
    // A baseline may have only a counter's lifetime totals (`seconds` is 0). Its request rate is
    // then unknown, so assume that of the canary.
    const { statuses } = side.statuses.seconds > 0 ? side : canary;
    if (lines.seconds === 0 || statuses.seconds === 0) return countIn(statuses, 0, 0);
    const requests = countAnswers(statuses);
    const good = statuses.answers.get(GOOD) ?? 0;
    const failed = requests - good;
    // Scale the error lines to the period in which the requests were counted.
    const logged = lines.errors * (statuses.seconds / lines.seconds);
    // Subtract one line for each failed request, because failing-status.ts counts those.
    const unexplained = Math.max(0, Math.min(good, logged - failed));
    return { ...countIn(statuses, unexplained, requests), source: countLines(side).source };
  },
};

function countLines({ lines: { source, errors, calm, seconds } }: Side): Count {
  const isLog = source === undefined;
  const tally = { source: source ?? 'log lines at error level', isLog, seconds };
  return countIn(tally, errors, errors + calm);
}

/** An edit of the log's settings can explain only errors that are as rare as clients' mistakes. */
function hasFewErrors({ lines: { errors, seconds } }: Side): boolean {
  return errors > 0 && errors / seconds < GENERAL_SIGNAL.minLead;
}

/** A job that retries logs fewer lines than this before its error. */
const VERBOSE_LINES_PER_ERROR = 20;

/** A program may log the mistakes of its clients only in its verbose mode. */
function areRevealedByEdit(canary: Side, stable: Side): boolean {
  const linesPerError = countExtraLines(canary, stable) / canary.lines.errors;
  return hasFewErrors(canary) && linesPerError >= VERBOSE_LINES_PER_ERROR;
}

/**
 * An edit may change the format to one whose levels we know. Stable's errors then have no level.
 */
function countAcrossFormats(side: Side, _stable: Side, canary: Side): Count {
  const count = countLines(side);
  if (count.requests > 0 || !hasFewErrors(canary)) return count;
  const reworded = [...side.shapes.counts].filter(([shape]) => !canary.shapes.counts.has(shape));
  const errors = reworded.reduce((sum, [, lines]) => sum + lines, 0);
  return { ...count, errors, requests: errors };
}
