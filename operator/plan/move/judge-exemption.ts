/**
 * Finds out whether our sidecar or pin keeps a workload's pods from starting. During an exemption
 * (see exemptions.ts), new pods are "unmanaged": they get neither. This file watches how they do.
 *
 * An exemption begins as `Trying`. It becomes `Proved` if our change to the pods was the cause, and
 * new pods then stay unmanaged. Otherwise it becomes `Cleared`, and they are managed again.
 */

import type { Millis } from '../../../lib/model/situation.ts';
import type {
  Exemption,
  ExemptionPlan,
  StartingPod,
  StartingWorkload,
} from '../../../lib/model/starts.ts';
import { earliestAfter } from '../../../lib/model/words.ts';

/** An app may fail twice while it waits for its proxy or its database. */
const FAILED_STARTS = 3;

/**
 * Only trouble within this time after a pod's first start is a startup problem. A pod that fails
 * later was running before.
 */
const STARTUP_PERIOD_MS: Millis = 120_000;

/** A pod must stay Ready this long. Without a probe, it is Ready for a moment at each start. */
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
  const webhookKnowsAt = exemption.at + WEBHOOK_LAG_MS;
  switch (exemption.verdict) {
    case 'Cleared':
      return planWith(exemption);
    case 'Proved':
      // The successors of deleted pods are unmanaged only once the webhook has seen the exemption.
      if (now < webhookKnowsAt) return planWith(exemption, { wakeAt: webhookKnowsAt });
      return planWith(exemption, { remove: failedManagedPods(pods) });
    case 'Trying':
      return (exemption.cause === 'Refused' ? judgeAdmission : judgeStart)(exemption, pods, now);
  }
}

/** Proved if the API server accepts an unmanaged pod. Cleared by a managed pod, or by a timeout. */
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

/** Proved if a pod without the sidecar starts at its first try, and no pod starts with it. */
function judgeStart(
  exemption: Exemption,
  pods: readonly StartingPod[],
  now: Millis,
): ExemptionPlan {
  const cleared = { ...exemption, verdict: 'Cleared' } as const;
  const unmanaged = unmanagedSince(exemption.at, pods);
  const startedUnmanaged = unmanaged.filter((pod) => hasStarted(pod, now));
  const startsWithSidecar = pods.some((pod) => pod.isManaged && hasStarted(pod, now));
  const restartsWithoutSidecar = startedUnmanaged.some(({ starts }) => starts.length > 1);
  if (startsWithSidecar || restartsWithoutSidecar) return planWith(cleared);
  if (startedUnmanaged.length > 0)
    return planWith({ ...exemption, verdict: 'Proved' }, { remove: failedManagedPods(pods) });

  // These are deleted, so that their successors get the sidecar again.
  const failedUnmanaged = unmanaged.filter(hasFailedToStart);
  if (failedUnmanaged.length > 0) return planWith(cleared, { remove: failedUnmanaged });
  const hasNoPodCome = pods.length === 0 && now >= exemption.at + TRIAL_TIMEOUT_MS;
  return hasNoPodCome ? planWith(cleared) : awaitUnmanagedPod(exemption, pods, now);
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
  const hasUnmanagedPod = unmanagedSince(at, pods).length > 0;
  const remove = hasUnmanagedPod ? [] : failedManagedPods(pods).slice(0, 1);
  return planWith(exemption, { wakeAt: earliestAfter(now, settleTimes), remove });
}

/** A plan that records this exemption. `remove` lists the pods to delete. */
export function planWith(
  exemption: Exemption,
  { wakeAt = null, remove = [] }: Partial<Pick<ExemptionPlan, 'wakeAt' | 'remove'>> = {},
): ExemptionPlan {
  return { exemptions: [exemption], remove, wakeAt };
}

function failedManagedPods(pods: readonly StartingPod[]): readonly StartingPod[] {
  const cannotStart = (pod: StartingPod) => pod.noImage !== null || pod.lacksShell === true;
  return pods.filter((pod) => pod.isManaged && (hasFailedToStart(pod) || cannotStart(pod)));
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
