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
 * | NoImage    | the sidecar's image cannot be pulled | at once                           |
 */

import { isQuarantined } from '../../lib/model/progress.ts';
import type { Millis, Progress, Situation } from '../../lib/model/situation.ts';
import type { Exemption, ExemptionPlan, StartingWorkload, Starts } from '../../lib/model/starts.ts';
import { earliest } from '../../lib/model/words.ts';
import {
  hasFailedToStart,
  hasStarted,
  judgeExemption,
  planWith,
  WEBHOOK_LAG_MS,
} from './judge-exemption.ts';
import { loadState } from './stored-state.ts';

/** A registry may be down for a moment. */
const IMAGE_TIMEOUT_MS: Millis = 60_000;
/** A `NoImage` exemption lasts this long. */
const IMAGE_RETRY_MS: Millis = 3_600_000;
/** A refusal by the API server counts only after this time. */
const REFUSAL_GRACE_MS: Millis = 10_000;

type ExemptionInput = Starts & Pick<Situation, 'source' | 'now'> & { readonly progress: Progress };

/** `progress` is the result of this plan. */
export function planExemptions(
  { starts, source, now, isLeaving }: Situation,
  progress: Progress,
): ExemptionPlan {
  if (starts === undefined || isLeaving) return NO_EXEMPTIONS;
  return decideExemptions({ ...starts, source, now, progress });
}

export function decideExemptions(input: ExemptionInput): ExemptionPlan {
  const plans = input.workloads.map((workload) => decideForWorkload(workload, input));
  return {
    // The status has room for a limited number, so those that change new pods come first.
    exemptions: plans
      .flatMap(({ exemptions }) => exemptions)
      .toSorted((a, b) => Number(a.verdict === 'Cleared') - Number(b.verdict === 'Cleared')),
    remove: plans.flatMap(({ remove }) => remove),
    wakeAt: earliest([input.pollAt ?? null, ...plans.map(({ wakeAt }) => wakeAt)]),
  };
}

function decideForWorkload(workload: StartingWorkload, input: ExemptionInput): ExemptionPlan {
  const { before, handle, isPinning, now } = input;
  const { template, pods } = workload;
  const begin = (finding: Pick<Exemption, 'verdict' | 'cause' | 'message'>) =>
    planWith({ template, handle, at: now, ...finding }, { wakeAt: now + WEBHOOK_LAG_MS });
  const exemption = before.find(
    (it) => it.template === template && it.handle === handle && !hasExpired(it, now),
  );

  // If the sidecar's image cannot be pulled, the cause is known without a trial.
  const withoutImage = pods.find(
    ({ noImage, bornAt }) => noImage !== null && now >= bornAt + IMAGE_TIMEOUT_MS,
  );
  if (withoutImage !== undefined && exemption?.verdict !== 'Proved') {
    const message = `the pod did not start: ${withoutImage.noImage}`;
    return begin({ verdict: 'Proved', cause: 'NoImage', message });
  }
  // Earlier versions of the operator exempted crashing pods from their pin. Such a record is
  // dropped.
  const isObsolete = isPinning && exemption?.cause === 'NotStarted';
  if (exemption !== undefined && !isObsolete) return judgeExemption(exemption, workload, now);

  const symptom = findRefusedPod(workload, input) ?? findCrashingPod(workload, input);
  if (symptom !== null) return begin({ verdict: 'Trying', ...symptom });
  return { ...NO_EXEMPTIONS, wakeAt: nextSymptomAt(workload, now) };
}

/** When a refusal or a missing image will have lasted long enough to count. */
function nextSymptomAt({ refused, pods }: StartingWorkload, now: Millis): Millis | null {
  const times = pods
    .filter(({ noImage }) => noImage !== null)
    .map(({ bornAt }) => bornAt + IMAGE_TIMEOUT_MS);
  if (refused !== null) times.push(refused.since + REFUSAL_GRACE_MS);
  return earliest(times.filter((time) => time > now));
}

export const NO_EXEMPTIONS: ExemptionPlan = { exemptions: [], remove: [], wakeAt: null };

/** A `NoImage` exemption expires, because the registry may be back. */
function hasExpired({ cause, at }: Exemption, now: Millis): boolean {
  return cause === 'NoImage' && now >= at + IMAGE_RETRY_MS;
}

type Symptom = Pick<Exemption, 'cause' | 'message'>;

function findRefusedPod(
  { pods, refused }: StartingWorkload,
  { isPinning, progress, source, now }: ExemptionInput,
): Symptom | null {
  if (refused === null || now < refused.since + REFUSAL_GRACE_MS) return null;
  const symptom: Symptom = { cause: 'Refused', message: `the pod was refused: ${refused.message}` };
  // If pods with a sidecar exist, a full quota is the more likely cause.
  if (!isPinning) return pods.some(({ isManaged }) => isManaged) ? null : symptom;
  // A pod without a pin reads the live objects. It must not get a failed edit while others serve.
  const hasFailedEdit = source.kind === 'present' && isQuarantined(progress, source.revision);
  const isAnyReady = pods.some(({ readySince }) => readySince !== null);
  return hasFailedEdit && isAnyReady ? null : symptom;
}

function findCrashingPod(
  { pods }: StartingWorkload,
  { isPinning, progress, source, now }: ExemptionInput,
): Symptom | null {
  // A pinned pod reads the same bytes as any other, so its crash says nothing about the pin.
  if (isPinning) return null;
  const managed = pods.filter(({ isManaged }) => isManaged);
  if (managed.some((pod) => hasStarted(pod, now))) return null;
  // A bad revision may be the reason why a pod does not start.
  if (loadState(progress).rollout.kind !== 'Idle') return null;
  // If the sources still have a failed edit, the pod may be in its back-off from that edit. A pod
  // without the sidecar would read the edit, too.
  if (source.kind === 'present' && isQuarantined(progress, source.revision)) return null;
  const failed = managed.find(hasFailedToStart);
  if (failed === undefined) return null;
  return { cause: 'NotStarted', message: `the pod did not start: ${failed.trouble}` };
}
