/**
 * Finds out whether our sidecar or pin keeps a workload's pods from starting. During an exemption
 * (see exemptions.ts), new pods are "unmanaged": they get neither. This file watches how they do.
 */

import type { Millis } from '../../lib/model/situation.ts';
import type {
  Exemption,
  ExemptionPlan,
  StartingPod,
  StartingWorkload,
} from '../../lib/model/starts.ts';
import { earliest } from '../../lib/model/words.ts';

/** An app may fail twice while it waits for its proxy or its database. */
const FAILED_STARTS = 3;

/**
 * A pod whose third start comes later than this was running before, so it has no startup problem.
 */
const STARTUP_PERIOD_MS: Millis = 120_000;

/** A pod without a readiness probe is Ready for a moment at each start. */
const SETTLED_MS: Millis = 10_000;

/** The time that the webhook needs to see a new status. */
export const WEBHOOK_LAG_MS: Millis = 2_000;

/**
 * A ReplicaSet retries with backoff. If it made no pod in this time, the unmanaged pod was refused
 * too.
 */
const TRIAL_TIMEOUT_MS: Millis = 300_000;

/**
 * Moves a `Trying` exemption to `Proved` if an unmanaged pod starts, or to `Cleared` if the sidecar
 * or the pin makes no difference. Failed pods are deleted, so that their successors show the
 * result.
 */
export function judgeExemption(
  exemption: Exemption,
  { pods }: StartingWorkload,
  now: Millis,
): ExemptionPlan {
  const informedAt = exemption.at + WEBHOOK_LAG_MS;
  switch (exemption.verdict) {
    case 'Cleared':
      return planWith(exemption);
    case 'Proved':
      if (now < informedAt) return planWith(exemption, { wakeAt: informedAt });
      return planWith(exemption, { remove: failedWithSidecar(pods) });
    case 'Trying':
      return (exemption.cause === 'Refused' ? judgeAdmission : judgeStart)(exemption, pods, now);
  }
}

/** Does the API server accept an unmanaged pod? */
function judgeAdmission(
  exemption: Exemption,
  pods: readonly StartingPod[],
  now: Millis,
): ExemptionPlan {
  const { at } = exemption;
  if (unmanagedSince(at, pods).length > 0) return planWith({ ...exemption, verdict: 'Proved' });
  const isManagedPodAccepted = pods.some(({ isManaged, bornAt }) => isManaged && bornAt >= at);
  const endsAt = at + TRIAL_TIMEOUT_MS;
  if (isManagedPodAccepted || now >= endsAt) return planWith({ ...exemption, verdict: 'Cleared' });
  return planWith(exemption, { wakeAt: endsAt });
}

/** Does a pod without the sidecar start? */
function judgeStart(
  exemption: Exemption,
  pods: readonly StartingPod[],
  now: Millis,
): ExemptionPlan {
  const cleared = { ...exemption, verdict: 'Cleared' } as const;
  const unmanaged = unmanagedSince(exemption.at, pods);
  const started = unmanaged.filter((pod) => hasStarted(pod, now));
  const startsWithSidecar = pods.some((pod) => pod.isManaged && hasStarted(pod, now));
  const strugglesWithoutIt = started.some(({ starts }) => starts.length > 1);
  if (startsWithSidecar || strugglesWithoutIt) return planWith(cleared);
  if (started.length > 0)
    return planWith({ ...exemption, verdict: 'Proved' }, { remove: failedWithSidecar(pods) });

  // These are deleted, so that their successors get the sidecar again.
  const failedWithoutIt = unmanaged.filter(hasFailedToStart);
  if (failedWithoutIt.length > 0) return planWith(cleared, { remove: failedWithoutIt });
  const isAbandoned = pods.length === 0 && now >= exemption.at + TRIAL_TIMEOUT_MS;
  return isAbandoned ? planWith(cleared) : awaitUnmanagedPod(exemption, pods, now);
}

/** There is no result yet. One failed pod is deleted, so that one unmanaged pod is created. */
function awaitUnmanagedPod(
  exemption: Exemption,
  pods: readonly StartingPod[],
  now: Millis,
): ExemptionPlan {
  const { at } = exemption;
  if (now < at + WEBHOOK_LAG_MS) return planWith(exemption, { wakeAt: at + WEBHOOK_LAG_MS });
  if (pods.length === 0) return planWith(exemption, { wakeAt: at + TRIAL_TIMEOUT_MS });
  const settleTimes = pods.flatMap(({ readySince }) =>
    readySince === null ? [] : readySince + SETTLED_MS,
  );
  const remove = unmanagedSince(at, pods).length === 0 ? failedWithSidecar(pods).slice(0, 1) : [];
  const wakeAt = earliest(settleTimes.filter((time) => time > now));
  return planWith(exemption, { wakeAt, remove });
}

export function planWith(
  exemption: Exemption,
  { wakeAt = null, remove = [] }: Partial<Pick<ExemptionPlan, 'wakeAt' | 'remove'>> = {},
): ExemptionPlan {
  return { exemptions: [exemption], remove, wakeAt };
}

function failedWithSidecar(pods: readonly StartingPod[]): readonly StartingPod[] {
  return pods.filter((pod) => pod.isManaged && (hasFailedToStart(pod) || pod.noImage !== null));
}

function unmanagedSince(at: Millis, pods: readonly StartingPod[]): readonly StartingPod[] {
  // Kubernetes rounds creation times down to the second.
  return pods.filter(({ isManaged, bornAt }) => !isManaged && bornAt >= at - 1000);
}

/** The pod is not Ready, and its container started three times soon after the pod began. */
export function hasFailedToStart({ readySince, begunAt, starts, trouble }: StartingPod): boolean {
  if (readySince !== null || trouble === null) return false;
  const thirdStartAt = starts[FAILED_STARTS - 1];
  if (thirdStartAt === undefined) return false;
  return thirdStartAt <= (begunAt ?? thirdStartAt) + STARTUP_PERIOD_MS;
}

/** The pod has been Ready for `SETTLED_MS`, or it stopped being Ready long after its start. */
export function hasStarted(pod: StartingPod, now: Millis): boolean {
  const { readySince, unreadySince, begunAt } = pod;
  if (readySince !== null) return now >= readySince + SETTLED_MS;
  if (hasFailedToStart(pod)) return false;
  if (unreadySince === null || begunAt === null) return false;
  return unreadySince > begunAt + STARTUP_PERIOD_MS;
}
