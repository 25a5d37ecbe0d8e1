/**
 * Waves exist to protect pods that serve on stable. This file finds where there is nothing to
 * protect: a workload has no pods, or its pods were failing before the change.
 *
 * The parameter `pods` has the pods of one workload. `situation.pods` has those of the whole
 * policy.
 */

import type { Millis, NoWaves, Owner, TargetPod } from '../../../lib/model/situation.ts';
import {
  hasLostReadiness,
  hasReported,
  isFailing,
  isPinnedTo,
  isServing,
  isYetToServe,
  mayRunStable,
  startedPods,
  wasEverReady,
} from '../pods/index.ts';
import type { Facts, View } from '../state/index.ts';

/** A workload counts as being installed for this long after its creation. */
const INSTALL_MS: Millis = 60_000;

/** Why a workload's release needs no waves. Null if the workload has pods to protect. */
export function whyNothingToProtect(
  facts: Facts,
  owner: Owner,
  pods: readonly TargetPod[],
): NoWaves | null {
  // The whole policy must be empty. A release without waves cannot roll back, and that must not
  // affect another workload of the policy that has pods.
  const isEmpty = facts.situation.pods.length === 0 && isEmptyDeployment(owner);
  if (isEmpty && !isEmptiedByRollout(facts, owner)) return 'NoPods';
  if (isStillInstalling(facts, owner, pods)) return 'NeverReady';
  return areMostFailing(facts, owner, pods) ? 'Unhealthy' : null;
}

/** More than half of the workload's pods on stable are failing. Detached pods count, too. */
function areMostFailing(facts: Facts, owner: Owner, pods: readonly TargetPod[]): boolean {
  const { candidate, stable } = facts;
  // A canary says nothing about stable. The detached pod that it replaces counts instead.
  const isCanary = (pod: TargetPod) => isPinnedTo(pod, candidate) && !isPinnedTo(pod, stable);
  const withoutCanary = pods.filter((pod) => !isCanary(pod));
  const isAnyServing = pods.some(isServing);
  // While some pod serves, the pods of earlier candidates are left out too.
  const counted = isAnyServing
    ? withoutCanary.filter((pod) => mayRunStable(pod, facts))
    : withoutCanary;
  // A pod may have an earlier candidate until its sidecar has reported to a new leader.
  const isFailureInDoubt = (pod: TargetPod) => isAnyServing && !hasReported(pod);
  const failsOnStable = (pod: TargetPod) => isFailing(pod, facts) && !isFailureInDoubt(pod);
  const failingDetached = owner.detached.length - owner.detachedReady;
  const failing = counted.filter(failsOnStable).length + failingDetached;
  const total = counted.length + owner.detached.length;
  return failing > total / 2;
}

/**
 * A strategy may let all old pods go before the first new one comes, as with one replica and no
 * surge. Such a gap in our own rollout is no evidence that stable does not serve.
 */
function isEmptiedByRollout({ state, rollout }: Facts, owner: Owner): boolean {
  const { wanted, unavailable: maxUnavailable } = owner;
  // The workload may have been scaled up since it lost its pods.
  const mayLoseAllPods = wanted > 0 && maxUnavailable > 0;
  if (!mayLoseAllPods || rollout.kind === 'Idle') return false;
  // The present rollout releases this workload in waves.
  return state.releases.some(
    (it) => it.owner === owner.name && it.rollout === rollout.number && it.noWaves === null,
  );
}

/** The workload was created a moment ago, and none of its pods has served yet. */
function isStillInstalling(facts: Facts, owner: Owner, pods: readonly TargetPod[]): boolean {
  // `wasEverReady` knows only what this leader saw. `isYetToServe` also reads the pod's timestamps.
  const hasNotServed = (pod: TargetPod) => !wasEverReady(pod) && isYetToServe(pod);
  const hasOnlyNewPods = pods.length > 1 && owner.detached.length === 0;
  return isNew(facts, owner) && hasOnlyNewPods && pods.every(hasNotServed);
}

function isNew({ now }: Facts, { createdAt }: Owner): boolean {
  return createdAt !== undefined && now < createdAt + INSTALL_MS;
}

/** No ReplicaSet wants a pod, as at zero replicas, or just after a scale from zero. */
export function isEmptyDeployment({ kind, templates, detached }: Owner): boolean {
  return kind === 'Deployment' && detached.length === 0 && templates.every(({ size }) => !size);
}

/** The app fails on its very first config, and no pod has ever been Ready. */
export function hasNeverServed(view: View): boolean {
  if (view.workloads.some(({ detachedReady }) => detachedReady > 0)) return false;
  const pods = startedPods(view.situation.pods);
  const wasNeverReady = (pod: TargetPod) =>
    pod.pin?.firstReadyAt === null && !hasLostReadiness(pod);
  const isFirstTarget = view.state.earlier.length === 0;
  if (!isFirstTarget || !pods.every((pod) => wasNeverReady(pod) && mayRunStable(pod, view)))
    return false;
  // An old workload may have served on pods that are gone, so all its pods have to fail.
  const failing = pods.filter((pod) => isFailing(pod, view));
  const isInstall = view.workloads.length > 0 && view.workloads.every((it) => isNew(view, it));
  return failing.length > 0 && (isInstall || failing.length === pods.length);
}
