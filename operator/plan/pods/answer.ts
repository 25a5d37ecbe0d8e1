/**
 * Judges one pod in a rollout: it runs the revision well, it is still awaited, or it has failed. The result is called the pod's answer. It comes from
 * the sidecar's acknowledgement (ack) of a reload, or from the pod's status if the pod gets new config by being replaced.
 */

import type { Failure, TargetPod, Millis, Pin, Revision, Running, Snapshot } from '../situation.ts';
import { hasWayBack } from '../causes.ts';
import { awaySince, hasStopped, isExhausted, nextTryAt, timeoutMs, UNREADY_MS } from './state.ts';

/** `until`: the time when the wait becomes a failure. */
export type PodAnswer =
  | { readonly kind: 'applied' }
  /** `isOutside`: the pod has a problem that the revision cannot have caused, such as a missing node. */
  | {
      readonly kind: 'awaited';
      readonly until: Millis | null;
      readonly message: string;
      readonly isOutside?: true;
    }
  | { readonly kind: 'failed'; readonly failure: Failure };

/** A pod that was given the revision, and its answer. */
export type AnsweredPod = { readonly pod: TargetPod; readonly answer: PodAnswer };

/** This many failed starts before the first Ready are allowed. Many apps restart until their proxy or database is available. */
const MAX_FAILED_STARTS = 3;

const FORGET_RESTART_MS: Millis = 300_000;
const IMAGE_TIMEOUT_MS: Millis = 90_000;

/** Kubernetes reports starts in whole seconds. A start in the second of the ack may have been before or after the ack. */
const SECOND_MS: Millis = 1_000;
/** A readiness probe may fail up to this long before a busy kubelet reports that the container ended. */
const KUBELET_LAG_MS: Millis = 10_000;

export function readAnswer(snapshot: Snapshot, pod: TargetPod, revision: Revision): PodAnswer {
  const { pin } = pod;
  // Without a way back, one restart must not stop the rollout for ever.
  const isRecent = (at: Millis) => at > snapshot.now - FORGET_RESTART_MS;
  const judged =
    pod.startedAt.every(isRecent) || !pod.ready || hasWayBack(snapshot)
      ? pod
      : { ...pod, startedAt: pod.startedAt.filter(isRecent) };
  // Only pods that are replaced have a `pin`.
  return pin === undefined
    ? readSidecarAnswer(snapshot, judged, revision)
    : readPodState(snapshot, { ...judged, pin }, revision);
}

/** Checks in this order: a final refusal, a missing ack, a lost connection, too many restarts, and readiness. */
function readSidecarAnswer(snapshot: Snapshot, pod: TargetPod, revision: Revision): PodAnswer {
  const { policy, leaderSince, now, progress } = snapshot;
  const { name, asked, refused, running } = pod;
  if (isExhausted(snapshot, pod, revision))
    return failed('MemberRefused', `${name} refused ${revision}: ${refused?.message}`);

  const disconnectedAt = awaySince(pod, leaderSince);
  if (asked?.revision === revision)
    return awaitUntilTimeout(
      'MemberLost',
      asked.at,
      `${name} did not answer within ${policy.timeoutMs / 1000}s`,
    );
  // A pod that is being asked for another revision may have left this one already.
  if (running?.revision !== revision || asked !== null) {
    if (disconnectedAt !== null)
      return awaitUntilTimeout(
        'MemberLost',
        disconnectedAt,
        `${name} was asked and has been away since`,
      );
    const retryAt = nextTryAt(progress, pod);
    return {
      kind: 'awaited',
      until: now < retryAt ? retryAt : null,
      message: `${name} is yet to be asked`,
    };
  }
  if (disconnectedAt !== null)
    return awaitUntilTimeout(
      'MemberLost',
      disconnectedAt,
      `${name} applied ${revision}, and has been away since`,
    );
  const restarts = restartsSince(pod, running);
  if (restarts.length > policy.restarts)
    return failed('MemberRestarted', `${name} restarted after it applied ${revision}`);
  if (pod.ready) return { kind: 'applied' };
  // The policy may allow restarts. The pod is then not Ready from the end of its container until the next container is Ready.
  const restartTimes = [
    ...restartsSince(pod, { ...running, at: running.at - SECOND_MS }),
    ...pod.endedAt,
  ];
  if (restartTimes.length > 0 && restartTimes.length <= policy.restarts)
    return awaitUntilTimeout(
      'MemberNotReady',
      Math.max(...restartTimes),
      `${name} restarted after it applied ${revision}, and is not Ready since`,
    );
  // The pod may be in an allowed restart that the kubelet has not reported yet.
  const restartReportedBy = (pod.unreadySince ?? 0) + KUBELET_LAG_MS;
  const notReadyMessage = `${name} applied ${revision}, and is not Ready any more`;
  if (restartTimes.length < policy.restarts && now < restartReportedBy)
    return { kind: 'awaited', until: restartReportedBy, message: notReadyMessage };
  // A reload may cost a moment of readiness. A pod that applied before the bake began was Ready after that, and is not any more.
  if (progress.bakeStartedAt !== null && running.at <= progress.bakeStartedAt)
    return failed('MemberNotReady', notReadyMessage);
  return awaitUntilTimeout(
    'MemberNotReady',
    running.at,
    `${name} applied ${revision}, and is not Ready`,
  );

  /** Awaited until the policy's timeout after `since`, and failed afterwards. */
  function awaitUntilTimeout(reason: Failure['reason'], since: Millis, message: string): PodAnswer {
    const until = since + timeoutMs(policy);
    return now < until ? { kind: 'awaited', until, message } : failed(reason, message);
  }
}

