// A freeze is an annotation on a Namespace that makes its rollouts wait. A freeze of the operator's namespace applies to all namespaces.

import { FREEZE_ANNOTATION, freezeIn, freezeOf } from '../../lib/policy/windows.ts';
import { pathOf } from '../../lib/kube/paths.ts';
import { type Cluster, MANAGER } from './cluster.ts';

const NAMESPACES = { apiVersion: 'v1', plural: 'namespaces' };

type Namespace = { readonly metadata: { readonly annotations?: Readonly<Record<string, string>> } };

/**
 * Sets the freeze annotation of a Namespace, or removes it if `reason` is null. Returns the previous value. Throws if the Namespace does
 * not exist.
 */
export async function annotateFreeze({ kube }: Cluster, name: string, reason: string | null): Promise<string | undefined> {
  const path = pathOf(NAMESPACES, { name });
  const found = await kube.get<Namespace>(path);
  if (found === null) throw new Error(`there is no namespace ${name}`);
  await kube.patch(path, { metadata: { annotations: { [FREEZE_ANNOTATION]: reason } } }, 'merge', { query: MANAGER });
  return found.metadata.annotations?.[FREEZE_ANNOTATION];
}

/** The message for a freeze of this namespace or of the operator's. Null if neither is frozen, or if the user may not read Namespaces. */
export async function readFreeze({ kube, namespace }: Cluster, operatorNamespace: string): Promise<string | null> {
  const reasonOf = async (name: string) =>
    freezeIn((await kube.get<Namespace>(pathOf(NAMESPACES, { name })).catch(() => null))?.metadata.annotations);
  const reasons = new Map(await Promise.all([namespace, operatorNamespace].map(async (name) => [name, await reasonOf(name)] as const)));
  return freezeOf(namespace, operatorNamespace, (name) => reasons.get(name));
}
