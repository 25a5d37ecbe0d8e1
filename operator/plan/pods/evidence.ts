/** When pods that are unhealthy speak against the edit that they run. A shared dependency that is away makes all pods unhealthy, whatever they run. */

import type { Failure, TargetPod, Millis, Owner, Revision, Snapshot, Uid } from '../situation.ts';
import { earliest, joinFailures } from '../words.ts';
import type { AnsweredPod } from './answer.ts';
import { hasStopped, isServing, isSince, startedPods, timeoutMs, UNREADY_MS } from './state.ts';

/** `refuse`: the edit failed. `undecided`: pods on stable are unhealthy, too. `alone`: no pod is left on stable to compare with. */
export type Evidence =
  | { readonly kind: 'refuse'; readonly failure: Failure }
  | { readonly kind: 'undecided'; readonly failure: Failure }
  | { readonly kind: 'alone' };

/** Compares the pods that failed on the candidate with the pods of the same workloads that run stable. Where sidecars bring the config nothing is compared: a failure fails the rollout. */
export function weighFailures(snapshot: Snapshot, answers: readonly AnsweredPod[]): Evidence {
  const { owners, progress, pods } = snapshot;
  const failures = answers.flatMap(({ answer }) => (answer.kind === 'failed' ? [answer.failure] : []));
  const failure = joinFailures(failures);
  if (owners === undefined) return { kind: 'refuse', failure };
  const isSecondTry = progress.startedBy?.kind === 'SecondTry';
  const failed = answers.flatMap(({ pod, answer }) => (answer.kind === 'failed' ? [pod.pin?.owner] : []));
  const onStable = startedPods(pods).filter(
    ({ pin, running }) => pin !== undefined && running?.revision === progress.stable && failed.includes(pin.owner),
  );
  // A pod that was unhealthy before the rollout says nothing.
  const comparable = onStable.filter((pod) => !wasUnhealthyBefore(pod, progress.startedAt ?? 0));
  const concerned = owners.filter(({ name }) => failed.includes(name));
  const sumOverOwners = (count: (owner: Owner) => number) => concerned.reduce((sum, owner) => sum + count(owner), 0);
  // Pods that were released for this rollout run stable, too.
  const others = comparable.length + sumOverOwners(({ detached }) => detached.length);
  const wanted = sumOverOwners((owner) => owner.wanted);
  if (others === 0 && wanted > 1 && answers.length > 1) return { kind: 'alone' };
  if (others === 0)
    return { kind: isSecondTry ? 'refuse' : 'undecided', failure: withText(failure, 'there is no other pod to compare it with') };
  const unhealthy =
    comparable.filter((pod) => isUnhealthySince(snapshot, pod, progress.startedAt ?? 0)).length +
    sumOverOwners(({ detached, detachedReady }) => detached.length - detachedReady);
  const counts = `${others - unhealthy} of ${others}`;
  const areBothUnhealthy = unhealthy / others >= failures.length / answers.length / 2;
  if (!areBothUnhealthy) return { kind: 'refuse', failure: withText(failure, `${counts} pods on stable are healthy`) };
  return { kind: isSecondTry ? 'refuse' : 'undecided', failure: withText(failure, `but only ${counts} pods on stable are healthy`) };
}

/** A pod that is back on stable has this time to get well. */
const RECOVERY_MS: Millis = 10_000;

/**
 * Pods that reload go back at once when one fails, since nobody is away for it. Whether pods on stable are unhealthy, too, is seen a moment later: each pod has its own
 * probe. Answers why the last failure proves nothing, or null.
 */
