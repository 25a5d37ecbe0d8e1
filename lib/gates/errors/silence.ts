/**
 * Notices a canary that falls silent beside busy pods on stable. It has no errors, but it may be
 * down, and its probes may need another minute to show that. So its bake does not end early.
 * Silence refuses no edit: the canary may be a standby, or the edit may have changed the log level.
 */

import { type Activity, countAnswers, type Tally } from './samples/sample.ts';
import { MIN_REQUESTS_PER_SECOND, type Side } from './signals/signal-kind.ts';

/** A canary that is down may still log a heartbeat, or probes that we do not recognize. */
const SILENT_SHARE = 0.25;
/** One silent interval may be chance, or a load balancer that has yet to add the canary. */
const LASTING_INTERVALS = 2;

/** Counts the silent intervals in a row. A lasting silence counts for the rest of the bake. */
export function followSilence(intervals: number, canary: Side, stable: Side): number {
  if (isSilent(canary, stable)) return intervals + 1;
  return hasFallenSilent(intervals) ? intervals : 0;
}

export function hasFallenSilent(intervals: number): boolean {
  return intervals >= LASTING_INTERVALS;
}

function isSilent(canary: Side, stable: Side): boolean {
  // A counter of requests outweighs the log, because an edit may change what is logged.
  const countsRequests = !stable.work.isLog && isActive(toActivity(stable.work));
  if (countsRequests) return lagsBehind(toActivity(canary.work), toActivity(stable.work));
  return lagsBehind(canary.logged, stable.logged) || lagsBehind(canary.counted, stable.counted);
}

/** A canary that cannot be read lags behind, too. */
function lagsBehind(canary: Activity, stable: Activity): boolean {
  return isActive(stable) && perSecond(canary) < SILENT_SHARE * perSecond(stable);
}

function isActive(activity: Activity): boolean {
  return perSecond(activity) >= MIN_REQUESTS_PER_SECOND;
}

function perSecond({ count, seconds }: Activity): number {
  return seconds === 0 ? 0 : count / seconds;
}

function toActivity(tally: Tally): Activity {
  return { count: countAnswers(tally), seconds: tally.seconds };
}
