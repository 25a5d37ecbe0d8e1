/**
 * Our webhook changes new pods: it adds a sidecar, or pins the pod to immutable copies of its config. That change may keep pods from starting. An
 * exemption then lets the workload create its next pods unchanged ("unmanaged"). If these start, our change was the cause.
 */

import { isQuarantined } from '../../lib/model/progress.ts';
import type { Millis, Progress, Source } from '../../lib/model/situation.ts';
import { earliest } from '../../lib/model/words.ts';
import { loadState } from './stored-state.ts';

/**
 * New pods of the template are unmanaged: they get no sidecar and no pin. `Trying`: the cause of the failure is not known yet. `Proved`: the sidecar or the pin
 * was the cause. `Cleared`: they were not the cause, so new pods are managed again, and the template is not tried a second time.
 */
export type Exemption = {
  /** The ReplicaSet or ControllerRevision, such as `web-5d9c7b`. */
  readonly template: string;
  /** A digest of the policy's handle. Another handle ends the exemption, because pods may start with it. */
  readonly handle: string;
  readonly at: Millis;
  readonly verdict: 'Trying' | 'Proved' | 'Cleared';
  /** `Refused`: the API server refused managed pods. `NotStarted`: no managed pod started. `NoImage`: the sidecar's image cannot be pulled. */
  readonly cause: 'Refused' | 'NotStarted' | 'NoImage';
  readonly message: string;
};

/** The facts about a pod that show whether the sidecar or the pin keeps it from starting. */
export type StartingPod = {
  readonly uid: string;
  readonly name: string;
  readonly bornAt: Millis;
  /** The pod has the policy's sidecar or pin. */
  readonly isManaged: boolean;
  /** Null while the pod is not Ready. */
  readonly readySince: Millis | null;
  /** Null while the pod is Ready. */
  readonly unreadySince: Millis | null;
  /** The start of the pod's first container, which may be the sidecar. Null if none has started. */
  readonly begunAt: Millis | null;
  /** The known start times of the container with the most starts, oldest first. */
  readonly starts: readonly Millis[];
  /** Why the pod does not run. Null if it runs, or if its config and its sidecar cannot be the cause. */
  readonly trouble: string | null;
  /** Why the sidecar's image cannot be pulled, or null. */
  readonly noImage: string | null;
};

/** A workload's newest template, and the pods that show how new pods will start. */
export type StartingWorkload = {
  readonly template: string;
  readonly pods: readonly StartingPod[];
  /** Why the API server refuses the workload's pods. Null if it accepts them, or if the sidecar and the pin cannot be the cause. */
  readonly refused: { readonly since: Millis; readonly message: string } | null;
};

export type ExemptionPlan = {
  readonly exemptions: readonly Exemption[];
  /** Pods to delete. They do not serve. The exemptions decide whether their successors are managed. */
  readonly remove: readonly { readonly uid: string; readonly name: string }[];
  readonly wakeAt: Millis | null;
};

/** An app may fail twice while it waits for its proxy or its database. */
const FAILED_STARTS = 3;
/** A pod whose third start comes later than this was running before, so it has no startup problem. */
const STARTUP_PERIOD_MS: Millis = 120_000;
/** A pod without a readiness probe is Ready for a moment at each start. */
const SETTLED_MS: Millis = 10_000;
/** The time that the webhook needs to see a new status. */
const WEBHOOK_LAG_MS: Millis = 2_000;
/** A ReplicaSet retries with backoff. If it made no pod in this time, the unmanaged pod was refused too. */
const TRIAL_TIMEOUT_MS: Millis = 300_000;
/** A registry may be down for a moment. */
const IMAGE_TIMEOUT_MS: Millis = 60_000;
/** A `NoImage` exemption lasts this long. */
const IMAGE_RETRY_MS: Millis = 3_600_000;
/** A refusal by the API server counts only after this time. */
const REFUSAL_GRACE_MS: Millis = 10_000;

type ExemptionInput = {
  readonly before: readonly Exemption[];
  readonly handle: string;
  readonly workloads: readonly StartingWorkload[];
  /** The policy replaces pods for each edit. Its pods have a pin, and no sidecar. */
  readonly isPinning: boolean;
  readonly progress: Progress;
  readonly source: Source;
  readonly now: Millis;
};

