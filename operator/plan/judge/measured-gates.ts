/**
 * Judges the measurements of a wave's gates. A gate is a check that has to pass during the bake.
 * Its kind is `values` (a metrics query), `answers` (HTTP requests to the pods), `job`, or `errors`
 * (a comparison of the canaries with the pods on stable).
 *
 * The verdict is `pass`, `fail` or `wait`. If the gate cannot be measured, the verdict is
 * `unknown`, or `pause` if a person has to fix the policy. `unjudged` is a `pass` without evidence.
 *
 * An urgent edit often comes during an incident, when gates fail with or without it. So a gate that
 * does not pass is measured on stable, too.
 *
 * | Pods on stable                 | The gate                                                 |
 * | ------------------------------ | -------------------------------------------------------- |
 * | pass the gate                  | is judged as usual                                       |
 * | fail it, too                   | is skipped for the rest of the rollout                   |
 * | are gone after the first wave  | asks a person. All pods have the edit, and they keep it  |
 */

import { isDryRun } from '../../../lib/model/policy.ts';
import { READINESS_GATE } from '../../../lib/model/progress.ts';
import type { Gate, GateVerdict } from '../../../lib/model/situation.ts';
import { areAllPodsDown, podsHealthyBefore } from '../pods/index.ts';
import { type ActiveView, hasCandidate, type View } from '../state/index.ts';
import { judgeComparison } from './comparing-gates.ts';
import { unjudged, verdictOf } from './create-verdict.ts';
import { faultIn, judgeFaults } from './gate-faults.ts';
import { controlPods, isOnAllPods, measurementsOf } from './measurements.ts';

const DRY_RUN = { isUnjudged: true, isDryRun: true } as const;

/** Judges each gate in the current bake. Unknown is neither pass nor fail. */
export function judgeGates(view: View): readonly GateVerdict[] {
  return view.policy.gates.map((gate) => {
    const verdict = allowForUrgency(view, gate, judgeGate(view, gate));
    // A dry run is shown, and never waited for.
    if (isDryRun(gate) && verdict.kind !== 'pass')
      return { ...verdict, kind: 'pass', message: `dry run: ${verdict.message}`, ...DRY_RUN };
    return verdict;
  });
}

/**
 * Whether each gate that has failed has now passed on evidence, or a person has switched it off.
 * A new leader has no measurements, and `errors` would pass for the lack of them.
 */
export function haveFailedGatesRecovered(view: ActiveView): boolean {
  const failed = view.state.gateFailures.map(({ gate }) => gate);
  const passed = judgeGates(view).filter(({ kind, isUnjudged }) => kind === 'pass' && !isUnjudged);
  return view.policy.gates
    .filter((gate) => failed.includes(gate.name) && !isDryRun(gate))
    .filter(({ name }) => !view.rollout.skippedGates.includes(name))
    .every(({ name }) => passed.some(({ gate }) => gate === name));
}

function judgeGate(view: View, gate: Gate): GateVerdict {
  // `errors` is on by default, so it must never pause an app that it cannot measure. It skips the
  // checks below.
  if (gate.kind === 'errors') return judgeComparison(view, gate);

  const needsStablePods = gate.kind === 'values' && gate.comparesControl;
  if (needsStablePods && controlPods(view).length === 0)
    return isOnAllPods(view)
      ? unjudged(gate, 'not judged: no pod is left to compare with')
      : verdictOf(gate, 'unknown', 'no pod is known to run stable');

  const last = measurementsOf(view, gate.name).at(-1);
  if (last === undefined) {
    const message = gate.kind === 'job' ? 'its Job is yet to run' : 'yet to be measured';
    return verdictOf(gate, 'wait', message);
  }
  if (last.kind === 'unknown')
    return verdictOf(gate, last.mistake ? 'pause' : 'unknown', last.message);
  // A metrics gate may compare error rates, as `errors` does.
  if (last.kind === 'compared') return judgeComparison(view, gate);
  // Any other measurement is checked against the gate's fixed limits.
  return judgeFaults(view, gate, last);
}

/** Changes the gate's verdict if the edit is urgent. Any other edit keeps its verdict. */
function allowForUrgency(view: View, gate: Gate, verdict: GateVerdict): GateVerdict {
  if (!hasCandidate(view) || !view.rollout.isUrgent) return verdict;
  if (findSkippedGates(view).includes(gate.name))
    return unjudged(gate, 'not judged: it fails on stable, too, and the edit is urgent');

  const isRejection = gate.kind === 'answers' && gate.isRejection === true;
  const mayBeOutage = verdict.kind === 'fail' && gate.kind !== 'errors' && !isRejection;
  const isStableUnknown = view.rollout.wave === 0 && isOnAllPods(view);
  if (!mayBeOutage || !isStableUnknown) return verdict;
  const message = `${verdict.message}, and no pod is left on stable to compare with`;
  return verdictOf(gate, 'pause', message);
}

/** The rollout records these names, because the last wave has no pods on stable to ask. */
export function findSkippedGates(view: ActiveView): readonly string[] {
  const { rollout, policy } = view;
  if (!rollout.isUrgent) return [];
  const failing = policy.gates
    .filter((gate) => failsOnBothSides(view, gate))
    .map(({ name }) => name);
  // No pod was Ready before the edit. If pods are replaced, each new one must still get Ready.
  const wasAllDown = areAllPodsDown(view) && podsHealthyBefore(view).length === 0;
  if (wasAllDown && !view.replacesPods) failing.push(READINESS_GATE);
  return [...new Set([...rollout.skippedGates, ...failing])];
}

function failsOnBothSides(view: View, gate: Gate): boolean {
  const last = measurementsOf(view, gate.name).at(-1);
  if (last?.onStable === undefined) return false;
  const sides = [last, last.onStable];
  // For example, the incident has taken Prometheus down.
  const isUnmeasurable = sides.every(({ kind }) => kind === 'unknown');
  return isUnmeasurable || sides.every((side) => faultIn(gate, side, view) !== null);
}
