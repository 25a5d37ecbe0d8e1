/**
 * Decides whether an edit is at fault when pods become unhealthy on it. The cause may be the outage of a shared dependency, such as a database. So the
 * pods on the candidate (the edited config) are compared with the pods on stable (the last good config):
 * - `weighFailures` compares them before the rollback, for pods that get new config by being replaced.
 * - `findOtherCause` compares them after the rollback, for pods that a sidecar reloads.
 * - `judgeTrial` replaces two pods and compares these, if no pod is left on stable.
 * An edit is "undecided" if the comparison shows nothing. It is normally rolled back, and is tried once more when the pods are healthy.
 */

import type {
  Failure,
  TargetPod,
  Millis,
  Owner,
  Revision,
  Snapshot,
  Uid,
} from '../../../lib/model/situation.ts';
import { earliest, joinFailures } from '../../../lib/model/words.ts';
import type { AnsweredPod } from './answer.ts';
import {
  hasStopped,
  isServing,
  isSince,
  runsCandidate,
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
  const { owners, progress, pods } = snapshot;
  const failures = answers.flatMap(({ answer }) =>
    answer.kind === 'failed' ? [answer.failure] : [],
  );
  const failure = joinFailures(failures);
  const failed = answers.flatMap(({ pod, answer }) => (answer.kind === 'failed' ? pod : []));
  // With sidecars, the rollback comes first and the comparison later.
  if (failed.every(({ pin }) => pin === undefined)) return { kind: 'fail', failure };
  const isSecondTry = progress.startedBy?.kind === 'SecondTry';
  const failedOwnerNames = failed.map(({ owner }) => owner);
  const onStable = startedPods(pods).filter(
    (pod) => runsStable(pod, progress) && failedOwnerNames.includes(pod.owner),
  );
  // A pod that was unhealthy before the rollout is no evidence.
  const comparable = onStable.filter((pod) => !wasUnhealthyBefore(pod, progress.startedAt ?? 0));
  const failedOwners = owners.filter(({ name }) => failedOwnerNames.includes(name));
  const sumOverOwners = (count: (owner: Owner) => number) =>
    failedOwners.reduce((sum, owner) => sum + count(owner), 0);
  // A detached pod was taken out of its ReplicaSet, and serves until its successor is Ready. It runs stable too.
  const stableCount = comparable.length + sumOverOwners(({ detached }) => detached.length);
  const wanted = sumOverOwners((owner) => owner.wanted);
  // `compare` begins a trial, which needs two pods to replace, and other content to compare with.
  const canCompare =
    progress.candidate !== progress.stable && failed.every(({ role }) => role === undefined);
  if (stableCount === 0 && wanted > 1 && answers.length > 1 && canCompare)
    return { kind: 'compare', failure };
  // A second try would stop an only pod once more, or all pods if there are no waves.
  const hasNoWaves =
    progress.noWaves !== null ||
    snapshot.releases.some(({ state, noWaves }) => state === 'open' && noWaves !== null);
  if (stableCount === 0)
    return {
      kind: isSecondTry || wanted <= 1 || hasNoWaves ? 'fail' : 'undecided',
      failure: appendToMessage(failure, 'there is no other pod to compare it with'),
    };
  const unhealthyStableCount =
    comparable.filter((pod) => isUnhealthySince(snapshot, pod, progress.startedAt ?? 0)).length +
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
    kind: isSecondTry ? 'fail' : 'undecided',
    failure: appendToMessage(failure, `but only ${healthyOfAll} pods on stable are healthy`),
  };
}

/**
 * When the pods on stable will have served for `UNREADY_MS` again. The pods on the candidate have
 * then had the same time to recover. Null while a pod that failed in this rollout is not Ready.
 */
