/**
 * Numbers the tries to give a sidecar a revision. A sidecar runs each attempt only once, so
 * repeating an attempt is harmless, and a retry needs a new one. An attempt is a series and a
 * count:
 * - `7.1`, `7.2`: the first and the second try in rollout 7.
 * - `7.1-2`: the second repeat of `7.1` after a failed login, or while the app is starting (see
 *   starting.ts). Repeats do not use up `retries`.
 * - `7.r1`: the first try in its rollback.
 * - `7.u1`: the first try after the candidate has failed to cure the pod (see still-failing.ts).
 * - `7.s1700000000.1`: the first try in the stage of a trial that began at that second.
 *
 * A pod's `asked` is the attempt that it has yet to answer, and `refused` the last one that failed.
 */

import type {
  Assignment,
  Attempt,
  Millis,
  Revision,
  TargetPod,
} from '../../../lib/model/situation.ts';
import { type Snapshot, type View, wasGivenUp } from '../state/index.ts';
import { wasUnhealthyBefore } from './pod-health.ts';
import { awaitsApp, countRepeats, OBSTACLE_RETRY_MS } from './starting.ts';
import { isSince } from './state.ts';

/**
 * Rollback retries at least twice, even if the policy allows fewer retries: the app may be
 * restarting.
 */
const ROLLBACK_RETRIES = 2;

/**
 * The time between the retries of a rollback. A container needs that long to start and to be
 * reported.
 */
const ROLLBACK_RETRY_MS: Millis = 3_000;

/** A failed login is retried at this interval, without a limit. */
const LOGIN_RETRY_MS: Millis = 15_000;

export function createAssignment(view: View, pod: TargetPod, revision: Revision): Assignment {
  return { uid: pod.uid, pod: pod.name, revision, attempt: nextAttempt(view, pod, revision) };
}

/** A new attempt if a first try or a retry is due. Otherwise the pod's last attempt again. */
export function nextAttempt(snapshot: Snapshot, pod: TargetPod, revision: Revision): Attempt {
  const { refused, asked } = pod;
  if (asked?.revision === revision) return asked.attempt;
  const refusals = countRefusedTries(snapshot, pod, revision);
  const newAttempt = `${attemptSeries(snapshot, pod)}${refusals + 1}`;
  const isFirstTry = refused === null || refusals <= 0;
  if (isFirstTry) return newAttempt;
  if (retryWaitsUntil(snapshot, pod) !== null) return refused.attempt;
  if (refused.isLoginFailure || awaitsApp(snapshot, pod))
    return `${attemptSeries(snapshot, pod)}${refusals}-${countRepeats(pod) + 1}`;
  return refusals <= allowedRetries(snapshot, pod) ? newAttempt : refused.attempt;
}

/** The pod refused the revision in this rollout. Refusals of earlier rollouts do not count. */
export function hasRefused(pod: TargetPod, revision: Revision, snapshot: Snapshot): boolean {
  return countRefusedTries(snapshot, pod, revision) > 0;
}

/** The pod's last try at the candidate ended with a failed login. */
export function awaitsLogin(snapshot: Snapshot, pod: TargetPod): boolean {
  const { candidate } = snapshot;
  if (!pod.refused?.isLoginFailure || candidate === null) return false;
  return hasRefused(pod, candidate, snapshot);
}

/** The pod refused the revision in this rollout, and has no retries left. */
export function isExhausted(snapshot: Snapshot, pod: TargetPod, revision: Revision): boolean {
  if (awaitsLogin(snapshot, pod) || awaitsApp(snapshot, pod)) return false;
  const refusals = countRefusedTries(snapshot, pod, revision);
  // A rollback that still cannot log in is reported as failed, although its pod keeps trying.
  const failedLogins = pod.refused?.isLoginFailure ? countRepeats(pod) : 0;
  return refusals > 0 && refusals + failedLogins > allowedRetries(snapshot, pod);
}

/** When a pod that has refused may be asked again. Null if it need not wait. */
export function retryWaitsUntil(snapshot: Snapshot, pod: TargetPod): Millis | null {
  const pauseMs = retryPauseMs(snapshot, pod);
  if (pod.refused === null || pauseMs === null) return null;
  const until = pod.refused.at + pauseMs;
  return snapshot.now < until ? until : null;
}

function retryPauseMs(snapshot: Snapshot, pod: TargetPod): Millis | null {
  if (pod.refused?.isLoginFailure) return LOGIN_RETRY_MS;
  if (awaitsApp(snapshot, pod)) return OBSTACLE_RETRY_MS;
  return wasGivenUp(snapshot.rollout) ? ROLLBACK_RETRY_MS : null;
}

/**
 * Whether the assignment asks the pod for something new. A pod that has refused the revision is
 * asked again by each new attempt, even if it has the files by now.
 */
export function needsSending(
  { running, asked, refused }: TargetPod,
  { revision, attempt }: Pick<Assignment, 'revision' | 'attempt'>,
): boolean {
  if (asked !== null) return asked.revision !== revision || asked.attempt !== attempt;
  if (refused?.revision === revision) return refused.attempt !== attempt;
  return running?.revision !== revision;
}

function allowedRetries(snapshot: Snapshot, pod: TargetPod): number {
  const { retries } = snapshot.policy;
  if (wasGivenUp(snapshot.rollout)) return Math.max(retries, ROLLBACK_RETRIES);
  return hasCrashedOnCandidate(snapshot, pod) ? 0 : retries;
}

/**
 * The sidecar and the kubelet agree that the candidate has ended a healthy app. The sidecar has
 * restored the last good files. A retry would replace them while the app is down, and so start a
 * crash loop.
 */
function hasCrashedOnCandidate({ candidate, rollout, policy }: Snapshot, pod: TargetPod): boolean {
  const { refused, startedAt, endedAt, firstStarts = 1 } = pod;
  if (!refused?.isAppDown || refused.revision !== candidate) return false;
  const since = rollout.startedAt ?? 0;
  const exits = [...startedAt.slice(firstStarts), ...endedAt].filter((at) => isSince(at, since));
  return exits.length > policy.restarts && !wasUnhealthyBefore(pod, since);
}

/** The part of an attempt before its count: such as `7.` in a rollout, or `7.r` in a rollback. */
function attemptSeries({ rollout, state }: Snapshot, { uid, name }: TargetPod): string {
  // The pod may have had the same files in this rollout, and a sidecar repeats no attempt.
  const trial = state.started?.trial;
  if (trial?.uid === uid) return `${rollout.number}.s${Math.floor(trial.at / 1000)}.`;
  if (wasGivenUp(rollout)) return `${rollout.number}.r`;
  return `${rollout.number}.${rollout.stillFailing.includes(name) ? 'u' : ''}`;
}

/**
 * How often the pod has refused the revision in the current series. After a refusal of `7.2`, that
 * is 2 in the series `7.`, and 0 in any other.
 */
function countRefusedTries(snapshot: Snapshot, pod: TargetPod, revision: Revision): number {
  const { refused } = pod;
  if (refused?.revision !== revision) return 0;
  const series = attemptSeries(snapshot, pod);
  if (!refused.attempt.startsWith(series)) return 0;
  // `7.r1` starts with `7.` too, but the rest is not a number.
  const tries = Number(refused.attempt.slice(series.length).split('-')[0]);
  return Number.isInteger(tries) ? tries : 0;
}
