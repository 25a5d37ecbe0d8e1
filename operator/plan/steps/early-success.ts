/**
 * The cases in which the next change arrives while the candidate already serves on all pods.
 * The candidate then becomes stable before its bake ends. Going back first would replace
 * every pod, and start old code, for nothing.
 *
 * | Case                      | The pods of the old target are gone, because     | Gates          |
 * | ------------------------- | ------------------------------------------------ | -------------- |
 * | `isNearlyDone`            | the last wave has replaced them                  | have passed    |
 * | `isCompleteAndOvertaken`  | the same, and the next template is there already | may be waiting |
 * | `hasCompletedDeployments` | their ReplicaSet is empty, and an edit has come  | may be waiting |
 * | `hasOutlivedOldTemplate`  | Kubernetes has deleted their ReplicaSet          | may be waiting |
 * | `isRolledOutByKubernetes` | the controller did not wait for waves            | have passed    |
 *
 * A gate may be waiting only if it has passed an earlier wave, and only in the cases where
 * superseding would start old code or give new code the old config. A failing gate always counts.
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
  return isInProvedLastWave(view.rollout) && isWaveHealthy(view) && passesGates(view);
}

/**
 * A Deployment gets its next template during the last bake of a release:
 * 1. Template A is stable, and B rolls out.
 * 2. In the last wave, the ReplicaSet of A goes to zero. The pipeline sees a complete Deployment.
 * 3. The pipeline applies C. That release is waiting, and its `from` is still the empty set A.
 *
 * B has to become stable now, or the pods would wait for C on A. `isNearlyDone` cannot tell that,
 * because the pods of B have left the wave when C came.
 */
export function isCompleteAndOvertaken(view: ActiveView): boolean {
  const hasMovedOn = waitingReleases(view).some((release) => hasEmptiedOldSet(view, release));
  if (!hasMovedOn || currentRestart(view.rollout) !== null) return false;
  return servesOnlyCandidate(view) && passesOrHasPassedGates(view);
}

/** The same situation, but step 3 is an edit of the sources. The rollout must have a release. */
export function hasCompletedDeployments(view: ActiveView): boolean {
  const open = view.releases.filter(({ stage }) => stage === 'open');
  const isComplete = ({ isSameSpec, from }: Release) => !isSameSpec && from.size === 0;
  if (!isProved(view) || !open.every(isComplete)) return false;
  if (view.answers.some(({ answer }) => answer.kind === 'failed')) return false;
  return servesOnlyCandidate(view) && passesOrHasPassedGates(view);
}

/** The rollout is in its last wave, and its target has passed an earlier wave or an earlier rollout. */
function isProved({ rollout }: ActiveView): boolean {
  return isInProvedLastWave(rollout) || rollout.noWaves === 'GoingBack';
}

/** All pods have the rollout's templates and content. Some may be starting, as after a drain. */
function servesOnlyCandidate(view: ActiveView): boolean {
  const { situation, candidate, rollout } = view;
  const { pods } = situation;
  if (pods.length === 0) return rollout.kind === 'Baking';
  const templates = recordsOfRollout(view).map(({ template }) => template);
  // A sidecar may still be waiting for its first files, or have yet to report to a new leader.
  const mayHaveContent = (pod: TargetPod) =>
    isPinnedTo(pod, candidate) || pod.phase === 'booting' || hasUnknownFiles(pod);
  const hasTarget = (pod: TargetPod) =>
    templates.includes(pod.template ?? '') && mayHaveContent(pod);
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
  // The same pod spec could still take the old config, so such a release needs a passed wave.
  const isProvedRelease = causeOf(rollout).isStartedByTemplate && isInProvedLastWave(rollout);
  const isRelease = hasNewSpec || isProvedRelease;
  const hasLostItsRecord = isRelease && recordsOfRollout(view).length === 0;
  if (!hasLostItsRecord) return false;
  return isOnAllPods(view) && isWaveHealthy(view) && passesOrHasPassedGates(view);
}

/** With `releases: None`, the controller has not waited for the waves. */
export function isRolledOutByKubernetes(view: ActiveView): boolean {
  const { situation, candidate } = view;
  const wasLeftToKubernetes = recordsOfRollout(view).some(({ noWaves }) => noWaves === 'Unbounded');
  const hasContent = (pod: TargetPod) =>
    pod.running?.revision === candidate || isPinnedTo(pod, candidate);
  const isOnAllReadyPods = situation.pods.filter(({ ready }) => ready).every(hasContent);
  return wasLeftToKubernetes && isOnAllReadyPods && passesGates(view);
}

function isWaveHealthy(view: ActiveView): boolean {
  const hasAllPods = countUnreleased(view) + countMissing(view) === 0;
  return hasAllPods && view.answers.every(({ answer }) => answer.kind === 'applied');
}

function passesGates(view: ActiveView): boolean {
  return isBakingWithVerdicts(view, ['pass']);
}

/** Gates that have passed an earlier wave need not have measured the last one yet. */
function passesOrHasPassedGates(view: ActiveView): boolean {
  const { rollout } = view;
  if (!isProved(view)) return passesGates(view);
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
