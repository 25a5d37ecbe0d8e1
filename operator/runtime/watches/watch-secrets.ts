/**
 * By default the operator may read Secrets only where it has a RoleBinding: see act/bind-roles.ts.
 * So each replica has one watch for each such namespace, which lasts as long as the RoleBinding.
 */

import pLimit from 'p-limit';
import { namespaceOf } from '../../../lib/kube/cache.ts';
import { type KubeObject, pathIn, SECRETS } from '../../../lib/kube/client.ts';
import { type ReflectOptions, reflect, type Store } from '../../../lib/kube/reflector.ts';
import { joinCaches } from '../../../lib/kube/reflector-group.ts';
import { SecretsUnknownError } from '../../observe/installation/rights.ts';

type SecretWatchOptions = Pick<
  ReflectOptions<KubeObject, string>,
  'kube' | 'log' | 'signal' | 'strip' | 'onChange'
> & {
  readonly isBound: (namespace: string) => boolean;
  /** The namespace has a RoleBinding, or the leader is going to create one. */
  readonly shouldBeBound: (namespace: string) => boolean;
  readonly onSynced: (namespace: string) => void;
};

/** Each watch begins with a TLS handshake and a list. Hundreds at once would time out. */
const MAX_CONCURRENT_STARTS = 16;

export function createSecretWatches({
  isBound,
  shouldBeBound,
  onSynced,
  ...base
}: SecretWatchOptions) {
  const running = new Map<string, { readonly store: Store<string>; readonly stop: () => void }>();
  /**
   * The last complete list outlives a deleted RoleBinding. Otherwise the Secrets would look
   * deleted.
   */
  const lastSynced = new Map<string, Store<string>>();
  const unknownSince = new Map<string, number>();
  const starts = new Set<Promise<unknown>>();
  const inStartSlot = pLimit(MAX_CONCURRENT_STARTS);
  const isReadable = (namespace: string) =>
    running.has(namespace) && running.get(namespace)?.store === lastSynced.get(namespace);

  return {
    /** Call this when the namespace's label or RoleBinding has changed. */
    update: (namespace: string): void => {
      if (isBound(namespace)) return running.has(namespace) ? undefined : start(namespace);
      running.get(namespace)?.stop();
      running.delete(namespace);
      if (shouldBeBound(namespace)) return;
      lastSynced.delete(namespace);
      unknownSince.delete(namespace);
    },
    /** See `Sees.secrets`. */
    sees: (namespace: string): boolean => {
      if (isReadable(namespace)) return true;
      if (!isBound(namespace) && !shouldBeBound(namespace)) return false;
      const since = unknownSince.get(namespace) ?? Date.now();
      unknownSince.set(namespace, since);
      throw new SecretsUnknownError(namespace, since);
    },
    isStale: (namespace: string): boolean => running.get(namespace)?.store.isStale() ?? false,
    namespaces: (): readonly string[] => [...running.keys()].filter(isReadable),
    get: (key: string) => lastSynced.get(namespaceOf(key))?.get(key),
    health: () => joinCaches([...running.values()].map(({ store }) => store)).health(),
    /** Resolves when each watch that has been started so far is synced, forbidden or stopped. */
    known: async (): Promise<void> => void (await Promise.all(starts)),
  };

  function start(namespace: string): void {
    const stopped = new AbortController();
    const [hasSlot, settled] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
    const store = reflect<KubeObject, string>({
      ...base,
      path: pathIn(SECRETS, namespace),
      metadataOnly: true,
      hasNewRight: true,
      after: hasSlot.promise,
      onRefused: settled.resolve,
      signal: AbortSignal.any([base.signal, stopped.signal]),
    });
    running.set(namespace, { store, stop: () => stopped.abort() });
    const useStore = () => {
      settled.resolve();
      if (stopped.signal.aborted) return;
      lastSynced.set(namespace, store);
      unknownSince.delete(namespace);
      onSynced(namespace);
    };
    // `synced` rejects only if the watch is stopped first.
    store.synced.then(useStore, () => settled.resolve());
    starts.add(settled.promise);
    void inStartSlot(async () => {
      hasSlot.resolve();
      await settled.promise;
      starts.delete(settled.promise);
    });
  }
}
