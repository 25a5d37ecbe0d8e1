/**
 * Judges the measurements of a wave's gates. A gate is a check that has to pass during the bake: a
 * metrics query, HTTP requests to the pods, a Job, or a comparison (see comparing-gates.ts).
 *
 * A gate that cannot be measured is `unknown`, or `pause` if a person has to fix it.
 *
 * The kinds are named for what they measure: `values` is a metrics query, and `answers` is HTTP.
 */

import type { Gate, GateVerdict, Measurement } from '../../../lib/model/situation.ts';
import { sayVerdict } from '../../../lib/model/words.ts';
import { cut } from '../../../lib/text/cut.ts';
import { openBakeMs } from '../pods/waves.ts';
import { bakingSince } from '../rollout.ts';
import type { View } from '../snapshot.ts';
import { judgeComparison, unjudged } from './comparing-gates.ts';
import { judgeFaults, verdictOf } from './gate-faults.ts';
import { controlPods, isOnAllPods, measurementsOf, MIN_JUDGED_BAKE_MS } from './measurements.ts';
import { LISTED_MESSAGE_MAX } from './quarantine.ts';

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
  const { policy } = view;
  if (policy.gates.length === 0 || !hadOwnBake(view)) return undefined;
  const isTooShort = ({ gate, isUnjudged }: GateVerdict) =>
    isUnjudged &&
    openBakeMs(view) < MIN_JUDGED_BAKE_MS &&
    policy.gates.some(({ kind, name }) => kind === 'errors' && name === gate);
  const verdicts = judgeGates(view).map((it) =>
    isTooShort(it) ? { ...it, message: 'not judged: the bake is too short' } : it,
  );
  return cut(verdicts.map(sayVerdict).join('; '), LISTED_MESSAGE_MAX);
}

/** A later wave may have measured nothing, or only have continued the bake of the wave before. */
function hadOwnBake(view: View): boolean {
  const { policy, rollout, now } = view;
  if (rollout.wave === 0) return true;
  const wasMeasured = policy.gates.some(({ name }) => measurementsOf(view, name).length > 0);
  const openedAt = rollout.waves.at(-1)?.openedAt ?? 0;
  // A wave that stays open for long enough gets results of its own, even in a continued bake.
  const continuesBake =
    (bakingSince(rollout) ?? now) < openedAt && now < openedAt + MIN_JUDGED_BAKE_MS;
  return wasMeasured && !continuesBake;
}

function isDryRun(gate: Gate): boolean {
  return 'dryRun' in gate && gate.dryRun;
}

function judgeGate(view: View, gate: Gate, measurements: readonly Measurement[]): GateVerdict {
  // This gate is on by default, so it must never pause an app that it cannot measure.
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
  // A metrics gate may compare error rates, too.
  if (last.kind === 'compared') return judgeComparison(view, gate, measurements);

  return judgeFaults(view, gate, measurements, last);
}
