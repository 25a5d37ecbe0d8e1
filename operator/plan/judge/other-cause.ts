/**
 * Checks after a rollback whether the edit was blamed wrongly. Pods that reload are rolled back at
 * the first failure, because a reload costs no availability. If the real cause is an outage, such
 * as that of a database, the pods on stable show it a moment later.
 */

import { isHealthFailure } from '../../../lib/model/reasons.ts';
import type { Failure, Millis, Revision, TargetPod } from '../../../lib/model/situation.ts';
import { appendToMessage, earliestAfter } from '../../../lib/model/words.ts';
import { podsHealthyBefore, startedPods, UNREADY_MS } from '../pods/index.ts';
import { causeOf, hasPassedWave, lastFailure, type Snapshot } from '../state/index.ts';

/** A pod that is back on stable has this time to recover. Then its probe has to notice that. */
const RECOVERY_MS: Millis = 10_000;

/**
 * Another cause is likely if at most half of the pods on stable are Ready. Then this returns the
 * rollout's failure, with that count added to its message. Otherwise it returns null.
 */
export function findOtherCause(snapshot: Snapshot): Failure | null {
  const failure = recentHealthFailure(snapshot);
  if (failure === null) return null;
  const compared = podsToCompare(snapshot);
  const readyCount = compared.filter(({ ready }) => ready).length;
  if (compared.length === 0 || readyCount > compared.length / 2) return null;
  return appendToMessage(
    failure,
    `but only ${readyCount} of ${compared.length} pods on stable are healthy`,
  );
}

/** The pods that never got the edit. If there are none, the rolled-back pods may stand in. */
function podsToCompare(snapshot: Snapshot): readonly TargetPod[] {
  const { now, stable, rollout } = snapshot;
  const startedAt = rollout.startedAt ?? 0;
  const healthyBefore = podsHealthyBefore(snapshot);
  // An only pod cannot show that a failure is shared.
  if (healthyBefore.length < 2) return [];
  const neverEdited = healthyBefore.filter(
    ({ running }) => running?.revision === stable && running.at < startedAt,
  );
  if (neverEdited.length > 0) return neverEdited;
  // All pods had the edit, and it may have damaged them for good. So they count only if the edit
  // has passed a wave, which makes that unlikely, and if they have had time to recover.
  const hadTimeToRecover = healthyBefore
    .map((pod) => recoveryDeadline(pod, stable))
    .every((at) => at !== null && at <= now);
  return hasPassedWave(rollout) && hadTimeToRecover ? healthyBefore : [];
}

/**
 * The next time when an unhealthy pod should have recovered on stable. Null if no pod is awaited.
 */
export function nextRecoveryDeadline(snapshot: Snapshot): Millis | null {
  const { pods, now, candidate, stable } = snapshot;
  if (candidate !== null || recentHealthFailure(snapshot) === null) return null;
  const unready = startedPods(pods).filter(({ ready }) => !ready);
  const deadlines = unready.map((pod) => recoveryDeadline(pod, stable));
  return earliestAfter(now, deadlines);
}

/**
 * Returns the failure if the rollout has just failed because of unhealthy pods. Null for a last
 * try, whose failure is final. Null also for pods that are replaced: evidence.ts compares those.
 */
function recentHealthFailure(snapshot: Snapshot): Failure | null {
  const { rollout, replacesPods, now } = snapshot;
  const last = lastFailure(snapshot);
  if (last === undefined || replacesPods || causeOf(rollout).isLastTry) return null;
  return isHealthFailure(last.reason) && now < last.at + UNREADY_MS ? last : null;
}

/**
 * The end of the pod's time to recover on stable. Null if the pod is not back on stable yet.
 */
function recoveryDeadline({ running, probes }: TargetPod, stable: Revision | null): Millis | null {
  if (running === null || running.revision !== stable) return null;
  return running.at + RECOVERY_MS + (probes?.readiness?.recoveryMs ?? 0);
}
