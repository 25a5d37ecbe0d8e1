/**
 * Judges a gate that has fixed limits: a metrics query (`values`), HTTP requests (`answers`) or a
 * Job.
 *
 * A "fault" is one bad measurement. A gate fails after `failures` faults in a row, and a Job after
 * one. With `failures: 2`, "bad, good, bad" waits, and "bad, unknown, bad" fails.
 */

import type { Gate, GateVerdict, Measurement, TargetPod } from '../../../lib/model/situation.ts';
import { sentence } from '../../../lib/model/words.ts';
import { allowedFailures } from '../pods/index.ts';
import type { View } from '../state/index.ts';
import { unjudged, verdictOf } from './create-verdict.ts';
import { canaryPods, hasNoValues, measurementsOf } from './measurements.ts';

/** An HTTP gate has to ask every canary. In a larger wave, a sample of this many is enough. */
const SAMPLE_SIZE = 256;

export function judgeFaults(
  view: View,
  gate: Exclude<Gate, { kind: 'errors' }>,
  last: Measurement,
): GateVerdict {
  // One entry for each known measurement, oldest first: its fault, or null if it was good.
  const faults = measurementsOf(view, gate.name)
    .filter(({ kind }) => kind !== 'unknown')
    .map((measurement) => faultIn(gate, measurement, view));
  const fault = faults.at(-1) ?? null;
  if (fault === null) {
    if (hasNoValues(last)) return unjudged(gate, 'not judged: its query has no data');
    const missing = whyIncomplete(last, canaryPods(view));
    if (missing !== null) return verdictOf(gate, 'wait', missing);
    const isCure = last.kind === 'answers' && last.failsOnlyOnStable === true;
    return { ...verdictOf(gate, 'pass', 'passed'), ...(isCure && { failsOnlyOnStable: true }) };
  }
  if (gate.kind === 'values' && gate.noData === 'Pause' && hasNoValues(last))
    return verdictOf(gate, 'pause', `${fault}: fix the gate, promote or abort`);
  // Counts the faults after the last good measurement: 2 for [bad, null, bad, bad].
  const consecutiveFaults = faults.length - 1 - faults.lastIndexOf(null);
  const faultsToFail = gate.kind === 'job' ? 1 : gate.failures;
  return consecutiveFaults >= faultsToFail
    ? verdictOf(gate, 'fail', fault)
    : verdictOf(gate, 'wait', 'its last measurement failed');
}

/** Why the measurement fails the gate. Null if it passes, or is unknown. */
export function faultIn(gate: Gate, measurement: Measurement, { policy }: View): string | null {
  switch (measurement.kind) {
    case 'unknown':
      return null;
    case 'compared':
      return ['suspect', 'certain'].includes(measurement.state) ? measurement.message : null;
    case 'job':
      return measurement.state === 'failed' ? `its Job failed: ${measurement.words}` : null;
    case 'answers': {
      const { wrong, asked } = measurement;
      // `maxFailures` allows some wrong answers, but at least one answer has to be right.
      const allButOne = Math.max(0, asked.length - 1);
      const allowed = Math.min(allowedFailures(policy.maxFailures, asked.length), allButOne);
      return wrong.length > allowed ? sentence(wrong.map(({ message }) => message)) : null;
    }
    case 'values': {
      if (gate.kind !== 'values') return null;
      const { values } = measurement;
      if (values.length === 0) return gate.noData === 'Pass' ? null : 'its query has no data';
      const above = values.find((value) => value > (gate.max ?? Infinity));
      if (above !== undefined) return `${above} is above ${gate.max}`;
      const below = values.find((value) => value < (gate.min ?? -Infinity));
      return below === undefined ? null : `${below} is below ${gate.min}`;
    }
  }
}

/**
 * Why a gate without a fault cannot pass yet: its Job still runs, or some pods were not asked. Null
 * if it can pass.
 */
function whyIncomplete(last: Measurement, canary: readonly TargetPod[]): string | null {
  if (last.kind === 'job') return last.state === 'succeeded' ? null : 'its Job is running';
  if (last.kind !== 'answers') return null;
  if (last.asked.length === 0 && canary.length === 0) return 'no pod runs the candidate';
  const asked = new Set(last.asked);
  const isSample = asked.size < canary.length && asked.size >= SAMPLE_SIZE;
  const unasked = canary.filter(({ uid }) => !asked.has(uid));
  return isSample || unasked.length === 0
    ? null
    : `yet to ask ${sentence(unasked.map(({ name }) => name))}`;
}
