/**
 * Judges the final state of a `make suite NAME=twin` story, when the user's last commit (`git`) is
 * good. The protected workload (`ours`) must run that commit, unless one of the exceptions below
 * applies. `plain` is its twin: the same workload in an unprotected namespace.
 *
 * The faults are `wedge` (the rollout is stuck), `churn` (too many ReplicaSet writes), `status`
 * (the policy's status is wrong) and `login` (a revoked login still works).
 */

import { type Commit, isGood } from '../story/commits.ts';
import { maxUnavailable, mustKeepItsPods } from '../story/shape.ts';
import type { Sample } from './facts.ts';
import { followsLogins } from './harms.ts';
import { awaitsRoom, type Fault } from './rules.ts';
import { describeView, type PodView, readyPods, type View } from './view.ts';

export function judgeEnd(sample: Sample): readonly Fault[] {
  const { ours, plain, git } = sample;
  const faults: Fault[] = [];
  const add = (rule: string, message: string) =>
    faults.push({ rule, message: `${message}. We have ${describeView(ours)}` });

  if (isRefusedForGood(sample)) {
    if (!servesLikeTwin(sample)) add('wedge', `the twin has ${describeView(plain)}`);
    return faults;
  }
  if (!followsLogins(ours, git)) {
    add(
      'login',
      `the Secret has the users [${git.users.join(' ')}], and the twin has ${describeView(plain)}`,
    );
    return faults;
  }
  const mustWait = awaitsRoom(sample) || mustWaitWithEdit(sample);
  if (!hasArrived(ours, git) && !endsLikeTwin(sample) && !mustWait) {
    const wanted = `${git.replicas} of ${git.image}/${git.value}`;
    add('wedge', `Git wants ${wanted}, and the twin has ${describeView(plain)}`);
    return faults;
  }
  if (plain.isRolledOut && !ours.isRolledOut && !awaitsRoom(sample))
    add('wedge', 'kubectl rollout status does not end');
  if (hasStaleSet(ours) && !hasStaleSet(plain))
    add('wedge', 'desired-replicas of a ReplicaSet is stale, so no later template will roll out');
  if (ours.setWrites > 150 + 5 * plain.setWrites)
    add('churn', `ReplicaSets changed ${ours.setWrites} times, and the twin's ${plain.setWrites}`);
  if (!sample.isInstalled) return faults;

  if (hasArrived(ours, git) && !isOperatorAtRest(ours, git))
    add('status', 'the pods are right, but we go on');
  if (ours.policy?.isProtected && hasUnmanagedPod(ours))
    add('status', 'the policy says Protected, but a pod reads its ConfigMap directly');
  return faults;
}

/** The workload has the pods that Git asks for, and no others. */
export function hasArrived(view: View, git: Commit): boolean {
  return runsTemplate(view, git) && view.pods.every(({ value }) => value === git.value);
}

/** Like `hasArrived`, but ignores config, because an edit alone restarts no unprotected pod. */
export function runsTemplate({ pods }: View, git: Commit): boolean {
  const isRight = (pod: PodView) => pod.isReady && !pod.isDetached && pod.image === git.image;
  return pods.length === git.replicas && pods.every(isRight);
}

/**
 * Whether the end must be Git's commit. Doing as well as the twin is enough after a gap in the
 * protection, if the twin is stuck too, or with OnDelete, where a person has to delete the pods.
 */
export function mustRunGit(sample: Sample): boolean {
  const { plain, git, hadGap } = sample;
  if (hadGap || isRefusedForGood(sample) || git.strategy === 'OnDelete') return false;
  return !isStuck(plain, git) && !awaitsRoom(sample);
}

export function isRefusedForGood({ refusal }: Sample): boolean {
  return refusal?.until === Infinity;
}

function isStuck(view: View, git: Commit): boolean {
  return !runsTemplate(view, git) || !view.isRolledOut;
}

/** Without our writes an edit cannot arrive. The template and the number of pods still must. */
function servesLikeTwin({ ours, plain, git }: Sample): boolean {
  if (isStuck(plain, git) || git.strategy === 'OnDelete')
    return readyPods(ours).length >= Math.min(readyPods(plain).length, git.replicas);
  const attached = ours.pods.filter(({ isDetached }) => !isDetached);
  const serving = readyPods(ours).filter(({ image }) => image === git.image);
  return attached.length <= git.replicas && serving.length >= git.replicas;
}

