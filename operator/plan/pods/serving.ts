/** A change is held back only to protect pods that serve on stable. Here are the cases without any. */

import type { GateVerdict, Millis } from '../situation.ts';
import type { View } from '../view.ts';
import { hasFailed, hasStopped, isCrashing, runsStable, startedPods } from './state.ts';

/** After an outage of a shared dependency, the canary may just be the first pod to recover. */
const CURE_MS: Millis = 10_000;
/** Shares of failed requests in percent, and for how many intervals in a row they must hold. */
const CURE_RATES = { minStable: 50, maxCanary: 5, intervals: 2 };

/** No pod runs, and none is wanted. The next pods should start on the present config. */
export function isScaledToZero({ situation }: View): boolean {
  const { pods, workloads } = situation;
  return pods.length === 0 && workloads.length > 0 && workloads.every(({ wanted }) => wanted === 0);
}

/** Most pods on stable fail, and the canary does not. Each bake would prolong the outage. */
export function isCure(view: View, gates: readonly GateVerdict[]): boolean {
  const provedAt = cureProvedAt(view, gates);
  return provedAt !== null && view.now >= provedAt;
}

/** When the candidate counts as the cure if nothing changes. Null if nothing suggests that. */
export function cureProvedAt(view: View, gates: readonly GateVerdict[]): Millis | null {
  const { progress, answers, workloads } = view;
  const { bakeStartedAt } = progress;
  // One workload's cure says nothing about another workload.
  if (bakeStartedAt === null || workloads.length > 1) return null;
  const isCanaryHealthy =
    answers.length > 0 && answers.every(({ answer }) => answer.kind === 'applied');
  if (!isCanaryHealthy) return null;
  if (!gates.some(failsOnlyOnStable) && !isStableDown(view)) return null;
  const readySince = answers.reduce(
    (last, { pod }) => Math.max(last, pod.pin?.readyAt ?? 0),
    bakeStartedAt,
  );
  return readySince + CURE_MS;
}

function isStableDown(view: View): boolean {
  const onStable = startedPods(view.pods).filter((pod) => runsStable(pod, view.progress));
  const down = onStable.filter(
    (pod) => isCrashing(pod) || (hasStopped(pod) && hasFailed(pod, view)),
  );
  // One pod that only stopped being Ready may be the leader from which the canary took over.
  const mayBeStandby = down.length === 1 && !down.some(isCrashing);
  return down.length > onStable.length / 2 && !mayBeStandby;
}

function failsOnlyOnStable({ rates }: GateVerdict): boolean {
  const { minStable, maxCanary, intervals } = CURE_RATES;
  if (rates?.unit !== '%' || rates.stable.length < intervals) return false;
  const isStableFailing = rates.stable.slice(-intervals).every((rate) => rate >= minStable);
  return isStableFailing && rates.canary.slice(-intervals).every((rate) => rate <= maxCanary);
}
