/**
 * Judges the open wave of a rollout. The wave passes when its pods run the candidate, stay healthy
 * for the bake time, and pass the measured gates.
 */

import { isLastWave } from '../../../lib/model/progress.ts';
import type { Failure, GateVerdict, Reason, TargetPod } from '../../../lib/model/situation.ts';
import { earliest, listMessages, sayVerdict } from '../../../lib/model/words.ts';
import { cut } from '../../../lib/text/cut.ts';
import { findObstacles, sayLostPods } from '../move/index.ts';
import {
  countMissing,
  findRefusalGate,
  reportsDeadline,
  startDeadlines,
  startedPods,
  unreportedPods,
} from '../pods/index.ts';
import {
  type ActiveView,
  areAllUnmanaged,
  isPromoted,
  LISTED_MESSAGE_MAX,
} from '../state/index.ts';
import { countUnreleased, exceedsMaxFailures, lacksSilentPods } from '../waves/index.ts';
import { awaitControls, awaitSilentCanaries } from './await-controls.ts';
import { type Wait, waitAndKeepBake, waitAndResetBake, waitForAnswers } from './await-pods.ts';
import { type Evidence, weighFailures } from './evidence.ts';
import { findSingleFailure, judgeBake } from './judge-bake.ts';
import { judgeGates } from './measured-gates.ts';
import { isOwnControl } from './own-control.ts';
import { reasonOfFailedGates } from './suspected-edits.ts';
import { judgeEvictions } from './wave-limits.ts';

/** Whether the rollout may go beyond the open wave. */
export type WaveVerdict = { readonly kind: 'pass' } | Wait | Evidence;

/**
 * Judges the open wave: first its pods, then the bake and its measured gates. A promotion skips
 * these gates.
 */
export function judgeWave(view: ActiveView): WaveVerdict {
  const { pods, rollout, answers } = view;
  if (unreportedPods(view).length > 0)
    return waitAndKeepBake(view, { reason: 'AwaitingReports' }, reportsDeadline(view));

  const evicted = judgeEvictions(view);
  if (evicted !== null) return { kind: 'fail', failure: evicted };
  const havePodsFailed = hasTooManyFailures(view) && findSingleFailure(view) === null;
  if (havePodsFailed) return weighFailures(view, answers);

  // In a release, the wave also waits for pods of the new template that it does not have yet.
  const lacksReleasePods = awaitsReleasePods(view);
  const isWaveEmpty = answers.length === 0 && !lacksReleasePods;
  if (isWaveEmpty) {
    if (lacksSilentPods(view)) return waitAndResetBake({ reason: 'AwaitingReports' });
    const reason = findObstacles(view, { outside: sayLostPods(view) }) ?? whyWaveIsEmpty(pods);
    return waitAndResetBake(reason, earliest(startDeadlines(view)));
  }

  const isBaking = rollout.kind === 'Baking';
  const gates = isBaking && !isPromoted(rollout) ? judgeGates(view) : [];
  const failedGates = gates.filter(({ kind }) => kind === 'fail');
  if (failedGates.length > 0) return { kind: 'fail', failure: failureOfGates(view, failedGates) };

  // The last bake begins only when the workloads have created all their pods. Pods that go missing
  // later do not stop it.
  const arePodsMissing = isLastWave(rollout) && !isBaking && countMissing(view) > 0;
  const isAnyAwaited = answers.some(({ answer }) => answer.kind === 'awaited');
  if (arePodsMissing || lacksReleasePods || isAnyAwaited) return waitForAnswers(view);
  return awaitControls(view) ?? awaitSilentCanaries(view) ?? judgeBake(view, gates);
}

/** Pods that cannot get the sidecar never join the wave. */
function awaitsReleasePods(view: ActiveView): boolean {
  const isLeftOut = view.owners.some(({ ownPace }) => ownPace === 'LeftOut');
  return countUnreleased(view) > 0 && !(isLeftOut && areAllUnmanaged(view.pods));
}

function failureOfGates(view: ActiveView, failed: readonly GateVerdict[]): Failure {
  const refusalGate = findRefusalGate(view.policy)?.name;
  const say = (it: GateVerdict) => {
    if (it.isSplit) return sayVerdict(it, 'Split');
    return sayVerdict(it, it.isRejection || it.gate === refusalGate ? 'Rejection' : 'Gate');
  };
  return {
    reason: reasonOfFailedGates(view, failed),
    ...listMessages(failed.map(say)),
    ...(isOwnControl(view, failed) && { awaitsRecovery: true }),
    gates: failed.map(({ gate, message }) => ({ gate, message: cut(message, LISTED_MESSAGE_MAX) })),
  };
}

function hasTooManyFailures(view: ActiveView): boolean {
  if (exceedsMaxFailures(view)) return true;
  const { rollout, answers } = view;
  const failures = answers.filter(({ answer }) => answer.kind === 'failed').length;

  // A wave in which all pods fail proves nothing, so it fails even within `maxFailures`.
  const haveAllFailed = failures > 0 && failures === answers.length;
  // A promotion can forgive that, except in the last wave: no pod would work on the new stable.
  const isForgiven = failures <= rollout.forgiven && !isLastWave(rollout);
  return haveAllFailed && !isForgiven;
}

/**
 * Why the wave reaches no pod. `Unmanaged` is what most new users meet first: pods that were made
 * before their policy.
 */
function whyWaveIsEmpty(pods: readonly TargetPod[]): Reason {
  if (startedPods(pods).length > 0) return { reason: 'NoPodReady' };
  return { reason: areAllUnmanaged(pods) ? 'Unmanaged' : 'AwaitingFirstPod' };
}
