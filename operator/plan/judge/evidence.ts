/**
 * Decides whether an edit is at fault when pods become unhealthy on it. The cause may be the outage
 * of a shared dependency, such as a database. So the pods on the candidate are compared with the
 * same workloads' pods on stable.
 *
 * The edit is "undecided" if pods on stable fail at least half as often. For example, if 2 of 2
 * canaries fail, 4 unhealthy pods of 8 on stable leave it undecided, and with 3 of 8 it fails.
 */

import { isHealthFailure } from '../../../lib/model/reasons.ts';
import type { Failure, Millis, Owner, TargetPod } from '../../../lib/model/situation.ts';
import { appendToMessage, earliest, joinFailures, latest } from '../../../lib/model/words.ts';
import {
  graceEndsAt,
  hasLostReadiness,
  isCrashing,
  isServing,
  isSince,
  lastReadyAt,
  podsHealthyBefore,
  reloadsInPlace,
  restartsAfterReady,
  runsCandidate,
  runsStable,
  UNREADY_MS,
  wasEverReady,
} from '../pods/index.ts';
import { openReleases } from '../releases/index.ts';
import { type AnsweredPod, causeOf, isActive, type Snapshot } from '../state/index.ts';
import { mayAwaitNeighbour } from '../waves/index.ts';

/**
 * - `fail`: the edit failed.
 * - `undecided`: pods on stable are unhealthy, too. The pods go back, and the candidate is tried
 *   once more.
 */
export type Evidence = {
  readonly kind: 'fail' | 'undecided';
  readonly failure: Failure;
};

/** Pods that lose a shared dependency restart within this time of each other. */
const ONE_MOMENT_MS: Millis = 10_000;

/** `answers` has one entry for each canary, whether it has failed or not. */
export function weighFailures(snapshot: Snapshot, answers: readonly AnsweredPod[]): Evidence {
  const failure = failureOfAnswers(answers);
  const failed = answers.filter(({ answer }) => answer.kind === 'failed').map(({ pod }) => pod);
  // Pods that reload are rolled back first, and compared afterwards: see other-cause.ts.
  if (failed.every(reloadsInPlace)) return { kind: 'fail', failure };

  // The peers are the pods on stable in the workloads of the failed pods.
  const names = new Set(failed.map(({ owner }) => owner));
  const owners = snapshot.owners.filter(({ name }) => names.has(name));
  const peers = podsHealthyBefore(snapshot).filter(
    (pod) => names.has(pod.owner) && runsStable(pod, snapshot),
  );
  // A detached pod has left its ReplicaSet, and serves on stable until its successor is Ready.
  const total = owners.reduce((sum, { detached }) => sum + detached.length, peers.length);
  if (total === 0) return weighWithoutPeers(snapshot, answers, owners);
  const healthyPeers = peers.filter((pod) => !hasBecomeUnhealthy(snapshot, pod));
  const healthy = owners.reduce((sum, it) => sum + it.detachedReady, healthyPeers.length);

  const failureRateOnCandidate = failed.length / answers.length;
  const failsOnStableToo = (total - healthy) / total >= failureRateOnCandidate / 2;
  const health = `${healthy} of ${total} pods on stable are healthy`;
  if (!failsOnStableToo) return { kind: 'fail', failure: appendToMessage(failure, health) };
  return { kind: kindInDoubt(snapshot), failure: appendToMessage(failure, `but only ${health}`) };
}

/** There is no comparable pod on stable, as in the last wave or with a single replica. */
function weighWithoutPeers(
  snapshot: Snapshot,
  answers: readonly AnsweredPod[],
  owners: readonly Owner[],
): Evidence {
  const failure = failureOfAnswers(answers);
  const replicas = owners.reduce((sum, { wanted }) => sum + wanted, 0);
  const goesInWaves = [snapshot.rollout, ...openReleases(snapshot)].every((it) => !it.noWaves);
  // Nothing can be compared, so the edit gets a second try if that is safe. It is not safe if it
  // would stop the workload's only pod again, or all pods because there are no waves.
  const isSecondTrySafe = replicas > 1 && goesInWaves;
  // If the pods keep crashing on the candidate, a second try would repeat the outage.
  // other-cause.ts still allows one if they also fail after the rollback.
  const onCandidate = answers.map(({ pod }) => pod).filter((pod) => runsCandidate(pod, snapshot));
  if (isSecondTrySafe && keepCrashing(onCandidate, replicas)) {
    const refusal = appendToMessage(failure, 'the crashes began with this change');
    return { kind: 'fail', failure: { ...refusal, reason: 'PodRestarted' } };
  }
  const isInDoubt = isSecondTrySafe && !cannotStartFromZero(snapshot, answers);
  return {
    kind: isInDoubt ? kindInDoubt(snapshot) : 'fail',
    failure: appendToMessage(failure, 'there is no other pod to compare it with'),
  };
}