/** Whether we did as well as the twin, in a case where that is enough. */
function endsLikeTwin(sample: Sample): boolean {
  if (mustRunGit(sample)) return false;
  const { ours, plain, git, wasAlwaysKept, isInstalled } = sample;
  const isTwinStuck = isStuck(plain, git);
  const waitsForPerson = git.strategy === 'OnDelete';
  if (ours.pods.some(({ isDetached }) => isDetached)) return false;
  if (!isTwinStuck && ours.pods.length > git.replicas) return false;

  const isHeldBack = ours.pods.some((pod) => isPinnedToOld(pod, sample));
  const mustDeliver = isInstalled && !isTwinStuck && !waitsForPerson && !mustKeepItsPods(git);
  if (isHeldBack && (mustDeliver || hasArrived(plain, git))) return false;

  // If edits restart no pod on either side, a pod's config depends only on when it started. Bad
  // config then does not count against it.
  const servesWell = (pod: PodView) => wasAlwaysKept || isGood(pod) || wasPinnedEarly(pod, sample);

  const hasRightImage = (pod: PodView) => isTwinStuck || pod.image === git.image;
  const count = (view: View) => readyPods(view).filter(servesWell).filter(hasRightImage).length;
  const onOldImage = readyPods(ours).filter((pod) => !hasRightImage(pod)).length;
  const excused = waitsForPerson ? Math.min(onOldImage, sample.allUnevenRemovals) : 0;
  return count(ours) + excused >= Math.min(count(plain), git.replicas);
}

/**
 * Whether the edit has to wait, because no pod can be added and none may be stopped. The status
 * must name the obstacle. The twin may have the edit only because the story has removed its pods:
 * all its new pods then read the untried edit, which ours must not do.
 */
function mustWaitWithEdit({ ours, plain, git, tookPodsSinceTemplate }: Sample): boolean {
  if ((hasArrived(plain, git) && !tookPodsSinceTemplate) || !ours.pods.every(isGood)) return false;
  if (git.policy === 'sidecar' || !runsTemplate(ours, git) || !namesObstacle(ours)) return false;
  const isQuotaFull = git.quota === git.replicas;
  const canSurge = git.kind === 'Deployment' && !['Recreate', 'surge0'].includes(git.strategy);
  const keepsOnlyPod = git.replicas === 1 && (git.pdb === 'min1' || git.policy === 'generated');
  const mayPodStop = maxUnavailable(git) > 0 && !keepsOnlyPod;
  return (isQuotaFull || !canSurge) && !mayPodStop;
}

function namesObstacle({ policy }: View): boolean {
  return /exceeded quota|PodDisruptionBudget/.test(policy?.message ?? '');
}

function isPinnedToOld(pod: PodView, sample: Sample): boolean {
  return pod.isManaged && pod.value !== sample.git.value && !wasPinnedEarly(pod, sample);
}

/**
 * A limit in docs/reference/deliveries.md: a pod that must not be replaced keeps the config of its
 * creation.
 */
function wasPinnedEarly({ uid }: PodView, { git, podsPinnedEarly }: Sample): boolean {
  return mustKeepItsPods(git) && podsPinnedEarly.includes(uid);
}

function isOperatorAtRest(view: View, git: Commit): boolean {
  const { pods, sets, policy } = view;
  // A rollout rightly waits while there is no pod to try it on.
  if (pods.length === 0) return true;
  if (sets.some(({ bound }) => bound !== null && !bound.startsWith('rest'))) return false;
  // The operator cannot know what a pod without a pin has read, and says so.
  if (policy?.reason === 'PodsMayBeOlder') return hasUnmanagedPod(view);
  // Only a person may restart a pod that has missed its sidecar, and the status asks for that.
  if (policy?.reason === 'Unmanaged' && git.policy === 'sidecar') return hasUnmanagedPod(view);
  // Only a person may restart such a workload, and the status asks for that.
  if (policy?.reason === 'RestartNeeded')
    return mustKeepItsPods(git) && pods.some((it) => it.isManaged);
  return policy === null || policy.phase === 'Healthy';
}

function hasUnmanagedPod({ pods }: View): boolean {
  return pods.some(({ isManaged }) => !isManaged);
}

function hasStaleSet({ sets, replicas }: View): boolean {
  return sets.some((set) => set.replicas > 0 && set.desiredReplicas !== replicas);
}