export function findOtherCause(snapshot: Snapshot): Failure | null {
  const { progress, pods, now } = snapshot;
  const { startedAt, waves, stable } = progress;
  const last = recentHealthFailure(snapshot);
  if (last === null) return null;
  const started = startedPods(pods).filter((pod) => !wasUnhealthyBefore(pod, startedAt ?? 0));
  const untouched = started.filter(({ running }) => running?.revision === stable && running.at < (startedAt ?? 0));
  // The last wave reached all. If most of them stay unhealthy on stable, too, there is another cause.
  const isProved = waves.some(({ passedAt }) => passedAt !== null) && started.every((pod) => recoversUntil(pod, stable) <= now);
  const others = untouched.length > 0 ? untouched : isProved || started.length === 1 ? started : [];
  const healthy = others.filter(({ ready }) => ready).length;
  if (others.length === 0 || healthy > others.length / 2) return null;
  const compared =
    started.length === 1
      ? 'there is no other pod to compare it with'
      : `but only ${healthy} of ${others.length} pods on stable are healthy`;
  return withText(last, compared);
}

/** When it can be told whether pods got well on stable. Null where nothing is awaited. */
export function recoveredAt(snapshot: Snapshot): Millis | null {
  const { pods, progress, now } = snapshot;
  const { candidate, stable } = progress;
  if (candidate !== null || recentHealthFailure(snapshot) === null) return null;
  const times = startedPods(pods).flatMap((pod) => (pod.ready ? [] : [recoversUntil(pod, stable)]));
  return earliest(times.filter((time) => time > now && Number.isFinite(time)));
}

/** The rollout has just failed since pods were unhealthy, and that may have another cause. */
function recentHealthFailure({ progress, owners, now }: Snapshot): Failure | null {
  const last = progress.quarantined.findLast(({ rollout }) => rollout === progress.rollout);
  const isHealthFailure = last?.reason === 'MemberNotReady' || last?.reason === 'MemberRestarted';
  return owners !== undefined || !isHealthFailure || progress.startedBy?.kind === 'SecondTry' || now >= last.at + UNREADY_MS ? null : last;
}

function recoversUntil({ running }: TargetPod, stable: Revision | null): Millis {
  return running === null || running.revision !== stable ? Number.POSITIVE_INFINITY : running.at + RECOVERY_MS;
}

function withText({ reason, message }: Failure, more: string): Failure {
  return { reason, message: `${message}; ${more}` };
}

function wasUnhealthyBefore(pod: TargetPod, startedAt: Millis): boolean {
  const { unreadySince, bornAt } = pod;
  return !isServing(pod) && !isSince(Math.max(unreadySince ?? 0, bornAt), startedAt);
}

/** The pod stopped being Ready, or its container started again, since the rollout began; or it was made since, and does not get Ready. */
function isUnhealthySince({ policy, now }: Snapshot, pod: TargetPod, startedAt: Millis): boolean {
  const { pin, bornAt, startedAt: restarts } = pod;
  const hasRestarted = restarts.filter((at) => isSince(at, startedAt) && at > (pin?.firstReadyAt ?? 0)).length > policy.restarts;
  if (isServing(pod) || pin === undefined) return hasRestarted;
  return (
    hasRestarted ||
    hasStopped(pod) ||
    (pin.trouble !== null && pin.trouble.cause !== 'outside') ||
    now >= (pin.begunAt ?? bornAt) + timeoutMs(policy, pin)
  );
}

/** A pod that was not Ready for so long, while most others were, is unhealthy for a reason of its own. */
const OWN_REASON_MS: Millis = 600_000;

/**
 * When the pods have been Ready for so long: then an undecided edit is tried once more. Null where half of them are not Ready. Pods that were unhealthy before the rollout, such
 * as standbys, are not waited for.
 */
export function healthyAt({ pods: allPods, progress }: Pick<Snapshot, 'pods' | 'progress'>, bakeMs: Millis): Millis | null {
  const pods = startedPods(allPods).filter((pod) => !wasUnhealthyBefore(pod, progress.startedAt ?? 0));
  const unhealthy = pods.filter((pod) => !isServing(pod));
  if (unhealthy.length > 0 && unhealthy.length >= pods.length / 2) return null;
  const times = pods.map((pod) => {
    const { pin, readySince = 0, unreadySince, bornAt } = pod;
    return unhealthy.includes(pod) ? (unreadySince ?? bornAt) + OWN_REASON_MS : (pin?.readyAt ?? readySince);
  });
  const failedAt = progress.quarantined.at(-1)?.at ?? 0;
  return times.reduce((last, at) => Math.max(last, at), failedAt) + bakeMs;
}

