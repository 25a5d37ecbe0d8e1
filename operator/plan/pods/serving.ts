/** A change is held back only to protect pods that serve on stable. Here are the cases without any. */

import type { GateVerdict, Millis, TargetPod } from '../../../lib/model/situation.ts';
import type { View } from '../view.ts';
import { hasStopped, isCrashing, runsStable, startedPods, UNREADY_MS } from './state.ts';

/** After an outage of a shared dependency, the canary may just be the first pod to recover. */
const CURE_MS: Millis = 10_000;
const CRASH_LOOP = { restarts: 2, withinMs: 120_000 };
/** Shares of failed requests in percent, and for how many intervals in a row they must hold. */
const CURE_RATES = { minStable: 50, maxCanary: 5, intervals: 2 };

/** No pod runs, and none is wanted. The next pods should start on the present config. */
export function isScaledToZero({ situation }: View): boolean {
  const { pods, workloads } = situation;
  // A workload that the operator cannot see seems to want no pods, too.
  if (pods.length > 0) return false;
  return workloads.length > 0 && workloads.every(({ wanted }) => wanted === 0);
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
  if (!isCanaryHealthy || gates.some(({ kind }) => kind !== 'pass')) return null;
  if (!gates.some(failsOnlyOnStable) && !isStableDown(view)) return null;
  const readySince = answers.reduce(
    (last, { pod }) => Math.max(last, pod.pin?.readyAt ?? 0),
    bakeStartedAt,
  );
  return readySince + CURE_MS;
}

function isStableDown(view: View): boolean {
  const onStable = startedPods(view.pods).filter((pod) => runsStable(pod, view.progress));
  const down = onStable.filter((pod) => isLastingFailure(pod, view.now));
  // One pod that only stopped being Ready may be the leader from which the canary took over.
  const mayBeStandby = down.length === 1 && !down.some(isCrashing);
  return down.length > onStable.length / 2 && !mayBeStandby;
}

/** One crash, such as a kill for memory, is no outage. */
function isLastingFailure(pod: TargetPod, now: Millis): boolean {
  const recentRestarts = pod.startedAt.filter((at) => at > now - CRASH_LOOP.withinMs);
  if (isCrashing(pod) && recentRestarts.length >= CRASH_LOOP.restarts) return true;
  const isLongUnready = now >= (pod.unreadySince ?? now) + UNREADY_MS;
  return isLongUnready && (isCrashing(pod) || hasStopped(pod));
}

function failsOnlyOnStable({ rates }: GateVerdict): boolean {
  const { minStable, maxCanary, intervals } = CURE_RATES;
  if (rates?.unit !== '%' || rates.stable.length < intervals) return false;
  const isStableFailing = rates.stable.slice(-intervals).every((rate) => rate >= minStable);
  return isStableFailing && rates.canary.slice(-intervals).every((rate) => rate <= maxCanary);
}
