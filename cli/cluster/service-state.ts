/**
 * Finds out whether Fleet Reload is switched off, frozen or without a leader. The policies'
 * statuses may not show that.
 */

import type { ReloadPolicy } from '../../crds/reload-policy.ts';
import { hasReason } from '../../lib/inject/claim.ts';
import { NAMESPACES, pathIn } from '../../lib/kube/client.ts';
import { freezeIn } from '../../lib/policy/planned-policy.ts';
import { oneLine } from '../../lib/text/one-line.ts';
import { hasOptInLabel, isSwitchedOff, OFF_LABEL } from '../../lib/workloads/pod-marks.ts';
import { type Cluster, listAll, withLeanMetadata } from './cluster.ts';
import {
  findOperators,
  getLease,
  getNamespace,
  isWatching,
  leaderMissing,
  type Namespace,
  type Operator,
} from './operators.ts';

type Scope = { readonly everywhere?: boolean | undefined; readonly system?: string | undefined };

const WITHOUT_LEADER =
  'Edits do not roll out, new pods may get old config, and the status is out of date. A held release needs kubectl reload off';

const NOT_INSTALLED =
  'has no leader, because no operator is installed. New pods read your sources, even a refused edit, and the status is out of date';

/** One line for each such state. An object that the user may not read gives no line. */
export async function describeServiceState(
  cluster: Cluster,
  { everywhere = false, system }: Scope = {},
): Promise<readonly string[]> {
  const [namespaces, operators] = await Promise.all([
    readNamespaces(cluster, everywhere ? null : cluster.namespace).catch(() => []),
    findOperators(cluster, system).catch(() => null),
  ]);
  const isInUse = namespaces.some(({ metadata }) => hasOptInLabel(metadata.labels));
  const isGone = isInUse && operators?.length === 0 && system === undefined;
  const serving = (operators ?? []).filter((it) => everywhere || isWatching(it, cluster.namespace));
  const ofApps = namespaces.filter(({ metadata }) =>
    serving.every((it) => it.namespace !== metadata.name),
  );
  return [
    ...describeOff(namespaces),
    ...(isGone ? [NOT_INSTALLED] : []),
    ...(await Promise.all(serving.map((it) => describeOperator(cluster, it)))).flat(),
    ...ofApps.flatMap((it) => describeFreeze(it, it.metadata.name)),
  ].map((text) => `! Fleet Reload ${text}\n`);
}

/**
 * Throws if the namespace is off. The operator would act on a write only after `on`, when nobody
 * expects it. If the Namespace cannot be read, the statuses of `policies` decide. `note` comes
 * first in the message.
 */
export async function requireSwitchedOn(
  cluster: Cluster,
  policies: readonly ReloadPolicy[],
  note = '',
): Promise<void> {
  const { namespace } = cluster;
  const hasOffLabel = await getNamespace(cluster, namespace)
    .then((found) => found && isSwitchedOff(found.metadata.labels))
    .catch(() => null);
  const isOff = hasOffLabel ?? policies.some((it) => hasReason(it, 'SwitchedOff'));
  if (!isOff) return;
  throw new Error(
    `${note}Fleet Reload is off in ${namespace}. To switch it on: kubectl reload on ${namespace}`,
  );
}

/** Null stands for all namespaces. */
export async function readNamespaces(
  cluster: Cluster,
  name: string | null,
): Promise<readonly Namespace[]> {
  if (name === null)
    return await listAll(cluster.kube, pathIn(NAMESPACES, null), withLeanMetadata<Namespace>);
  const found = await getNamespace(cluster, name);
  return found === null ? [] : [found];
}

function describeOff(namespaces: readonly Namespace[]): readonly string[] {
  const off = namespaces.map((it) => it.metadata).filter(({ labels }) => isSwitchedOff(labels));
  const byArgument = Map.groupBy(off, ({ name, labels }) =>
    labels?.[OFF_LABEL] === 'cluster' ? '-A' : name,
  );
  return [...byArgument].map(
    ([argument, group]) =>
      `is off in ${group.map(({ name }) => name).join(', ')}, so nothing is protected there. To switch it on: kubectl reload on ${argument}`,
  );
}

/** False if a replica is Ready, and the Lease cannot be read. */
export async function lacksLeader({ kube }: Cluster, operator: Operator): Promise<boolean> {
  if (operator.ready === 0) return true;
  return await getLease(kube, operator).then(
    (lease) => leaderMissing(lease, operator, Date.now()) !== null,
    () => false,
  );
}

async function describeOperator(cluster: Cluster, operator: Operator): Promise<readonly string[]> {
  const { namespace } = operator;
  const [isWithoutLeader, ownNamespace] = await Promise.all([
    lacksLeader(cluster, operator),
    getNamespace(cluster, namespace).catch(() => null),
  ]);
  const noLeader = `has no leader. ${WITHOUT_LEADER}. See: kubectl get deployments,pods -n ${namespace}`;
  return [
    ...(isWithoutLeader ? [noLeader] : []),
    ...(ownNamespace === null ? [] : describeFreeze(ownNamespace, 'the cluster')),
  ];
}

function describeFreeze({ metadata }: Namespace, where: string): readonly string[] {
  const reason = freezeIn(metadata.annotations);
  if (reason === null) return [];
  return [
    `is frozen in ${where} (${oneLine(reason)}), so edits wait. To continue: kubectl reload unfreeze ${metadata.name}`,
  ];
}
