import { isKube } from '../../lib/kube/errors.ts';
import { pathOf } from '../../lib/kube/paths.ts';
import type { Cluster } from '../cluster/cluster.ts';
import type { Seen } from './object.ts';

const KINDS = [
  { kind: 'Deployment', apiVersion: 'apps/v1', plural: 'deployments' },
  { kind: 'StatefulSet', apiVersion: 'apps/v1', plural: 'statefulsets' },
  { kind: 'DaemonSet', apiVersion: 'apps/v1', plural: 'daemonsets' },
  { kind: 'Service', apiVersion: 'v1', plural: 'services' },
  { kind: 'ConfigMap', apiVersion: 'v1', plural: 'configmaps' },
  { kind: 'Secret', apiVersion: 'v1', plural: 'secrets' },
] as const;

/** What other tools look at in a namespace. Of ConfigMaps and Secrets only the metadata is read, and a Secret's only by who may list them. */
export async function readNamespace(cluster: Cluster): Promise<readonly Seen[]> {
  return (await Promise.all(KINDS.map((each) => readKind(cluster, each)))).flat();
}

async function readKind({ kube, namespace }: Cluster, { kind, ...where }: (typeof KINDS)[number]): Promise<readonly Seen[]> {
  const options = { metadataOnly: kind === 'ConfigMap' || kind === 'Secret' };
  const { items } = await kube.list<Seen>(pathOf(where, { namespace }), options).catch((error: unknown) => {
    if (kind === 'Secret' && isKube(error, 'Forbidden')) return { items: [] };
    throw error;
  });
  // Items of a list do not say their kind.
  return items.map((item) => ({ ...item, kind }));
}
