/**
 * Our webhook changes new pods: it adds a sidecar, or pins the pod to immutable copies of its
 * config. That change may keep pods from starting. An exemption then lets the workload create its
 * next pods unchanged ("unmanaged"). It begins as `Trying`, and ends as `Proved` (our change was
 * the cause) or `Cleared` (it was not, and new pods are managed again).
 *
 * | Cause      | Symptom                              | Proved                            |
 * | ---------- | ------------------------------------ | --------------------------------- |
 * | Refused    | the API server refuses new pods      | when it accepts an unmanaged pod  |
 * | NotStarted | pods with the sidecar keep crashing  | when an unmanaged pod starts      |
 * | NoImage    | the sidecar is not pulled, or fails  | at once                           |
 */

import { isQuarantined } from '../../../lib/model/progress.ts';
import type { Millis, Progress, Situation } from '../../../lib/model/situation.ts';
import type {
  Exemption,
  ExemptionPlan,
  StartingPod,
  StartingWorkload,
  Starts,
} from '../../../lib/model/starts.ts';
import { earliest, earliestAfter } from '../../../lib/model/words.ts';
import { isTrialOpen } from '../pods/index.ts';
import { currentRestart, liveRevision, loadState } from '../state/index.ts';

/** A registry may be down for a moment. */
const IMAGE_TIMEOUT_MS: Millis = 60_000;
/** A sidecar that has crashed may come back. */
const CRASH_TIMEOUT_MS: Millis = 30_000;
/** A `NoImage` exemption lasts this long. */
const IMAGE_RETRY_MS: Millis = 3_600_000;
/** A refusal by the API server counts only after this time. */
const REFUSAL_GRACE_MS: Millis = 10_000;

export const NO_EXEMPTIONS: ExemptionPlan = { exemptions: [], remove: [], wakeAt: null };

type ExemptionInput = Starts & Pick<Situation, 'source' | 'now'> & { readonly progress: Progress };

type Symptom = Pick<Exemption, 'cause' | 'message' | 'revisions'>;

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
const WEBHOOK_LAG_MS: Millis = 2_000;

/**
 * A ReplicaSet retries with backoff. If it made no pod in this time, the unmanaged pod was refused
 * too.
 */
const TRIAL_TIMEOUT_MS: Millis = 300_000;

/** `progress` is the new progress that this reconcile is about to record. */
export function planExemptions(
  { starts, source, now, isLeaving }: Situation,
  progress: Progress,
): ExemptionPlan {
  if (starts === undefined || isLeaving) return NO_EXEMPTIONS;
  return decideExemptions({ ...starts, source, now, progress });
}

export function decideExemptions(input: ExemptionInput): ExemptionPlan {
  const plans = input.workloads.map((workload) => decideForWorkload(workload, input));
  const hasSidecarFailed =
    !input.usesPins && input.workloads.some((it, i) => runsOnlyWithoutSidecar(it, plans[i]));
  return {
    ...(hasSidecarFailed && { hasSidecarFailed }),
    // The status has room for a limited number. `Cleared` ones affect no pod, so they come last.
    exemptions: plans
      .flatMap(({ exemptions }) => exemptions)
      .toSorted((a, b) => Number(a.verdict === 'Cleared') - Number(b.verdict === 'Cleared')),
    remove: plans.flatMap(({ remove }) => remove),
    wakeAt: earliest([input.pollAt ?? null, ...plans.map(({ wakeAt }) => wakeAt)]),
  };
}

/**
 * Auto then drops its handle, which ends the exemption. So the exemption must first have deleted
 * all pods with the sidecar. A registry and a quota do not count, because they recover.
 */
function runsOnlyWithoutSidecar({ pods }: StartingWorkload, plan?: ExemptionPlan): boolean {
  const [exemption] = plan?.exemptions ?? [];
  if (exemption?.verdict !== 'Proved' || pods.some(({ isManaged }) => isManaged)) return false;
  const { cause, message } = exemption;
  return cause === 'NotStarted' || (cause === 'Refused' && !message.includes('quota'));
}

/** Judges the workload's exemption if it has one. Otherwise a symptom begins one. */
function decideForWorkload(workload: StartingWorkload, input: ExemptionInput): ExemptionPlan {
  const { handle, now } = input;
  const { template } = workload;
  const begin = (verdict: Exemption['verdict'], symptom: Symptom) =>
    planWith({ template, handle, at: now, verdict, ...symptom }, { wakeAt: now + WEBHOOK_LAG_MS });
  // A `NoImage` exemption expires, because the registry may be back.
  const hasExpired = ({ cause, at }: Exemption) =>
    cause === 'NoImage' && now >= at + IMAGE_RETRY_MS;
  // `before` has the exemptions in the status. Each applies to one template with one handle.
  const exemption = input.before.find(
    (it) => it.template === template && it.handle === handle && !hasExpired(it),
  );

  // If the cause is known, `Trying` is skipped.
  const knownCause = findKnownCause(workload, now);
  const isAlreadyProved = exemption?.verdict === 'Proved';
  if (knownCause !== null && !isAlreadyProved) return begin('Proved', knownCause);

  if (exemption !== undefined) {
    const plan = judgeExemption(exemption, workload, now);
    // The exemption is dropped, not `Cleared`, so that the sidecar can be suspected again.
    return hasOtherConfig(exemption, plan, input)
      ? { ...NO_EXEMPTIONS, wakeAt: now + WEBHOOK_LAG_MS }
      : plan;
  }

  const symptom = findRefusedPod(workload, input) ?? findCrashingPod(workload, input);
  if (symptom !== null) return begin('Trying', symptom);
  return { ...NO_EXEMPTIONS, wakeAt: nextSymptomAt(workload, now) };
}

