/**
 * I1 and I28 for pods that reload slowly, in the fake cluster. The check counts the apps that are
 * really down, whatever the kubelet or the planner says about them.
 */

import { allowedUnavailable } from '../../../operator/plan/pods/index.ts';
import type { ArmedChecks } from '../../support/armed-checks.ts';
import type { FakeCluster } from '../fake-cluster/index.ts';
import type { AssertPromise } from './promise-report.ts';

export const FEW_RELOAD = 'no more pods are down for a reload than maxUnavailable allows (I1)';
export const FEW_GO_BACK = 'pods that serve go back within maxUnavailable (I28)';

/** Returns a check to run after each second. It judges each serving pod that began to reload. */
export function checkReloadBudget(
  fake: FakeCluster,
  promise: AssertPromise,
  armed: ArmedChecks<typeof FEW_RELOAD | typeof FEW_GO_BACK>,
): () => void {
  let before = fake.serving;
  let takenBefore = new Set<string>();
  return () => {
    const { pods, serving, reloads, down, progress, policy } = fake;
    const reloading = pods.filter(
      (it) => reloads.has(it.uid) && down.has(it.uid) && !it.terminating,
    );
    const taken = reloading.filter((pod) => before.some(({ uid }) => uid === pod.uid));
    before = serving;
    const stillTaken = reloading.filter((pod) => taken.includes(pod) || takenBefore.has(pod.uid));
    takenBefore = new Set(stillTaken.map(({ uid }) => uid));
    if (taken.length === 0) return;
    // In a rollback, pods that did not serve anyway go at once.
    const isForward = taken.every((pod) => fake.revisionOf(pod) === progress?.candidate);
    const [rule, counted] = isForward
      ? ([FEW_RELOAD, reloading] as const)
      : ([FEW_GO_BACK, stillTaken] as const);
    armed.count(rule, true);
    promise(
      counted.length <= allowedUnavailable(policy.maxUnavailable, pods.length),
      rule,
      `down: ${counted.map(({ name }) => name).join(', ')}`,
    );
  };
}
