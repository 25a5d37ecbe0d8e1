/**
 * An urgent edit often comes during an incident, when gates fail with or without it. So a gate that
 * does not pass is measured on stable, too.
 *
 * | Pods on stable                 | The gate                                                 |
 * | ------------------------------ | -------------------------------------------------------- |
 * | pass the gate                  | is judged as usual                                       |
 * | fail it, too                   | is skipped for the rest of the rollout                   |
 * | are gone after the first wave  | asks a person. All pods have the edit, and they keep it  |
 */

import { READINESS_GATE } from '../../../lib/model/progress.ts';
import type { Gate, GateVerdict } from '../../../lib/model/situation.ts';
import { areAllPodsDown, podsHealthyBefore } from '../pods/index.ts';
import { type ActiveView, hasCandidate, type View } from '../state/index.ts';
import { unjudged, verdictOf } from './create-verdict.ts';
import { faultIn } from './gate-faults.ts';
import { isOnAllPods, measurementsOf } from './measurements.ts';

/** Applies the table to the gate's usual verdict. */
export function allowForUrgency(view: View, gate: Gate, verdict: GateVerdict): GateVerdict {
  if (!hasCandidate(view) || !view.rollout.isUrgent) return verdict;
  if (findSkippedGates(view).includes(gate.name))
    return unjudged(gate, 'not judged: it fails on stable, too, and the edit is urgent');

  const isRejection = gate.kind === 'answers' && gate.isRejection === true;
  const mayBeOutage = verdict.kind === 'fail' && gate.kind !== 'errors' && !isRejection;
  const isStableUnknown = view.rollout.wave === 0 && isOnAllPods(view);
  if (!mayBeOutage || !isStableUnknown) return verdict;
  return verdictOf(
    gate,
    'pause',
    `${verdict.message}, and no pod is left on stable to compare with`,
  );
}

/** The rollout records these names, because the last wave has no pods on stable to ask. */
export function findSkippedGates(view: ActiveView): readonly string[] {
  const { rollout, policy } = view;
  if (!rollout.isUrgent) return [];
  const failing = policy.gates
    .filter((gate) => failsOnBothSides(view, gate))
    .map(({ name }) => name);
  if (failsReadinessAnyway(view)) failing.push(READINESS_GATE);
  return [...new Set([...rollout.skippedGates, ...failing])];
}

/** No pod was Ready before the edit. If pods are replaced, each new one must still get Ready. */
function failsReadinessAnyway(view: ActiveView): boolean {
  return !view.replacesPods && areAllPodsDown(view) && podsHealthyBefore(view).length === 0;
}

function failsOnBothSides(view: View, gate: Gate): boolean {
  const last = measurementsOf(view, gate.name).at(-1);
  if (last?.onStable === undefined) return false;
  const sides = [last, last.onStable];
  // For example, the incident has taken Prometheus down.
  const isUnmeasurable = sides.every(({ kind }) => kind === 'unknown');
  return isUnmeasurable || sides.every((side) => faultIn(gate, side, view) !== null);
}
