/**
 * In the last bake no pod is left on stable, and a rollback replaces every pod. So one failed pod
 * among many does not fail that bake: the other pods show that the candidate works.
 *
 * The pod may only be the first to meet a slow fault, such as a memory leak. So the bake is
 * extended, and a second failed pod fails it as usual.
 */

import { isLastWave } from '../../../lib/model/progress.ts';
import type { Millis, TargetPod } from '../../../lib/model/situation.ts';
import { reloadsInPlace } from '../pods/index.ts';
import type { ActiveView, AnsweredPod } from '../state/index.ts';

/** The pod's workload needs this many healthy pods on the candidate. */
const MIN_HEALTHY_PODS = 4;

/** The one failed pod that the last bake tolerates, or null. */
export function findSingleFailure({ rollout, answers }: ActiveView): TargetPod | null {
  if (rollout.kind !== 'Baking' || !isLastWave(rollout)) return null;
  const [failed, another] = answers.filter(({ answer }) => answer.kind === 'failed');
  // Pods that reload go back without being replaced, so a rollback costs little there.
  if (failed === undefined || another !== undefined || reloadsInPlace(failed.pod)) return null;
  // A StatefulSet's pods have different roles. An edit may crash only its primary.
  const crashesInStatefulSet = failed.pod.ordinal !== undefined && hasFailedByRestart(failed);
  if (crashesInStatefulSet) return null;
  const healthy = answers.filter(
    ({ pod, answer }) => pod.owner === failed.pod.owner && answer.kind === 'applied',
  );
  return healthy.length >= MIN_HEALTHY_PODS ? failed.pod : null;
}

function hasFailedByRestart({ answer }: AnsweredPod): boolean {
  return answer.kind === 'failed' && answer.failure.reason === 'PodRestarted';
}

/**
 * How much longer the last bake lasts. With bakes of 120 s and 30 s, that is 120 s: every pod has
 * then baked for as long as the first canary. The extension never misses the deadline.
 */
export function extraBakeMs(view: ActiveView): Millis {
  if (findSingleFailure(view) === null) return 0;
  const { waves, deadlineMs } = view.policy;
  const earlierBakesMs = waves.slice(0, -1).reduce((sum, { bakeMs }) => sum + bakeMs, 0);
  return Math.min(earlierBakesMs, deadlineMs);
}
