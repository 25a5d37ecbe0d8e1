/**
 * A candidate succeeds before its bake ends if the next change arrives while all pods serve on it.
 * Going back first would replace every pod, and start old code, for nothing.
 *
 * That applies to a pod template, to the watch after a shortened bake, and to an edit on which
 * several pods have passed a wave after a scale from zero. Any other edit is superseded.
 */

import type { TargetPod } from '../../../lib/model/situation.ts';
import {
  countedRevision,
  hasUnknownFiles,
  isFailing,
  isPinnedTo,
  isServing,
  isYetToServe,
} from '../pods/index.ts';
import { recordsOfRollout } from '../releases/index.ts';
import { type ActiveView, causeOf, hasPassedWave, isInProvedLastWave } from '../state/index.ts';
import { makesUpForShortBakes } from '../waves/index.ts';
import { probesAnswerAt } from './await-probes.ts';
import { judgeGates } from './measured-gates.ts';

/**
 * After a short first bake, the last wave is watched for longer. If r3 comes during that watch of
 * r2, r2 becomes stable at once, so that the gates of r3 have stable pods to compare with. That
 * needs a pass from each gate of r2.
 */
export function mayEndWatch(view: ActiveView): boolean {
  if (view.policy.onNewRevision === 'Finish') return false;
  if (!makesUpForShortBakes(view) && !isBakingOnFirstPods(view)) return false;
  return maySucceedEarly(view) && judgeGates(view).every(({ kind }) => kind === 'pass');
}

/**
 * The pods started on the candidate after a scale from zero, and have passed a wave. If the next
 * edit superseded it, all pods but one would go back to a stable that they have never run.
 */
function isBakingOnFirstPods({ rollout, pods }: ActiveView): boolean {
  return rollout.isAtZero && hasPassedWave(rollout) && rollout.kind === 'Baking' && pods.length > 1;
}

export function maySucceedEarly(view: ActiveView): boolean {
  // A reloaded pod may still be Ready from before its reload.
  return view.now >= probesAnswerAt(view) && looksGood(view) && servesOnAllPods(view);
}

/** Like `maySucceedEarly`, but the next change may be starting pods of its own already. */
export function servesOnlyCandidate(view: ActiveView): boolean {
  const serving = view.situation.pods.filter(isServing);
  const isOnCandidate = (pod: TargetPod) =>
    countedRevision(pod) === view.candidate || isPinnedTo(pod, view.candidate);
  const isAnyFailing = view.situation.pods.some(
    (pod) => isOnCandidate(pod) && isFailing(pod, view),
  );
  return serving.length > 0 && serving.every(isOnCandidate) && !isAnyFailing && looksGood(view);
}

function looksGood(view: ActiveView): boolean {
  const { rollout, answers } = view;
  // An undo or a restart brings no template, so it has no old code to avoid.
  if (rollout.kind === 'Pending' || !causeOf(rollout).takesTemplates) return false;
  const hasFailed =
    rollout.failed !== null || answers.some(({ answer }) => answer.kind === 'failed');
  return !hasFailed && isTestedEnough(view);
}

/**
 * With one replica, an edit is on all pods after seconds. It must not become stable untested,
 * because no working config might be left to go back to.
 */
function isTestedEnough(view: ActiveView): boolean {
  const { rollout, state } = view;
  const verdicts = judgeGates(view).map(({ kind }) => kind);
  const needsNoFurtherWave =
    isInProvedLastWave(rollout) || rollout.noWaves !== null || isBakingOnFirstPods(view);
  if (needsNoFurtherWave) return !verdicts.includes('fail');
  // A new pod spec has never run on the old config, so that config is no safer.
  const hasNewSpec = rollout.candidate.specs !== state.stable?.specs;
  return hasNewSpec && verdicts.every((kind) => kind === 'pass');
}

/** All pods have the candidate's template and content. Some may be starting, as after a drain. */
function servesOnAllPods(view: ActiveView): boolean {
  const { situation, candidate, rollout } = view;
  const { pods, workloads } = situation;
  if (workloads.some(({ detached }) => detached.length > 0)) return false;
  // With no pod to look at, a running bake shows that the wave's pods had the candidate.
  if (pods.length === 0) return rollout.kind === 'Baking';
  const records = recordsOfRollout(view);
  const hasTemplate = ({ owner, template }: TargetPod) =>
    records.every((it) => it.owner !== owner || it.template === template);
  // A sidecar may still be waiting for its first files, or have yet to report to a new leader.
  const mayHaveContent = (pod: TargetPod) =>
    countedRevision(pod) === candidate ||
    isPinnedTo(pod, candidate) ||
    (records.length > 0 && (pod.phase === 'booting' || hasUnknownFiles(pod)));
  const isStartingWell = (pod: TargetPod) =>
    isYetToServe(pod) && !isFailing(pod, view) && pod.startedAt.length === 0;
  const isDone = (pod: TargetPod) =>
    hasTemplate(pod) && mayHaveContent(pod) && (isServing(pod) || isStartingWell(pod));
  return pods.some(isServing) && pods.every(isDone);
}