/**
 * The pod with the sidecar failed on stable, and the pod without it reads the live sources. The
 * two say something about the sidecar only if they had the same config.
 */
function hasOtherConfig(
  { verdict, revisions }: Exemption,
  judged: ExemptionPlan,
  { source }: ExemptionInput,
): boolean {
  if (verdict !== 'Trying' || revisions === undefined) return false;
  const isEditedSince = source.kind !== 'unknown' && liveRevision(source) !== revisions.live;
  // If an edit was already waiting, the pod is still tried, because the workload needs a pod.
  const blamesSidecar = judged.exemptions.some((it) => it.verdict === 'Proved');
  return isEditedSince || (blamesSidecar && revisions.live !== revisions.stable);
}

/** When a refusal or a fault of the sidecar will have lasted long enough to count. */
function nextSymptomAt(
  { refused, pods }: Omit<StartingWorkload, 'template'>,
  now: Millis,
): Millis | null {
  const times = pods.map(sidecarFailsAt).filter(Number.isFinite);
  if (refused !== null) times.push(refused.since + REFUSAL_GRACE_MS);
  return earliestAfter(now, times);
}

/** When the fault of the pod's sidecar counts. Infinity if the sidecar has none. */
function sidecarFailsAt({ sidecarFault, unreadySince, bornAt }: StartingPod): Millis {
  if (sidecarFault === undefined) return Infinity;
  return (unreadySince ?? bornAt) + (sidecarFault.isPull ? IMAGE_TIMEOUT_MS : CRASH_TIMEOUT_MS);
}

function findKnownCause({ pods }: StartingWorkload, now: Millis): Symptom | null {
  const fault = pods.find((pod) => now >= sidecarFailsAt(pod))?.sidecarFault;
  if (fault) return { cause: 'NoImage', message: `the pod did not start: ${fault.message}` };
  // Each failed hook takes the pod's grace period, so three starts could take many minutes.
  const pod = pods.find(({ lacksShell }) => lacksShell);
  return pod ? { cause: 'NotStarted', message: `the pod did not start: ${pod.trouble}` } : null;
}

function findRefusedPod(
  { pods, refused }: StartingWorkload,
  input: ExemptionInput,
): Symptom | null {
  const { usesPins, now } = input;
  if (refused === null || now < refused.since + REFUSAL_GRACE_MS) return null;
  // If the API server has accepted the sidecar before, a full quota is the more likely cause.
  const hasPodWithSidecar = !usesPins && pods.some(({ isManaged }) => isManaged);
  if (hasPodWithSidecar) return null;
  // An unmanaged pod reads the live sources. It must not get a failed edit while others serve.
  const wouldReadFailedEdit = usesPins && isFailedEditLive(input);
  const isAnyReady = pods.some(({ readySince }) => readySince !== null);
  if (wouldReadFailedEdit && isAnyReady) return null;
  return { cause: 'Refused', message: `the pod was refused: ${refused.message}` };
}

/** Suspects the sidecar if no pod has started with it, and nothing else explains the crashes. */
function findCrashingPod({ pods }: StartingWorkload, input: ExemptionInput): Symptom | null {
  const { usesPins, progress, now } = input;
  // A pinned pod reads the same bytes as any other, so its crash says nothing about the pin.
  if (usesPins) return null;
  const managed = pods.filter(({ isManaged }) => isManaged);
  if (managed.some((pod) => hasStarted(pod, now))) return null;
  // During a rollout or a rollback, a bad revision may be the reason why a pod does not start.
  // A restart, as for `mode: Pin`, brings no other revision.
  const { rollout } = loadState(progress);
  if (rollout.kind !== 'Idle' && currentRestart(rollout) === null) return null;
  // If the sources still have a failed edit, the pod may be in its back-off from that edit. A pod
  // without the sidecar would read the edit, too.
  if (isFailedEditLive(input)) return null;
  // The edit is suspected first. Its trial needs the sidecar.
  if (isTrialOpen(progress)) return null;
  const failed = managed.find(hasFailedToStart);
  if (failed === undefined) return null;
  const revisions = { stable: progress.stable, live: liveRevision(input.source) };
  return { cause: 'NotStarted', message: `the pod did not start: ${failed.trouble}`, revisions };
}

