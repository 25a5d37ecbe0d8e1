/**
 * Waves exist to protect pods that serve on stable. This file finds where there is nothing to
 * protect: a workload has no pods, or its pods were failing before the change. It also lists single
 * pods that were failing, so that the rollout is not blamed for them.
 */

import type { Millis } from '../../../lib/model/policy.ts';
import type { NoWaves, Owner, TargetPod } from '../../../lib/model/situation.ts';
import { isActive } from '../rollout.ts';
import type { ActiveView, Facts, View } from '../snapshot.ts';
import {
  hasLostReadiness,
  isFailing,
  isPinnedTo,
  isServing,
  isYetToServe,
  startedPods,
  wasEverReady,
} from './state.ts';

/** The status has room for this many names of pods. */
const MAX_UNHEALTHY = 16;
/** A workload counts as being installed for this long after its creation. */
const INSTALL_MS: Millis = 60_000;

/** No pod runs, and none is wanted. The next pods should start on the present config. */
export function isScaledToZero({ situation }: View): boolean {
  const { pods, workloads } = situation;
  if (pods.length > 0 || workloads.length === 0) return false;
  return workloads.every(({ wanted, isUnseen }) => wanted === 0 && !isUnseen);
}

/** Why a workload's release needs no waves. Null if the workload has pods to protect. */
export function whyNothingToProtect(
  facts: Facts,
  owner: Owner,
  pods: readonly TargetPod[],
): NoWaves | null {
  const { candidate, stable } = facts;
  // A release without waves has no way back, which must not affect a neighbour that has pods.
  const isEmpty = facts.pods.length === 0 && isEmptyDeployment(owner);
  if (isEmpty && !isEmptiedByRollout(facts, owner)) return 'NoPods';
  if (isStillInstalling(facts, owner, pods)) return 'NeverReady';
  // Our own canary is no evidence that stable fails. The detached pod that it replaces counts
  // instead.
  const isCanary = (pod: TargetPod) => isPinnedTo(pod, candidate) && !isPinnedTo(pod, stable);
  // Nor are the pods of earlier candidates, as long as some pod serves.
  const judged = pods.some(isServing) ? pods.filter((pod) => mayRunStable(pod, facts)) : pods;
  const others = judged.filter((pod) => !isCanary(pod));
  const failingDetached = owner.detached.length - owner.detachedReady;
  const failing = others.filter((pod) => isFailing(pod, facts)).length + failingDetached;
  const total = others.length + owner.detached.length;
  return failing > total / 2 ? 'Unhealthy' : null;
}

/**
 * A strategy may let all old pods go before the first new one comes, as with one replica and no
 * surge. Such a gap in our own rollout is no evidence that stable does not serve.
 */
function isEmptiedByRollout({ state, rollout }: Facts, owner: Owner): boolean {
  const mayLoseAllPods = owner.wanted > 0 && owner.unavailable >= owner.wanted;
  if (!mayLoseAllPods || rollout.kind === 'Idle') return false;
  return state.releases.some(
    (it) => it.owner === owner.name && it.rollout === rollout.number && it.noWaves === null,
  );
}

/** The workload was created a moment ago, and none of its pods has served yet. */
function isStillInstalling(
  { now }: Facts,
  { createdAt, detached }: Owner,
  pods: readonly TargetPod[],
): boolean {
  const isNew = createdAt !== undefined && now < createdAt + INSTALL_MS;
  const hasNotServed = (pod: TargetPod) => !wasEverReady(pod) && isYetToServe(pod);
  return isNew && pods.length > 1 && detached.length === 0 && pods.every(hasNotServed);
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
  const failsOnStable = (pod: TargetPod) => isFailing(pod, view) && mayRunStable(pod, view);
  const isFirstTarget = view.state.earlier.length === 0;
  return isFirstTarget && pods.length > 0 && pods.every(wasNeverReady) && pods.every(failsOnStable);
}

/** The names of the pods that fail while others serve. A new rollout is not blamed for them. */
export function findUnhealthy(view: View): readonly string[] {
  const { situation, rollout } = view;
  const pods = startedPods(situation.pods);
  if (!pods.some(({ ready }) => ready)) return [];
  // A pod that failed on the last candidate stays excused only if it was so then.
  const excused = isActive(rollout) ? rollout.unhealthy : [];
  const failing = pods
    .filter((pod) => isFailing(pod, view) && pod.pin?.isPinned !== false)
    .filter((pod) => mayRunStableTarget(pod, view) || excused.includes(pod.name));
  // If most pods are not Ready without an error, they are standbys, which may take over.
  const isMinority = failing.length < pods.length / 2;
  const counted = isMinority ? failing : failing.filter(({ pin }) => pin?.trouble !== null);
  return counted.map(({ name }) => name).slice(0, MAX_UNHEALTHY);
}

/** A pod of a template that has not passed is our own canary, whatever content it has. */
function mayRunStableTarget(pod: TargetPod, view: View): boolean {
  const hasUnprovedTemplate = view.state.releases.some(
    ({ template, isPassed }) => template === pod.template && !isPassed,
  );
  return mayRunStable(pod, view) && !hasUnprovedTemplate;
}

/** For a pod as it was observed, before it has a role. Unknown content counts as stable. */
function mayRunStable(pod: TargetPod, { stable }: Facts): boolean {
  if (pod.pin?.on != null) return isPinnedTo(pod, stable);
  return pod.running === null || pod.running.revision === stable;
}

/**
 * Whether the rollout passes without pods. An edit that began with pods does not: its canary may
 * have been failing. A new pod spec does, because old code must not start again after a migration.
 */
export function passesAtZero(view: ActiveView): boolean {
  const hasNewSpec = view.releases.some(({ stage, isSameSpec }) => stage === 'open' && !isSameSpec);
  return (view.rollout.isAtZero || hasNewSpec) && isScaledToZero(view);
}

/** One replica may be a database, so its pods overlap no longer than Kubernetes would let them. */
export function mustRunAlone({ wanted, canRunTwice }: Owner): boolean {
  return wanted === 1 && canRunTwice !== true;
}
