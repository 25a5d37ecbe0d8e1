/**
 * Small questions about the state of pods, which every step of the planner asks.
 *
 * A pod gets new config in one of two ways:
 * - It reloads in place. It is "asked" for a revision until its sidecar answers with an "ack".
 * - It is replaced. Only such a pod has a `pin`, which says what config it was created with, and
 *   how its start went.
 *
 * These questions about an unready pod sound alike. For a pod that is replaced:
 *
 * | Question           | True if the pod is not Ready, and                             |
 * | ------------------ | ------------------------------------------------------------- |
 * | `isYetToServe`     | never was                                                     |
 * | `hasLostReadiness` | was Ready before                                              |
 * | `isCrashing`       | its containers end, or cannot start with their config         |
 * | `hasFailed`        | has any trouble, or has used up its grace period              |
 * | `isFailing`        | `hasFailed`, but not for an outside cause such as a full node |
 */

import { isQuarantined } from '../../../lib/model/progress.ts';
import type {
  DepartedPod,
  Millis,
  Owner,
  Pin,
  Policy,
  Revision,
  Situation,
  TargetPod,
} from '../../../lib/model/situation.ts';
import type { Facts, Snapshot } from '../snapshot.ts';

/**
 * The extra time for an ack to arrive, after the policy's `timeout`. A sidecar that was killed
 * needs some seconds to come back.
 */
export const ACK_GRACE_MS: Millis = 5_000;

/**
 * The time that a sidecar needs to find a new leader. The sidecar gives up a silent leader after at
 * most 50 s. At least 13 s of that time have passed when the new leader starts.
 */
export const REPORT_MS: Millis = 45_000;

/** A sidecar that has lost its stream begins to copy the live sources after this time. */
const CUT_OFF_MS: Millis = 90_000;

type Clock = Pick<Situation, 'policy' | 'leaderSince' | 'now'>;
type PodsAndClock = Pick<Situation, 'pods'> & Clock;

/**
 * A pod that was Ready has this time to be Ready again. The failover of a shared dependency makes
 * all pods unready for some seconds.
 */
export const UNREADY_MS: Millis = 30_000;

/** Also true of the placeholder for a pod that does not exist yet: see missing.ts. */
export function reloadsInPlace({ pin }: TargetPod): boolean {
  return pin === undefined;
}

/** The pod is replaced to get new config, and a sidecar delivers the files that it starts with. */
export function bootsFromSidecar({ pin }: TargetPod): boolean {
  return pin?.isStarting !== undefined;
}

/**
 * How long to wait for a pod that was asked, lost its stream, or is starting. A startup probe may
 * allow more time than the policy.
 */
export function timeoutMs(policy: Policy, pin?: Pick<Pin, 'startupMs'>): Millis {
  return Math.max(policy.timeoutMs, pin?.startupMs ?? 0) + ACK_GRACE_MS;
}

/**
 * Kubernetes calls the pod Ready, though maybe not yet for its owner's `minReadySeconds`. Such a
 * pod has not failed, and budgets protect it.
 */
export function isServing({ ready, pin }: TargetPod): boolean {
  return ready || pin?.readyAt != null;
}

/** The pod is not Ready, and is in trouble or has used up its grace period. */
export function hasFailed(
  pod: TargetPod,
  { policy, now }: Pick<Snapshot, 'policy' | 'now'>,
): boolean {
  return !isServing(pod) && (pod.pin?.trouble != null || now >= graceEndsAt(pod, policy));
}

/** The end of the time in which an unready pod may start or recover. */
export function graceEndsAt(pod: TargetPod, policy: Policy): Millis {
  const { pin, bornAt, unreadySince } = pod;
  return hasLostReadiness(pod)
    ? (unreadySince ?? 0) + UNREADY_MS
    : (pin?.begunAt ?? bornAt) + timeoutMs(policy, pin);
}

/** The pod was Ready before, and is not Ready now. Known only for pods that are replaced. */
export function hasLostReadiness(pod: TargetPod): boolean {
  const { pin, unreadySince } = pod;
  if (isServing(pod) || pin?.begunAt == null) return false;
  const wasSeenReady = pin.firstReadyAt !== null;
  const becameUnreadyAfterStart = (unreadySince ?? 0) > pin.begunAt;
  return wasSeenReady || becameUnreadyAfterStart;
}

