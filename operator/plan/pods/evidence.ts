/**
 * Decides whether an edit is at fault when pods become unhealthy on it. The cause may be the outage of a shared dependency, such as a database. So the
 * pods on the candidate (the edited config) are compared with the pods on stable (the last good config):
 * - `weighFailures` compares them before the rollback, for pods that get new config by being replaced.
 * - `findOtherCause` compares them after the rollback, for pods that a sidecar reloads.
 * - trial.ts replaces two pods and compares these, if no pod is left on stable.
 * An edit is "undecided" if the comparison shows nothing. It is normally rolled back, and is tried once more when the pods are healthy.
 */

import { isHealthFailure } from '../../../lib/model/reasons.ts';
import type { Failure, Millis, Owner, Revision, TargetPod } from '../../../lib/model/situation.ts';
import { earliest, joinFailures } from '../../../lib/model/words.ts';
import { causeOf } from '../causes.ts';
import { lastFailure } from '../rollout.ts';
import type { AnsweredPod, Snapshot } from '../snapshot.ts';
import {
  hasStopped,
  isServing,
  isSince,
  runsStable,
  startedPods,
  timeoutMs,
  UNREADY_MS,
} from './state.ts';

/**
 * - `fail`: the edit failed.
 * - `undecided`: pods on stable are unhealthy, too. The pods go back, and the candidate is tried once more.
 * - `compare`: no pod is left on stable, so a trial has to compare two pods.
 */
export type Evidence = {
  readonly kind: 'fail' | 'undecided' | 'compare';
  readonly failure: Failure;
};

/** Compares the pods that failed on the candidate with the same workloads' pods on stable. A second try is never undecided: it fails instead. */
export function weighFailures(snapshot: Snapshot, answers: readonly AnsweredPod[]): Evidence {
  const { owners, pods, rollout, candidate, stable } = snapshot;
  const failures = answers.flatMap(({ answer }) =>
    answer.kind === 'failed' ? [answer.failure] : [],
  );
  const failure = joinFailures(failures);
  const failed = answers.flatMap(({ pod, answer }) => (answer.kind === 'failed' ? pod : []));
  // With sidecars, the rollback comes first and the comparison later.
  if (failed.every(({ pin }) => pin === undefined)) return { kind: 'fail', failure };
  const { isLastTry } = causeOf(rollout);
  const failedOwnerNames = failed.map(({ owner }) => owner);
  const onStable = startedPods(pods).filter(
    (pod) => runsStable(pod, snapshot) && failedOwnerNames.includes(pod.owner),
  );
  // A pod that was unhealthy before the rollout is no evidence.
  const comparable = onStable.filter((pod) => !wasUnhealthyBefore(pod, rollout.startedAt ?? 0));
  const failedOwners = owners.filter(({ name }) => failedOwnerNames.includes(name));
  const sumOverOwners = (count: (owner: Owner) => number) =>
    failedOwners.reduce((sum, owner) => sum + count(owner), 0);
  // A detached pod was taken out of its ReplicaSet, and serves until its successor is Ready. It runs stable too.
  const stableCount = comparable.length + sumOverOwners(({ detached }) => detached.length);
  const wanted = sumOverOwners((owner) => owner.wanted);
  // `compare` begins a trial, which needs two pods to replace, and other content to compare with.
  const canCompare = candidate !== stable && failed.every(({ role }) => role === undefined);
  if (stableCount === 0 && wanted > 1 && answers.length > 1 && canCompare)
    return { kind: 'compare', failure };
  // A second try would stop an only pod once more, or all pods if there are no waves.
  const hasNoWaves =
    rollout.noWaves !== null ||
    snapshot.releases.some(({ stage, noWaves }) => stage === 'open' && noWaves !== null);
  if (stableCount === 0)
    return {
      kind: isLastTry || wanted <= 1 || hasNoWaves ? 'fail' : 'undecided',
      failure: appendToMessage(failure, 'there is no other pod to compare it with'),
    };
  const unhealthyStableCount =
    comparable.filter((pod) => isUnhealthySince(snapshot, pod, rollout.startedAt ?? 0)).length +
    sumOverOwners(({ detached, detachedReady }) => detached.length - detachedReady);
  const healthyOfAll = `${stableCount - unhealthyStableCount} of ${stableCount}`;
  // Undecided if the failure rate on stable is at least half of the rate on the candidate.
  const areBothUnhealthy =
    unhealthyStableCount / stableCount >= failures.length / answers.length / 2;
  if (!areBothUnhealthy)
    return {
      kind: 'fail',
      failure: appendToMessage(failure, `${healthyOfAll} pods on stable are healthy`),
    };
  return {
    kind: isLastTry ? 'fail' : 'undecided',
    failure: appendToMessage(failure, `but only ${healthyOfAll} pods on stable are healthy`),
  };
}

