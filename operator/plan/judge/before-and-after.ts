/**
 * The gate `errors` normally compares canaries with pods on stable. With a single replica, or in
 * the last wave, no such pod is left. The gate then compares the pods with a "baseline": what they
 * showed just before the change. Something else may have broken at the same time, so the pods are
 * measured again after the rollback. If they still fail, the change is not blamed.
 * The same holds if the pods on stable begin to fail together with the first canary.
 *
 * 1. `planBaseline` measures the pods before they get the candidate.
 * 2. The gate fails with the reason `WorseThanBefore`, and the pods go back.
 * 3. `planRecheck` measures them on stable.
 * 4. `findPersistingFailure` reads the result.
 */

import type { BaselinePlan, Failure, Measure, Millis } from '../../../lib/model/situation.ts';
import { latest } from '../../../lib/model/words.ts';
import { isServing, startedPods } from '../pods/index.ts';
import { causeOf, currentRestart, isActive, lastFailure, type Snapshot } from '../state/index.ts';
import { ALL_AT_ONCE, openBakeMs, reachesFurther } from '../waves/index.ts';
import {
  controlPods,
  lastComparison,
  MIN_JUDGED_BAKE_MS,
  measureAfterRollback,
} from './measurements.ts';

/** The pods are measured for this long after they have gone back. */
const RECHECK_MS: Millis = 70_000;
/** A failure that is older than this is not rechecked: the pods no longer show its cause. */
const FORGET_MS: Millis = 900_000;

/**
 * The gate keeps its baseline as long as this returns a plan, and drops it on null. `pods` lists
 * the pods to measure for the baseline. It is empty until it is time for that.
 */
export function planBaseline(snapshot: Snapshot): BaselinePlan | null {
  const { rollout, stable } = snapshot;
  if (errorsGateName(snapshot) === undefined || currentRestart(rollout) !== null) return null;
  // After the rollout, the baseline is kept for the recheck and for a second try.
  const isNeeded = isActive(rollout) || findDoubtfulFailure(snapshot) !== undefined;
  if (stable === null || !isNeeded) return null;
  const kept = { stable, rollout: rollout.number, pods: [], isEarly: false };
  if (rollout.kind !== 'Rolling' || openBakeMs(snapshot) < MIN_JUDGED_BAKE_MS) return kept;
  // The baseline is taken when the open wave takes the first or the last pods off stable.
  const isEarly = reachesFurther(snapshot, ALL_AT_ONCE);
  return rollout.wave === 0 || !isEarly ? { ...kept, pods: controlPods(snapshot), isEarly } : kept;
}

/** Measures the pods that have gone back. Null if there is nothing to find out. */
export function planRecheck(snapshot: Snapshot): Measure | null {
  const { stable, now } = snapshot;
  const since = recheckBeginsAt(snapshot);
  if (since === null || stable === null || now >= since + RECHECK_MS) return null;
  // The gate compares its `canary` with the baseline, so the pods on stable take that part here.
  const canary = controlPods(snapshot);
  return { ...measureAfterRollback(snapshot, stable, since), canary, control: [] };
}

/**
 * The last failure as `Undecided`, if the rollback has not cured it. That earns the change a
 * second try.
 */
export function findPersistingFailure(snapshot: Snapshot): Failure | null {
  const { measured, rollout } = snapshot;
  // A measurement carries the rollout and the start time that `planRecheck` gave it.
  const isOfRecheck =
    measured?.rollout === rollout.number && measured.since === recheckBeginsAt(snapshot);
  if (!isOfRecheck) return null;
  const gateName = errorsGateName(snapshot) ?? '';
  const last = lastComparison(measured.measurements.get(gateName) ?? []);
  // `certain`: even on stable, the pods are clearly worse than the baseline. With any weaker
  // result, the change keeps the blame.
  if (last?.state !== 'certain') return null;
  return { reason: 'Undecided', message: `the rollback did not help: ${last.message}` };
}

/** The recheck begins when the last pod is back on stable. Null if no recheck is due. */
function recheckBeginsAt(snapshot: Snapshot): Millis | null {
  const { rollout, pods } = snapshot;
  const failure = findDoubtfulFailure(snapshot);
  const isBack = rollout.kind === 'Idle' && rollout.outcome === 'RolledBack';
  if (!isBack || failure?.reason !== 'WorseThanBefore') return null;
  // A replaced pod is back at `pin.readyAt`, and a pod that reloads at `running.at`.
  const returnTimes = startedPods(pods)
    .filter(isServing)
    .map(({ pin, running }) => Math.max(pin?.readyAt ?? 0, running?.at ?? 0));
  return latest([failure.at, ...returnTimes]);
}

/** The last failure, if it is recent and something other than the change may have caused it. */
function findDoubtfulFailure(snapshot: Snapshot) {
  const failure = lastFailure(snapshot);
  if (failure === undefined || causeOf(snapshot.rollout).isLastTry) return undefined;
  // `WorseThanBefore` awaits its recheck. `Undecided` awaits a second try, with the same baseline.
  const isDoubtful = failure.reason === 'WorseThanBefore' || failure.reason === 'Undecided';
  return isDoubtful && snapshot.now < failure.at + FORGET_MS ? failure : undefined;
}

function errorsGateName({ policy }: Snapshot): string | undefined {
  return policy.gates.find(({ kind }) => kind === 'errors')?.name;
}
