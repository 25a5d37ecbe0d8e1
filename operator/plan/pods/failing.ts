/** Tells which pods fail now, whatever the cause. Only the status uses the answer: the operator does not act on it. */

import type { Millis, Uid } from '../../../lib/model/situation.ts';
import { earliest } from '../../../lib/model/words.ts';
import { UNREADY_MS } from './state.ts';

/** What Kubernetes says about a pod. The cached `Pod` of lib/kube/pods.ts has these fields, and describes them. */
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

/** `failing` is sorted by name. `changesAt`: when the answer may change without an event. */
export type Health = {
  readonly failing: readonly { readonly name: string; readonly message: string }[];
  readonly changesAt: Millis | null;
};

/** The kubelet forgives a container that has run for this long. */
const CRASH_LOOP_MS: Millis = 600_000;
/** A crash loop has ended when the container has run twice as long as last time, and at least this long. */
const MIN_RUN_MS: Millis = 15_000;
/** A new pod may crash for this long, for example until its database has started. */
const FIRST_START_MS: Millis = 60_000;

export function judgeHealth(pods: readonly PodVitals[], now: Millis): Health {
  const [onlyReady, ...otherReady] = pods.filter(({ readySince }) => readySince !== undefined);
  const leaderSince = otherReady.length === 0 ? onlyReady?.readySince : undefined;
  const failures = pods.flatMap((pod) => failureOf(pod, leaderSince) ?? []);
  return {
    failing: failures
      .filter(({ from, until }) => from <= now && now < until)
      .toSorted((a, b) => (a.name < b.name ? -1 : 1)),
    changesAt: earliest(
      failures.flatMap(({ from, until }) =>
        [from, until].filter((at) => at > now && at !== Infinity),
      ),
    ),
  };
}

/** The time in which the pod counts as failing, if nothing else happens. `leaderSince`: since when the only Ready pod is Ready. */
function failureOf(pod: PodVitals, leaderSince: Millis | undefined) {
  const { name, bornAt, begunAt, firstReadyAt, readySince, unreadySince, trouble, containers } =
    pod;
  const loopEndsAt = containers.reduce(
    (last, container) => Math.max(last, crashLoopEnd(container)),
    0,
  );
  if (readySince !== undefined && loopEndsAt === 0) return null;
  // A new leader has not seen the pod Ready. But a pod that was never Ready is unready since before its first start.
  const wasReady =
    firstReadyAt !== undefined || (begunAt !== undefined && (unreadySince ?? 0) > begunAt);
  const stoppedAt = unreadySince ?? bornAt;
  const hasError = trouble !== undefined && trouble.cause !== 'outside';
  // Some apps have only their leader Ready. A standby was never Ready, or stopped when another pod took over.
  const isStandby =
    !hasError &&
    (!wasReady || (leaderSince !== undefined && Math.abs(leaderSince - stoppedAt) < UNREADY_MS));
  const isDown = readySince === undefined && !isStandby;
  if (!isDown && loopEndsAt === 0) return null;
  const recoveryEndsAt = loopEndsAt > stoppedAt ? 0 : stoppedAt + UNREADY_MS;
  const from = wasReady ? recoveryEndsAt : bornAt + FIRST_START_MS;
  const message =
    trouble?.message ??
    (loopEndsAt > stoppedAt ? 'it restarts again and again' : 'it is not Ready any more');
  return { name, message, from, until: isDown ? Infinity : loopEndsAt };
}

/** Until when a container that ended twice in a short time counts as crashing. 0 if it is in no crash loop. */
function crashLoopEnd({ starts, endedAt, lastRunMs }: PodVitals['containers'][number]): Millis {
  const startedAt = starts.at(-1) ?? 0;
  if (endedAt !== null)
    return starts.length > 1 && endedAt - startedAt < CRASH_LOOP_MS ? Infinity : 0;
  return lastRunMs === undefined || lastRunMs >= CRASH_LOOP_MS
    ? 0
    : startedAt + Math.max(MIN_RUN_MS, 2 * lastRunMs);
}