/**
 * The end of a new leader's wait for reports. The wait is never shorter than a reconnect. Otherwise
 * a late canary would lose its slot, and two pods would have the candidate.
 */
export function reportsDeadline({ policy, leaderSince }: Clock): Millis {
  return leaderSince + Math.max(timeoutMs(policy), REPORT_MS);
}

/** The managed pods whose app has started, and whose node answers. Shares refer to these pods. */
export function startedPods(pods: readonly TargetPod[]): readonly TargetPod[] {
  return pods.filter(({ managed, phase, isLost }) => managed && phase === 'running' && !isLost);
}

export function areAllUnmanaged(pods: readonly TargetPod[]): boolean {
  return pods.length > 0 && pods.every(({ managed }) => !managed);
}

/**
 * Started pods that may still report to a new leader. The leader opens no wave and fails no pod
 * until they have reported.
 */
export function unreportedPods(situation: PodsAndClock): readonly TargetPod[] {
  return startedPods(situation.pods).filter((pod) => isUnreported(situation, pod));
}

export function isUnreported(clock: Clock, { link }: TargetPod): boolean {
  return link.kind === 'unreported' && clock.now < reportsDeadline(clock);
}

/** The pod is replaced to get new config, and its running sidecar has not said which files it has. */
export function hasUnknownFiles({ pin }: TargetPod): boolean {
  return pin?.isStarting === false && pin.on === null;
}

/**
 * No started pod is Ready, and none is still starting. Then unready pods are asked too, so that a
 * fix can land. Starting pods are not broken: their apps do not listen yet, and would refuse every
 * config.
 */
export function areAllPodsDown(situation: PodsAndClock): boolean {
  const started = startedPods(situation.pods);
  return (
    started.length > 0 &&
    started.every(({ ready }) => !ready) &&
    startDeadlines(situation).length === 0
  );
}

/**
 * For each pod that is still starting: the end of its start time. The time counts from the first
 * start, so a crash loop does not extend it.
 */
export function startDeadlines({ pods, policy, now }: PodsAndClock): readonly Millis[] {
  return startedPods(pods)
    .filter(({ ready }) => !ready)
    .map(
      ({ startedAt, bornAt }) =>
        (startedAt.length === 0 ? bornAt : Math.min(...startedAt)) + timeoutMs(policy),
    )
    .filter((time) => time > now);
}

/** The pod is being asked for the revision, or runs it and is not being asked for another one. */
export function runsOrIsAskedFor(
  { running, asked, isBehind }: TargetPod,
  revision: Revision,
): boolean {
  return (asked ?? running)?.revision === revision && isBehind !== true;
}

export function runsCandidate({ running, isBehind }: TargetPod, { candidate }: Snapshot): boolean {
  return candidate !== null && running?.revision === candidate && isBehind !== true;
}

/** Stable and the candidate may be the same revision. Then the pods that are behind run stable. */
export function runsStable(pod: TargetPod, snapshot: Snapshot): boolean {
  const { stable } = snapshot;
  return pod.running?.revision === stable && !runsCandidate(pod, snapshot);
}

/**
 * The pod's containers end, or cannot start with its config. Unlike a standby, it serves nobody.
 */
export function isCrashing(pod: TargetPod): boolean {
  const cause = pod.pin?.trouble?.cause;
  return !isServing(pod) && (cause === 'ended' || cause === 'config');
}

/** The pod fails in a way that other config may cure. */
export function isFailing(pod: TargetPod, snapshot: Pick<Snapshot, 'policy' | 'now'>): boolean {
  const { pin, ready, endedAt, startedAt } = pod;
  // An unready pod that reloads may be a standby, so only a crash loop counts.
  if (reloadsInPlace(pod)) return !ready && endedAt.length > 0 && startedAt.length > 1;
  return hasFailed(pod, snapshot) && pin?.trouble?.cause !== 'outside';
}

/**
 * A pod that was made in this wave, and did not get the candidate, is not replaced for this long.
 * Otherwise pods would be replaced in a loop while the webhook cannot reach the leader.
 */
export const MIN_POD_AGE_MS: Millis = 60_000;

export function wasJustCreatedInWave({ now, rollout }: Snapshot, { bornAt }: TargetPod): boolean {
  return bornAt >= (rollout.waves.at(-1)?.openedAt ?? 0) && now < bornAt + MIN_POD_AGE_MS;
}

/**
 * The pod runs, or is being asked for, a revision that is neither stable nor the candidate. It
 * needs a new assignment in any case.
 */
