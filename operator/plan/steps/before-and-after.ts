/**
 * An only pod, or the last wave, leaves no pod on stable. The gate `errors` then compares the pods
 * with a "baseline": what they showed just before the change. Something else may have broken at the
 * same time, so the pods are measured again after the rollback. If they still fail, the change is
 * not blamed.
 */

import type { BaselinePlan, Failure, Measure, Millis } from '../../../lib/model/situation.ts';
import { causeOf, currentRestart } from '../causes.ts';
import { isServing } from '../pods/pod-health.ts';
import { startedPods } from '../pods/state.ts';
import { ALL_AT_ONCE, openBakeMs, reachesFurther } from '../pods/waves.ts';
import { isActive, lastFailure } from '../rollout.ts';
import type { Snapshot } from '../snapshot.ts';
import { controlPods, lastComparison, MIN_JUDGED_BAKE_MS } from './measurements.ts';

/** The pods are measured for this long after they have gone back. */
const RECHECK_MS: Millis = 70_000;
/** This long after a failure, the pods say nothing about its cause any more. */
const FORGET_MS: Millis = 900_000;

/**
 * Says what becomes of the baseline. A plan with pods takes it, a plan without pods keeps it,
 * and null drops it. It is taken when a wave opens that reaches all pods, before any of them
 * moves.
 */
export function planBaseline(snapshot: Snapshot): BaselinePlan | null {
  const { rollout, stable } = snapshot;
  if (stable === null || findErrorsGate(snapshot) === undefined || currentRestart(rollout) !== null)
    return null;
  // A plan without pods measures nothing, and keeps the baseline that was taken before.
  const kept = { stable, rollout: rollout.number, pods: [] };
  if (!isActive(rollout)) return findDoubtfulFailure(snapshot) === undefined ? null : kept;
  if (rollout.kind !== 'Rolling') return kept;
  const reachesAllPods = !reachesFurther(snapshot, ALL_AT_ONCE);

  const isJudged = openBakeMs(snapshot) >= MIN_JUDGED_BAKE_MS;
  return reachesAllPods && isJudged ? { ...kept, pods: controlPods(snapshot) } : kept;
}

/** Measures the pods that have gone back. Null if there is nothing to find out. */
export function planRecheck(snapshot: Snapshot): Measure | null {
  const { rollout, policy, stable, now } = snapshot;
  const since = returnedAt(snapshot);
  if (since === null || stable === null || now >= since + RECHECK_MS) return null;
  return {
    rollout: rollout.number,
    wave: rollout.wave,
    since,
    // The gate compares its `canary` with the baseline, so the pods on stable take that part here.
    candidate: stable,
    canary: controlPods(snapshot),
    control: [],
    // No other gate is measured.
    resting: policy.gates.filter(({ kind }) => kind !== 'errors').map(({ name }) => name),
    isAfterRollback: true,
  };
}

/**
 * The last failure as `Undecided`, if the rollback has not cured it. That earns the change a
 * second try.
 */
export function findPersistingFailure(snapshot: Snapshot): Failure | null {
  const { measured, rollout } = snapshot;
  // A measurement carries the rollout and the start time that `planRecheck` gave it.
  const isOfRecheck =
    measured?.rollout === rollout.number && measured.since === returnedAt(snapshot);
  if (!isOfRecheck) return null;
  const last = lastComparison(measured.measurements.get(findErrorsGate(snapshot) ?? '') ?? []);
  // The change keeps the blame, unless the pods are certainly worse than the baseline without it.
  if (last?.state !== 'certain') return null;
  return { reason: 'Undecided', message: `the rollback did not help: ${last.message}` };
}

/** When the last pod was back on stable. Null unless the failure is still to be checked. */
function returnedAt(snapshot: Snapshot): Millis | null {
  const { rollout, pods } = snapshot;
  const failure = findDoubtfulFailure(snapshot);
  const isBack = rollout.kind === 'Idle' && rollout.outcome === 'RolledBack';
  if (!isBack || failure?.reason !== 'WorseThanBefore') return null;
  return startedPods(pods)
    .filter(isServing)
    .reduce(
      (last, { pin, running }) => Math.max(last, pin?.readyAt ?? 0, running?.at ?? 0),
      failure.at,
    );
}

/** The last failure, if it is recent and something other than the change may have caused it. */
function findDoubtfulFailure(snapshot: Snapshot) {
  const failure = lastFailure(snapshot);
  if (failure === undefined || causeOf(snapshot.rollout).isLastTry) return undefined;
  // `Undecided` needs no further check, but its second try needs the same baseline.
  const isDoubtful = failure.reason === 'WorseThanBefore' || failure.reason === 'Undecided';
  return isDoubtful && snapshot.now < failure.at + FORGET_MS ? failure : undefined;
}

function findErrorsGate({ policy }: Snapshot): string | undefined {
  return policy.gates.find(({ kind }) => kind === 'errors')?.name;
}
