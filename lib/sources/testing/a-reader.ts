/** Fixtures for the tests of `sourceReader`, which reads a policy's ConfigMaps and Secrets. */

import { sourceReader } from '../read.ts';
import { aStore, at, keys } from './a-store.ts';

export const web = { kind: 'ConfigMap' as const, name: 'web', keys: null, optional: false };
export const extra = { ...web, name: 'extra', optional: true };

/**
 * Creates a reader over a fake API server. `edit` writes a ConfigMap, which the watch sees at once.
 * `reads` counts the GET requests. `read` reads for the policy `shop/web`, and `readBy` for any
 * policy in `shop`.
 */
export function start() {
  const store = aStore();
  let version = 0;
  let reads = 0;
  const versions = new Map<string, string>();
  const kube = {
    get: <T>(path: string) => {
      reads++;
      return store.get<T>(path);
    },
  };
  const edit = (name: string, data: Record<string, string>, extraMetadata: object = {}) => {
    const resourceVersion = String(++version);
    versions.set(name, resourceVersion);
    store.objects.set(at(name), {
      metadata: { name, namespace: 'shop', resourceVersion, ...extraMetadata },
      data,
    });
  };
  const reader = sourceReader(kube, (_, __, name) => versions.get(name) ?? null, keys);
  const readBy = (policy: string, ...sources: Parameters<typeof reader.read>[1]) =>
    reader.read(`shop/${policy}`, sources);
  return {
    edit,
    kube,
    reader,
    reads: () => reads,
    readBy,
    read: (...sources: Parameters<typeof reader.read>[1]) => readBy('web', ...sources),
  };
}
