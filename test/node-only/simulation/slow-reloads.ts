/**
 * I1 for pods that reload slowly, in the in-memory fleet. The check counts the apps that are really
 * down, whatever the kubelet or the planner says about them.
 */

import { allowedUnavailable } from '../../../operator/plan/pods/index.ts';
import type { ArmedChecks } from '../../support/armed-checks.ts';
import type { Fleet } from '../fleet/index.ts';
import type { AssertPromise } from './fleet-report.ts';

export const FEW_RELOAD = 'no more pods are down for a reload than maxUnavailable allows (I1)';

/** Returns a check to run after each second. It judges each serving pod that began to reload. */
export function checkReloadBudget(
  fleet: Fleet,
  promise: AssertPromise,
  armed: ArmedChecks<typeof FEW_RELOAD>,
): () => void {
  let before = fleet.serving;
  return () => {
    const { pods, serving, reloads, down, progress, policy } = fleet;
    const reloading = pods.filter(
      (it) => reloads.has(it.uid) && down.has(it.uid) && !it.terminating,
    );
    const taken = reloading.filter((pod) => before.some(({ uid }) => uid === pod.uid));
    before = serving;
    if (taken.length === 0) return;
    // A rollback does not wait for budget.
    const isForward = taken.every((pod) => fleet.revisionOf(pod) === progress?.candidate);
    armed.count(FEW_RELOAD, isForward);
    if (isForward)
      promise(
        reloading.length <= allowedUnavailable(policy.maxUnavailable, pods.length),
        FEW_RELOAD,
        `down: ${reloading.map(({ name }) => name).join(', ')}`,
      );
  };
}
