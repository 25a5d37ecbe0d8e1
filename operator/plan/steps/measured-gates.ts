/**
 * Judges the measurements of a wave's gates. A gate is a check that has to pass during the bake: a
 * comparison of errors, a metrics query, HTTP requests to the pods, or a Job.
 */

import type {
  Gate,
  GateVerdict,
  Measurement,
  Millis,
  Situation,
  TargetPod,
} from '../../../lib/model/situation.ts';
import { sentence } from '../../../lib/model/words.ts';
import { causeOf, currentCause } from '../causes.ts';
import { allowedFailures } from '../pods/shares.ts';
import { isOn, runsCandidate, runsStable, startedPods } from '../pods/state.ts';
import { openBakeMs } from '../pods/waves.ts';
import { bakingSince } from '../rollout.ts';
import type { Snapshot, View } from '../snapshot.ts';
import { hasWayBack } from '../way-back.ts';

/** In a larger wave, a sample of this many pods is enough. */
const SAMPLE_SIZE = 256;
/** Without a second try, a suspect canary gets this much more time to show that it only warms up. */
export const SUSPECT_MS = 90_000;
/** A comparison through Prometheus lags behind the pods by up to three scrapes, of a minute each. */
const SCRAPE_LAG_MS = 180_000;

/** Since when this leader has watched the bake. The measurements of an earlier leader are lost. */
export function watchedSince({ leaderSince, rollout }: Snapshot): Millis {
  return Math.max(bakingSince(rollout) ?? 0, leaderSince);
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
 * A first suspicion of the gate `errors` is tried once more, beside the pod that went back. A release has no such pod: its ReplicaSet deletes the
 * newest pod first, and a StatefulSet cannot make one.
 */
function hasSecondTry(view: View): boolean {
  const { policy, releases, rollout } = view;

  return (
    currentCause(rollout).getsSecondTry &&
    policy.onFailure === 'Rollback' &&
    hasWayBack(view) &&
    releases.every(({ stage }) => stage !== 'open')
  );
}

/** Judges each gate in the current bake. Unknown is neither pass nor fail. */
export function judgeGates(view: View): readonly GateVerdict[] {
  return view.policy.gates.map((gate) => {
    const verdict = judgeGate(view, gate, measurementsOf(view, gate.name));
    // A dry run is shown, and never waited for.
    if ('dryRun' in gate && gate.dryRun && verdict.kind !== 'pass')
      return { ...verdict, kind: 'pass', message: `dry run: ${verdict.message}` };
    return verdict;
  });
}

/** The names of the gates that had data to judge in this bake. A gate may also pass without data, or as a dry run. */
export function gatesThatJudged(view: View): readonly string[] {
  return view.policy.gates.flatMap((gate) => {
    const last = measurementsOf(view, gate.name).at(-1);
    const hasData = last !== undefined && last.kind !== 'unknown' && !isEmpty(last);
    const compares = gate.kind === 'errors' || (gate.kind === 'values' && gate.comparesControl);
    const isUnjudged =
      (compares && controlPods(view).length === 0) ||
      (last?.kind === 'compared' && last.state === 'not judged');
    return hasData && !isUnjudged && !('dryRun' in gate && gate.dryRun) ? gate.name : [];
  });
}

export function measurementsOf({ measured, rollout }: View, gate: string): readonly Measurement[] {
  const isOfThisBake =
    measured?.rollout === rollout.number &&
    measured.wave === rollout.wave &&
    measured.since === bakingSince(rollout);
  return isOfThisBake ? (measured.measurements.get(gate) ?? []) : [];
}

export function lastComparison(measurements: readonly Measurement[]) {
  return measurements.findLast((it) => it.kind === 'compared');
}

function judgeGate(view: View, gate: Gate, measurements: readonly Measurement[]): GateVerdict {
  const verdict = (kind: GateVerdict['kind'], message: string): GateVerdict => ({
    gate: gate.name,
    kind,
    message,
  });
  if (gate.kind === 'errors') return judgeComparison(view, gate, measurements);
  if (gate.kind === 'values' && gate.comparesControl && controlPods(view).length === 0)
    return isOnAllPods(view)
      ? verdict('pass', 'no pod is left to compare with')
      : verdict('unknown', 'no pod is known to run stable');
  const last = measurements.at(-1);
  if (last === undefined)
    return verdict('wait', gate.kind === 'job' ? 'its Job is yet to run' : 'yet to be measured');
  if (last.kind === 'unknown') return verdict(last.mistake ? 'pause' : 'unknown', last.message);
  if (last.kind === 'compared') return judgeComparison(view, gate, measurements);

  // An unknown measurement does not end a row of failures.
  const faults = measurements
    .filter(({ kind }) => kind !== 'unknown')
    .map((measurement) => faultIn(gate, measurement, view));
  const fault = faults.at(-1) ?? null;
  if (fault === null) {
    const missing = whyIncomplete(last, canaryPods(view));
    return missing === null ? verdict('pass', 'holds') : verdict('wait', missing);
  }
  if (gate.kind === 'values' && gate.noData === 'Pause' && isEmpty(last))
    return verdict('pause', `${fault}: fix the gate, promote or abort`);
  const consecutiveFaults = faults.length - 1 - faults.lastIndexOf(null);
  const faultsToFail = gate.kind === 'job' ? 1 : gate.failures;
  return consecutiveFaults >= faultsToFail
    ? verdict('fail', fault)
    : verdict('wait', 'its last measurement did not hold');
}

/** A comparison gathers its evidence over a whole bake, so a new leader needs one to pass it. */
function judgeComparison(
  view: View,
  gate: Gate,
  measurements: readonly Measurement[],
): GateVerdict {
  const { leaderSince, now, rollout } = view;
  const verdict = weighComparison(view, gate, measurements);
  const isInherited = leaderSince > (bakingSince(rollout) ?? now);
  if (verdict.kind !== 'pass' || !isInherited || isOnAllPods(view)) return verdict;

  const waiting = { ...verdict, kind: 'wait', message: 'a new leader is measuring again' } as const;
  const until = leaderSince + openBakeMs(view);
  if (now < until) return { ...waiting, until };
  return measurements.length === 0 ? waiting : verdict;
}

/**
 * A comparison without data passes. While its evidence is rising, the bake goes on for at most twice its time. A rollout that has only one try
 * fails when the errors are certain, or when a suspect canary has used up its time. A metrics gate has only one try, and waits for its scrapes.
 */
function weighComparison(
  view: View,
  { name: gate, kind: gateKind }: Gate,
  measurements: readonly Measurement[],
): GateVerdict {
  const { now, rollout } = view;
  const last = lastComparison(measurements);
  const why =
    measurements.findLast((it) => it.kind === 'unknown')?.message ?? 'no pods were compared yet';
  if (last === undefined) return { gate, kind: 'pass', message: `not judged: ${why}` };
  const isScraped = gateKind !== 'errors';
  const isOnlyTry = isScraped || (!hasSecondTry(view) && !causeOf(rollout).comparesFreshPods);
  const isSuspect = last.state === 'suspect';
  const from = watchedSince(view) + (isScraped ? SCRAPE_LAG_MS : 0);
  if (isScraped && last.state === 'not judged' && now < from)
    return { gate, kind: 'wait', message: last.message, until: from };
  const until = from + 2 * openBakeMs(view) + (isSuspect ? SUSPECT_MS : 0);
  const waits = now < until && (last.state === 'rising' || (isSuspect && isOnlyTry));
  const result = isSuspect || last.state === 'certain' ? 'fail' : 'pass';
  const kind = waits ? 'wait' : result;
  return {
    gate,
    kind,
    message: last.message,
    ...(kind === 'wait' && { until }),
    ...(last.rates && { rates: last.rates }),
  };
}

/** Why the measurement fails the gate. Null if it passes, or is unknown. */
export function faultIn(
  gate: Gate,
  measurement: Measurement,
  { policy }: Pick<Situation, 'policy'>,
): string | null {
  switch (measurement.kind) {
    case 'unknown':
      return null;
    case 'compared':
      return ['suspect', 'certain'].includes(measurement.state) ? measurement.message : null;
    case 'job':
      return measurement.state === 'failed' ? `its Job failed: ${measurement.words}` : null;
    case 'answers': {
      const { wrong, asked } = measurement;
      // `maxFailures` allows some wrong answers. If all are wrong, nothing is proved.
      const max = Math.min(
        allowedFailures(policy.maxFailures, asked.length),
        Math.max(0, asked.length - 1),
      );
      return wrong.length > max ? sentence(wrong.map(({ message }) => message)) : null;
    }
    case 'values':
      return gate.kind === 'values' ? faultInValues(gate, measurement.values) : null;
  }
}

function faultInValues(
  { min, max, noData }: Gate & { readonly kind: 'values' },
  values: readonly number[],
): string | null {
  if (values.length === 0) return noData === 'Pass' ? null : 'its query has no data';
  const above = max === null ? undefined : values.find((value) => value > max);
  if (above !== undefined) return `${above} is above ${max}`;
  const below = min === null ? undefined : values.find((value) => value < min);
  return below === undefined ? null : `${below} is below ${min}`;
}

/** Why a gate without a fault cannot pass yet: its Job still runs, or some pods were not asked. Null if it can pass. */
function whyIncomplete(last: Measurement, canary: readonly TargetPod[]): string | null {
  if (last.kind === 'job') return last.state === 'succeeded' ? null : 'its Job runs';
  if (last.kind !== 'answers') return null;
  const asked = new Set(last.asked);
  const isSample = asked.size < canary.length && asked.size >= SAMPLE_SIZE;
  const unasked = canary.filter(({ uid }) => !asked.has(uid));
  return isSample || unasked.length === 0
    ? null
    : `yet to ask ${sentence(unasked.map(({ name }) => name))}`;
}

/** Pods of the open wave that run the candidate, in the order of the rollout. A pod that was made in the bake is asked when it has been Ready. */
export function canaryPods(view: View): readonly TargetPod[] {
  const { reached } = view;
  return reached.filter((pod) => runsCandidate(pod, view) && pod.pin?.firstReadyAt !== null);
}

/** Pods that run stable. */
export function controlPods(snapshot: Snapshot): readonly TargetPod[] {
  const { pods, stable } = snapshot;
  return stable === null
    ? []
    : startedPods(pods).filter((pod) => runsStable(pod, snapshot) && pod.asked === null);
}

/** Every started pod has the candidate, or is being asked for it. */
function isOnAllPods({ pods, candidate }: Snapshot): boolean {
  return candidate !== null && startedPods(pods).every((pod) => isOn(pod, candidate));
}

function isEmpty(measurement: Measurement): boolean {
  return measurement.kind === 'values' && measurement.values.length === 0;
}
