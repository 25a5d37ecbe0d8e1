import { isKube } from '../../lib/kube/errors.ts';
import type { ReloadPolicy } from '../../crds/reload-policy.ts';
import { matches } from '../../lib/kube/selector.ts';
import { dutiesOf } from '../migrate/migrate.ts';
import { nameOf, type Seen } from '../migrate/object.ts';
import { readNamespace } from '../migrate/read-namespace.ts';
import type { Cluster } from '../cluster/cluster.ts';
import { policiesIn } from '../cluster/objects.ts';
import type { Finding } from './finding.ts';

/** Nothing is said to who may not list workloads: rights are told elsewhere. */
export async function otherTools(cluster: Cluster): Promise<readonly Finding[]> {
  try {
    const policies = await policiesIn(cluster);
    if (policies.length === 0) return [];
    return [{ what: 'no other tool restarts the pods of a policy', wrong: restartedToo(policies, await readNamespace(cluster)) }];
  } catch (error) {
    if (isKube(error, 'Forbidden') || isKube(error, 'UnknownKind')) return [];
    throw error;
  }
}

/** Which workloads of the policies another tool restarts, too: an edit then reaches all of their pods at once. Null where there are none. */
export function restartedToo(policies: readonly ReloadPolicy[], objects: readonly Seen[]): string | null {
  const pods = objects.filter((it) =>
    policies.some(({ spec }) => matches(spec.targets.selector, it.spec?.template?.metadata?.labels ?? {})),
  );
  const restarted = pods.flatMap((workload) =>
    dutiesOf(workload, objects).map(({ tool }) => `${tool} restarts those of ${nameOf(workload)}`),
  );
  return restarted.length === 0 ? null : `${restarted.join('; ')}: remove its annotations there, as docs/migrate.md says`;
}
