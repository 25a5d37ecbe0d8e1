/**
 * The next change arrives while the candidate already serves on all pods. The candidate then
 * becomes stable before its bake ends. Going back first would replace every pod, and start old
 * code, for nothing.
 */

import type { TargetPod } from '../../../lib/model/situation.ts';
import { type ActiveView, currentRestart, isInProvedLastWave } from '../state/index.ts';
import { hasUnknownFiles, isFailing, isPinnedTo, isServing, isYetToServe } from '../pods/index.ts';
import { recordsOfRollout } from '../releases/index.ts';
import { judgeGates } from './measured-gates.ts';

/** All pods have the candidate, and nothing has failed. Some may be starting, as after a drain. */
export function servesOnAllPods(view: ActiveView): boolean {
  const { situation, candidate, rollout } = view;
  const { pods, workloads } = situation;
  if (rollout.kind === 'Pending' || currentRestart(rollout) !== null) return false;
  // Content that no wave has tested must not become the way back. A new pod spec has no other.
  const isProved = isInProvedLastWave(rollout) || rollout.noWaves !== null;
  if (!isProved && rollout.candidate.specs === view.state.stable?.specs) return false;
  const gates = judgeGates(view).map(({ kind }) => kind);
  if (rollout.failed !== null || gates.includes('fail')) return false;
  if (!isProved && gates.some((kind) => kind !== 'pass')) return false;
  if (view.answers.some(({ answer }) => answer.kind === 'failed')) return false;
  if (workloads.some(({ detached }) => detached.length > 0)) return false;
  // With no pod to look at, a running bake shows that the wave's pods had the candidate.
  if (pods.length === 0) return rollout.kind === 'Baking';
  const records = recordsOfRollout(view);
  const hasTemplate = ({ owner, template }: TargetPod) =>
    records.every((it) => it.owner !== owner || it.template === template);
  // A sidecar may still be waiting for its first files, or have yet to report to a new leader.
  const mayHaveContent = (pod: TargetPod) =>
    pod.running?.revision === candidate ||
    isPinnedTo(pod, candidate) ||
    (records.length > 0 && (pod.phase === 'booting' || hasUnknownFiles(pod)));
  const isStartingWell = (pod: TargetPod) =>
    isYetToServe(pod) && !isFailing(pod, view) && pod.startedAt.length === 0;
  const isDone = (pod: TargetPod) =>
    hasTemplate(pod) && mayHaveContent(pod) && (isServing(pod) || isStartingWell(pod));
  return pods.some(isServing) && pods.every(isDone);
}
