/**
 * A readiness probe as the kubelet runs it. The fake cluster and the sidecar simulation use it.
 */

import { SIDECAR_CONTAINER } from '../../../lib/workloads/pod-marks.ts';
import { type Pod, stripPod } from '../../../lib/workloads/pods.ts';

export type ReadinessProbe = {
  /** A sidecar can repeat an `http` probe. Only the kubelet can run an `exec` probe. */
  readonly kind: 'http' | 'exec';
  readonly periodSeconds: number;
  readonly failureThreshold: number;
};

/** Counts the failures in a row, up to the threshold, at which the pod is not Ready. */
export function countFailures(probe: ReadinessProbe, before: number, passes: boolean): number {
  return passes ? 0 : Math.min(before + 1, probe.failureThreshold);
}

/** The pods are probed in different seconds. */
export function isProbeDue({ periodSeconds }: ReadinessProbe, uid: string, now: number): boolean {
  const offset = 7 * Number(uid.slice(uid.lastIndexOf('-') + 1));
  return (Math.floor(now / 1000) + offset) % periodSeconds === 0;
}

/** What the operator keeps of a pod spec with this probe and a sidecar. */
export function observeProbe({
  kind,
  ...times
}: ReadinessProbe): Pick<Pod, 'probes' | 'probeRequests'> {
  const readinessProbe = { ...times, ...(kind === 'http' && { httpGet: { port: 8080 } }) };
  const { probes, probeRequests } = stripPod({
    metadata: { name: 'web', uid: 'web', resourceVersion: '1' },
    spec: {
      initContainers: [
        {
          name: SIDECAR_CONTAINER,
          volumeMounts: [{ name: 'state', mountPath: '/fleet/state' }],
          restartPolicy: 'Always',
        },
      ],
      containers: [{ name: 'app', readinessProbe }],
    },
  });
  return { ...(probes && { probes }), ...(probeRequests !== undefined && { probeRequests }) };
}
