/**
 * A pod that reloads is its own control. For example, web-1 serves on r1, fails most requests on
 * r2, and serves again as soon as it is back on r1. The other pods have served all the time. Then
 * r2 is the cause, and no second pod has to show that.
 *
 * 1. The gate `errors` finds a severe fault, and the failure is marked as `awaitsRecovery`.
 * 2. `planRecoveryCheck` measures the pods that went back. The second try waits meanwhile.
 * 3. `findConfirmedFailure` refuses the edit if they have recovered.
 *
 * Without that evidence, the edit keeps its second try.
 */

import { joinMessages } from '../../../lib/model/clauses.ts';
import type { Failure, GateVerdict, Measure, Millis } from '../../../lib/model/situation.ts';
import { earliest, latest } from '../../../lib/model/words.ts';
import {
  hasReloaded,
  isServing,
  lastReadyAt,
  podsHealthyBefore,
  reloadsInPlace,
  runsStable,
  startedPods,
} from '../pods/index.ts';
import {
  type ActiveView,
  hasPassedWave,
  isActive,
  lastFailure,
  recallFailure,
  type Snapshot,
} from '../state/index.ts';
import { canaryPods, lastComparison, measureAfterRollback } from './measurements.ts';
import { wouldGetSecondTry } from './suspected-edits.ts';

/**
 * The gate's second interval ends 23 s after a reload, and no severe fault fails it sooner. A pod
 * that recovers later may only have been warming up, on both revisions.
 */
const RECOVERY_MS: Millis = 25_000;

/** Whether a rollback can confirm the failure of these gates. */
export function isOwnControl(view: ActiveView, failed: readonly GateVerdict[]): boolean {
  const isSevere = failed.every((it) => it.isSevere && !it.isAgainstBefore);
  if (!isSevere || !wouldGetSecondTry(view) || hasPassedWave(view.rollout)) return false;
  return canaryPods(view).every(
    (pod) => reloadsInPlace(pod) && hasReloaded(pod) && !view.rollout.unhealthy.includes(pod.name),
  );
}

export function planRecoveryCheck(snapshot: Snapshot): Measure | null {
  const check = findRecoveryCheck(snapshot);
  if (check === null) return null;
  const { failure, stable, since, returned, others } = check;
  const canary = returned.map(({ uid }) => uid);
  // A rejection is `Undecided`. Its pod never stopped serving, so only its log can show a recovery.
  const swaps = canary.slice(0, 1).map((uid) => ({ uid, stable, peers: [] }));
  return {
    ...measureAfterRollback(snapshot, stable, since),
    canary,
    control: others.map(({ uid }) => uid),
    // The search must not begin early, or it could miss a complaint that comes with each reload.
    ...(failure.reason === 'Undecided' ? { swaps } : { reloadedAt: since }),
  };
}

/** The last failure as `GateFailed`, if its pods have recovered on stable. */
export function findConfirmedFailure(snapshot: Snapshot): Failure | null {
  const check = findRecoveryCheck(snapshot);
  if (!check?.result?.hasRecovered) return null;
  const recalled = recallFailure(snapshot.state, check.failure);
  const said =
    'text' in recalled ? { message: recalled.text, clauses: recalled.clauses } : check.failure;
  return { reason: 'GateFailed', ...joinMessages([said, 'the rollback has cured that']) };
}

/**
 * Until when the second try waits for the check, or null. It starts at once beside a pod that is
 * still failing, because it needs that pod to tell a warm-up from a fault.
 */
export function recoveryCheckEndsAt(snapshot: Snapshot): Millis | null {
  const check = findRecoveryCheck(snapshot);
  return check === null || check.result?.state === 'rising' ? null : check.endsAt;
}

function findRecoveryCheck(snapshot: Snapshot) {
  const { rollout, stable, measured, policy, now } = snapshot;
  const failure = lastFailure(snapshot);
  const gate = policy.gates.find(({ kind }) => kind === 'errors');
  if (!failure?.awaitsRecovery || isActive(rollout) || stable === null || !gate) return null;

  const pods = startedPods(snapshot.pods);
  if (!pods.every((pod) => runsStable(pod, snapshot) && pod.asked === null)) return null;
  const startedAt = rollout.startedAt ?? 0;
  const returned = pods.filter((pod) => hasReloaded(pod) && (pod.running?.at ?? 0) > startedAt);
  const returnTimes = returned.map(({ running }) => running?.at ?? 0);
  const endsAt = (earliest(returnTimes) ?? 0) + RECOVERY_MS;
  if (now >= endsAt || !returned.every(isServing)) return null;

  const uids = new Set(returned.map(({ uid }) => uid));
  const others = podsHealthyBefore(snapshot).filter(({ uid }) => !uids.has(uid));
  const haveServed = others.every((pod) => isServing(pod) && lastReadyAt(pod) <= startedAt);
  const owners = new Set(others.map(({ owner }) => owner));
  if (!haveServed || !returned.every(({ owner }) => owners.has(owner))) return null;

  const since = latest(returnTimes);
  const isMeasured = measured?.rollout === rollout.number && measured.since === since;
  const result = lastComparison((isMeasured && measured.measurements.get(gate.name)) || []);
  return { failure, stable, returned, others, since, endsAt, result };
}
