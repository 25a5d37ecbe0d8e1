import { setImmediate } from 'node:timers/promises';
import type { Pod } from '../../../lib/kube/pods.ts';
import { createTurns } from './loop.ts';

/**
 * Collects pods whose sidecars have news, and calls `touchPolicies` for them a moment later, in turns. To find the policies of a pod may take milliseconds, and
 * thousands of sidecars may speak at once. Pods with the same labels have the same policies, so one of them stands for all.
 */
export function createChangedPods(touchPolicies: (pod: Pod) => void): (pod: Pod) => void {
  const byNamespace = new Map<string, Map<Pod['labels'], Pod>>();
  return (pod) => {
    const pods = byNamespace.get(pod.namespace) ?? new Map<Pod['labels'], Pod>();
    pods.set(pod.labels, pod);
    if (byNamespace.has(pod.namespace)) return;
    byNamespace.set(pod.namespace, pods);
    void drain(pod.namespace, pods);
  };

  async function drain(namespace: string, pods: Map<Pod['labels'], Pod>): Promise<void> {
    await setImmediate();
    const turn = createTurns();
    // The loop also meets pods that are added while it waits.
    for (const [labels, pod] of pods) {
      pods.delete(labels);
      touchPolicies(pod);
      await turn();
    }
    byNamespace.delete(namespace);
  }
}
