/** Decides whether unhealthy pods are evidence against an edit. The outage of a shared dependency makes all pods unhealthy, whatever they run. */

import type { Failure, TargetPod, Millis, Owner, Revision, Snapshot, Uid } from '../situation.ts';
import { earliest, joinFailures } from '../words.ts';
import type { AnsweredPod } from './answer.ts';
import { hasStopped, isServing, isSince, startedPods, timeoutMs, UNREADY_MS } from './state.ts';

/** `refuse`: the edit failed. `undecided`: pods on stable are unhealthy, too. `alone`: no pod is left on stable to compare with. */
type Evidence =
  | { readonly kind: 'refuse'; readonly failure: Failure }
  | { readonly kind: 'undecided'; readonly failure: Failure }
  | { readonly kind: 'alone' };

/** Compares the pods that failed on the candidate with the same workloads' pods on stable. With sidecars there is no comparison: a failure fails the rollout. */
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
  // A pod that was unhealthy before the rollout is no evidence.
  const comparable = onStable.filter((pod) => !wasUnhealthyBefore(pod, progress.startedAt ?? 0));
  const concerned = owners.filter(({ name }) => failed.includes(name));
  const sumOverOwners = (count: (owner: Owner) => number) => concerned.reduce((sum, owner) => sum + count(owner), 0);
  // Pods that were detached for this rollout run stable too.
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

/** A pod that is back on stable has this time to recover. */
const RECOVERY_MS: Millis = 10_000;

/**
 * Returns the last failure with the reason why it proves nothing, or null. Pods that reload go back as soon as one fails, because a reload costs no availability.
 * Whether pods on stable are unhealthy too shows only later, because each pod has its own probe.
 */
export function findOtherCause(snapshot: Snapshot): Failure | null {
  const { progress, pods, now } = snapshot;
  const { startedAt, waves, stable } = progress;
  const last = recentHealthFailure(snapshot);
  if (last === null) return null;
  const started = startedPods(pods).filter((pod) => !wasUnhealthyBefore(pod, startedAt ?? 0));
  const untouched = started.filter(({ running }) => running?.revision === stable && running.at < (startedAt ?? 0));
  // The last wave reached all pods. If most of them stay unhealthy on stable too, the failure has another cause.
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

/** The next time when an unhealthy pod should have recovered on stable. Null if no pod is awaited. */
export function recoveredAt(snapshot: Snapshot): Millis | null {
  const { pods, progress, now } = snapshot;
  const { candidate, stable } = progress;
  if (candidate !== null || recentHealthFailure(snapshot) === null) return null;
  const times = startedPods(pods).flatMap((pod) => (pod.ready ? [] : [recoversUntil(pod, stable)]));
  return earliest(times.filter((time) => time > now && Number.isFinite(time)));
}

/** Returns the failure if the rollout has just failed because of unhealthy pods. Such a failure may have another cause. */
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

/** Since the rollout began, the pod stopped being Ready or restarted, or it was created and does not get Ready. */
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

/** A pod that is not Ready for this long, while most others are Ready, has a problem of its own. */
const OWN_REASON_MS: Millis = 600_000;

/**
 * Returns when the pods will have been Ready for `bakeMs`. An undecided edit is tried again at that time. Null if at least half of the pods are not Ready. Pods
 * that were unhealthy before the rollout, such as standbys, do not count.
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

/** Null if no trial runs. Only the start time is stored: pods that are younger than the trial are its replacements. */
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
  // While no pod serves, a pod that the trial restarted may go back to stable too.
  const unhealthy = isAnyHealthy ? failed.filter((pod) => !isNew(pod)) : failed;

  if (restarted.some(({ ready }) => ready)) return { verdict: 'keep', onStable: new Set(), stableWanted: 0, restart: unhealthy };
  // The other pods recovered by themselves. The pod on stable now moves to the candidate, and serves as the restarted pod.
  if (isAnyHealthy && unhealthy.length + restarted.length + missing === 0)
    return { verdict: 'wait', onStable: new Set(), stableWanted: 0, restart: [] };
  const isStableHealthy = onStable.some(({ ready }) => ready) || (onStable.length === 0 && isAnyHealthy);
  const verdict = isStableHealthy && failed.some(isNew) ? 'refuse' : 'wait';
  // While no pod serves, one more pod may go back after each timeout. That cannot make things worse.
  const more = isAnyHealthy ? 0 : Math.floor((now - since) / timeoutMs(policy));
  // A single unhealthy pod among healthy pods is only restarted. The others show that the candidate can run.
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
