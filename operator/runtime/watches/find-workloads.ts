/**
 * Finds workloads in the watches. Two kinds need more than their own object: a Rollout with
 * `workloadRef`, and another owner of pods.
 */

import { isOtherOwner } from '../../../lib/kube/pod-owner.ts';
import type { WatchCache } from '../../../lib/kube/reflector-group.ts';
import { workloadId } from '../../../lib/kube/workload-id.ts';
import type { Workload } from '../../../lib/kube/workloads.ts';
import { findOtherOwners, type OwnedPod } from '../../../lib/policy/other-owners.ts';
import { type Protectable, withTemplateOf } from '../../../lib/policy/protection.ts';

export type WatchedWorkload = Workload & {
  readonly protectable: Protectable & { readonly namespace: string };
};

export function createWorkloadFinder(
  byKind: ReadonlyMap<string, WatchCache<WatchedWorkload>>,
  pods: WatchCache<OwnedPod>,
) {
  return {
    list: (namespace?: string): readonly WatchedWorkload[] => [
      ...[...byKind.values()].flatMap((cache) => cache.list(namespace).map(withTemplate)),
      ...findOtherOwners(pods.list(namespace)),
    ],
    get: (namespace: string, kind: string, name: string): WatchedWorkload | undefined => {
      if (isOtherOwner({ kind })) {
        const { key } = workloadId(kind, name);
        const owned = pods.list(namespace).filter((pod) => pod.otherOwner?.owner.key === key);
        return findOtherOwners(owned)[0];
      }
      const workload = byKind.get(kind)?.get(`${namespace}/${name}`);
      return workload && withTemplate(workload);
    },
  };

  function withTemplate(workload: WatchedWorkload): WatchedWorkload {
    const { namespace, templateFrom, protectable } = workload;
    if (templateFrom === undefined) return workload;
    const deployment = byKind.get('Deployment')?.get(`${namespace}/${templateFrom}`);
    if (deployment === undefined) return workload;
    return { ...workload, protectable: withTemplateOf(protectable, deployment.protectable) };
  }
}
