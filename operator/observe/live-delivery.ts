/** Finds the generated policies whose workload reads its sources live: see plan/harm.ts. */

import type { ReloadPolicy } from '../../crds/reload-policy.ts';
import { isGenerated, readsLive } from '../../lib/inject/claim.ts';
import type { Labels } from '../../lib/kube/client.ts';
import { matches } from '../../lib/kube/selector.ts';
import type { Workload } from '../../lib/kube/workloads.ts';
import { type Harm, harmOfReplacing } from '../plan/harm.ts';
import { type WorkloadId, workloadId } from '../../lib/kube/workload-id.ts';

type Cluster = {
  readonly workloadOf: (namespace: string, owner: WorkloadId) => Workload | undefined;
  /** The labels of each node. An operator that is limited to some namespaces sees no nodes. */
  readonly nodes: { readonly list: () => readonly Labels[] };
};

/** Null for a policy that a person wrote, because that is a request for restarts. */
export function findHarm(policy: ReloadPolicy, cluster: Cluster): Harm | null {
  const { targets, mode } = policy.spec;
  if (!isGenerated(policy) || targets.workload === undefined || mode === 'Observe') return null;
  const { kind, name } = targets.workload;
  const workload = cluster.workloadOf(policy.metadata.namespace, workloadId(kind, name));
  if (workload === undefined) return null;
  const expected = expectedPods(workload, cluster);
  // An only pod that is stopped for maintenance comes back, and must not be pinned then.
  const wanted = expected === 0 && readsLive(policy) ? 1 : expected;
  return harmOfReplacing({ ...workload, wanted });
}

/** A DaemonSet creates its first pods before its status says how many it wants. */
function expectedPods({ wanted, nodes: selectors }: Workload, { nodes }: Cluster): number {
  if (wanted > 0 || selectors === undefined) return wanted;
  return nodes.list().filter((labels) => selectors.some((it) => matches(it, labels))).length;
}
