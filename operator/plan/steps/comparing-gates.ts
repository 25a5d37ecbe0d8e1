/**
 * Judges a gate that compares the errors of the canaries with those of the pods on stable.
 *
 * | Last comparison | Verdict                                                              |
 * | --------------- | -------------------------------------------------------------------- |
 * | certain         | fail                                                                 |
 * | suspect         | fail; if this is the only try, first wait for two bakes and 90 s     |
 * | rising          | wait for up to two bakes, and then pass                              |
 * | alike           | pass                                                                 |
 * | not judged      | go on, and say so; a metrics gate follows its `noData`               |
 *
 * A suspect canary may only be warming up. So where possible it is rolled back, and the edit gets a
 * "second try" next to that pod, which is then warming up too.
 *
 * `rising`, `suspect` and `certain` are growing degrees of evidence that the canary has more
 * errors. A comparison `isAgainstBefore` if no pod is left on stable: see before-and-after.ts.
 *
 * For example, web-1 is suspect on r2, and goes back to r1. Then web-2 gets r2. Both are cold now,
 * so if web-2 has more errors, r2 is the cause. In the code, a metrics gate has the kind `values`.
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
  const hasLeaderChangedInBake = leaderSince > (bakingSince(rollout) ?? now);
  const hasNothingToCompare = isOnAllPods(view);
  if (verdict.kind !== 'pass' || !hasLeaderChangedInBake || hasNothingToCompare) return verdict;

  // The gate would pass, but the last leader's measurements are lost.
  const { isUnjudged: _, ...seen } = verdict;
  const waiting = { ...seen, kind: 'wait', message: 'a new leader is measuring again' } as const;
  const until = leaderSince + openBakeMs(view);
  if (now < until) return { ...waiting, until };
  return measurements.length === 0 ? waiting : verdict;
}

function weighComparison(
  view: View,
  gate: Gate,
  measurements: readonly Measurement[],
): GateVerdict {
  const last = lastComparison(measurements);
  if (last === undefined) {
    const why = measurements.findLast((it) => it.kind === 'unknown')?.message;
    return unjudged(gate, `not judged: ${why ?? 'no pods were compared yet'}`);
  }
  const { kind: _kind, at: _at, state, ...details } = last;
  if (state === 'not judged') return judgeWithoutData(view, gate, last.message);

  const until = gathersEvidenceUntil(view, gate, last);
  if (until !== null && view.now < until)
    return { gate: gate.name, kind: 'wait', ...details, until };
  const hasFailed = state === 'suspect' || state === 'certain';
  return { gate: gate.name, kind: hasFailed ? 'fail' : 'pass', ...details };
}

/** A default gate must work for any app. But the author of a metrics gate expects it to judge. */
function judgeWithoutData(view: View, gate: Gate, message: string): GateVerdict {
  if (gate.kind !== 'values') return unjudged(gate, message);
  const until = watchedSince(view) + SCRAPE_LAG_MS;
  if (view.now < until) return { gate: gate.name, kind: 'wait', message, until };
  switch (gate.noData) {
    case 'Pass':
      return unjudged(gate, message);
    case 'Fail':
      return { gate: gate.name, kind: 'fail', message };
    case 'Pause':
      return {
        gate: gate.name,
        kind: 'pause',
        message: `${message}: check its queries and the traffic, or promote`,
      };
  }
}

/** The gate lets the wave go on, although it has not found it good. */
export function unjudged({ name }: Gate, message: string): GateVerdict {
  return { gate: name, kind: 'pass', message, isUnjudged: true };
}

/** Until when the gate may put its verdict off. Null if the comparison decides at once. */
function gathersEvidenceUntil(
  view: View,
  gate: Gate,
  { state, isAgainstBefore }: Comparison,
): Millis | null {
  // A gate of the kind `values` queries Prometheus. The gate `errors` reads the pods directly.
  const isScraped = gate.kind === 'values';
  const since = watchedSince(view) + (isScraped ? SCRAPE_LAG_MS : 0);
  if (state === 'rising') return since + 2 * openBakeMs(view);
  if (state !== 'suspect') return null;
  // A suspect canary may only be warming up. A second try can find that out, but only if the gate
  // reads pods on stable directly. Otherwise the gate waits to see whether the errors stop.
  const readsStablePods = !isScraped && !isAgainstBefore;
  // This is the second try, or one will follow.
  const usesSecondTry = causeOf(view.rollout).comparesFreshPods || hasSecondTry(view);
  return usesSecondTry && readsStablePods ? null : since + longestComparisonMs(view);
}

export function longestComparisonMs(view: View): Millis {
  return 2 * openBakeMs(view) + SUSPECT_MS;
}

export function reasonOfFailedGates(
  view: View,
  failed: readonly GateVerdict[],
): 'WorseThanBefore' | 'Suspected' | 'GateFailed' {
  if (failed.every(({ isAgainstBefore }) => isAgainstBefore)) return 'WorseThanBefore';
  // Any failure of the gate `errors` is only a suspicion: even a `certain` one may be a warm-up.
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