/**
 * Several pods that served have crashed, or one of two has crashed several times: it may have won
 * the same election twice. Pods that crashed together and serve again needed no rollback.
 */
function keepCrashing(pods: readonly TargetPod[], replicas: number): boolean {
  const crashed = pods
    .filter(wasEverReady)
    .filter((pod) => isCrashing(pod) || restartsAfterReady(pod).length > 0);
  const restarts = crashed.flatMap(restartsAfterReady);
  const crashes = restarts.length + crashed.filter(isCrashing).length;
  if (crashes < 2 || crashed.length < Math.min(2, replicas / 2)) return false;
  const wasOneMoment = latest(restarts) - (earliest(restarts) ?? 0) < ONE_MOMENT_MS;
  return !(wasOneMoment && crashed.every(isServing));
}

/**
 * No pod has started on an edit that came at zero replicas, and no other workload was starting
 * beside them. The edit fails now, because the workload may be at zero again before a second try.
 */
function cannotStartFromZero(snapshot: Snapshot, answers: readonly AnsweredPod[]): boolean {
  const { rollout, pods } = snapshot;
  if (!isActive(rollout) || !rollout.isAtZero || pods.some(wasEverReady)) return false;
  const failed = answers.filter(({ answer }) => answer.kind === 'failed');
  return !failed.some(({ pod }) => mayAwaitNeighbour(snapshot, pod, pod.bornAt));
}

/** `undecided` leads to one more try, so the last try fails instead. */
function kindInDoubt({ rollout }: Snapshot): Evidence['kind'] {
  return causeOf(rollout).isLastTry ? 'fail' : 'undecided';
}

/** The pod has restarted too often in this rollout, or is unready and not merely starting. */
function hasBecomeUnhealthy({ policy, rollout, now }: Snapshot, pod: TargetPod): boolean {
  const { pin, startedAt } = pod;
  const since = rollout.startedAt ?? 0;
  // For a pod that is replaced, restarts before it was first Ready are part of its start.
  const restarts = startedAt.filter((at) => isSince(at, since) && at > (pin?.firstReadyAt ?? 0));
  if (restarts.length > policy.restarts) return true;
  if (isServing(pod)) return false;
  const isStarting = !reloadsInPlace(pod) && !hasLostReadiness(pod) && !isCrashing(pod);
  return !isStarting || now >= graceEndsAt(pod, policy);
}

/**
 * The time when an outage counts as over: `UNREADY_MS` after the last pod on stable became Ready.
 * The canaries have then had that long to recover, too. Null while a pod on stable is not Ready.
 * Pods that were unhealthy before the rollout are left out.
 */
export function stableRecoveredAt(snapshot: Snapshot): Millis | null {
  const onStable = podsHealthyBefore(snapshot).filter((pod) => runsStable(pod, snapshot));
  const areDetachedReady = snapshot.owners.every((it) => it.detachedReady === it.detached.length);
  if (!areDetachedReady || !onStable.every(isServing)) return null;
  return latest(onStable.map(lastReadyAt)) + UNREADY_MS;
}

function failureOfAnswers(answers: readonly AnsweredPod[]): Failure {
  const failures = answers.flatMap(({ pod, answer }) => {
    if (answer.kind !== 'failed') return [];
    const { failure, probe } = answer;
    const part = { pod: pod.name, message: failure.message, ...(probe && { probe }) };
    return isHealthFailure(failure.reason) ? { ...failure, pods: [part] } : failure;
  });
  return joinFailures(failures);
}
