/**
 * Tells which pods fail now, whatever the cause. Only the status uses the answer. A pod fails if it
 * is in a crash loop, or if it is not Ready and is no standby. A "standby" is unready on purpose:
 * some apps keep only one pod Ready at a time.
 *
 * One pod may crash once, or be unready for 30 s. But if half of the pods do that together, they
 * share a fault, and fail at once.
 */

import type { Millis, Progress, Uid } from '../../../lib/model/situation.ts';
import { earliest } from '../../../lib/model/words.ts';
import { UNREADY_MS } from '../pods/index.ts';

/**
 * What Kubernetes says about a pod. The cached `Pod` of lib/kube/pods.ts has these fields, and
 * describes them.
 */
export type PodVitals = {
  readonly uid: Uid;
  readonly name: string;
  readonly bornAt: Millis;
  readonly begunAt?: Millis;
  readonly firstReadyAt?: Millis;
  readonly readySince?: Millis;
  readonly unreadySince: Millis | null;
  readonly trouble?: { readonly cause: 'ended' | 'config' | 'outside'; readonly message: string };
  readonly containers: readonly {
    readonly starts: readonly Millis[];
    readonly endedAt: Millis | null;
    readonly lastRunMs?: Millis;
  }[];
};

/** The pods are sorted by name. `changesAt`: when the answer may change without an event. */
export type Health = {
  readonly failing: readonly { readonly name: string; readonly message: string }[];
  /** Pods that crash in their first start. They are not `failing` before `FIRST_START_MS` ends. */
  readonly crashingAtStart: Health['failing'];
  readonly changesAt: Millis | null;
};

/** The kubelet forgives a container that has run for this long. */
const CRASH_LOOP_MS: Millis = 600_000;
/**
 * A crash loop has ended when the container has run twice as long as last time, and at least this
 * long.
 */
const MIN_RUN_MS: Millis = 15_000;
/** A new pod may crash for this long, for example until its database has started. */
const FIRST_START_MS: Millis = 60_000;

/** First crashes count for this long after a rollout has succeeded. */
const AFTER_SUCCESS_MS: Millis = 3_600_000;
/** A first crash counts until the container has run twice as long as before, or this long. */
const MAX_FIRST_CRASH_MS: Millis = 300_000;

/** The end of a period that only a change of the pod can end. */
const OPEN_END: Millis = Infinity;
/** The start of a period that has begun already. */
const AT_ONCE: Millis = 0;

type LastRollout = Pick<Progress, 'candidate' | 'outcome' | 'stableSince'>;
type FailingPeriod = NonNullable<ReturnType<typeof failingPeriod>>;

export function judgeHealth(pods: readonly PodVitals[], now: Millis, rollout: LastRollout): Health {
  const ready = pods.filter(({ readySince }) => readySince !== undefined);
  // If only one pod is Ready, it may have taken over from a pod that is now a standby.
  const takeoverAt = ready.length === 1 ? ready[0]?.readySince : undefined;
  const periods = (
    findSharedFault(pods, now, rollout, takeoverAt) ??
    pods.map((pod) => failingPeriod(pod, takeoverAt)).filter((period) => period !== null)
  ).toSorted((a, b) => (a.name < b.name ? -1 : 1));
  const current = periods.filter(({ from, until }) => from <= now && now < until);
  const changes = periods.flatMap(({ from, until }) => [from, until]);
  return {
    failing: current,
    crashingAtStart: periods.filter(
      ({ isNew, from, until }) => isNew && now < Math.min(from, until),
    ),
    changesAt: earliest(changes.filter((at) => at > now && at !== OPEN_END)),
  };
}

/**
 * The periods of all pods, without the time to recover. Null unless at least two pods, and half of
 * all, fail in that way. Null also during a rollout, whose reloads may make that many pods unready.
 */
function findSharedFault(
  pods: readonly PodVitals[],
  now: Millis,
  { candidate, outcome, stableSince }: LastRollout,
  takeoverAt: Millis | undefined,
): readonly FailingPeriod[] | null {
  if (candidate !== null) return null;
  const succeededAt = outcome === 'Succeeded' ? stableSince : null;
  const strictPeriod = (pod: PodVitals): FailingPeriod | null => {
    const period = failingPeriod(pod, takeoverAt);
    if (period !== null) return period.isNew ? period : { ...period, from: AT_ONCE };
    return succeededAt === null ? null : firstCrashPeriod(pod, succeededAt);
  };
  const periods = pods.map(strictPeriod).filter((period) => period !== null);
  const failing = periods.filter(({ from, until }) => from <= now && now < until);
  return failing.length >= Math.max(2, pods.length / 2) ? periods : null;
}

