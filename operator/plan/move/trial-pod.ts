/**
 * Causes the second start of a trial: see steps/first-start.ts. We cannot restart a container, so
 * the pod is evicted, and its successor starts on the edit.
 */

import type { Replacement } from '../../../lib/model/situation.ts';
import { currentStop } from '../holds/index.ts';
import { findTrialPod } from '../pods/index.ts';
import type { View } from '../state/index.ts';

/**
 * The pod is serving by now. So it stays if it holds state, or if its workload has no pod to spare.
 * The next start of any pod then decides.
 */
export function replaceTrialPod(view: View): readonly Replacement[] {
  const { state, pods, workloads } = view;
  const pod = state.started?.trial?.stage === 'Suspected' ? findTrialPod(view) : undefined;
  if (!pod?.isReplaceable || currentStop(view) !== null) return [];
  const peers = pods.filter(({ owner }) => owner === pod.owner);
  const lacksPods = workloads.some(({ name, missing }) => name === pod.owner && missing > 0);
  const hasPodToSpare = peers.length > 1 && peers.every(({ ready }) => ready) && !lacksPods;
  return hasPodToSpare ? [{ uid: pod.uid, pod: pod.name, way: 'evict' }] : [];
}