export function isOnSuperseded(
  { running, asked }: TargetPod,
  { stable, candidate }: Snapshot,
): boolean {
  const revision = asked?.revision ?? running?.revision ?? null;
  return stable !== null && revision !== null && revision !== stable && revision !== candidate;
}

/**
 * The pod goes back to stable without waiting for budget: its revision failed or was given up, or
 * it is being asked. A pod on an earlier stable waits for budget. A pod on a superseded revision
 * waits too, so that two good edits do not reload all pods at once.
 */
export function returnsAtOnce(pod: TargetPod, snapshot: Snapshot): boolean {
  const { running, asked } = pod;
  const { candidate, state } = snapshot;
  // If the pod's revision is unknown, stable is the safest one.
  if (asked !== null || running === null || running.revision === null) return true;
  if (isQuarantined(snapshot, running.revision)) return true;
  // A pod that crashes on a superseded edit goes back before a healthy pod risks the next one.
  const hasCrashed =
    reloadsInPlace(pod) && isOnSuperseded(pod, snapshot) && isFailing(pod, snapshot);
  const isNewerThanStable = running.at >= (state.stable?.since ?? 0);
  return isNewerThanStable && (candidate === null || hasCrashed);
}

/** Since when the pod's sidecar is not connected; null while it is. */
export function awaySince({ link }: TargetPod, leaderSince: Millis): Millis | null {
  switch (link.kind) {
    case 'connected':
      return null;
    case 'away':
      return link.since;
    case 'unreported':
      return leaderSince;
  }
}

/** Whether `at` is not before `since`. The API server rounds times down to the second. */
export function isSince(at: Millis, since: Millis): boolean {
  return at >= Math.floor(since / 1000) * 1000;
}

/**
 * Finds the pods of a workload by one lookup: a policy may select 10,000 pods of as many workloads.
 */
export function byOwner<T extends TargetPod>(
  candidates: readonly T[],
): (owner: Pick<Owner, 'name'>) => readonly T[] {
  const groups = Map.groupBy(candidates, ({ owner }) => owner);
  return ({ name }) => groups.get(name) ?? [];
}

/** The pod refers to the copies of that revision. That may be true of several revisions at once. */
export function isPinnedTo({ pin }: TargetPod, revision: Revision | null): boolean {
  return revision !== null && pin?.on?.includes(revision) === true;
}

export function servingDetached({ departed }: Facts, { detached }: Owner): readonly DepartedPod[] {
  if (detached.length === 0) return [];
  return departed.filter(({ uid, state }) => state === 'serving' && detached.includes(uid));
}

/** A detached or terminating pod has the candidate's content, and that differs from stable. */
export function departsWithCandidate({ on }: DepartedPod, { candidate, stable }: Facts): boolean {
  return candidate !== null && on.includes(candidate) && !on.includes(stable ?? '');
}

export function wasEverReady({ ready, pin }: TargetPod): boolean {
  return ready || pin?.firstReadyAt != null;
}

/** The pod does not serve, and is not known to have served before. */
export function isYetToServe(pod: TargetPod): boolean {
  return !isServing(pod) && !hasLostReadiness(pod);
}

/** The pod of a generated policy has no sidecar, or one that does not reach the operator. */
export function followsLiveSources(
  clock: Clock & Pick<Situation, 'isGenerated'>,
  pod: TargetPod,
): boolean {
  return pod.readsLive === true || isCutOff(clock, pod);
}

export function isCutOff(clock: Clock & Pick<Situation, 'isGenerated'>, pod: TargetPod): boolean {
  return clock.now >= (cutOffAt(clock, pod) ?? Infinity);
}

/** When a silent sidecar of a generated policy counts as cut off. Null if it is not silent. */
export function cutOffAt(
  clock: Clock & Pick<Situation, 'isGenerated'>,
  { link, ready, unreadySince, bornAt }: TargetPod,
): Millis | null {
  if (!clock.isGenerated || !ready || link.kind === 'connected') return null;
  if (link.kind === 'unreported') return Math.max(reportsDeadline(clock), bornAt + REPORT_MS);
  // The containers on a dead node still look ready, but their pod does not.
  return unreadySince === null ? link.since + CUT_OFF_MS : null;
}

/** The waves pick this pod. Pods with a role are moved by a release, or stay: see roles.ts. */
export function isInWaves({ role }: TargetPod): boolean {
  return role === undefined;
}
