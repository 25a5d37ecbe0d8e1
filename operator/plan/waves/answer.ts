/**
 * Judges one pod in a rollout: it runs the revision well (`applied`), it is still `awaited`, or it
 * has `failed`. This is called the pod's answer. A pod that is replaced is judged here, by its
 * status. reload-answer.ts judges a pod that reloads in place.
 */

import { clause } from '../../../lib/model/clauses.ts';
import { isHealthFailure } from '../../../lib/model/reasons.ts';
import {
  type Failure,
  type Millis,
  type Pin,
  type Revision,
  type TargetPod,
} from '../../../lib/model/situation.ts';
import { appendToMessage } from '../../../lib/model/words.ts';
import {
  allowedFailures,
  countedRevision,
  hasLostReadiness,
  isSince,
  isYetToServe,
  mayAwaitPerson,
  reloadsInPlace,
  restartsAfterReady,
  startedPods,
  timeoutMs,
  UNREADY_MS,
} from '../pods/index.ts';
import { canRestoreStable } from '../releases/index.ts';
import type { ActiveView, PodAnswer, Snapshot } from '../state/index.ts';
import { excuseByDependencies } from './dependencies.ts';
import { mayRefuseEarly } from './early-refusal.ts';
import { failedAnswer, readSidecarAnswer } from './reload-answer.ts';

type ReplacedPod = TargetPod & { readonly pin: Pin };

/**
 * This many failed starts before the first Ready are allowed. Many apps restart until their proxy
 * or database is available.
 */
const MAX_FAILED_STARTS = 3;

/** If only the edit explains a canary's exits, it fails at this exit of one container. */
const EARLY_REFUSAL_EXITS = 3;

/** If stable cannot be restored, a restart counts against a Ready pod only for this long. */
const FORGET_RESTART_MS: Millis = 300_000;

/** The time for a pod of a new template to pull its image. A registry may be down for a moment. */
const IMAGE_TIMEOUT_MS: Millis = 90_000;

export function readAnswer(snapshot: Snapshot, pod: TargetPod, revision: Revision): PodAnswer {
  return createAnswerReader(snapshot, revision)(pod);
}

/** Like `readAnswer`, but quicker for many pods. */
export function createAnswerReader(snapshot: Snapshot, revision: Revision) {
  // Without a rollback, a Ready pod's old restarts would stop the rollout for good.
  const canGoBack = canRestoreStable(snapshot);
  return (pod: TargetPod): PodAnswer =>
    judgePod(snapshot, canGoBack ? pod : forgetOldRestarts(snapshot, pod), revision);
}

/** `rollout.forgiven` counts the failures that a person has accepted by a promotion. */
export function exceedsMaxFailures({ policy, pods, rollout, answers }: ActiveView): boolean {
  const failures =
    answers.filter(({ answer }) => answer.kind === 'failed').length - rollout.forgiven;
  return failures > 0 && failures > allowedFailures(policy.maxFailures, startedPods(pods).length);
}

function judgePod(snapshot: Snapshot, pod: TargetPod, revision: Revision): PodAnswer {
  const answer = isReplaced(pod)
    ? excuseByDependencies(snapshot, pod, (it) => judgeReplacedPod(snapshot, it, revision))
    : withExit(readSidecarAnswer(snapshot, pod, revision), pod);

  // Some apps, such as a sealed Vault, are unready until a person acts, whatever their revision.
  const isOnlyUnready = answer.kind === 'failed' && answer.failure.reason === 'PodNotReady';
  return isOnlyUnready && mayAwaitPerson(snapshot, pod)
    ? awaitOutsideCause(answer.failure.message)
    : answer;
}

/** Adds the exit that explains why a pod is unhealthy after its reload. */
function withExit(answer: PodAnswer, { exit, running }: TargetPod): PodAnswer {
  if (answer.kind !== 'failed' || !isHealthFailure(answer.failure.reason)) return answer;
  if (exit === undefined || !isSince(exit.at, running?.at ?? 0)) return answer;
  return { ...answer, failure: appendToMessage(answer.failure, exit) };
}

function isReplaced(pod: TargetPod): pod is ReplacedPod {
  return !reloadsInPlace(pod);
}

function forgetOldRestarts(snapshot: Snapshot, pod: TargetPod): TargetPod {
  const isRecent = (at: Millis) => at > snapshot.now - FORGET_RESTART_MS;
  const startedAt = pod.startedAt.filter(isRecent);
  const forgotten = pod.startedAt.length - startedAt.length;
  if (forgotten === 0 || !pod.ready) return pod;
  // The first starts are the oldest, so they are forgotten first.
  return { ...pod, startedAt, firstStarts: Math.max(0, (pod.firstStarts ?? 1) - forgotten) };
}

/**
 * Reads the answer of a pod that is replaced. Only a problem that its config can have caused is a
 * failure. Checks in this order: a container that cannot start, failed starts before the first
 * Ready, restarts after it, and readiness.
 */
function judgeReplacedPod(snapshot: Snapshot, pod: ReplacedPod, revision: Revision): PodAnswer {
  if (countedRevision(pod) !== revision || pod.isBehind) {
    return { kind: 'awaited', until: null, message: `${pod.name} is yet to be replaced` };
  }
  const firstStart = judgeFirstStart(snapshot, pod, revision);
  if (firstStart !== null) return firstStart;
  const { policy, now } = snapshot;
  if (countExits(pod).crashes <= policy.restarts) return judgeReadiness(snapshot, pod, revision);

  // The failure is reported after a delay, because pods on stable may be about to restart too. The
  // delay runs from the first crash over the limit: the third one, if the policy allows 2.
  const firstOverLimit = restartsAfterReady(pod).toSorted((a, b) => a - b)[policy.restarts];
  const failsAt = (firstOverLimit ?? pod.unreadySince ?? 0) + UNREADY_MS;
  const message = `${pod.name} restarted on ${revision}: ${sayTrouble(pod.pin)}`;
  return markSuspect(awaitUntil(pod, now, failsAt, failedStart(pod, 'PodRestarted', message)));
}

