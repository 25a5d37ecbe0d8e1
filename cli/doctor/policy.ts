import type { ReloadPolicy } from '../../crds/reload-policy.ts';
import { isKube } from '../../lib/kube/errors.ts';
import { selects } from '../../lib/kube/selector.ts';
import type { Cluster } from '../cluster/cluster.ts';
import { listPolicies } from '../cluster/objects.ts';
import { findToolSetups, nameOf, readNamespace } from '../migrate/migrate.ts';
import type { Finding } from './finding.ts';
import type { AnnotatedObject } from '../migrate/tools.ts';

/** Checks the status of each policy. If policies cannot be listed, another check reports that. */
export async function checkPolicies(cluster: Cluster): Promise<readonly Finding[]> {
  return (await listPolicies(cluster).catch(() => [])).map(checkPolicy);
}

/** Only a Degraded policy fails the check. A pause or unprotected pods may be intended, so they count as unknown. */
export function checkPolicy({ metadata: { name }, status = {} }: ReloadPolicy): Finding {
  const title = `policy ${name}`;
  const { phase, message, conditions = [], pods: { managed = 0, connected = 0 } = {} } = status;
  if (phase === undefined) return { title, problem: 'no operator has looked at it yet', unknown: true };
  if (phase === 'Degraded') return { title, problem: `it is Degraded, ${message}: see where by get ${name}` };
  const unprotected = conditions.find((it) => it.type === 'Protected' && it.status === 'False');
  const problems = [
    ...(phase === 'Paused' && (unprotected === undefined || unprotected.reason !== status.reasons?.[0]?.reason)
      ? [`it is Paused, ${message}: see where by get ${name}`]
      : []),
    ...(unprotected ? [`it is not protected: ${unprotected.message}`] : []),
    ...(connected < managed ? [`${managed - connected} of ${managed} sidecars are not connected: see which by get ${name}`] : []),
  ];
  return problems.length === 0 ? { title, problem: null } : { title, problem: problems.join('; '), unknown: true };
}

/** The check is skipped if the user may not list policies or workloads. */
export async function checkOtherTools(cluster: Cluster): Promise<readonly Finding[]> {
  try {
    const policies = await listPolicies(cluster);
    if (policies.length === 0) return [];
    return [{ title: 'no other tool restarts the pods of a policy', problem: findOtherRestarts(policies, await readNamespace(cluster)) }];
  } catch (error) {
    if (isKube(error, 'Forbidden') || isKube(error, 'UnknownKind')) return [];
    throw error;
  }
}

/** Names the policies' workloads that another tool also restarts, or returns null. With such a tool, an edit reaches all pods without waves. */
export function findOtherRestarts(policies: readonly ReloadPolicy[], objects: readonly AnnotatedObject[]): string | null {
  const workloads = objects.filter((it) =>
    policies.some(({ spec }) => selects(spec.targets, { labels: it.spec?.template?.metadata?.labels ?? {}, owner: nameOf(it) })),
  );
  const restarted = workloads.flatMap((workload) =>
    findToolSetups(workload, objects).map(({ tool }) => `${tool} restarts those of ${nameOf(workload)}`),
  );
  return restarted.length === 0 ? null : `${restarted.join('; ')}: remove its annotations there, as docs/guides/migrate.md says`;
}
