/** A new version may have migrated the data, so only a rollback may start the old one again. */

import type { Pod } from '../../../lib/kube/pods.ts';
import { templateOfPod } from '../../../operator/observe/observe-workloads.ts';
import type { Plan, Situation } from '../../../lib/model/situation.ts';
import { viewOf } from '../../../operator/plan/plan.ts';
import { judgeGates } from '../../../operator/plan/steps/measured-gates.ts';
import type { Fleet } from '../fleet/index.ts';
import type { AssertPromise } from './fleet-report.ts';

/** Returns a check for after each second. */
export function checkOldCode(fleet: Fleet, promise: AssertPromise): () => void {
  const specOf = (pod: Pod) =>
    fleet.templates.find(({ name }) => name === templateOfPod(pod))?.spec;
  /** The pod specs that were applied since a release was last complete. Null after a failure. */
  let allowed: Set<string | undefined> | null = null;
  const { checkPlan } = fleet;
  fleet.checkPlan = (situation, plan, pods) => {
    checkPlan(situation, plan, pods);
    // The next change may supersede a failure within the same second.
    const hasFailed = hasUnfinishedFailure(plan.progress) || supersedesFailingGate(situation, plan);
    if (hasFailed) allowed = null;
  };
  return () => {
    const { pods, serving, workload, progress, templates } = fleet;
    const newest = templates.at(-1)?.spec;
    const isFull = workload.wanted > 0 && serving.length === workload.wanted;
    const isComplete = isFull && pods.every((pod) => specOf(pod) === newest);
    if (isComplete && !isUnproved(progress)) allowed = new Set();
    if (hasUnfinishedFailure(progress)) allowed = null;
    allowed?.add(newest);
    const revived = pods.filter((pod) => allowed?.has(specOf(pod)) === false);
    promise(
      revived.length === 0,
      'old code starts after a complete release only for a rollback',
      revived.map(({ name }) => name).join(', '),
    );
  };
}

/** An only pod, or the pods of a promoted release, can all be new before any wave has passed. */
function isUnproved(progress: Fleet['progress']): boolean {
  if (progress?.candidate == null || progress.noWaves === 'GoingBack') return false;
  const { waves } = progress;
  return waves.at(-1)?.upTo !== '100%' || waves.every(({ passedAt }) => passedAt === null);
}

/** The next change came in the reconcile that would have recorded the failure. */
function supersedesFailingGate(situation: Situation, plan: Plan): boolean {
  const before = situation.progress;
  if (before?.bakeStartedAt == null || plan.progress.rollout === before.rollout) return false;
  return judgeGates(viewOf(situation, before)).some(({ kind }) => kind === 'fail');
}

/** The last rollout was given up or undone, or has failed and waits. */
function hasUnfinishedFailure(progress: Fleet['progress']): boolean {
  if (progress === null || progress.rollout === 0) return false;
  if (progress.startedBy?.kind === 'Undo') return true;
  return progress.candidate === null ? progress.outcome !== 'Succeeded' : progress.failed !== null;
}