/**
 * When the pods on stable will have served for `UNREADY_MS` again. The pods on the candidate have
 * then had the same time to recover. Null while a pod that failed in this rollout is not Ready.
 */
export function stableRecoveredAt(snapshot: Snapshot): Millis | null {
  const { pods, owners, rollout } = snapshot;
  const onStable = startedPods(pods).filter(
    (pod) => runsStable(pod, snapshot) && !wasUnhealthyBefore(pod, rollout.startedAt ?? 0),
  );
  const areDetachedReady = owners.every((it) => it.detachedReady === it.detached.length);
  if (!areDetachedReady || !onStable.every(isServing)) return null;
  const readyTimes = onStable.map(({ pin, readySince = 0 }) => pin?.readyAt ?? readySince);
  return readyTimes.reduce((last, at) => Math.max(last, at), 0) + UNREADY_MS;
}

/** A pod that is back on stable has this time to recover. */
const RECOVERY_MS: Millis = 10_000;

/**
 * Checks after a rollback whether the edit was blamed wrongly. If at most half of the pods on stable are Ready, it returns the rollout's failure, with
 * that count added to the message. Otherwise null.
 * Pods that reload are rolled back at the first failure, because a reload costs no availability. An outage shows on the other pods only later, because
 * each pod has its own probe.
 */
export function findOtherCause(snapshot: Snapshot): Failure | null {
  const { pods, now, stable, rollout } = snapshot;
  const { startedAt, waves } = rollout;
  const failure = recentHealthFailure(snapshot);
  if (failure === null) return null;
  const started = startedPods(pods).filter((pod) => !wasUnhealthyBefore(pod, startedAt ?? 0));
  const neverEdited = started.filter(
    ({ running }) => running?.revision === stable && running.at < (startedAt ?? 0),
  );
  // The best comparison is with pods that never got the edit. If there are none, the rolled-back pods are used, but only if
  // an earlier wave passed and they all had time to recover.
  const canUseRolledBackPods =
    waves.some(({ passedAt }) => passedAt !== null) &&
    started.every((pod) => recoveryDeadline(pod, stable) <= now);
  const comparedPods = neverEdited.length === 0 && canUseRolledBackPods ? started : neverEdited;
  const readyCount = comparedPods.filter(({ ready }) => ready).length;
  if (started.length < 2 || comparedPods.length === 0 || readyCount > comparedPods.length / 2)
    return null;
  return appendToMessage(
    failure,
    `but only ${readyCount} of ${comparedPods.length} pods on stable are healthy`,
  );
}

/** The next time when an unhealthy pod should have recovered on stable. Null if no pod is awaited. */
export function recoveredAt(snapshot: Snapshot): Millis | null {
  const { pods, now, candidate, stable } = snapshot;
  if (candidate !== null || recentHealthFailure(snapshot) === null) return null;
  const times = startedPods(pods).flatMap((pod) =>
    pod.ready ? [] : [recoveryDeadline(pod, stable)],
  );
  return earliest(times.filter((time) => time > now && Number.isFinite(time)));
}

/** Returns the failure if the rollout has just failed because of unhealthy pods. Always null for a second try, and for pods that are replaced. */
function recentHealthFailure(snapshot: Snapshot): Failure | null {
  const { rollout, driver, now } = snapshot;
  const last = lastFailure(snapshot);
  if (last === undefined || driver.replacesPods || causeOf(rollout).isLastTry) return null;
  return isHealthFailure(last.reason) && now < last.at + UNREADY_MS ? last : null;
}

/** The end of the pod's time to recover on stable. Infinity if the pod is not back on stable yet. */
function recoveryDeadline({ running }: TargetPod, stable: Revision | null): Millis {
  return running === null || running.revision !== stable
    ? Number.POSITIVE_INFINITY
    : running.at + RECOVERY_MS;
}

function appendToMessage({ reason, message }: Failure, addition: string): Failure {
  return { reason, message: `${message}; ${addition}` };
}

export function wasUnhealthyBefore(pod: TargetPod, startedAt: Millis): boolean {
  const { unreadySince, bornAt } = pod;
  return !isServing(pod) && !isSince(Math.max(unreadySince ?? 0, bornAt), startedAt);
}

/** Since the rollout began, the pod restarted too often or stopped being Ready, or it is new and has an error or did not get Ready in time. */
function isUnhealthySince({ policy, now }: Snapshot, pod: TargetPod, startedAt: Millis): boolean {
  const { pin, bornAt, startedAt: restarts } = pod;
  const hasRestarted =
    restarts.filter((at) => isSince(at, startedAt) && at > (pin?.firstReadyAt ?? 0)).length >
    policy.restarts;
  if (isServing(pod) || pin === undefined) return hasRestarted || !isServing(pod);
  return (
    hasRestarted ||
    hasStopped(pod) ||
    (pin.trouble !== null && pin.trouble.cause !== 'outside') ||
    now >= (pin.begunAt ?? bornAt) + timeoutMs(policy, pin)
  );
}
