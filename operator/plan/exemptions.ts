/** A pod that does not start because of its sidecar or its pin must not hold up its workload: the next pod comes without either. */

import type { Millis } from './policy.ts';
import { isQuarantined, isReturning, type Progress } from './progress.ts';
import type { Source } from './situation.ts';
import { earliest } from './words.ts';

/**
 * New pods of a template come unmanaged: without the sidecar and the pin. `Trying`: it is not known yet whether these were the cause. `Proved`: they were, since an
 * unmanaged pod was made, or started at once. `Cleared`: they were not, so new pods are managed as before, and this is not suspected again.
 */
export type Exemption = {
  /** The ReplicaSet or ControllerRevision, such as `web-5d9c7b`. */
  readonly template: string;
  /** A digest of the policy's handle. With another handle the pod may well start. */
  readonly handle: string;
  readonly at: Millis;
  readonly verdict: 'Trying' | 'Proved' | 'Cleared';
  /** `Refused`: the API server took no managed pod. `NotStarted`: none started. `NoImage`: the image of the sidecar is not there. */
  readonly cause: 'Refused' | 'NotStarted' | 'NoImage';
  readonly message: string;
};

/** A pod, as far as it tells whether the sidecar or the pin keeps it from its start. */
export type StartingPod = {
  readonly uid: string;
  readonly name: string;
  readonly bornAt: Millis;
  /** It has the policy's sidecar or pin. */
  readonly isManaged: boolean;
  /** Since when it is Ready; null while it is not. */
  readonly readySince: Millis | null;
  /** Since when it is not Ready; null while it is. */
  readonly unreadySince: Millis | null;
  /** When its first container started, such as the sidecar. Null: none has. */
  readonly begunAt: Millis | null;
  /** The starts of the container that was started most often, in ascending order, as far as they are known. */
  readonly starts: readonly Millis[];
  /** Why it does not run; null where it runs, or where its config and its sidecar cannot be the cause. */
  readonly trouble: string | null;
  /** Why the image of its sidecar is not there. Null where it is. */
  readonly noImage: string | null;
};

/** A workload, its newest template, and the pods that tell about new ones. */
export type StartingWorkload = {
  readonly template: string;
  readonly pods: readonly StartingPod[];
  /** Why the API server takes no pod of the workload, and since when. Null where it does, or where neither the sidecar nor the pin can be the cause. */
  readonly refused: { readonly since: Millis; readonly message: string } | null;
};

export type ExemptionPlan = {
  readonly exemptions: readonly Exemption[];
  /** Pods to delete. They do not serve, and their successors are managed or not, as the exemptions say. */
  readonly remove: readonly { readonly uid: string; readonly name: string }[];
  readonly wakeAt: Millis | null;
};

/** An app may start twice in vain, until its proxy or its database is there. */
const FAILED_STARTS = 3;
/** A pod whose third start comes later than this has run before. */
const EARLY_MS: Millis = 120_000;
/** A pod without a readiness probe is Ready for a moment at each start. */
const SETTLED_MS: Millis = 10_000;
/** By then the webhook knows what the status says. */
const WEBHOOK_LAG_MS: Millis = 2_000;
/** A ReplicaSet tries again after a growing time. If no pod came by then, the unmanaged pod was refused as well. */
const TRIAL_TIMEOUT_MS: Millis = 300_000;
/** A registry, or what the pod needs, may be away for a moment. */
const IMAGE_TIMEOUT_MS: Millis = 60_000;
const IMAGE_RETRY_MS: Millis = 3_600_000;
const REFUSAL_GRACE_MS: Millis = 10_000;

type ExemptionInput = {
  readonly before: readonly Exemption[];
  readonly handle: string;
  readonly workloads: readonly StartingWorkload[];
  /** The policy replaces pods for each edit: they have a pin, and no sidecar. */
  readonly isPinning: boolean;
  readonly progress: Progress;
  readonly source: Source;
  readonly now: Millis;
};

export function decideExemptions({ before, handle, workloads, now, ...input }: ExemptionInput): ExemptionPlan {
  const plans = workloads.map((workload) => {
    const exemption = before.find((it) => it.template === workload.template && it.handle === handle && !isOver(it, now));
    const imageless = workload.pods.find(({ noImage, bornAt }) => noImage !== null && now >= bornAt + IMAGE_TIMEOUT_MS);
    if (exemption?.verdict !== 'Proved' && imageless !== undefined) {
      const message = `the pod did not start: ${imageless.noImage}`;
      return keep({ template: workload.template, handle, at: now, verdict: 'Proved', cause: 'NoImage', message }, now + WEBHOOK_LAG_MS);
    }
    if (exemption !== undefined) return judgeExemption(exemption, workload, now);
    const suspicion = findSuspicion(workload, input, now);
    const sureAt = earliest([
      workload.refused === null ? null : workload.refused.since + REFUSAL_GRACE_MS,
      ...workload.pods.map(({ noImage, bornAt }) => (noImage === null ? null : bornAt + IMAGE_TIMEOUT_MS)),
    ]);
    if (suspicion === null) return { ...NOTHING, wakeAt: sureAt !== null && sureAt > now ? sureAt : null };
    return keep({ template: workload.template, handle, at: now, verdict: 'Trying', ...suspicion }, now + WEBHOOK_LAG_MS);
  });
  return {
    exemptions: plans.flatMap(({ exemptions }) => exemptions),
    remove: plans.flatMap(({ remove }) => remove),
    wakeAt: earliest(plans.map(({ wakeAt }) => wakeAt)),
  };
}