/**
 * For each workload: exempts it at once if the sidecar's image cannot be pulled, or else judges its exemption, or else begins one if its pods do not
 * start.
 */
export function decideExemptions({
  before,
  handle,
  workloads,
  now,
  ...input
}: ExemptionInput): ExemptionPlan {
  const plans = workloads.map((workload) => {
    const exemption = before.find(
      (it) => it.template === workload.template && it.handle === handle && !hasExpired(it, now),
    );
    const podWithoutImage = workload.pods.find(
      ({ noImage, bornAt }) => noImage !== null && now >= bornAt + IMAGE_TIMEOUT_MS,
    );
    if (exemption?.verdict !== 'Proved' && podWithoutImage !== undefined) {
      const message = `the pod did not start: ${podWithoutImage.noImage}`;
      return planWith(
        {
          template: workload.template,
          handle,
          at: now,
          verdict: 'Proved',
          cause: 'NoImage',
          message,
        },
        now + WEBHOOK_LAG_MS,
      );
    }
    // Earlier versions also exempted pods from their pin because they crashed.
    const isObsolete = input.isPinning && exemption?.cause === 'NotStarted';
    if (exemption !== undefined && !isObsolete) return judgeExemption(exemption, workload, now);
    const symptom = findSymptom(workload, input, now);
    const graceEndsAt = earliest([
      workload.refused === null ? null : workload.refused.since + REFUSAL_GRACE_MS,
      ...workload.pods.map(({ noImage, bornAt }) =>
        noImage === null ? null : bornAt + IMAGE_TIMEOUT_MS,
      ),
    ]);
    const wakeAt = graceEndsAt !== null && graceEndsAt > now ? graceEndsAt : null;
    if (symptom === null) return { ...EMPTY_PLAN, wakeAt };
    return planWith(
      { template: workload.template, handle, at: now, verdict: 'Trying', ...symptom },
      now + WEBHOOK_LAG_MS,
    );
  });
  return {
    // The status has room for a limited number, so those that change new pods come first.
    exemptions: plans
      .flatMap(({ exemptions }) => exemptions)
      .toSorted((a, b) => Number(a.verdict === 'Cleared') - Number(b.verdict === 'Cleared')),
    remove: plans.flatMap(({ remove }) => remove),
    wakeAt: earliest(plans.map(({ wakeAt }) => wakeAt)),
  };
}

export const EMPTY_PLAN: ExemptionPlan = { exemptions: [], remove: [], wakeAt: null };

/** A `NoImage` exemption expires, because the registry may be back. */
function hasExpired({ cause, at }: Exemption, now: Millis): boolean {
  return cause === 'NoImage' && now >= at + IMAGE_RETRY_MS;
}

function planWith(
  exemption: Exemption,
  wakeAt: Millis | null = null,
  remove: ExemptionPlan['remove'] = [],
): ExemptionPlan {
  return { exemptions: [exemption], remove, wakeAt };
}

/** Returns the sign that the sidecar or the pin keeps pods from starting, or null. One managed pod that started rules out `NotStarted`. */
function findSymptom(
  { pods, refused }: StartingWorkload,
  { isPinning, progress, source }: Pick<ExemptionInput, 'isPinning' | 'progress' | 'source'>,
  now: Millis,
): Pick<Exemption, 'cause' | 'message'> | null {
  const managed = pods.filter(({ isManaged }) => isManaged);
  const live = source.kind === 'present' ? source.revision : null;
  // A pod without a pin reads the live objects. It must not get a refused edit while other pods serve.
  const isLiveRefused =
    isPinning &&
    live !== null &&
    isQuarantined(progress, live) &&
    pods.some(({ readySince }) => readySince !== null);
  // A new admission rule may refuse pins although pinned pods exist. If pods with a sidecar exist, a full quota is the more likely cause.
  const mayBeRefused = !isLiveRefused && (isPinning || managed.length === 0);
  if (refused !== null && now >= refused.since + REFUSAL_GRACE_MS && mayBeRefused)
    return { cause: 'Refused', message: `the pod was refused: ${refused.message}` };
  // A pinned pod reads the same bytes as any other, so its crash says nothing about the pin.
  if (isPinning) return null;
  if (managed.some((pod) => hasStarted(pod, now))) return null;
  // A bad revision may be the reason why a pod does not start.
  if (loadState(progress).rollout.kind !== 'Idle') return null;
  const failed = managed.find(hasFailed);
  return failed === undefined
    ? null
    : { cause: 'NotStarted', message: `the pod did not start: ${failed.trouble}` };
}

