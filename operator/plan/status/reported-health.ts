/**
 * Tells which pods fail now, whatever the cause. Only the status uses the answer. A pod fails if it
 * is in a crash loop, or if it is not Ready and is no standby. A "standby" is unready on purpose:
 * some apps keep only one pod Ready at a time.
 *
 * One pod may crash once, or be unready for 30 s. But if half of the pods do that together, they
 * share a fault, and fail at once.
 *
 * A crash counts only against the revision that the pod had then. So a typo's crashes are not held
 * against its fix.
 */

import type { Millis, Progress, Uid } from '../../../lib/model/situation.ts';
import { earliest } from '../../../lib/model/words.ts';
import { byName, isSince, UNREADY_MS } from '../pods/index.ts';

/**
 * What Kubernetes says about a pod. The cached `Pod` of lib/workloads/pods.ts has these fields, and
 * describes them.
 */
export type PodVitals = {
  readonly uid: Uid;
  readonly name: string;
  readonly bornAt: Millis;
  readonly begunAt?: Millis;
  readonly refersTo?: readonly string[];
  readonly startsOn?: readonly string[];
  readonly firstReadyAt?: Millis;
  readonly readySince?: Millis;
  readonly unreadySince: Millis | null;
  readonly trouble?: { readonly cause: 'ended' | 'config' | 'outside'; readonly message: string };
  readonly containers: readonly {
    readonly starts: readonly Millis[];
    readonly endedAt: Millis | null;
    readonly lastRunMs?: Millis;
    readonly lastExit?: { readonly at: Millis };
  }[];
};
type ContainerVitals = PodVitals['containers'][number];

