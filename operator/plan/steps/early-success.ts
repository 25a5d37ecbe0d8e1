/**
 * The cases in which the next change arrives while the candidate already serves on all pods.
 * The candidate then becomes stable before its bake ends. Going back first would replace
 * every pod, and start old code, for nothing.
 *
 * | Case                      | The next change arrives when              | It is      | Gates   |
 * | ------------------------- | ----------------------------------------- | ---------- | ------- |
 * | `isNearlyDone`            | the last wave is baking                   | any change | strict  |
 * | `isCompleteAndOvertaken`  | the old ReplicaSet is empty               | a template | lenient |
 * | `hasCompletedDeployments` | the old ReplicaSet is empty               | an edit    | lenient |
 * | `hasOutlivedOldTemplate`  | Kubernetes has deleted the old ReplicaSet | any change | lenient |
 * | `isRolledOutByKubernetes` | the controller has not waited for waves   | an edit    | strict  |
 *
 * Strict: all gates pass now. Lenient: a gate may still be waiting for its result, if the target
 * is "proved" (see `isProved`). The lenient cases are those in which superseding would start old
 * code, or give new code the old config.
 */

import type { GateVerdict, TargetPod } from '../../../lib/model/situation.ts';
import { causeOf, currentRestart } from '../causes.ts';
import { countMissing } from '../pods/missing.ts';
import { isFailing, isServing, isYetToServe } from '../pods/pod-health.ts';
import { isPinnedTo } from '../pods/pod-revision.ts';
import { hasUnknownFiles } from '../pods/sidecar-reports.ts';
import { mustRunAlone } from '../pods/spare.ts';
import { waitingReleases } from '../releases/find-releases.ts';
import { countUnreleased } from '../releases/reach.ts';
import { recordsOfRollout } from '../releases/release-records.ts';
import { isInProvedLastWave } from '../rollout.ts';
import type { ActiveView, Release } from '../snapshot.ts';
import { judgeGates } from './measured-gates.ts';
import { isOnAllPods } from './measurements.ts';

/** An earlier wave has passed, and the last one is baking. */
export function isNearlyDone(view: ActiveView): boolean {
  return isInProvedLastWave(view.rollout) && isWaveHealthy(view) && passesGatesStrictly(view);
}

/**
 * A Deployment gets its next template during the last bake of a release:
 * 1. Template A is stable, and B rolls out.
 * 2. In the last wave, the ReplicaSet of A goes to zero. The pipeline sees a complete Deployment.
 * 3. The pipeline applies C. That release is waiting, and its `from` is still the empty set A.
 *
 * B has to become stable now, or the pods would wait for C on A. `isNearlyDone` cannot tell that,
 * because the pods of B stopped counting in the wave when C came.
 */
export function isCompleteAndOvertaken(view: ActiveView): boolean {
  const isOvertaken = waitingReleases(view).some((release) => hasEmptiedOldSet(view, release));
  if (!isOvertaken || currentRestart(view.rollout) !== null) return false;
  return servesOnlyCandidate(view) && passesGatesLeniently(view);
}

/**
 * Like `isCompleteAndOvertaken`, but the next change is an edit of the sources instead of a
 * template. Call this only if a release is open.
 */
export function hasCompletedDeployments(view: ActiveView): boolean {
  const open = view.releases.filter(({ stage }) => stage === 'open');
  // A release of the same pod spec does not count, because superseding it starts no old code.
  const isComplete = ({ isSameSpec, from }: Release) => !isSameSpec && from.size === 0;
  if (!isProved(view) || !open.every(isComplete)) return false;
  if (view.answers.some(({ answer }) => answer.kind === 'failed')) return false;
  return servesOnlyCandidate(view) && passesGatesLeniently(view);
}

/** The target has passed a wave and is now in the last one, or it was stable before. */
function isProved({ rollout }: ActiveView): boolean {
  return isInProvedLastWave(rollout) || rollout.noWaves === 'GoingBack';
}

