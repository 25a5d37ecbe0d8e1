/**
 * A wave of reloaded pods bakes at least as long as their readiness probes need to fail, whatever
 * the policy says. With Kubernetes' default probe, a bake of 8 s lasts 34 s. The first wave also
 * waits for readiness gates.
 */

import { isLastWave } from '../../../lib/model/progress.ts';
import type { Millis, Reason, TargetPod } from '../../../lib/model/situation.ts';
import { formatDuration, latest } from '../../../lib/model/words.ts';
import {
  hasReloaded,
  isLate,
  isReadyAnew,
  isServing,
  isUnconfirmed,
  probeFailsBy,
  runsCandidate,
  stablePods,
} from '../pods/index.ts';
import { isOneWay } from '../releases/index.ts';
import { type ActiveSnapshot, bakingSince } from '../state/index.ts';

/**
 * A pod does not say how long its readiness gate needs to fail. Load balancers usually need two or
 * three checks, which are up to 30 s apart.
 */
const READINESS_GATE_MS: Millis = 90_000;

/** The earliest time at which the open wave may pass. 0 if no probe is waited for. */
export function probesAnswerAt(snapshot: ActiveSnapshot): Millis {
  const answerAt = (pod: TargetPod) =>
    Math.max(probeFailsBy(pod) ?? 0, gateFailsBy(snapshot, pod) ?? 0) + loadingMs(snapshot, pod);
  return latest(findProbedPods(snapshot).map(answerAt));
}

export function sayAwaitingProbes(snapshot: ActiveSnapshot): Reason {
  const pods = findProbedPods(snapshot);
  const awaitsGate = (pod: TargetPod) =>
    (gateFailsBy(snapshot, pod) ?? 0) > (probeFailsBy(pod) ?? 0);
  if (pods.some(awaitsGate))
    return { reason: 'AwaitingReadinessGate', text: formatDuration(READINESS_GATE_MS) };
  const text = formatDuration(latest(pods.map(({ probes }) => probes?.readiness?.failureMs ?? 0)));
  const limitMs = latest(pods.map((pod) => loadingMs(snapshot, pod)));
  if (limitMs === 0) return { reason: 'AwaitingProbes', text };
  return { reason: 'AwaitingReloadAndProbes', limit: formatDuration(limitMs), text };
}

function findProbedPods(snapshot: ActiveSnapshot): readonly TargetPod[] {
  const { pods, rollout, now } = snapshot;
  // Without a next wave and without a way back, the answer would change nothing.
  const isFinal = isOneWay(rollout.noWaves);
  if (rollout.isUrgent || isFinal || keepsFailingPodsWaiting(snapshot)) return [];
  const isCured = (pod: TargetPod) => rollout.isCure && isReadyAnew(pod);
  // Otherwise an autoscaler could keep the last wave open for ever.
  const hasJoinedLastBake = (pod: TargetPod) =>
    isLastWave(rollout) &&
    isLate(pod, rollout) &&
    (pod.running?.at ?? 0) > (bakingSince(rollout) ?? now);
  return pods
    .filter((pod) => runsCandidate(pod, snapshot))
    .filter((pod) => (probeFailsBy(pod) ?? gateFailsBy(snapshot, pod)) !== null)
    .filter((pod) => !isCured(pod) && !hasJoinedLastBake(pod));
}

/**
 * The pods on stable are Ready, so only a gate can have found the cure. It has seen the canary
 * serve requests that they fail, which says more than a probe.
 */
function keepsFailingPodsWaiting(snapshot: ActiveSnapshot): boolean {
  if (!snapshot.rollout.isCure) return false;
  const onStable = stablePods(snapshot);
  return onStable.length > 0 && onStable.every(isServing);
}

/** Null unless the pod has a readiness gate, and has reloaded in the first wave. */
function gateFailsBy({ rollout }: ActiveSnapshot, pod: TargetPod): Millis | null {
  const isAwaited = rollout.wave === 0 && pod.hasReadinessGate && hasReloaded(pod);
  return isAwaited && pod.running !== null ? pod.running.at + READINESS_GATE_MS : null;
}

/**
 * Without `verify`, the app may go on serving its old config until `timeout`, for example because
 * it polls its files. Only the first wave waits for that, since the other pods run the same app.
 * An app that is known to have read the files needs no such time.
 */
function loadingMs({ rollout, policy }: ActiveSnapshot, pod: TargetPod): Millis {
  const mayLoadLater = isUnconfirmed(pod) && pod.running?.readAt === undefined;
  return rollout.wave === 0 && mayLoadLater ? policy.timeoutMs : 0;
}
