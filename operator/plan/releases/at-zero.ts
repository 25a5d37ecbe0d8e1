/**
 * The rules for a change that arrives while the workloads are scaled to zero. No pod can prove it,
 * and no pod needs protection. The next pods start on it, as they would without us: a person may
 * have stopped the app so that it never runs the old config again.
 * - An edit of ConfigMaps stays the candidate. The first pods are its canaries.
 * - Any other change has no way back, and becomes stable at once.
 */

import { openedWaves } from '../../../lib/model/progress.ts';
import type { Failure, Reason } from '../../../lib/model/situation.ts';
import { runsCandidate, startedPods } from '../pods/index.ts';
import {
  type ActiveView,
  causeOf,
  digestSpecs,
  type Facts,
  isActive,
  isPromoted,
  liveRevision,
  type Snapshot,
} from '../state/index.ts';
import { hasUnpassedRelease, openReleases } from './release-stages.ts';

/** No pod runs, and none is wanted. The next pods should start on the present config. */
export function isScaledToZero({ situation }: Facts): boolean {
  const { pods, workloads } = situation;
  if (pods.length > 0 || workloads.length === 0) return false;
  // If we cannot read a workload (`isUnseen`), its 0 is only a placeholder.
  return workloads.every(({ wanted, isUnseen }) => wanted === 0 && !isUnseen);
}

/**
 * Whether each new pod starts on the candidate, and is a canary. All waves must have their
 * approvals first, because any number of pods may come.
 */
export function isTriedOnFirstPods(snapshot: Snapshot): boolean {
  const { rollout, policy, state, stable, candidate, stableWithNewSecrets, workloads } = snapshot;
  if (!isActive(rollout) || !rollout.isAtZero || rollout.kind === 'Pending') return false;
  if (policy.waves.slice(openedWaves(rollout)).some(({ approval }) => approval)) return false;

  // The first pods are canaries only if they can be rolled back. That needs an edit of a ConfigMap,
  // because Secrets only move forward here, and it needs the stable pod specs.
  const changesConfigMaps = candidate !== (stableWithNewSecrets ?? stable);
  const isGoingBack = rollout.noWaves === 'GoingBack' || causeOf(rollout).isUndo;
  const hasStableSpecs = digestSpecs(workloads) === state.stable?.specs;
  return changesConfigMaps && hasStableSpecs && !isGoingBack;
}

/**
 * The next value of `rollout.isAtZero`. A pod may start on stable, for example in a pause. That
 * pod needs protection, so the rollout becomes an ordinary one when its turn has come.
 */
export function staysAtZero(view: ActiveView): boolean {
  if (isScaledToZero(view)) return view.rollout.isAtZero;
  if (!isTriedOnFirstPods(view)) return false;
  return startedPods(view.pods).every((pod) => pod.running === null || runsCandidate(pod, view));
}

/**
 * Whether the open wave passes at once, because the workloads are scaled to zero:
 * - The rollout has a new pod spec, and the new version may have migrated the app's data. The next
 *   pods must not start on the old code.
 * - The rollout began at zero, and does not wait for the first pods, or a person has promoted it.
 *   If it began with pods, its canary may have failed.
 */
export function passesAtZero(view: ActiveView): boolean {
  const { rollout } = view;
  if (!isScaledToZero(view)) return false;
  if (openReleases(view).some(({ isSameSpec }) => !isSameSpec)) return true;
  return rollout.isAtZero && (!isTriedOnFirstPods(view) || isPromoted(rollout));
}

/**
 * The pods were failing when they were scaled away, so their verdict will never come. They might
 * have recovered, so the first such failure earns a second try.
 */
export function findFailureAtZero(view: ActiveView): Failure | null {
  const isFailing = (it: Reason) => it.reason === 'CanaryFailing' || it.reason === 'PodRestarting';
  const failing = view.state.reasons.find(isFailing);
  if (failing === undefined || !isScaledToZero(view)) return null;
  const reason = causeOf(view.rollout).isLastTry ? 'PodNotReady' : 'Undecided';
  return { reason, message: `the pods were scaled away while they were failing: ${failing.text}` };
}

/**
 * Another policy is trying the edit, and no pod has it here. New pods start on stable meanwhile.
 */
export function awaitsTurn(snapshot: Snapshot): boolean {
  const { turn, source, candidate, pods, harm } = snapshot;
  if (turn?.kind !== 'begun' || liveRevision(source) !== candidate) return false;
  // A release, and a workload whose pods we may not replace, never wait for another policy: see
  // `holdByOtherPolicy`.
  if (harm !== undefined || hasUnpassedRelease(snapshot)) return false;
  return isTriedOnFirstPods(snapshot) && !pods.some((pod) => runsCandidate(pod, snapshot));
}

/** The sources have the edit that is waiting for pods, and a renewal that came after it. */
export function renewsCandidate({ source }: Facts): boolean {
  return source.kind === 'present' && source.renewsCandidate === true;
}

/** The edit is waiting for its first pods, which may take any time. */
export function awaitsScaleUp(snapshot: Snapshot): boolean {
  return isScaledToZero(snapshot) && isTriedOnFirstPods(snapshot);
}
