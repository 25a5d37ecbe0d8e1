/** Reads many objects of one kind by their names, with few requests. */

import { keyOf } from '../../lib/kube/cache.ts';
import {
  type CallOptions,
  type Kube,
  type KubeObject,
  pathIn,
  pathOf,
  type Resource,
} from '../../lib/kube/client.ts';
import { nullIf } from '../../lib/kube/errors.ts';
import { listAll, type ObjectName } from './cluster.ts';

/** For more objects than this, one list is quicker than a request for each. */
const MAX_GETS = 10;

/** Gives null for an object that does not exist. */
export type Lookup<T> = (name: ObjectName) => Promise<T | null>;

/**
 * The first objects are read one by one, and all later ones come from one list of `scope`: a
 * namespace, or null for all. So use a lookup only once, and not across polls. A user who may not
 * list the kind gets a request for each object. `convert` should keep only what the command needs.
 */
export function createLookup<Raw extends KubeObject, T>(
  kube: Kube,
  resource: Resource,
  scope: string | null,
  convert: (raw: Raw) => T,
  options?: CallOptions,
): Lookup<T> {
  let count = 0;
  let listed: Promise<ReadonlyMap<string, T> | null> | undefined;
  const list = async () => {
    const toEntry = (raw: Raw) => [keyOf(raw), convert(raw)] as const;
    return new Map(await listAll(kube, pathIn(resource, scope), toEntry, options));
  };
  return async (name) => {
    count += 1;
    if (count > MAX_GETS) listed ??= list().catch(nullIf('Forbidden'));
    const all = await listed;
    if (all) return all.get(keyOf({ metadata: name })) ?? null;
    const raw = await kube.get<Raw>(pathOf(resource, name), options);
    return raw && convert(raw);
  };
}
