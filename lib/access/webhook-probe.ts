/**
 * Finds out whether the API server reaches our webhook. The probe is a dry run that creates a Lease
 * in the operator's namespace. The webhook changes its label, and the API server stores nothing.
 */

import { type Kube, type KubeObject, LEASES, pathIn } from '../kube/client.ts';

/** The chart's webhook entry `probe` sees only Leases with this label. */
export const PROBE_LABEL = 'fleetreload.dev/probe';
export const PROBE_ANSWER = 'answered';

/**
 * The label's value in a probe. With `leader`, the webhook answers only if it reaches the leader.
 */
export type ProbeTarget = 'webhook' | 'leader';

/** One call may be lost, or go to a replica that has just died. */
const TRIES = 3;

export function buildProbeLease(target: ProbeTarget): object {
  const metadata = { name: 'webhook-probe', labels: { [PROBE_LABEL]: target } };
  return { apiVersion: 'coordination.k8s.io/v1', kind: 'Lease', metadata };
}

/**
 * Throws if the dry run is rejected. Our entry fails open, so an error says nothing about the
 * webhook.
 */
export async function probeWebhook(
  kube: Pick<Kube, 'create'>,
  namespace: string,
  signal?: AbortSignal,
  target: ProbeTarget = 'webhook',
): Promise<boolean> {
  const lease = buildProbeLease(target);
  const options = { query: { dryRun: 'All' }, signal };
  for (let tries = 0; tries < TRIES; tries += 1) {
    const { metadata } = await kube.create<KubeObject>(pathIn(LEASES, namespace), lease, options);
    if (metadata.labels?.[PROBE_LABEL] === PROBE_ANSWER) return true;
  }
  return false;
}