/** All pods have the rollout's templates and content. Some may be starting, as after a drain. */
function servesOnlyCandidate(view: ActiveView): boolean {
  const { situation, candidate, rollout } = view;
  const { pods } = situation;
  // With no pod to look at, a running bake shows that the wave's pods had the candidate.
  if (pods.length === 0) return rollout.kind === 'Baking';
  const templates = recordsOfRollout(view).map(({ template }) => template);
  // A sidecar may still be waiting for its first files, or have yet to report to a new leader.
  const mayHaveContent = (pod: TargetPod) =>
    isPinnedTo(pod, candidate) || pod.phase === 'booting' || hasUnknownFiles(pod);
  const hasTarget = (pod: TargetPod) =>
    templates.includes(pod.template ?? '') && mayHaveContent(pod);
  // For a pod that is replaced, `startedAt` lists only the restarts.
  const isStartingWell = (pod: TargetPod) =>
    isYetToServe(pod) && !isFailing(pod, view) && pod.startedAt.length === 0;
  const isHealthy = (pod: TargetPod) => isServing(pod) || isStartingWell(pod);
  return pods.some(isServing) && pods.every(hasTarget) && pods.every(isHealthy);
}

/**
 * Whether the old ReplicaSet is empty because we allowed that. We do so for a proved target,
 * for an only pod that must run alone, and if stable was not serving.
 */
function hasEmptiedOldSet(view: ActiveView, { owner, from }: Release): boolean {
  if (from.size !== 0) return false;
  const wasStableDown = recordsOfRollout(view).every(
    ({ noWaves }) => noWaves === 'Unhealthy' || noWaves === 'NoPods' || noWaves === 'NeverReady',
  );
  return isProved(view) || mustRunAlone(owner) || wasStableDown;
}

/**
 * With `revisionHistoryLimit: 0`, Kubernetes deletes the old ReplicaSet as soon as it is empty. The
 * release and its record go with it. Superseding it now would give the new pod spec the old config.
 */
export function hasOutlivedOldTemplate(view: ActiveView): boolean {
  const { state, rollout, workloads } = view;
  const hasNewSpec = workloads.length === 1 && rollout.candidate.specs !== state.stable?.specs;
  // A release of the same pod spec could take the old config, so it counts only after a wave has
  // passed.
  const isProvedRelease = causeOf(rollout).isStartedByTemplate && isInProvedLastWave(rollout);
  const isRelease = hasNewSpec || isProvedRelease;
  const isOldTemplateGone = isRelease && recordsOfRollout(view).length === 0;
  if (!isOldTemplateGone) return false;
  return isOnAllPods(view) && isWaveHealthy(view) && passesGatesLeniently(view);
}

/** With `releases: None`, the controller ignores the waves. It has reached all Ready pods. */
export function isRolledOutByKubernetes(view: ActiveView): boolean {
  const { situation, candidate } = view;
  const wasLeftToKubernetes = recordsOfRollout(view).some(({ noWaves }) => noWaves === 'Unbounded');
  const hasContent = (pod: TargetPod) =>
    pod.running?.revision === candidate || isPinnedTo(pod, candidate);
  const isOnAllReadyPods = situation.pods.filter(({ ready }) => ready).every(hasContent);
  return wasLeftToKubernetes && isOnAllReadyPods && passesGatesStrictly(view);
}

function isWaveHealthy(view: ActiveView): boolean {
  const hasAllPods = countUnreleased(view) + countMissing(view) === 0;
  return hasAllPods && view.answers.every(({ answer }) => answer.kind === 'applied');
}

function passesGatesStrictly(view: ActiveView): boolean {
  return isBakingWithVerdicts(view, ['pass']);
}

/** The gates need not have measured a proved target in this wave yet. They must not have failed. */
function passesGatesLeniently(view: ActiveView): boolean {
  const { rollout } = view;
  if (!isProved(view)) return passesGatesStrictly(view);
  // The next change may come between the last pod's start and the beginning of the bake.
  if (rollout.kind === 'Rolling') return rollout.failed === null;
  return isBakingWithVerdicts(view, ['pass', 'wait']);
}

function isBakingWithVerdicts(view: ActiveView, accepted: readonly GateVerdict['kind'][]): boolean {
  const { kind, failed } = view.rollout;
  return (
    kind === 'Baking' &&
    failed === null &&
    judgeGates(view).every((it) => accepted.includes(it.kind))
  );
}
