/**
 * Judges the measurements of a wave's gates. A gate is a check that has to pass during the bake.
 * Its kind is `values` (a metrics query), `answers` (HTTP requests to the pods), `job`, or `errors`
 * (a comparison of the canaries with the pods on stable).
 *
 * The verdict is `pass`, `fail` or `wait`. If the gate cannot be measured, the verdict is
 * `unknown`, or `pause` if a person has to fix the policy. `unjudged` is a `pass` without evidence.
 */

import type { Gate, GateVerdict, Measurement } from '../../../lib/model/situation.ts';
import type { View } from '../state/index.ts';
import { judgeComparison } from './comparing-gates.ts';
import { unjudged, verdictOf } from './create-verdict.ts';
import { judgeFaults } from './gate-faults.ts';
import { controlPods, isOnAllPods, measurementsOf } from './measurements.ts';
import { allowForUrgency } from './urgent-gates.ts';

/** Judges each gate in the current bake. Unknown is neither pass nor fail. */
export function judgeGates(view: View): readonly GateVerdict[] {
  return view.policy.gates.map((gate) => {
    const usual = judgeGate(view, gate, measurementsOf(view, gate.name));
    const verdict = allowForUrgency(view, gate, usual);
    // A dry run is shown, and never waited for.
    if (isDryRun(gate) && verdict.kind !== 'pass')
      return { ...verdict, kind: 'pass', message: `dry run: ${verdict.message}`, isUnjudged: true };
    return verdict;
  });
}

export function isDryRun(gate: Gate): boolean {
  return 'dryRun' in gate && gate.dryRun;
}

function judgeGate(view: View, gate: Gate, measurements: readonly Measurement[]): GateVerdict {
  // `errors` is on by default, so it must never pause an app that it cannot measure. It skips the
  // checks below.
  if (gate.kind === 'errors') return judgeComparison(view, gate, measurements);

  const needsStablePods = gate.kind === 'values' && gate.comparesControl;
  if (needsStablePods && controlPods(view).length === 0)
    return isOnAllPods(view)
      ? unjudged(gate, 'not judged: no pod is left to compare with')
      : verdictOf(gate, 'unknown', 'no pod is known to run stable');

  const last = measurements.at(-1);
  if (last === undefined) {
    const message = gate.kind === 'job' ? 'its Job is yet to run' : 'yet to be measured';
    return verdictOf(gate, 'wait', message);
  }
  if (last.kind === 'unknown')
    return verdictOf(gate, last.mistake ? 'pause' : 'unknown', last.message);
  // A metrics gate may compare error rates, as `errors` does.
  if (last.kind === 'compared') return judgeComparison(view, gate, measurements);
  // Any other measurement is checked against the gate's fixed limits.
  return judgeFaults(view, gate, measurements, last);
}