function isFailedEditLive({ source, progress }: ExemptionInput): boolean {
  return source.kind === 'present' && isQuarantined(progress, source.revision);
}

/**
 * Moves a `Trying` exemption to `Proved` if an unmanaged pod starts, or to `Cleared` if the sidecar
 * or the pin makes no difference. Failed pods are deleted, so that their successors show the
 * result.
 */
function judgeExemption(
  exemption: Exemption,
  { pods }: StartingWorkload,
  now: Millis,
): ExemptionPlan {
  const webhookKnowsAt = exemption.at + WEBHOOK_LAG_MS;
  if (exemption.verdict === 'Cleared') return planWith(exemption);
  if (exemption.verdict === 'Trying')
    return (exemption.cause === 'Refused' ? judgeAdmission : judgeStart)(exemption, pods, now);
  // The successors of deleted pods are unmanaged only once the webhook has seen the exemption.
  if (now < webhookKnowsAt) return planWith(exemption, { wakeAt: webhookKnowsAt });
  const wakeAt = nextSymptomAt({ pods, refused: null }, now);
  return planWith(exemption, { remove: failedManagedPods(pods, now), wakeAt });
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
  const { at } = exemption;
  const unmanaged = unmanagedSince(at, pods);
  const startedUnmanaged = unmanaged.filter((pod) => hasStarted(pod, now));
  const startsWithSidecar = pods.some((pod) => pod.isManaged && hasStarted(pod, now));
  const restartsWithoutSidecar = startedUnmanaged.some(({ starts }) => starts.length > 1);
  if (startsWithSidecar || restartsWithoutSidecar) return planWith(cleared);
  if (startedUnmanaged.length > 0)
    return planWith({ ...exemption, verdict: 'Proved' }, { remove: failedManagedPods(pods, now) });

  // These are deleted, so that their successors get the sidecar again.
  const failedUnmanaged = unmanaged.filter(hasFailedToStart);
  if (failedUnmanaged.length > 0) return planWith(cleared, { remove: failedUnmanaged });
  const hasNoPodCome = pods.length === 0 && now >= at + TRIAL_TIMEOUT_MS;
  if (hasNoPodCome) return planWith(cleared);

  // There is no result yet. One failed pod is deleted, so that one unmanaged pod is created.
  if (now < at + WEBHOOK_LAG_MS) return planWith(exemption, { wakeAt: at + WEBHOOK_LAG_MS });
  if (pods.length === 0) return planWith(exemption, { wakeAt: at + TRIAL_TIMEOUT_MS });
  const settleTimes = pods.flatMap(({ readySince }) =>
    readySince === null ? [] : readySince + SETTLED_MS,
  );
  const remove = unmanaged.length > 0 ? [] : failedManagedPods(pods, now).slice(0, 1);
  return planWith(exemption, { wakeAt: earliestAfter(now, settleTimes), remove });
}

/** A plan that records this exemption. `remove` lists the pods to delete. */
function planWith(
  exemption: Exemption,
  { wakeAt = null, remove = [] }: Partial<Pick<ExemptionPlan, 'wakeAt' | 'remove'>> = {},
): ExemptionPlan {
  return { exemptions: [exemption], remove, wakeAt };
}

function failedManagedPods(pods: readonly StartingPod[], now: Millis): readonly StartingPod[] {
  const cannotStart = (pod: StartingPod) =>
    hasFailedToStart(pod) || now >= sidecarFailsAt(pod) || pod.lacksShell === true;
  // The app may have run for days after a few failed starts, and has data by now.
  const wouldLoseData = ({ hasState, sidecarFault }: StartingPod) => hasState && sidecarFault;
  return pods.filter((pod) => pod.isManaged && cannotStart(pod) && !wouldLoseData(pod));
}

function unmanagedSince(at: Millis, pods: readonly StartingPod[]): readonly StartingPod[] {
  // Kubernetes rounds creation times down to the second.
  return pods.filter(({ isManaged, bornAt }) => !isManaged && bornAt >= at - 1000);
}

/** The pod is not Ready, and its container started three times soon after the pod began. */
function hasFailedToStart({ readySince, begunAt, starts, trouble }: StartingPod): boolean {
  if (readySince !== null || trouble === null) return false;
  const thirdStartAt = starts[FAILED_STARTS - 1];
  if (thirdStartAt === undefined) return false;
  return thirdStartAt <= (begunAt ?? thirdStartAt) + STARTUP_PERIOD_MS;
}

/** The pod has been Ready for `SETTLED_MS`, or it stopped being Ready long after its start. */
function hasStarted(pod: StartingPod, now: Millis): boolean {
  const { readySince, unreadySince, begunAt } = pod;
  if (readySince !== null) return now >= readySince + SETTLED_MS;
  if (hasFailedToStart(pod)) return false;
  if (unreadySince === null || begunAt === null) return false;
  return unreadySince > begunAt + STARTUP_PERIOD_MS;
}
