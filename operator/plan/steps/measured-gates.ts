/**
 * Judges the measurements of a wave's gates. A gate is a check that has to pass during the bake: a
 * metrics query, HTTP requests to the pods, a Job, or a comparison (see comparing-gates.ts).
 *
 * A "fault" is one bad measurement. A gate fails after `failures` faults in a row, and a Job after
 * one. A gate that cannot be measured is `unknown`, or `pause` if a person has to fix it.
 *
 * The kinds are named for what they measure: `values` is a metrics query, and `answers` is HTTP.
 */

import type {
  Gate,
  GateVerdict,
  Measurement,
  Situation,
  TargetPod,
} from '../../../lib/model/situation.ts';
import { sentence, sayVerdict } from '../../../lib/model/words.ts';
import { allowedFailures } from '../pods/shares.ts';
import type { View } from '../snapshot.ts';
import { judgeComparison, unjudged } from './comparing-gates.ts';
import {
  canaryPods,
  controlPods,
  hasNoValues,
  isOnAllPods,
  measurementsOf,
  MIN_JUDGED_BAKE_MS,
} from './measurements.ts';
import { cut } from '../../../lib/text/cut.ts';
import { openBakeMs } from '../pods/waves.ts';
import { LISTED_MESSAGE_MAX } from './quarantine.ts';
import { bakingSince } from '../rollout.ts';

/** In a larger wave, a sample of this many pods is enough. */
const SAMPLE_SIZE = 256;

/** Judges each gate in the current bake. Unknown is neither pass nor fail. */
export function judgeGates(view: View): readonly GateVerdict[] {
  return view.policy.gates.map((gate) => {
    const verdict = judgeGate(view, gate, measurementsOf(view, gate.name));
    // A dry run is shown, and never waited for.
    if (isDryRun(gate) && verdict.kind !== 'pass')
      return { ...verdict, kind: 'pass', message: `dry run: ${verdict.message}`, isUnjudged: true };
    return verdict;
  });
}

/** What the gates saw in this bake. Undefined if the wave had no bake of its own. */
export function sayGates(view: View): string | undefined {
  const { policy, rollout, now } = view;
  const wasMeasured = policy.gates.some(({ name }) => measurementsOf(view, name).length > 0);
  const openedAt = rollout.waves.at(-1)?.openedAt ?? 0;
  const continuesBake =
    (bakingSince(rollout) ?? now) < openedAt && now < openedAt + MIN_JUDGED_BAKE_MS;
  const addsNothing = rollout.wave > 0 && (!wasMeasured || continuesBake);
  if (policy.gates.length === 0 || addsNothing) return undefined;
  const isTooShort = ({ gate, isUnjudged }: GateVerdict) =>
    isUnjudged &&
    openBakeMs(view) < MIN_JUDGED_BAKE_MS &&
    policy.gates.some(({ kind, name }) => kind === 'errors' && name === gate);
  const verdicts = judgeGates(view).map((it) =>
    isTooShort(it) ? { ...it, message: 'not judged: the bake is too short' } : it,
  );
  return cut(verdicts.map(sayVerdict).join('; '), LISTED_MESSAGE_MAX);
}

function isDryRun(gate: Gate): boolean {
  return 'dryRun' in gate && gate.dryRun;
}

function judgeGate(view: View, gate: Gate, measurements: readonly Measurement[]): GateVerdict {
  if (gate.kind === 'errors') return judgeComparison(view, gate, measurements);
  const needsStablePods = gate.kind === 'values' && gate.comparesControl;
  if (needsStablePods && controlPods(view).length === 0)
    return isOnAllPods(view)
      ? unjudged(gate, 'not judged: no pod is left to compare with')
      : verdictOf(gate, 'unknown', 'no pod is known to run stable');
  const last = measurements.at(-1);
  if (last === undefined)
    return verdictOf(
      gate,
      'wait',
      gate.kind === 'job' ? 'its Job is yet to run' : 'yet to be measured',
    );
  if (last.kind === 'unknown')
    return verdictOf(gate, last.mistake ? 'pause' : 'unknown', last.message);
  if (last.kind === 'compared') return judgeComparison(view, gate, measurements);

  return judgeFaults(view, gate, measurements, last);
}

function judgeFaults(
  view: View,
  gate: Exclude<Gate, { kind: 'errors' }>,
  measurements: readonly Measurement[],
  last: Measurement,
): GateVerdict {
  // An unknown measurement does not end a row of failures.
  const faults = measurements
    .filter(({ kind }) => kind !== 'unknown')
    .map((measurement) => faultIn(gate, measurement, view));
  const fault = faults.at(-1) ?? null;
  if (fault === null && hasNoValues(last))
    return unjudged(gate, 'not judged: its query has no data');
  if (fault === null) {
    const missing = whyIncomplete(last, canaryPods(view));
    return missing === null ? verdictOf(gate, 'pass', 'passed') : verdictOf(gate, 'wait', missing);
  }
  if (gate.kind === 'values' && gate.noData === 'Pause' && hasNoValues(last))
    return verdictOf(gate, 'pause', `${fault}: fix the gate, promote or abort`);
  const consecutiveFaults = faults.length - 1 - faults.lastIndexOf(null);
  const faultsToFail = gate.kind === 'job' ? 1 : gate.failures;
  return consecutiveFaults >= faultsToFail
    ? verdictOf(gate, 'fail', fault)
    : verdictOf(gate, 'wait', 'its last measurement did not hold');
}

function verdictOf({ name }: Gate, kind: GateVerdict['kind'], message: string): GateVerdict {
  return { gate: name, kind, message };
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

/**
 * Why a gate without a fault cannot pass yet: its Job still runs, or some pods were not asked. Null
 * if it can pass.
 */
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
