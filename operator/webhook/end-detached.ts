/**
 * Deletes the detached pods of a Deployment at zero replicas while no leader runs. No ReplicaSet
 * owns such a pod, so it would go on working after a person has stopped the app.
 */

import type { ReloadPolicy } from '../../crds/reload-policy.ts';
import { mayReplacePods } from '../../lib/inject/claim.ts';
import {
  type Kube,
  type KubeObject,
  listInPages,
  PODS,
  pathIn,
  pathOf,
} from '../../lib/kube/client.ts';
import type { Log } from '../../lib/process/process.ts';
import { TEMPLATE_HASH } from '../../lib/workloads/pod-marks.ts';
import { ownerOf } from '../../lib/workloads/pod-owner.ts';
import { readOwner } from './read-owner.ts';

type Tools = {
  readonly kube: Pick<Kube, 'get' | 'list' | 'remove'>;
  readonly log: Pick<Log, 'info'>;
};

const PODS_PER_PAGE = 500;
const LIST = { timeoutMs: 10_000, metadataOnly: true, query: { labelSelector: TEMPLATE_HASH } };

/** The namespaces in which the last leader may have left a detached pod. */
export function findUnfinishedNamespaces(policies: readonly ReloadPolicy[]): ReadonlySet<string> {
  const mayHaveDetached = (policy: ReloadPolicy) => {
    const { phase = 'Healthy', candidateRevision } = policy.status ?? {};
    // A policy that reloads replaces pods too, to add or remove its sidecar.
    return candidateRevision !== undefined || (phase !== 'Healthy' && mayReplacePods(policy));
  };
  return new Set(policies.filter(mayHaveDetached).map(({ metadata }) => metadata.namespace));
}

export async function endDetachedAtZero(namespace: string, { kube, log }: Tools): Promise<void> {
  const pages = listInPages<KubeObject>(kube, pathIn(PODS, namespace), PODS_PER_PAGE, LIST);
  for await (const { items } of pages)
    for (const { metadata } of items) {
      const { owner, isDetached } = ownerOf(metadata);
      if (!isDetached || owner === null || metadata.deletionTimestamp !== undefined) continue;
      const deployment = await readOwner(kube, { namespace, owner });
      if (typeof deployment === 'string' || deployment.wanted > 0) continue;
      const { name, uid } = metadata;
      log.info(
        { namespace, pod: name },
        'the operator is down: a detached pod ends at zero replicas',
      );
      await kube.remove(pathOf(PODS, { namespace, name }), { preconditions: { uid } });
    }
}