/**
 * In the last wave no pod is left on stable to compare with. If pods fail there, two unhealthy ones are replaced: one on stable, and one on the candidate. Which of them gets
 * well tells whether the edit is at fault, or a restart was all that they needed.
 */

export type Trial = {
  /** `keep`: the pod that started again on the candidate is healthy. `refuse`: it is unhealthy, and the one on stable is healthy. `wait`: neither is known. */
  readonly verdict: 'keep' | 'refuse' | 'wait';
  /** Unhealthy pods that are replaced on stable, or were. */
  readonly onStable: ReadonlySet<Uid>;
  /** How many new pods have to start on stable before others may start on the candidate. */
  readonly stableWanted: number;
  /** Unhealthy pods that start again on the candidate. */
  readonly restart: readonly TargetPod[];
};

/** Null where there is no trial. It needs nothing but when it began: pods that were made since are those that were replaced for it. */
export function judgeTrial(snapshot: Snapshot, answers: readonly AnsweredPod[]): Trial | null {
  const { progress, pods: allPods, owners = [], policy, now } = snapshot;
  const { trialStartedAt: since, candidate, stable } = progress;
  if (since === null || candidate === null || stable === null) return null;
  const pods = startedPods(allPods).filter(({ pin }) => pin !== undefined);
  const isNew = ({ bornAt }: TargetPod) => isSince(bornAt, since);
  const onStable = pods.filter(({ running }) => running?.revision === stable);
  const onCandidate = pods.filter(({ running }) => running?.revision === candidate);
  const restarted = onCandidate.filter(isNew);
  const failed = answers.flatMap(({ pod, answer }) => (answer.kind === 'failed' ? [pod] : []));
  const missing = owners.reduce((sum, owner) => sum + owner.missing, 0);
  const isAnyHealthy = pods.some(({ ready }) => ready);
  // While no pod serves, also one that started again may go back.
  const unhealthy = isAnyHealthy ? failed.filter((pod) => !isNew(pod)) : failed;

  if (restarted.some(({ ready }) => ready)) return { verdict: 'keep', onStable: new Set(), stableWanted: 0, restart: unhealthy };
  // The others got well by themselves. The pod on stable goes forward, and is the one that starts again on the candidate.
  if (isAnyHealthy && unhealthy.length + restarted.length + missing === 0)
    return { verdict: 'wait', onStable: new Set(), stableWanted: 0, restart: [] };
  const isStableHealthy = onStable.some(({ ready }) => ready) || (onStable.length === 0 && isAnyHealthy);
  const verdict = isStableHealthy && failed.some(isNew) ? 'refuse' : 'wait';
  // While no pod serves, one more may go back after each timeout: nothing gets worse by it.
  const more = isAnyHealthy ? 0 : Math.floor((now - since) / timeoutMs(policy));
  // A single unhealthy pod among well ones only starts again: the others show that the candidate can run.
  const stableWanted = onStable.length > 0 || unhealthy.length > 1 || !isAnyHealthy ? 1 + more : 0;
  const next = missing > 0 ? [] : unhealthy.slice(0, Math.max(0, stableWanted - onStable.length));
  const isTurnOfCandidate = restarted.length === 0 && missing === 0 && onStable.length >= Math.min(stableWanted, 1);
  return {
    verdict,
    onStable: new Set([...onStable, ...next].map(({ uid }) => uid)),
    stableWanted,
    restart: isTurnOfCandidate ? unhealthy.filter((pod) => !next.includes(pod)).slice(0, 1) : [],
  };
}
