import { type Condition, MESSAGE_MAX, timeOf } from '../../crds/status-fields.ts';
import { cut } from '../text/cut.ts';
import { codeOf, sayReasons } from '../../operator/plan/reasons.ts';
import type { TargetPod, Millis, Progress, Reason } from '../../operator/plan/situation.ts';

type ConditionFacts = {
  readonly progress: Progress;
  readonly pods: readonly TargetPod[];
  readonly leftOut?: LeftOut;
  /** Sources that change more than 20 times an hour. */
  readonly restless?: readonly string[];
  /** Secrets that the pods read and the operator may not see. */
  readonly unseen?: readonly string[];
  readonly generation: number;
  readonly now: Millis;
};

/** Explains unmanaged pods. `jobs` counts the pods of Jobs, which are left out on purpose. `whyOf` gives one pod's reason. */
export type LeftOut = { readonly jobs: number; readonly whyOf: (pod: TargetPod) => string | null };

const NONE_LEFT_OUT: LeftOut = { jobs: 0, whyOf: () => null };

/**
 * Builds the conditions that kstatus reads: Healthy is Ready, Progressing and Paused are Reconciling, Degraded is Stalled.
 * A pod is unmanaged if the policy selects it but cannot control its config.
 * A policy with such pods is not Ready, because an edit reaches them all at once.
 * Reconciling and Stalled have a message only while they are True.
 */
export function buildConditions(
  { progress, pods, leftOut = NONE_LEFT_OUT, restless = [], unseen = [], generation, now }: ConditionFacts,
  before: readonly Condition[],
): Condition[] {
  const { phase, reasons } = progress;
  // Unmanaged pods are expected here: another policy has them, or this policy leaves or only observes.
  const expectsNoPods = reasons.some(
    ({ reason }) => reason === 'PolicyConflict' || reason === 'Leaving' || reason === 'Left' || reason === 'Observing',
  );
  const unmanaged = expectsNoPods ? [] : pods.filter(({ managed }) => !managed);
  const isHealthyButUnmanaged = phase === 'Healthy' && unmanaged.length > 0;
  const message = buildMessage(
    reasons,
    (pods.length + leftOut.jobs === 0 && !expectsNoPods
      ? '. The selector matches no pod'
      : noteHiddenSecrets(unseen) + noteUnmanagedPods(unmanaged, leftOut) + noteUnpinnedPods(pods) + noteJobPods(leftOut)) +
      noteFrequentEdits(restless),
  );
  const reason = isHealthyButUnmanaged ? 'Unmanaged' : phase === 'Healthy' && pods.some(mayBeOlder) ? 'PodsMayBeOlder' : codeOf(reasons);
  const condition = (type: Condition['type'], isTrue: boolean): Condition => {
    const status = isTrue ? 'True' : 'False';
    const last = before.find((it) => it.type === type);
    const lastTransitionTime = last?.status === status ? last.lastTransitionTime : timeOf(now);
    return {
      type,
      status,
      reason,
      message: isTrue || type === 'Ready' ? message : '',
      observedGeneration: generation,
      lastTransitionTime,
    };
  };
  return [
    condition('Ready', phase === 'Healthy' && !isHealthyButUnmanaged),
    condition('Reconciling', phase === 'Progressing' || phase === 'Paused' || isHealthyButUnmanaged),
    condition('Stalled', phase === 'Degraded'),
  ];
}

/** The notes about pods get up to this many characters of a message, however long the reasons before them are. */
const MAX_SUFFIX_LENGTH = 256;

function buildMessage(reasons: readonly Reason[], notes: string): string {
  const suffix = cut(notes, MAX_SUFFIX_LENGTH);
  return cut(sayReasons(reasons), MESSAGE_MAX - suffix.length) + suffix;
}

function noteFrequentEdits([first, ...others]: readonly string[]): string {
  if (first === undefined) return '';
  const more = others.length === 0 ? '' : ` and ${others.length} more`;
  return `. ${first}${more} changed more than 20 times within an hour: let the policy name its sources without it, or set trigger.minInterval`;
}

function noteHiddenSecrets(secrets: readonly string[]): string {
  if (secrets.length === 0) return '';
  const names = `${secrets.slice(0, 3).join(', ')}${secrets.length > 3 ? ', …' : ''}`;
  return `. The chart's value secrets.enabled is off, so these Secrets are not followed: ${names}`;
}

/** Names the pods that are not pinned to a copy of the config. They are older than their policy, or the webhook was down. */
function noteUnpinnedPods(pods: readonly TargetPod[]): string {
  const unpinned = pods.filter(({ managed, pin }) => managed && pin?.isPinned === false);
  const older = pods.filter(mayBeOlder);
  const others = unpinned.filter((pod) => !mayBeOlder(pod));
  return (
    (older.length === 0
      ? ''
      : `. ${older.length} of ${pods.length} pods may run older content, since they started before the last edit (${firstThree(older)}): kubectl reload pin restarts them in waves`) +
    (others.length === 0 ? '' : `. These read the live objects until they restart: ${firstThree(others)}`)
  );
}

function mayBeOlder({ managed, pin }: TargetPod): boolean {
  return managed && pin?.mayBeOlder === true;
}

function firstThree(pods: readonly TargetPod[]): string {
  const names = pods.map(({ name }) => name).toSorted();
  return `${names.slice(0, 3).join(', ')}${names.length > 3 ? ', …' : ''}`;
}

function noteUnmanagedPods(unmanaged: readonly TargetPod[], { whyOf }: LeftOut): string {
  const names = unmanaged.map(({ name }) => name).toSorted();
  const [first] = names;
  if (first === undefined) return '';
  const listed = `${names.slice(0, 3).join(', ')}${names.length > 3 ? ', …' : ''}`;
  const [why = null, ...others] = new Set(unmanaged.map(whyOf));
  const message = why === null || others.length > 0 ? `kubectl reload doctor ${first} says why` : why;
  return `. ${names.length === 1 ? '1 pod takes' : `${names.length} pods take`} no part (${listed}): ${message}`;
}

function noteJobPods({ jobs }: LeftOut): string {
  return jobs === 0 ? '' : `. ${jobs === 1 ? '1 pod of a Job takes' : `${jobs} pods of Jobs take`} no part: Job pods are never reloaded`;
}
