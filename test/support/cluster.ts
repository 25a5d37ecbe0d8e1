import assert from 'node:assert/strict';
import { connect, type Kube, type KubeObject } from '../../lib/kube/client.ts';
import { reflect, type Store } from '../../lib/kube/reflector.ts';
import type { CallOptions, Query } from '../../lib/kube/transport.ts';
import { HANG_MS } from './until.ts';

/**
 * A connection to the cluster in KUBECONFIG, which has our images and CRDs. Closing it stops its
 * watches.
 */
export type Cluster = {
  readonly kube: Kube;
  readonly signal: AbortSignal;
  /**
   * Watches a collection, and resolves once the cache has synced. Calls `onChange` for each change.
   */
  readonly follow: <T extends KubeObject>(
    path: string,
    onChange?: (object: T) => void,
    query?: Query,
  ) => Promise<Store<T>>;
  readonly close: () => Promise<void>;
};

export async function createCluster(kubeconfig = process.env.KUBECONFIG): Promise<Cluster> {
  // Without a kubeconfig, the client would use the developer's own cluster.
  assert.ok(kubeconfig, 'set KUBECONFIG, KUBECTL and CLUSTER: see test/cluster/up.sh');
  const kube = withTestFieldManager(
    await connect({ version: 'e2e', kubeconfig, timeoutMs: HANG_MS }),
  );
  const end = new AbortController();
  return {
    kube,
    signal: end.signal,
    follow: async <T extends KubeObject>(
      path: string,
      onChange?: (object: T) => void,
      query?: Query,
    ) => {
      const store = reflect<T, T>({
        kube,
        path,
        ...(query && { query }),
        strip: (object: T) => object,
        onChange: ({ object }) => onChange?.(object),
        signal: end.signal,
        log: SILENT,
        tuning: { paceMs: 100, baseBackoffMs: 100, maxBackoffMs: 300 },
      });
      await store.synced;
      return store;
    },
    close: async () => {
      end.abort();
      await kube.close();
    },
  };
}

const nothing = () => {};
const SILENT = { debug: nothing, info: nothing, warn: nothing, error: nothing };

/**
 * Sets a separate field manager, so that managedFields tells the test's writes from the operator's.
 */
function withTestFieldManager(kube: Kube): Kube {
  const withManager = (options?: CallOptions) => ({
    ...options,
    query: { fieldManager: 'e2e', ...options?.query },
  });
  return {
    ...kube,
    create: (path, body, options) => kube.create(path, body, withManager(options)),
    replace: (path, body, options) => kube.replace(path, body, withManager(options)),
    patch: (path, body, kind, options) => kube.patch(path, body, kind, withManager(options)),
  };
}
