/**
 * Waves exist to protect pods that serve on stable. This file finds where there is nothing to
 * protect: a workload has no pods, or its pods were failing before the change.
 *
 * Each pod is asked two questions. `classifyPast` says whether it has ever served, and
 * `classifyWitness` what it shows about stable now. The rules only count those answers.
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
  mayRunStable,
  startedPods,
  wasEverReady,
} from '../pods/index.ts';
import type { Facts, View } from '../state/index.ts';

/** A workload counts as being installed for this long after its creation. */
const INSTALL_MS: Millis = 60_000;

/** Whether a pod counts among the pods on stable, and among those that fail there. */
const WITNESSES = {
  /** A canary says nothing about stable. The detached pod that it replaces counts instead. */
  Canary: { isCounted: false, fails: false },
  OnEarlierCandidate: { isCounted: false, fails: false },
  /** The pod may have an earlier candidate, until its sidecar has reported to a new leader. */
  Unreported: { isCounted: true, fails: false },
  Failing: { isCounted: true, fails: true },
  NotFailing: { isCounted: true, fails: false },
} as const;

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

/** The app fails on its very first config, and no pod has ever been Ready. */
export function hasNeverServed(view: View): boolean {
  const { workloads, state, situation } = view;
  const isFirstTarget = state.earlier.length === 0;
  if (!isFirstTarget || workloads.some(({ detachedReady }) => detachedReady > 0)) return false;
  const pods = startedPods(situation.pods);
  if (!pods.every((pod) => classifyPast(pod) === 'NeverServed' && mayRunStable(pod, view)))
    return false;
  // In an install, one failing pod is enough: the others may have had no time to fail. An old
  // workload may have served on pods that are gone, as after a drain, so all its pods have to fail.
  const isInstall = workloads.length > 0 && workloads.every((it) => isNew(view, it));
  const failing = pods.filter((pod) => isFailing(pod, view));
  return failing.length > 0 && (isInstall || failing.length === pods.length);
}

/** The workload was created a moment ago, and none of its pods is known to have served. */
function isStillInstalling(facts: Facts, owner: Owner, pods: readonly TargetPod[]): boolean {
  const hasOnlyNewPods = pods.length > 1 && owner.detached.length === 0;
  if (!isNew(facts, owner) || !hasOnlyNewPods) return false;
  return pods.every((pod) => classifyPast(pod) !== 'Served');
}

function classifyPast(pod: TargetPod): 'Served' | 'NeverServed' | 'Unknown' {
  // `wasEverReady` knows only what this leader saw. `hasLostReadiness` reads the pod's timestamps.
  if (isServing(pod) || wasEverReady(pod) || hasLostReadiness(pod)) return 'Served';
  // Both know the past only of a pod that is replaced.
  return pod.pin === undefined ? 'Unknown' : 'NeverServed';
}

/** More than half of the workload's pods on stable are failing. Detached pods count, too. */
function areMostFailing(facts: Facts, owner: Owner, pods: readonly TargetPod[]): boolean {
  const isAnyServing = pods.some(isServing);
  const witnesses = pods.map((pod) => WITNESSES[classifyWitness(facts, pod, isAnyServing)]);
  const failingDetached = owner.detached.length - owner.detachedReady;
  const failing = witnesses.filter(({ fails }) => fails).length + failingDetached;
  const total = witnesses.filter(({ isCounted }) => isCounted).length + owner.detached.length;
  return failing > total / 2;
}

/** While no pod serves, each pod but a canary counts as one on stable, whatever it runs. */
function classifyWitness(
  facts: Facts,
  pod: TargetPod,
  isAnyServing: boolean,
): keyof typeof WITNESSES {
  if (isPinnedTo(pod, facts.candidate) && !isPinnedTo(pod, facts.stable)) return 'Canary';
  if (isAnyServing && !mayRunStable(pod, facts)) return 'OnEarlierCandidate';
  if (isAnyServing && !hasReported(pod)) return 'Unreported';
  return isFailing(pod, facts) ? 'Failing' : 'NotFailing';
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

function isNew({ now }: Facts, { createdAt }: Owner): boolean {
  return createdAt !== undefined && now < createdAt + INSTALL_MS;
}

/** No ReplicaSet wants a pod, as at zero replicas, or just after a scale from zero. */
export function isEmptyDeployment({ kind, templates, detached }: Owner): boolean {
  return kind === 'Deployment' && detached.length === 0 && templates.every(({ size }) => !size);
}