/**
 * Moves a `Trying` exemption to `Proved` if an unmanaged pod starts, or to `Cleared` if the sidecar or the pin makes no difference. Failed pods are
 * deleted, so that their successors show the result.
 */
function judgeExemption(
  exemption: Exemption,
  { pods }: StartingWorkload,
  now: Millis,
): ExemptionPlan {
  const { at, verdict, cause } = exemption;
  const failed = pods.filter((pod) => pod.isManaged && (hasFailed(pod) || pod.noImage !== null));
  if (verdict === 'Cleared') return planWith(exemption);
  const isWebhookInformed = now >= at + WEBHOOK_LAG_MS;
  if (verdict === 'Proved')
    return isWebhookInformed
      ? planWith(exemption, null, failed)
      : planWith(exemption, at + WEBHOOK_LAG_MS);
  const cleared = { ...exemption, verdict: 'Cleared' } as const;
  const proved = { ...exemption, verdict: 'Proved' } as const;
  // Kubernetes rounds creation times down to the second.
  const unmanaged = pods.filter(({ isManaged, bornAt }) => !isManaged && bornAt >= at - 1000);
  if (cause === 'Refused') {
    if (unmanaged.length > 0) return planWith(proved);
    const hasTrialEnded =
      now >= at + TRIAL_TIMEOUT_MS ||
      pods.some(({ isManaged, bornAt }) => isManaged && bornAt >= at);
    return hasTrialEnded ? planWith(cleared) : planWith(exemption, at + TRIAL_TIMEOUT_MS);
  }
  // A managed pod started after all, or an unmanaged one needed several starts, too: the cause was something else.
  const started = pods.filter((pod) => hasStarted(pod, now));
  if (started.some(({ isManaged }) => isManaged)) return planWith(cleared);
  const startedUnmanaged = started.filter((pod) => unmanaged.includes(pod));
  if (startedUnmanaged.some(({ starts }) => starts.length > 1)) return planWith(cleared);
  if (startedUnmanaged.length > 0) return planWith(proved, null, failed);
  // The successor of an unmanaged pod that failed is managed again.
  const failedUnmanaged = unmanaged.filter(hasFailed);
  if (failedUnmanaged.length > 0) return planWith(cleared, null, failedUnmanaged);
  if (pods.length === 0 && now >= at + TRIAL_TIMEOUT_MS) return planWith(cleared);
  if (!isWebhookInformed) return planWith(exemption, at + WEBHOOK_LAG_MS);
  // No result yet. One failed pod is deleted, so that one unmanaged pod is created.
  const settleTimes = pods
    .flatMap(({ readySince }) => (readySince === null ? [] : [readySince + SETTLED_MS]))
    .filter((time) => time > now);
  return planWith(
    exemption,
    earliest([pods.length === 0 ? at + TRIAL_TIMEOUT_MS : null, ...settleTimes]),
    unmanaged.length === 0 ? failed.slice(0, 1) : [],
  );
}

/** The pod is not Ready, and its container started three times soon after the pod began. */
function hasFailed({ readySince, begunAt, starts, trouble }: StartingPod): boolean {
  const third = starts[FAILED_STARTS - 1];
  return (
    readySince === null &&
    trouble !== null &&
    third !== undefined &&
    third <= (begunAt ?? third) + STARTUP_PERIOD_MS
  );
}

/** The pod has been Ready for `SETTLED_MS`, or it stopped being Ready long after its start. */
function hasStarted(pod: StartingPod, now: Millis): boolean {
  const { readySince, unreadySince, begunAt } = pod;
  if (readySince !== null) return now >= readySince + SETTLED_MS;
  return (
    !hasFailed(pod) &&
    unreadySince !== null &&
    begunAt !== null &&
    unreadySince > begunAt + STARTUP_PERIOD_MS
  );
}
