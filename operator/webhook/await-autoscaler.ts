/**
 * Helm and kubectl create an autoscaler just after its workload. A pod's QoS class never changes,
 * so a first pod with a Guaranteed sidecar would hide its load for its whole life. The webhook
 * defers such a pod for a few seconds.
 */

import { identify } from '../../lib/inject/claim.ts';
import { type Kube, type KubeObject, pathOf } from '../../lib/kube/client.ts';
import type { Autoscaler } from '../../lib/workloads/namespace-limits.ts';
import type { PodManifest } from '../../lib/workloads/pod-spec.ts';
import { readSidecarShare } from '../../lib/workloads/sidecar-share.ts';

/** `pod` has its sidecars. */
export type AwaitsAutoscaler = (namespace: string, pod: PodManifest) => Promise<boolean>;

/** A workload's autoscaler is expected for this long after the workload was created. */
const AUTOSCALER_WAIT_MS = 5_000;
const READ_OPTIONS = { timeoutMs: 500, metadataOnly: true };
/** A DaemonSet has no autoscaler. Helm creates custom resources after the autoscalers. */
const PLURALS = new Map([
  ['Deployment', 'deployments'],
  ['StatefulSet', 'statefulsets'],
]);

export function createAutoscalerWait(
  kube: Pick<Kube, 'get'>,
  autoscalersIn: (namespace: string) => readonly Autoscaler[],
  now: () => number,
): AwaitsAutoscaler {
  return async (namespace, pod) => {
    const { owner } = identify(pod.metadata);
    const plural = PLURALS.get(owner?.kind ?? '');
    const share = readSidecarShare(pod.spec);
    const wouldMislead = share?.guarantee === 'kept' && Object.keys(share.excess).length > 0;
    if (!owner || plural === undefined || !wouldMislead) return false;
    if (autoscalersIn(namespace).some(({ scales }) => scales === owner.key)) return false;
    const path = pathOf({ apiVersion: 'apps/v1', plural }, { namespace, name: owner.name });
    const workload = await kube.get<KubeObject>(path, READ_OPTIONS).catch(() => null);
    const ageMs = now() - Date.parse(workload?.metadata.creationTimestamp ?? '');
    // A clock that is far behind the API server's must not hold pods for long.
    return Math.abs(ageMs) < AUTOSCALER_WAIT_MS;
  };
}
