/**
 * Judges a gate that compares the errors of the canaries with those of the pods on stable.
 *
 * | Last comparison | Verdict                                                              |
 * | --------------- | -------------------------------------------------------------------- |
 * | certain         | fail                                                                 |
 * | suspect         | fail; if this is the only try, first wait for two bakes and 90 s     |
 * | rising          | wait for up to two bakes, and then pass                              |
 * | other, or none  | pass                                                                 |
 *
 * A suspect canary may only be warming up. So where possible it is rolled back, and the edit gets a
 * "second try" next to that pod, which is then warming up too.
 */

import type {
  Comparison,
  Gate,
  GateVerdict,
  Measurement,
  Millis,
} from '../../../lib/model/situation.ts';
import { causeOf } from '../causes.ts';
import { openBakeMs } from '../pods/waves.ts';
import { bakingSince } from '../rollout.ts';
import type { View } from '../snapshot.ts';
import { hasWayBack } from '../way-back.ts';
import { isOnAllPods, lastComparison, watchedSince } from './measurements.ts';

/**
 * Without a second try, a suspect canary gets this much more time to show that it only warms up.
 */
const SUSPECT_MS = 90_000;

/**
 * A comparison through Prometheus lags behind the pods by up to three scrapes, of a minute each.
 */
const SCRAPE_LAG_MS = 180_000;

/** A comparison gathers its evidence over a whole bake, so a new leader needs one to pass it. */
export function judgeComparison(
  view: View,
  gate: Gate,
  measurements: readonly Measurement[],
): GateVerdict {
  const { leaderSince, now, rollout } = view;
  const verdict = weighComparison(view, gate, measurements);
  const isInherited = leaderSince > (bakingSince(rollout) ?? now);
  const hasNothingToCompare = isOnAllPods(view);
  if (verdict.kind !== 'pass' || !isInherited || hasNothingToCompare) return verdict;

  const waiting = { ...verdict, kind: 'wait', message: 'a new leader is measuring again' } as const;
  const until = leaderSince + openBakeMs(view);
  if (now < until) return { ...waiting, until };
  return measurements.length === 0 ? waiting : verdict;
}

function weighComparison(
  view: View,
  { name: gate, kind }: Gate,
  measurements: readonly Measurement[],
): GateVerdict {
  const { now } = view;
  const last = lastComparison(measurements);
  if (last === undefined) {
    const why = measurements.findLast((it) => it.kind === 'unknown')?.message;
    return { gate, kind: 'pass', message: `not judged: ${why ?? 'no pods were compared yet'}` };
  }
  const { state, message, rates, failsOnlyOnStable } = last;
  const isScraped = kind === 'values';
  const dataFrom = watchedSince(view) + (isScraped ? SCRAPE_LAG_MS : 0);
  const awaitsScrapes = isScraped && state === 'not judged' && now < dataFrom;
  if (awaitsScrapes) return { gate, kind: 'wait', message, until: dataFrom };

  const extraMs = timeForEvidenceMs(view, state, isScraped);
  const details = {
    message,
    ...(rates && { rates }),
    ...(failsOnlyOnStable && { failsOnlyOnStable }),
  };
  if (extraMs !== null && now < dataFrom + extraMs)
    return { gate, kind: 'wait', ...details, until: dataFrom + extraMs };
  const hasFailed = state === 'suspect' || state === 'certain';
  return { gate, kind: hasFailed ? 'fail' : 'pass', ...details };
}

/** How long the gate may gather evidence in this state. Null if the state decides at once. */
function timeForEvidenceMs(
  view: View,
  state: Comparison['state'],
  isScraped: boolean,
): Millis | null {
  if (state === 'rising') return 2 * openBakeMs(view);
  if (state !== 'suspect') return null;
  // Only the gate `errors` can tell a warm-up apart in a second try. Otherwise time has to tell.
  const usesSecondTry = causeOf(view.rollout).comparesFreshPods || hasSecondTry(view);
  return usesSecondTry && !isScraped ? null : longestComparisonMs(view);
}

export function longestComparisonMs(view: View): Millis {
  return 2 * openBakeMs(view) + SUSPECT_MS;
}

export function reasonOfFailedGates(
  view: View,
  failed: readonly GateVerdict[],
): 'Suspected' | 'GateFailed' {
  const isSuspicion = failed.every(({ gate }) =>
    view.policy.gates.some(({ kind, name }) => name === gate && kind === 'errors'),
  );
  return isSuspicion && hasSecondTry(view) ? 'Suspected' : 'GateFailed';
}

/**
 * A release has no second try, because it gets no new pod on stable: a ReplicaSet deletes its
 * newest pod first, and a StatefulSet cannot create one.
 */
function hasSecondTry(view: View): boolean {
  const { policy, releases, rollout } = view;

  return (
    causeOf(rollout).getsSecondTry &&
    policy.onFailure === 'Rollback' &&
    hasWayBack(view) &&
    releases.every(({ stage }) => stage !== 'open')
  );
}
