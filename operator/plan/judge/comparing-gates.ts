/**
 * Judges a gate that compares the errors of the canaries with those of the pods on stable: the
 * gate `errors`, or a metrics gate (the kind `values`). `rising`, `suspect` and `certain` are
 * growing degrees of evidence that the canaries have more errors.
 *
 * | Last comparison | Verdict                                                              |
 * | --------------- | -------------------------------------------------------------------- |
 * | certain         | fail                                                                 |
 * | suspect         | fail; if this is the only try, first wait for two bakes and 90 s     |
 * | rising          | wait for up to two bakes, and then pass                              |
 * | alike           | pass                                                                 |
 * | not judged      | go on, and say so; a metrics gate follows its `noData`               |
 *
 * suspected-edits.ts explains the second try.
 */

import type {
  ComparisonVerdict,
  Gate,
  GateVerdict,
  Measurement,
  Millis,
} from '../../../lib/model/situation.ts';
import { NOTICE_MS } from '../move/index.ts';
import { bakingSince, isInProvedLastWave, type View } from '../state/index.ts';
import { findOpenWave, openBakeMs } from '../waves/index.ts';
import { unjudged, verdictOf } from './create-verdict.ts';
import {
  isOnAllPods,
  lastComparison,
  MIN_JUDGED_BAKE_MS,
  measurementsOf,
  watchedSince,
} from './measurements.ts';
import { wouldGetSecondTry } from './suspected-edits.ts';

/** Without a second try, a suspect canary gets two bakes plus this time to finish warming up. */
const SUSPECT_MS = 90_000;

/**
 * A comparison through Prometheus lags behind the pods by up to three scrapes, of a minute each.
 */
const SCRAPE_LAG_MS = 180_000;

/** Follows the table above. After a change of leader, a pass also waits for new measurements. */
export function judgeComparison(view: View, gate: Gate): GateVerdict {
  const { leaderSince, rollout, now } = view;
  const measurements = measurementsOf(view, gate.name);
  const verdict = judgeLastComparison(view, gate);
  const noticedAt = verdict.kind === 'pass' ? deadNodeNoticedAt(view, measurements) : null;
  if (noticedAt !== null && now < noticedAt) {
    const message = "waiting for a canary's log, which its kubelet has not sent yet";
    return { gate: gate.name, kind: 'unknown', message, until: noticedAt };
  }
  // The measurements were lost with the last leader. They are taken again if pods are on stable.
  const hasLeaderChangedInBake = leaderSince >= (bakingSince(rollout) ?? Infinity);
  if (verdict.kind !== 'pass' || !hasLeaderChangedInBake || isOnAllPods(view)) return verdict;
  const mayEndEarly = findOpenWave(view)?.minBakeMs !== undefined;
  if (mayEndEarly && lastComparison(measurements)?.hasSeenEnough) return verdict;

  // A comparison gathers its evidence over a whole bake, so the new leader needs that long.
  // The pass becomes a wait, without `isUnjudged`, which only a pass may have.
  const { isUnjudged: _, ...details } = verdict;
  const waiting = { ...details, kind: 'wait', message: 'a new leader is measuring again' } as const;
  const until = Math.max(leaderSince + openBakeMs(view), hasEnoughRoundsAt(view, gate));
  if (now < until) return { ...waiting, until };
  return measurements.length === 0 ? waiting : verdict;
}

/**
 * A pod on a dead node looks Ready until Kubernetes notices, which takes longer than a short bake.
 * Null if the canaries answered in the last round, or if no pod is waiting for this wave.
 */
function deadNodeNoticedAt({ rollout }: View, measurements: readonly Measurement[]): Millis | null {
  if (isInProvedLastWave(rollout)) return null;
  const comparisons = measurements.filter((it) => it.kind === 'compared');
  const firstSilent = comparisons[comparisons.findLastIndex((it) => !it.hasUnreachableCanary) + 1];
  return firstSilent === undefined ? null : firstSilent.at + NOTICE_MS;
}

/**
 * Sidecars may report to a new leader so late that the bake's time is over at the first round. The
 * gate `errors` has no result in its first rounds.
 */
function hasEnoughRoundsAt(view: View, gate: Gate): Millis {
  const [first] = measurementsOf(view, gate.name);
  if (gate.kind !== 'errors' || first === undefined) return 0;
  return first.at + Math.min(openBakeMs(view), MIN_JUDGED_BAKE_MS);
}

function judgeLastComparison(view: View, gate: Gate): GateVerdict {
  const measurements = measurementsOf(view, gate.name);
  const last = lastComparison(measurements);
  if (last === undefined) {
    const why = measurements.findLast((it) => it.kind === 'unknown')?.message;
    return unjudged(gate, `not judged: ${why ?? 'no pods were compared yet'}`);
  }
  // `details` is the part that the verdict repeats, such as the message and the error rates.
  const {
    kind: _kind,
    at: _at,
    hasSeenEnough: _seen,
    hasUnreachableCanary: _unreachable,
    shape: _shape,
    finding: _finding,
    state,
    ...details
  } = last;
  if (state === 'not judged') return judgeWithoutData(view, gate, last.message);

  const until = gathersEvidenceUntil(view, gate, last);
  if (until !== null && view.now < until)
    return { gate: gate.name, kind: 'wait', ...details, until };
  const hasFailed = state === 'suspect' || state === 'certain';
  return { gate: gate.name, kind: hasFailed ? 'fail' : 'pass', ...details };
}

/**
 * The gate `errors` lets the wave go on, because it is a default and must work for any app. A
 * metrics gate first waits for Prometheus, and then follows its `noData`.
 */
function judgeWithoutData(view: View, gate: Gate, message: string): GateVerdict {
  if (gate.kind !== 'values') return unjudged(gate, message);
  const until = watchedSince(view) + SCRAPE_LAG_MS;
  if (view.now < until) return { gate: gate.name, kind: 'wait', message, until };
  switch (gate.noData) {
    case 'Pass':
      return unjudged(gate, message);
    case 'Fail':
      return verdictOf(gate, 'fail', message);
    case 'Pause':
      return verdictOf(gate, 'pause', `${message}: check its queries and the traffic, or promote`);
  }
}

/** Until when the gate may put its verdict off. Null if the comparison decides at once. */
function gathersEvidenceUntil(view: View, gate: Gate, last: ComparisonVerdict): Millis | null {
  const lagMs = gate.kind === 'values' ? SCRAPE_LAG_MS : 0;
  const since = watchedSince(view) + lagMs;
  if (last.state === 'rising') return since + 2 * openBakeMs(view);
  if (last.state !== 'suspect') return null;
  // A second try, running or yet to come, can tell real errors from a warm-up. That takes a fresh
  // pod on stable. A metrics gate reads no pod directly, and `isAgainstBefore` means that no pod is
  // left on stable (see before-and-after.ts).
  const readsStablePods = gate.kind !== 'values' && !last.isAgainstBefore;
  const hasSecondTry = view.rollout.startedBy?.kind === 'SecondTry' || wouldGetSecondTry(view);
  return readsStablePods && hasSecondTry ? null : since + longestComparisonMs(view);
}

export function longestComparisonMs(view: View): Millis {
  return 2 * openBakeMs(view) + SUSPECT_MS;
}