/** The pods are sorted by name. `changesAt`: when the answer may change without an event. */
export type Health = {
  readonly failing: readonly {
    readonly name: string;
    readonly message: string;
    /** The pod has been down since before it got its present revision. */
    readonly predatesRevision?: boolean;
  }[];
  /** Pods that crashed on an earlier revision, and have yet to start on their present one. */
  readonly restarting: Health['failing'];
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

/** The kubelet waits at most this long before it restarts a container. */
const MAX_BACK_OFF_MS: Millis = 300_000;

/** First crashes count for this long after a rollout has succeeded. */
const AFTER_SUCCESS_MS: Millis = 3_600_000;
/** A first crash counts until the container has run twice as long as before, or this long. */
const MAX_FIRST_CRASH_MS: Millis = 300_000;

/** The end of a period that only a change of the pod can end. */
const OPEN_END: Millis = Infinity;
/** The start of a period that has begun already. */
const AT_ONCE: Millis = 0;
type FailingPeriod = Health['failing'][number] & {
  readonly from: Millis;
  readonly until: Millis;
  /** The start for which the pod gets time until `from`. */
  readonly start?: 'first' | 'onNewRevision';
};

/** When the pod got its present revision. 0 if it has never had another one. */
type RevisionSince = (uid: Uid) => Millis;

export function judgeHealth(
  pods: readonly PodVitals[],
  now: Millis,
  { candidate, outcome, stableSince }: Pick<Progress, 'candidate' | 'outcome' | 'stableSince'>,
  revisionSince: RevisionSince = () => 0,
): Health {
  const ready = pods.filter(({ readySince }) => readySince !== undefined);
  // If only one pod is Ready, it may have taken over from a pod that is now a standby.
  const takeoverAt = ready.length === 1 ? ready[0]?.readySince : undefined;
  const isCurrent = ({ from, until }: FailingPeriod) => from <= now && now < until;
  const usual = pods.map((pod) => failingPeriod(pod, takeoverAt, revisionSince));
  // These periods leave no time to recover. They apply if at least two pods, and half of all, fail
  // in that way. During a rollout they do not, because its reloads may make that many pods unready.
  const succeededAt = outcome === 'Succeeded' ? stableSince : null;
  const strict = (candidate === null ? pods : []).flatMap((pod, i) => {
    const period = usual[i];
    if (period) return period.start ? period : { ...period, from: AT_ONCE };
    return succeededAt === null ? [] : (firstCrashPeriod(pod, succeededAt, revisionSince) ?? []);
  });
  const isSharedFault = strict.filter(isCurrent).length >= Math.max(2, pods.length / 2);
  const periods = (isSharedFault ? strict : usual.filter((it) => it !== null)).toSorted(byName);
  const pending = periods.filter(({ from, until }) => now < Math.min(from, until));
  const changes = periods.flatMap(({ from, until }) => [from, until]);
  return {
    failing: periods.filter(isCurrent),
    restarting: pending.filter(({ start }) => start === 'onNewRevision'),
    crashingAtStart: pending.filter(({ start }) => start === 'first'),
    changesAt: earliest(changes.filter((at) => at > now && at !== OPEN_END)),
  };
}

/** The period of a pod that has crashed soon after the rollout, and is running again. */
function firstCrashPeriod(
  pod: PodVitals,
  succeededAt: Millis,
  revisionSince: RevisionSince,
): FailingPeriod | null {
  const { name, containers, firstReadyAt = Infinity } = pod;
  if (containers.every(({ starts }) => starts.length < 2)) return null;
  const ends = containers.flatMap(({ starts, lastExit }) => {
    if (lastExit !== undefined && lastExit.at <= revisionSince(pod.uid)) return [];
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
  return { name, message: 'it has restarted', from: AT_ONCE, until: Math.max(...ends) };
}

/**
 * The period in which the pod counts as failing, if nothing else happens. Null if there is none.
 * It may begin in the future (`from`), because an unready pod gets time to start or to recover.
 * It lasts `until` the pod is Ready and its crash loops have ended.
 */
function failingPeriod(
  pod: PodVitals,
  takeoverAt: Millis | undefined,
  revisionSince: RevisionSince,
): FailingPeriod | null {
  const { name, bornAt, readySince, unreadySince, trouble, containers } = pod;
  const isDown = readySince === undefined && !isStandby(pod, takeoverAt);
  if (!isDown && containers.every(({ starts }) => starts.length < 2)) return null;
  const since = revisionSince(pod.uid);
  const loopEnds = containers.flatMap((it) => crashLoopEnd(it, since) ?? []);
  if (!isDown && loopEnds.length === 0) return null;

  const unreadyAt = unreadySince ?? bornAt;
  // A loop that ended before the pod became unready does not explain why it is unready.
  const isLooping = loopEnds.some((end) => end > unreadyAt);
  const symptom = isLooping ? 'it keeps restarting' : 'it is not Ready any more';
  const hasRunBefore = containers.some(({ starts: [first = since] }) => !isSince(first, since));
  const period = {
    name,
    message: trouble?.message ?? symptom,
    until: isDown ? OPEN_END : Math.max(...loopEnds),
    predatesRevision: isDown && !isSince(unreadyAt, since) && (hasRunBefore || wasReadyOnce(pod)),
  };
  const restarts = containers.flatMap((it) => firstStartOnRevision(it, unreadyAt, since) ?? []);
  if (restarts.length > 0 && !isLooping)
    return { ...period, start: 'onNewRevision', from: Math.max(...restarts) + FIRST_START_MS };
  if (!wasReadyOnce(pod)) return { ...period, start: 'first', from: bornAt + FIRST_START_MS };
  return { ...period, from: isLooping ? AT_ONCE : unreadyAt + UNREADY_MS };
}

/**
 * For a container that is down because it exited on an earlier revision: when it started again, or
 * will at the latest. Null for any other container.
 */
function firstStartOnRevision(
  { starts, endedAt, lastExit }: ContainerVitals,
  unreadyAt: Millis,
  since: Millis,
): Millis | null {
  const exitedRunStart = starts.at(endedAt === null ? -2 : -1);
  if (lastExit === undefined || exitedRunStart === undefined) return null;
  // A run that was failing already may exit only after the pod has got the revision.
  const hasFailedBefore = Math.min(lastExit.at, unreadyAt) <= since;
  if (hasBegunOnRevision(exitedRunStart, starts, since) || !hasFailedBefore) return null;
  if (endedAt !== null) return endedAt + MAX_BACK_OFF_MS;
  const startedAt = starts.at(-1) ?? 0;
  return unreadyAt <= startedAt ? startedAt : null;
}

/**
 * Kubernetes reports whole seconds. The kubelet often restarts an app on a typo in the second of
 * the rollback, so a restart in that second belongs to the earlier revision.
 */
function hasBegunOnRevision(start: Millis, [first]: readonly Millis[], since: Millis): boolean {
  return start === first ? isSince(start, since) : start >= since;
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

/**
 * Until when the container counts as crashing. Null if it is in no crash loop. Only a run that
 * began on the present revision can be the second crash on it.
 */
function crashLoopEnd(
  { starts, endedAt, lastRunMs }: ContainerVitals,
  since: Millis,
): Millis | null {
  const startedAt = starts.at(-1) ?? 0;
  const crashedRunStart = endedAt === null ? (starts.at(-2) ?? 0) : startedAt;
  if (!hasBegunOnRevision(crashedRunStart, starts, since)) return null;
  if (endedAt !== null) {
    // The container has ended. A single crash is no loop.
    const hasCrashedAgain = starts.length > 1 && endedAt - startedAt < CRASH_LOOP_MS;
    return hasCrashedAgain ? OPEN_END : null;
  }
  // The container runs, but may crash again. `lastRunMs` is set only from its second restart on.
  const wasLastRunShort = lastRunMs !== undefined && lastRunMs < CRASH_LOOP_MS;
  return wasLastRunShort ? startedAt + Math.max(MIN_RUN_MS, 2 * lastRunMs) : null;
}
