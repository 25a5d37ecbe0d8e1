/**
 * Describes the pods that a crashing canary may be waiting for: see plan/waves/early-refusal.ts.
 */

import type { NamespacePod } from '../../../lib/model/pod.ts';
import type { Millis, Situation, TargetPod } from '../../../lib/model/situation.ts';
import type { Pod } from '../../../lib/workloads/pods.ts';

export function describeNamespacePods(
  targets: readonly TargetPod[],
  listNamespace: () => readonly Pod[],
  now: Millis,
): Pick<Situation, 'namespacePods'> {
  const isNeeded = targets.some(({ ready, pin }) => !ready && pin?.exits !== undefined);
  return isNeeded ? { namespacePods: listNamespace().map((pod) => describePod(pod, now)) } : {};
}

function describePod(pod: Pod, now: Millis): NamespacePod {
  const { phase, terminating, isJob = false, readySince, unreadySince, bornAt } = pod;
  const owner = pod.owner?.key;
  // A terminating pod may still be Ready, although its app is shutting down.
  if (terminating) return { owner, isBusy: true, changedAt: unreadySince ?? now };
  const isBusy = phase !== 'ended' && (isJob || readySince === undefined);
  return { owner, isBusy, changedAt: readySince ?? unreadySince ?? bornAt };
}