const NOTHING: ExemptionPlan = { exemptions: [], remove: [], wakeAt: null };

/** A registry comes back: then new pods have the sidecar again. */
function isOver({ cause, at }: Exemption, now: Millis): boolean {
  return cause === 'NoImage' && now >= at + IMAGE_RETRY_MS;
}

function keep(exemption: Exemption, wakeAt: Millis | null = null, remove: ExemptionPlan['remove'] = []): ExemptionPlan {
  return { exemptions: [exemption], remove, wakeAt };
}

/** Why the sidecar or the pin may keep the workload from its start. Null while there is no such sign: one managed pod that started speaks for all. */
function findSuspicion(
  { pods, refused }: StartingWorkload,
  { isPinning, progress, source }: Pick<ExemptionInput, 'isPinning' | 'progress' | 'source'>,
  now: Millis,
): Pick<Exemption, 'cause' | 'message'> | null {
  const managed = pods.filter(({ isManaged }) => isManaged);
  const live = source.kind === 'present' ? source.revision : null;
  // A pod without a pin reads the live objects. While others serve, no pod is given an edit that was refused.
  const isLiveRefused = isPinning && live !== null && isQuarantined(progress, live) && pods.some(({ readySince }) => readySince !== null);
  // The API server may have learnt to refuse pins since others were made. Of the sidecar this is less likely than a quota that is full.
  const mayBeRefused = !isLiveRefused && (isPinning || managed.length === 0);
  if (refused !== null && now >= refused.since + REFUSAL_GRACE_MS && mayBeRefused)
    return { cause: 'Refused', message: `the pod was refused: ${refused.message}` };
  if (managed.some((pod) => hasStarted(pod, now))) return null;
  // The revision may be why a pod does not start.
  if (progress.candidate !== null || isReturning(progress) || (isPinning && live !== progress.stable)) return null;
  const failed = managed.find(hasFailed);
  return failed === undefined ? null : { cause: 'NotStarted', message: `the pod did not start: ${failed.trouble}` };
}

function judgeExemption(exemption: Exemption, { pods }: StartingWorkload, now: Millis): ExemptionPlan {
  const { at, verdict, cause } = exemption;
  const failed = pods.filter((pod) => pod.isManaged && (hasFailed(pod) || pod.noImage !== null));
  if (verdict === 'Cleared') return keep(exemption);
  const isWebhookInformed = now >= at + WEBHOOK_LAG_MS;
  if (verdict === 'Proved') return isWebhookInformed ? keep(exemption, null, failed) : keep(exemption, at + WEBHOOK_LAG_MS);
  const cleared = { ...exemption, verdict: 'Cleared' } as const;
  const proved = { ...exemption, verdict: 'Proved' } as const;
  const unmanaged = pods.filter(({ isManaged, bornAt }) => !isManaged && bornAt >= at - 1000);
  if (cause === 'Refused') {
    if (unmanaged.length > 0) return keep(proved);
    const isOver = now >= at + TRIAL_TIMEOUT_MS || pods.some(({ isManaged, bornAt }) => isManaged && bornAt >= at);
    return isOver ? keep(cleared) : keep(exemption, at + TRIAL_TIMEOUT_MS);
  }
  // A managed pod started after all, or an unmanaged one needed several starts, too: the cause was something else.
  const started = pods.filter((pod) => hasStarted(pod, now));
  if (started.some(({ isManaged }) => isManaged)) return keep(cleared);
  const startedWithout = started.filter((pod) => unmanaged.includes(pod));
  if (startedWithout.some(({ starts }) => starts.length > 1)) return keep(cleared);
  if (startedWithout.length > 0) return keep(proved, null, failed);
  // The successor of an unmanaged pod that failed is managed again.
  const failedToo = unmanaged.filter(hasFailed);
  if (failedToo.length > 0) return keep(cleared, null, failedToo);
  if (pods.length === 0 && now >= at + TRIAL_TIMEOUT_MS) return keep(cleared);
  if (!isWebhookInformed) return keep(exemption, at + WEBHOOK_LAG_MS);
  // One pod is enough to find out.
  const settled = pods.flatMap(({ readySince }) => (readySince === null ? [] : [readySince + SETTLED_MS])).filter((time) => time > now);
  return keep(
    exemption,
    earliest([pods.length === 0 ? at + TRIAL_TIMEOUT_MS : null, ...settled]),
    unmanaged.length === 0 ? failed.slice(0, 1) : [],
  );
}

function hasFailed({ readySince, begunAt, starts, trouble }: StartingPod): boolean {
  const third = starts[FAILED_STARTS - 1];
  return readySince === null && trouble !== null && third !== undefined && third <= (begunAt ?? third) + EARLY_MS;
}

/** It is Ready for a while, or was so before it stopped being Ready. */
function hasStarted(pod: StartingPod, now: Millis): boolean {
  const { readySince, unreadySince, begunAt } = pod;
  if (readySince !== null) return now >= readySince + SETTLED_MS;
  return !hasFailed(pod) && unreadySince !== null && begunAt !== null && unreadySince > begunAt + EARLY_MS;
}