/** Judges a pod that cannot start, has tried too often, or is still trying. Otherwise null. */
function judgeFirstStart(
  snapshot: Snapshot,
  pod: ReplacedPod,
  revision: Revision,
): PodAnswer | null {
  const { name, pin, ready } = pod;
  const message = `${name} failed on ${revision}: ${sayTrouble(pin)}`;
  // The pod refers to immutable objects, so a container that cannot start now will never start.
  if (!ready && pin.trouble?.cause === 'config') return failedAnswer('PodNotReady', message);
  const { failedStarts } = countExits(pod);
  if (failedStarts > MAX_FAILED_STARTS) return failedStart(pod, 'PodRestarted', message);
  if (failedStarts === 0 || !isYetToServe(pod) || pin.trouble?.cause === 'outside') return null;

  const isEarly = mayRefuseEarly(snapshot, pod);
  const hasUsedItsStarts = pin.trouble !== null && (pin.exits ?? 0) >= EARLY_REFUSAL_EXITS;
  if (isEarly && hasUsedItsStarts) return failedStart(pod, 'PodRestarted', message);

  const answer = judgeReadiness(snapshot, pod, revision);
  if (answer.kind !== 'awaited') return answer;
  const limit = isEarly ? EARLY_REFUSAL_EXITS : MAX_FAILED_STARTS + 1;
  return { ...answer, message: `${answer.message} (we give up after ${limit} failed starts)` };
}

/** How often a container ended before the pod was first Ready (`failedStarts`), and afterwards. */
function countExits(pod: ReplacedPod) {
  // For a pod that is replaced, `startedAt` has only the restarts. Each one follows an exit.
  const crashes = restartsAfterReady(pod).length;
  const failedStarts = pod.startedAt.length - crashes;
  // A container that has ended counts before the kubelet starts it again.
  const awaitsRestart = !pod.ready && pod.pin.trouble?.cause === 'ended';
  if (!awaitsRestart) return { failedStarts, crashes };
  if (hasLostReadiness(pod)) return { failedStarts, crashes: crashes + 1 };
  return { failedStarts: failedStarts + 1, crashes };
}

/** A Ready pod has `applied`. An unready one is awaited, for a time that depends on the cause. */
function judgeReadiness(
  { policy, now }: Snapshot,
  pod: ReplacedPod,
  revision: Revision,
): PodAnswer {
  const { name, pin, ready, bornAt, unreadySince, startedAt: restarts } = pod;
  const { trouble, begunAt, readyAt } = pin;
  const failAt = (at: Millis, what: string) =>
    awaitUntil(pod, now, at, failedAnswer('PodNotReady', `${name} ${what}`));
  if (ready) return { kind: 'applied' };
  // `ready` includes `minReadySeconds`, which end at `readyAt`.
  if (readyAt !== null) {
    const message = `${name} is Ready, and has to stay so for its minReadySeconds`;
    return { kind: 'awaited', until: readyAt, message };
  }
  if (trouble?.cause === 'outside') {
    // Config cannot cause `outside` trouble, but a new template can, such as with a wrong image.
    const mayBeTheTemplate = pod.role === 'released' && !trouble.isUnschedulable;
    if (mayBeTheTemplate)
      return failAt(bornAt + IMAGE_TIMEOUT_MS, `does not start: ${trouble.message}`);
    return awaitOutsideCause(`${name} is waiting: ${trouble.message}`);
  }
  if (begunAt === null) {
    const stuck = awaitOutsideCause(`${name} is waiting: none of its containers has started`);
    return awaitUntil(pod, now, bornAt + timeoutMs(policy), stuck);
  }
  if (hasLostReadiness(pod)) {
    const failsAt = (unreadySince ?? begunAt) + UNREADY_MS;
    return markSuspect(failAt(failsAt, `runs ${revision}, and is not Ready any more`));
  }
  // The pod has never been Ready. Its timeout runs from its latest start.
  const deadline = Math.max(begunAt, ...restarts) + timeoutMs(policy, pin);
  if (trouble === null) return failAt(deadline, `runs ${revision}, and is not Ready`);
  const message = `${name} failed on ${revision}: ${trouble.message}`;
  return awaitUntil(pod, now, deadline, failedStart(pod, 'PodNotReady', message));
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
  const state = hasLostReadiness(pod) ? 'is temporarily not Ready' : 'is starting';
  return { kind: 'awaited', until, message: `${name} ${state}` };
}

/** Pods on stable stay during such a wait: see move/keep-stable.ts. */
function markSuspect(answer: PodAnswer): PodAnswer {
  return answer.kind === 'awaited' ? { ...answer, isSuspect: true } : answer;
}

/** `text` quotes the pod's trouble, which has an exit code if a container has ended. */
function failedStart({ pin }: ReplacedPod, reason: Failure['reason'], text: string): PodAnswer {
  const said = clause(pin.trouble?.cause === 'ended' ? 'Exit' : 'Plain', text);
  return { kind: 'failed', failure: { reason, ...said } };
}

function sayTrouble({ trouble }: Pin): string {
  return trouble?.message ?? 'its container restarted';
}

/** The revision is not at fault, so the pod is awaited without a deadline. */
function awaitOutsideCause(message: string): PodAnswer {
  return { kind: 'awaited', until: null, message, isOutside: true };
}