/** The period of a pod that has crashed soon after the rollout, and is running again. */
function firstCrashPeriod(pod: PodVitals, succeededAt: Millis): FailingPeriod | null {
  const { name, containers, firstReadyAt = Infinity } = pod;
  if (containers.every(({ starts }) => starts.length < 2)) return null;
  const ends = containers.flatMap(({ starts }) => {
    const [startedAt, restartedAt] = starts.slice(-2);
    if (startedAt === undefined || restartedAt === undefined) return [];
    const runMs = restartedAt - startedAt;
    // A new leader has not seen the first Ready, so the length of the run counts, too.
    const wasFailedStart = restartedAt <= firstReadyAt && runMs < FIRST_START_MS;
    const followsRollout =
      succeededAt < restartedAt && restartedAt < succeededAt + AFTER_SUCCESS_MS;
    if (wasFailedStart || !followsRollout) return [];
    return restartedAt + Math.min(Math.max(MIN_RUN_MS, 2 * runMs), MAX_FIRST_CRASH_MS);
  });
  if (ends.length === 0) return null;
  return {
    name,
    message: 'it has restarted',
    isNew: false,
    from: AT_ONCE,
    until: Math.max(...ends),
  };
}

/**
 * The period in which the pod counts as failing, if nothing else happens. Null if there is none.
 * It may begin in the future (`from`), because an unready pod gets time to start or to recover.
 * It lasts `until` the pod is Ready and its crash loops have ended. `isNew`: it was never Ready.
 */
function failingPeriod(pod: PodVitals, takeoverAt: Millis | undefined) {
  const { name, bornAt, readySince, unreadySince, trouble, containers } = pod;
  const isDown = readySince === undefined && !isStandby(pod, takeoverAt);
  if (!isDown && containers.every((it) => crashLoopEnd(it) === null)) return null;

  const loopEnds = containers.map(crashLoopEnd).filter((end) => end !== null);
  const unreadyAt = unreadySince ?? bornAt;
  // A loop that ended before the pod became unready does not explain why it is unready.
  const isLooping = loopEnds.some((end) => end > unreadyAt);
  const symptom = isLooping ? 'it keeps restarting' : 'it is not Ready any more';
  const until = isDown ? OPEN_END : Math.max(...loopEnds);
  const period = { name, message: trouble?.message ?? symptom, until, isNew: !wasReadyOnce(pod) };
  if (period.isNew) return { ...period, from: bornAt + FIRST_START_MS };
  if (isLooping) return { ...period, from: AT_ONCE };
  return { ...period, from: unreadyAt + UNREADY_MS };
}

/**
 * An unready pod is a standby if its app has no error, and it was never Ready or has handed over to
 * the only Ready pod. Trouble from `outside`, such as a missing node, is no error of the app.
 */
function isStandby(pod: PodVitals, takeoverAt: Millis | undefined): boolean {
  const { trouble, unreadySince, bornAt } = pod;
  const hasAppError = trouble?.cause === 'ended' || trouble?.cause === 'config';
  if (hasAppError) return false;
  if (!wasReadyOnce(pod)) return true;
  // In a handover, one pod becomes unready at about the time when the other becomes Ready.
  const unreadyAt = unreadySince ?? bornAt;
  return takeoverAt !== undefined && Math.abs(takeoverAt - unreadyAt) < UNREADY_MS;
}

/** An operator that has just started has not seen the pod Ready, but the pod's times still tell. */
function wasReadyOnce({ firstReadyAt, begunAt, unreadySince }: PodVitals): boolean {
  const becameUnreadyAfterStart = begunAt !== undefined && (unreadySince ?? 0) > begunAt;
  return firstReadyAt !== undefined || becameUnreadyAfterStart;
}

/** Until when the container counts as crashing. Null if it is in no crash loop. */
function crashLoopEnd({
  starts,
  endedAt,
  lastRunMs,
}: PodVitals['containers'][number]): Millis | null {
  const startedAt = starts.at(-1) ?? 0;
  if (endedAt !== null) {
    // The container has ended. A single crash is no loop.
    const hasCrashedAgain = starts.length > 1 && endedAt - startedAt < CRASH_LOOP_MS;
    return hasCrashedAgain ? OPEN_END : null;
  }
  // The container runs, but may crash again. `lastRunMs` is set only from its second restart on.
  const wasLastRunShort = lastRunMs !== undefined && lastRunMs < CRASH_LOOP_MS;
  return wasLastRunShort ? startedAt + Math.max(MIN_RUN_MS, 2 * lastRunMs) : null;
}
