/**
 * An invariant of releases.test.ts: once a release has replaced all pods, no older pod spec starts
 * again, except in a rollback. That matters because the new version may have migrated the data.
 */

import type { Plan, Situation } from '../../../lib/model/situation.ts';
import type { Pod } from '../../../lib/workloads/pods.ts';
import { templateOfPod } from '../../../operator/observe/workloads/observe-workloads.ts';
import { judgeGates } from '../../../operator/plan/judge/index.ts';
import { viewOf } from '../../../operator/plan/steps/index.ts';
import type { FakeCluster } from '../fake-cluster/index.ts';
import type { AssertPromise } from './promise-report.ts';
import { armed, NO_OLD_CODE } from './release-floors.ts';

/** Returns a check to run after each simulated second. */
export function checkOldCode(fake: FakeCluster, promise: AssertPromise): () => void {
  const specOf = (pod: Pod) => fake.templates.find(({ name }) => name === templateOfPod(pod))?.spec;
  /**
   * The pod specs that may run: that of the last complete release, and those applied since. Null
   * allows any spec, which is the case at first and after a failure.
   */
  let allowedSpecs: Set<string | undefined> | null = null;
  const { checkPlan } = fake;
  fake.checkPlan = (situation, plan, pods) => {
    checkPlan(situation, plan, pods);
    // The next change may supersede a failure within the same second.
    const hasFailed = hasUnfinishedFailure(plan.progress) || supersedesFailingGate(situation, plan);
    if (hasFailed) allowedSpecs = null;
  };
  return () => {
    const { pods, serving, workload, progress, templates } = fake;
    const newest = templates.at(-1)?.spec;
    const isFull = workload.wanted > 0 && serving.length === workload.wanted;
    const isComplete = isFull && pods.every((pod) => specOf(pod) === newest);
    if (isComplete && !isUnproved(progress)) allowedSpecs = new Set();
    if (hasUnfinishedFailure(progress)) allowedSpecs = null;
    allowedSpecs?.add(newest);
    armed.count(NO_OLD_CODE, allowedSpecs !== null);
    const revived = pods.filter((pod) => allowedSpecs?.has(specOf(pod)) === false);
    promise(revived.length === 0, NO_OLD_CODE, revived.map(({ name }) => name).join(', '));
  };
}

/**
 * Whether the active rollout has yet to pass a wave, or to open its last one. With one replica or
 * after a promotion, all pods can be new even then, but the release does not count as complete.
 */
function isUnproved(progress: FakeCluster['progress']): boolean {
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
function hasUnfinishedFailure(progress: FakeCluster['progress']): boolean {
  if (progress === null || progress.rollout === 0) return false;
  if (progress.startedBy?.kind === 'Undo') return true;
  return progress.candidate === null ? progress.outcome !== 'Succeeded' : progress.failed !== null;
}