export function stableRecoveredAt({ pods, owners, progress }: Snapshot): Millis | null {
  const onStable = startedPods(pods).filter(
    (pod) => runsStable(pod, progress) && !wasUnhealthyBefore(pod, progress.startedAt ?? 0),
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
  const { progress, pods, now } = snapshot;
  const { startedAt, waves, stable } = progress;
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
  const { pods, progress, now } = snapshot;
  const { candidate, stable } = progress;
  if (candidate !== null || recentHealthFailure(snapshot) === null) return null;
  const times = startedPods(pods).flatMap((pod) =>
    pod.ready ? [] : [recoveryDeadline(pod, stable)],
  );
  return earliest(times.filter((time) => time > now && Number.isFinite(time)));
}

/** Returns the failure if the rollout has just failed because of unhealthy pods. Always null for a second try, and for pods that are replaced. */
function recentHealthFailure({ progress, driver, now }: Snapshot): Failure | null {
  const last = progress.quarantined.findLast(({ rollout }) => rollout === progress.rollout);
  const isHealthFailure = last?.reason === 'MemberNotReady' || last?.reason === 'MemberRestarted';
  return driver === 'replace' ||
    !isHealthFailure ||
    progress.startedBy?.kind === 'SecondTry' ||
    now >= last.at + UNREADY_MS
    ? null
    : last;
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

function wasUnhealthyBefore(pod: TargetPod, startedAt: Millis): boolean {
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

/** A pod that is not Ready for this long, while most others are Ready, has a problem of its own. It no longer delays the second try. */
const MAX_WAIT_FOR_POD_MS: Millis = 600_000;

/**
 * Returns when the pods will have been Ready for `bakeMs`. An undecided edit is tried again at that time. Null if at least half of the pods are not Ready. Pods
 * that were unhealthy before the rollout, such as standbys, do not count.
 */
export function healthyAt(
  { pods: allPods, progress }: Pick<Snapshot, 'pods' | 'progress'>,
  bakeMs: Millis,
): Millis | null {
  const pods = startedPods(allPods).filter(
    (pod) => !wasUnhealthyBefore(pod, progress.startedAt ?? 0),
  );
  const unhealthy = pods.filter((pod) => !isServing(pod));
  if (unhealthy.length > 0 && unhealthy.length >= pods.length / 2) return null;
  const settledTimes = pods.map((pod) => {
    const { pin, readySince = 0, unreadySince, bornAt } = pod;
    return unhealthy.includes(pod)
      ? (unreadySince ?? bornAt) + MAX_WAIT_FOR_POD_MS
      : (pin?.readyAt ?? readySince);
  });
  const failedAt = progress.quarantined.at(-1)?.at ?? 0;
  return settledTimes.reduce((last, at) => Math.max(last, at), failedAt) + bakeMs;
}

/**
 * In the last wave, no pod is left on stable to compare with. If pods fail there, a trial replaces two unhealthy pods: one on stable, and one on the candidate.
 * Their health shows whether the edit is at fault, or whether the pods only needed a restart.
 */
export type Trial = {
  /** `keep`: the new pod on the candidate is healthy. `refuse`: that pod is unhealthy, and the pod on stable is healthy. `wait`: there is no result yet. */
  readonly verdict: 'keep' | 'refuse' | 'wait';
  /** Pods that the trial puts on stable, or has put there. */
  readonly onStable: ReadonlySet<Uid>;
  /** How many new pods have to start on stable before others may start on the candidate. */
  readonly stableWanted: number;
  /** Unhealthy pods that start again on the candidate. */
  readonly restart: readonly TargetPod[];
};

/**
 * Returns the state of the trial and its next step, or null if no trial runs. Only the start time is stored: pods that are younger than the trial are
 * its replacements. The steps:
 * 1. Replace one failed pod by a pod on stable.
 * 2. Replace another failed pod by a new pod on the candidate.
 * 3. If that new pod gets Ready, keep the candidate. If it fails while stable is healthy, refuse the candidate.
 */
export function judgeTrial(snapshot: Snapshot, answers: readonly AnsweredPod[]): Trial | null {
  const { progress, pods: allPods, owners, policy, now } = snapshot;
  const { trialStartedAt: since, candidate, stable } = progress;
  if (since === null || candidate === null || stable === null) return null;
  const pods = startedPods(allPods).filter(
    ({ pin, role }) => pin !== undefined && role === undefined,
  );
  const isNew = ({ bornAt }: TargetPod) => isSince(bornAt, since);
  const onStable = pods.filter((pod) => runsStable(pod, progress));
  const onCandidate = pods.filter((pod) => runsCandidate(pod, progress));
  const newOnCandidate = onCandidate.filter(isNew);
  const failed = answers.flatMap(({ pod, answer }) => (answer.kind === 'failed' ? [pod] : []));
  const missingCount = owners.reduce((sum, owner) => sum + owner.missing, 0);
  const isAnyReady = pods.some(({ ready }) => ready);
  // While no pod serves, a pod that the trial restarted may go back to stable too.
  const unhealthy = isAnyReady ? failed.filter((pod) => !isNew(pod)) : failed;

  if (newOnCandidate.some(({ ready }) => ready))
    return { verdict: 'keep', onStable: new Set(), stableWanted: 0, restart: unhealthy };
  // The other pods recovered by themselves. The pod on stable now moves to the candidate, and serves as the restarted pod.
  if (isAnyReady && unhealthy.length + newOnCandidate.length + missingCount === 0)
    return { verdict: 'wait', onStable: new Set(), stableWanted: 0, restart: [] };
  // Without a pod on stable, any Ready pod shows that there is no general outage.
  const isStableHealthy =
    onStable.some(({ ready }) => ready) || (onStable.length === 0 && isAnyReady);
  const verdict = isStableHealthy && failed.some(isNew) ? 'refuse' : 'wait';
  // While no pod serves, one more pod may go back after each timeout. That cannot make things worse.
  const extraPodsOnStable = isAnyReady ? 0 : Math.floor((now - since) / timeoutMs(policy));
  // A single unhealthy pod among healthy pods needs no pod on stable, and is only restarted. The others show that the candidate can run.
  const stableWanted =
    onStable.length > 0 || unhealthy.length > 1 || !isAnyReady ? 1 + extraPodsOnStable : 0;
  // No pod is replaced while a workload has yet to create a pod.
  const movingToStable =
    missingCount > 0 ? [] : unhealthy.slice(0, Math.max(0, stableWanted - onStable.length));
  const mayRestartOnCandidate =
    newOnCandidate.length === 0 &&
    missingCount === 0 &&
    onStable.length >= Math.min(stableWanted, 1);
  return {
    verdict,
    onStable: new Set([...onStable, ...movingToStable].map(({ uid }) => uid)),
    stableWanted,
    restart: mayRestartOnCandidate
      ? unhealthy.filter((pod) => !movingToStable.includes(pod)).slice(0, 1)
      : [],
  };
}
