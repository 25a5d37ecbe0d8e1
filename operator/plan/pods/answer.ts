/**
 * Judges one pod in a rollout: it runs the revision well, it is still awaited, or it has failed. The result is called the pod's answer. It comes from
 * the sidecar's acknowledgement (ack) of a reload, or from the pod's status if the pod gets new config by being replaced.
 */

import type {
  Failure,
  Millis,
  Pin,
  Revision,
  Running,
  TargetPod,
} from '../../../lib/model/situation.ts';
import type { PodAnswer, Snapshot } from '../snapshot.ts';
import { hasWayBack } from '../way-back.ts';
import { isExhausted, nextTryAt } from './attempts.ts';
import { awaySince, hasStopped, timeoutMs, UNREADY_MS } from './state.ts';

type ReplacedPod = TargetPod & { readonly pin: Pin };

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
  const { policy, leaderSince, now, rollout } = snapshot;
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
    const retryAt = nextTryAt(snapshot, pod);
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
  if (rollout.kind === 'Baking' && running.at <= rollout.since)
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
function readPodState(snapshot: Snapshot, pod: ReplacedPod, revision: Revision): PodAnswer {
  if (pod.running?.revision !== revision || pod.isBehind) {
    return { kind: 'awaited', until: null, message: `${pod.name} is yet to be replaced` };
  }
  return judgeStarts(snapshot, pod, revision) ?? judgeReadiness(snapshot, pod, revision);
}

/** Null if the pod's containers can start, and have not restarted too often. */
function judgeStarts(
  { policy, now }: Snapshot,
  pod: ReplacedPod,
  revision: Revision,
): PodAnswer | null {
  const { name, pin, ready, unreadySince, startedAt: restarts } = pod;
  const cause = ready ? undefined : pin.trouble?.cause;
  const detail = `on ${revision}: ${sayTrouble(pin)}`;
  // The pod refers to immutable objects, so a container that cannot start now will never start.
  if (cause === 'config') return failed('MemberNotReady', `${name} failed ${detail}`);

  const afterReady = restarts.filter((at) => pin.firstReadyAt !== null && at > pin.firstReadyAt);
  // A container that has ended counts before the kubelet starts it again.
  const pending = cause === 'ended' ? 1 : 0;
  const failedStarts = restarts.length - afterReady.length + (hasStopped(pod) ? 0 : pending);
  if (failedStarts > MAX_FAILED_STARTS)
    return failed('MemberRestarted', `${name} failed ${detail}`);

  const crashes = afterReady.length + (hasStopped(pod) ? pending : 0);
  if (crashes <= policy.restarts) return null;
  // The failure is reported after a delay, because pods on stable may be about to restart too.
  // Further crashes do not put it off.
  const crashedAt = afterReady.toSorted((a, b) => a - b)[policy.restarts] ?? unreadySince ?? 0;
  const failure = failed('MemberRestarted', `${name} restarted ${detail}`);
  return awaitUntil(pod, now, crashedAt + UNREADY_MS, failure);
}

function judgeReadiness(
  { policy, now }: Snapshot,
  pod: ReplacedPod,
  revision: Revision,
): PodAnswer {
  const { name, pin, ready, bornAt, unreadySince, startedAt: restarts } = pod;
  const { trouble, begunAt, readyAt } = pin;
  const failAt = (at: Millis, what: string) =>
    awaitUntil(pod, now, at, failed('MemberNotReady', `${name} ${what}`));
  if (ready) return { kind: 'applied' };
  if (readyAt !== null) {
    const message = `${name} is Ready, and has to stay so for its minReadySeconds`;
    return { kind: 'awaited', until: readyAt, message };
  }
  if (trouble?.cause === 'outside') {
    // The image belongs to a release. A registry may be down for a moment.
    const mayBeTheImage = pod.role === 'released' && !trouble.isUnschedulable;
    if (mayBeTheImage)
      return failAt(bornAt + IMAGE_TIMEOUT_MS, `does not start: ${trouble.message}`);
    return awaitOutsideCause(`${name} waits: ${trouble.message}`);
  }
  if (begunAt === null) {
    const stuck = awaitOutsideCause(`${name} waits: none of its containers has started`);
    return awaitUntil(pod, now, bornAt + timeoutMs(policy), stuck);
  }
  if (hasStopped(pod)) {
    const stoppedAt = unreadySince ?? begunAt;
    return failAt(stoppedAt + UNREADY_MS, `runs ${revision}, and is not Ready any more`);
  }
  const deadline = Math.max(begunAt, ...restarts) + timeoutMs(policy, pin);
  if (trouble !== null) return failAt(deadline, `failed on ${revision}: ${trouble.message}`);
  return failAt(deadline, `runs ${revision}, and is not Ready`);
}

/** The pod is awaited until that time. Then its answer is `afterwards`. */
function awaitUntil(
  pod: ReplacedPod,
  now: Millis,
  until: Millis,
  afterwards: PodAnswer,
): PodAnswer {
  if (now >= until) return afterwards;
  const { name, pin, startedAt: restarts } = pod;
  const isInTrouble = afterwards.kind === 'failed' && (pin.trouble !== null || restarts.length > 0);
  if (isInTrouble) return { kind: 'awaited', until, message: `${name}: ${sayTrouble(pin)}` };
  const state = hasStopped(pod) ? 'is not Ready for a moment' : 'is starting';
  return { kind: 'awaited', until, message: `${name} ${state}` };
}

function sayTrouble({ trouble }: Pin): string {
  return trouble?.message ?? 'its container started again';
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
