/**
 * No program of ours runs when somebody deletes the CRDs or our namespace. So `status` and `doctor`
 * name the workloads that are left behind.
 */

import { POLICIES, pathIn } from '../../lib/kube/client.ts';
import { isKube, nullIf } from '../../lib/kube/errors.ts';
import { hasOptInLabel } from '../../lib/workloads/pod-marks.ts';
import type { Cluster } from '../cluster/cluster.ts';
import { createNamespaceLookup, findOperators } from '../cluster/operators.ts';
import { describeStaleWorkload, findStaleWorkloads } from '../cluster/stale-workloads.ts';
import { type Finding, failed } from './checks.ts';

/** Returns lines of text. An object that the user may not read counts as being in order. */
export async function describeLeftBehind(
  cluster: Cluster,
  everywhere = false,
): Promise<readonly string[]> {
  const isGone = await isUninstalled(cluster);
  const findNamespace = createNamespaceLookup(cluster);
  const isUnserved = async (namespace: string) => {
    if (isGone) return true;
    const found = await findNamespace({ name: namespace }).catch(nullIf('Forbidden'));
    return found !== null && !hasOptInLabel(found.metadata.labels);
  };
  const stale = await findStaleWorkloads(cluster.kube, everywhere ? null : cluster.namespace, {
    isAffected: isUnserved,
  });
  if (stale.length === 0) return [];
  const cause = isGone ? 'Fleet Reload is not installed' : 'The label is gone';
  return [
    `${cause}. Revert refused edits first, because new pods get them.`,
    ...stale.map(describeStaleWorkload),
  ];
}

/** Only a problem gives a finding. The other checks report errors of the API server. */
export async function checkLeftBehind(cluster: Cluster): Promise<readonly Finding[]> {
  const lines = await describeLeftBehind(cluster).catch(() => []);
  return lines.length === 0 ? [] : [failed('each workload gets edits', lines.join('\n  '))];
}

async function isUninstalled(cluster: Cluster): Promise<boolean> {
  const operators = await findOperators(cluster).catch(nullIf('Forbidden'));
  if (operators?.length === 0) return true;
  return await cluster.kube.list(pathIn(POLICIES, cluster.namespace), { query: { limit: 1 } }).then(
    () => false,
    (error: unknown) => isKube(error, 'UnknownKind'),
  );
}