/**
 * Reads the answer of a pod that is replaced. Only a problem that its config can have caused is a failure. Checks in this order: a container that cannot
 * start, failed starts before the first Ready, restarts after it, and readiness.
 */
function readPodState(
  { policy, now }: Snapshot,
  pod: TargetPod & { readonly pin: Pin },
  revision: Revision,
): PodAnswer {
  const { name, pin, running, ready, bornAt, unreadySince, startedAt: restarts } = pod;
  const { trouble, begunAt, firstReadyAt, readyAt } = pin;
  if (running?.revision !== revision || pod.isBehind)
    return { kind: 'awaited', until: null, message: `${name} is yet to be replaced` };
  const detail = trouble?.message ?? 'its container started again';
  // The pod refers to immutable objects, so a container that cannot start now will never start.
  if (!ready && trouble?.cause === 'config')
    return failed('MemberNotReady', `${name} failed on ${revision}: ${detail}`);
  const hasEnded = !ready && trouble?.cause === 'ended';
  const isAfterFirstReady = (at: Millis) => firstReadyAt !== null && at > firstReadyAt;
  const restartsAfterReady = restarts.filter(isAfterFirstReady);
  const failedStarts =
    restarts.length - restartsAfterReady.length + (hasEnded && !hasStopped(pod) ? 1 : 0);
  if (failedStarts > MAX_FAILED_STARTS)
    return failed('MemberRestarted', `${name} failed on ${revision}: ${detail}`);
  // The failure is reported after a delay, because pods on stable may be about to restart too.
  // Further crashes do not put it off.
  const crashedAt =
    restartsAfterReady.toSorted((a, b) => a - b)[policy.restarts] ?? unreadySince ?? 0;
  if (restartsAfterReady.length + (hasEnded && hasStopped(pod) ? 1 : 0) > policy.restarts)
    return awaitFor(
      UNREADY_MS,
      crashedAt,
      failed('MemberRestarted', `${name} restarted on ${revision}: ${detail}`),
    );
  if (ready) return { kind: 'applied' };
  if (readyAt !== null)
    return {
      kind: 'awaited',
      until: readyAt,
      message: `${name} is Ready, and has to stay so for its minReadySeconds`,
    };
  // The image belongs to a release. A registry may be down for a moment.
  if (trouble?.cause === 'outside' && pod.role === 'released' && !trouble.isUnschedulable)
    return awaitFor(
      IMAGE_TIMEOUT_MS,
      bornAt,
      failed('MemberNotReady', `${name} does not start: ${trouble.message}`),
    );
  if (trouble?.cause === 'outside') return awaitOutsideCause(`${name} waits: ${trouble.message}`);
  if (begunAt === null)
    return awaitFor(
      timeoutMs(policy),
      bornAt,
      awaitOutsideCause(`${name} waits: none of its containers has started`),
    );
  const notReadyMessage =
    trouble === null
      ? `${name} runs ${revision}, and is not Ready`
      : `${name} failed on ${revision}: ${trouble.message}`;
  if (hasStopped(pod))
    return awaitFor(
      UNREADY_MS,
      unreadySince ?? begunAt,
      failed('MemberNotReady', `${name} runs ${revision}, and is not Ready any more`),
    );
  return awaitFor(
    timeoutMs(policy, pin),
    Math.max(begunAt, ...restarts),
    failed('MemberNotReady', notReadyMessage),
  );

  /** Awaited for `ms` after `since`. Then the answer is `afterwards`. */
  function awaitFor(ms: Millis, since: Millis, afterwards: PodAnswer): PodAnswer {
    const until = since + ms;
    const state = hasStopped(pod) ? 'is not Ready for a moment' : 'is starting';
    const message =
      afterwards.kind === 'failed' && (trouble !== null || restarts.length > 0)
        ? `${name}: ${detail}`
        : `${name} ${state}`;
    return now < until ? { kind: 'awaited', until, message } : afterwards;
  }
}

/** An app that boots starts after its files are in place: only a start after a reload is a restart. */
function restartsSince({ startedAt }: TargetPod, { at, proof }: Running): readonly Millis[] {
  return proof === 'Booted' || proof === 'Adopted' ? [] : startedAt.filter((start) => start > at);
}

function awaitOutsideCause(message: string): PodAnswer {
  return { kind: 'awaited', until: null, message, isOutside: true };
}

function failed(reason: Failure['reason'], message: string): PodAnswer {
  return { kind: 'failed', failure: { reason, message } };
}
