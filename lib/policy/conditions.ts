import { MESSAGE_MAX } from '../../crds/message.ts';
import { cut } from '../text/cut.ts';
import type { Condition } from '../../crds/condition.ts';
import { timeOf } from '../../crds/time.ts';
import { codeOf, sayReasons } from '../../operator/plan/reasons.ts';
import type { TargetPod, Millis, Progress, Reason } from '../../operator/plan/situation.ts';

type Facts = {
  readonly progress: Progress;
  readonly fleet: readonly TargetPod[];
  readonly leftOut?: LeftOut;
  /** Sources that change more than 20 times an hour. */
  readonly restless?: readonly string[];
  /** Secrets that the pods read and the operator may not see. */
  readonly unseen?: readonly string[];
  readonly generation: number;
  readonly now: Millis;
};

/** Pods that take no part, and why. `jobs`: so many run to their end, which is as it should be. */
export type LeftOut = { readonly jobs: number; readonly whyOf: (pod: TargetPod) => string | null };

const NOBODY: LeftOut = { jobs: 0, whyOf: () => null };

/**
 * kstatus: Healthy is Ready, Progressing and Paused are Reconciling, Degraded is Stalled. While pods take no part, the policy is not Ready: an edit reaches them
 * all at once. Of the other two, the one that does not hold has nothing to tell: what it would say stands in Ready.
 */
export function conditionsOf(
  { progress, fleet, leftOut = NOBODY, restless = [], unseen = [], generation, now }: Facts,
  before: readonly Condition[],
): Condition[] {
  const { phase, reasons } = progress;
  // In a conflict the fleet is the other policy's. Of a policy that leaves, pods are to take no part.
  const isOthers = reasons.some(
    ({ reason }) => reason === 'PolicyConflict' || reason === 'Leaving' || reason === 'Left' || reason === 'Observing',
  );
  const outside = isOthers ? [] : fleet.filter(({ managed }) => !managed);
  const isPartial = phase === 'Healthy' && outside.length > 0;
  const message = messageOf(
    reasons,
    (fleet.length + leftOut.jobs === 0 && !isOthers
      ? '. The selector matches no pod'
      : sayUnseen(unseen) + sayOutside(outside, leftOut) + sayUnpinned(fleet) + sayJobs(leftOut)) + sayRestless(restless),
  );
  const reason = isPartial ? 'Unmanaged' : phase === 'Healthy' && fleet.some(mayBeOlder) ? 'PodsMayBeOlder' : codeOf(reasons);
  const condition = (type: Condition['type'], holds: boolean): Condition => {
    const status = holds ? 'True' : 'False';
    const last = before.find((it) => it.type === type);
    const lastTransitionTime = last?.status === status ? last.lastTransitionTime : timeOf(now);
    return {
      type,
      status,
      reason,
      message: holds || type === 'Ready' ? message : '',
      observedGeneration: generation,
      lastTransitionTime,
    };
  };
  return [
    condition('Ready', phase === 'Healthy' && !isPartial),
    condition('Reconciling', phase === 'Progressing' || phase === 'Paused' || isPartial),
    condition('Stalled', phase === 'Degraded'),
  ];
}

/** Of a message's characters, for the pods that take no part: they are named behind the longest reason, too. */
const OUTSIDE_MAX = 256;

function messageOf(reasons: readonly Reason[], fleet: string): string {
  const more = cut(fleet, OUTSIDE_MAX);
  return cut(sayReasons(reasons), MESSAGE_MAX - more.length) + more;
}

function sayRestless([first, ...others]: readonly string[]): string {
  if (first === undefined) return '';
  const more = others.length === 0 ? '' : ` and ${others.length} more`;
  return `. ${first}${more} changed more than 20 times within an hour: let the policy name its sources without it, or set trigger.minInterval`;
}

function sayUnseen(secrets: readonly string[]): string {
  if (secrets.length === 0) return '';
  const names = `${secrets.slice(0, 3).join(', ')}${secrets.length > 3 ? ', …' : ''}`;
  return `. The chart's value secrets.enabled is off, so these Secrets are not followed: ${names}`;
}

/** Made before their policy, or while nobody answered the webhook. */
function sayUnpinned(fleet: readonly TargetPod[]): string {
  const unpinned = fleet.filter(({ managed, pin }) => managed && pin?.isPinned === false);
  const older = fleet.filter(mayBeOlder);
  const others = unpinned.filter((pod) => !mayBeOlder(pod));
  return (
    (older.length === 0
      ? ''
      : `. ${older.length} of ${fleet.length} pods may run older content, since they started before the last edit (${firstThree(older)}): kubectl reload pin restarts them in waves`) +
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

function sayOutside(outside: readonly TargetPod[], { whyOf }: LeftOut): string {
  const names = outside.map(({ name }) => name).toSorted();
  const [first] = names;
  if (first === undefined) return '';
  const who = `${names.slice(0, 3).join(', ')}${names.length > 3 ? ', …' : ''}`;
  const [why = null, ...others] = new Set(outside.map(whyOf));
  const message = why === null || others.length > 0 ? `kubectl reload doctor ${first} says why` : why;
  return `. ${names.length === 1 ? '1 pod takes' : `${names.length} pods take`} no part (${who}): ${message}`;
}

function sayJobs({ jobs }: LeftOut): string {
  return jobs === 0 ? '' : `. ${jobs === 1 ? '1 pod of a Job takes' : `${jobs} pods of Jobs take`} no part: Job pods are never reloaded`;
}
