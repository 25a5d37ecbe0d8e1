/**
 * A pod pulls the sidecar with a Secret of its own namespace, which the user must create there.
 * Without it, the pod stays down for a minute, and then starts without the sidecar.
 */

import { type KubeObject, pathIn, SECRETS } from '../../lib/kube/client.ts';
import { nullIf } from '../../lib/kube/errors.ts';
import { hasOptInLabel } from '../../lib/workloads/pod-marks.ts';
import { type Cluster, listAll } from '../cluster/cluster.ts';
import { findOperators, isWatching, listExcludedBy } from '../cluster/operators.ts';
import { readNamespaces } from '../cluster/service-state.ts';
import { type Finding, failed, passed, undecided } from './checks.ts';

/** `namespaces` have our label, and `lacking` are those of them without the Secret. */
type PullSecret = {
  readonly name: string;
  readonly namespaces: readonly string[];
  readonly lacking: readonly string[];
};

/** Lines for `status`. A user who may not list Secrets gets none. */
export async function describeMissingPullSecrets(
  cluster: Cluster,
  everywhere: boolean,
): Promise<readonly string[]> {
  const secrets = await findPullSecrets(cluster, everywhere ? null : cluster.namespace).catch(
    () => [],
  );
  return secrets.filter(({ lacking }) => lacking.length > 0).map(sayMissing);
}

/** Names all namespaces that the user may see, but fails only for the user's own. */
export async function checkPullSecrets(
  cluster: Cluster,
  system?: string,
): Promise<readonly Finding[]> {
  const { namespace } = cluster;
  const find = (scope: string | null) => findPullSecrets(cluster, scope, system);
  // Other checks report errors of the API server.
  const secrets = await find(null)
    .catch(nullIf('Forbidden'))
    .then((found) => found ?? find(namespace))
    .catch(() => []);
  return secrets.flatMap((secret) => {
    const title = `${namespace} has the sidecar's pull Secret ${secret.name}`;
    if (secret.lacking.includes(namespace)) return failed(title, sayMissing(secret));
    if (secret.lacking.length > 0)
      return undecided(
        "each protected namespace has the sidecar's pull Secret",
        sayMissing(secret),
      );
    return secret.namespaces.includes(namespace) ? passed(title) : [];
  });
}

/** Reads only the names of the Secrets. Null stands for all namespaces. */
async function findPullSecrets(
  cluster: Cluster,
  scope: string | null,
  system?: string,
): Promise<readonly PullSecret[]> {
  const operators = await findOperators(cluster, system);
  const wanted = operators.flatMap((operator) =>
    operator.sidecarPullSecrets.map((name) => ({ operator, name })),
  );
  if (wanted.length === 0) return [];
  const excluded = listExcludedBy(operators);
  const labelled = (await readNamespaces(cluster, scope))
    .filter(({ metadata }) => hasOptInLabel(metadata.labels) && !excluded.includes(metadata.name))
    .map(({ metadata }) => metadata.name);
  return await Promise.all(
    wanted.map(async ({ operator, name }) => {
      const having = await listAll(
        cluster.kube,
        pathIn(SECRETS, scope),
        ({ metadata }: KubeObject) => metadata.namespace,
        { query: { fieldSelector: `metadata.name=${name}` }, metadataOnly: true },
      );
      const namespaces = labelled.filter((it) => isWatching(operator, it));
      return { name, namespaces, lacking: namespaces.filter((it) => !having.includes(it)) };
    }),
  );
}

function sayMissing({ name, lacking }: PullSecret): string {
  return `the pull Secret ${name} is missing in ${lacking.join(', ')}, so new pods there cannot pull the sidecar: create it with kubectl create secret docker-registry`;
}
