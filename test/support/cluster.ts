import assert from 'node:assert/strict';
import { connect, type Kube, type KubeObject } from '../../lib/kube/client.ts';
import type { CallOptions, Query } from '../../lib/kube/transport.ts';
import { reflect, type Store } from '../../lib/kube/reflector.ts';

/** A connection to the cluster in KUBECONFIG, which has our images and CRDs. Closing it stops its watches. */
export type Cluster = {
  readonly kube: Kube;
  readonly signal: AbortSignal;
  /** Watches a collection, and resolves once the cache has synced. Calls `onChange` for each change. */
  readonly follow: <T extends KubeObject>(
    path: string,
    onChange?: (object: T) => void,
    query?: Query,
  ) => Promise<Store<T>>;
  readonly close: () => Promise<void>;
};

export async function createCluster(kubeconfig = process.env.KUBECONFIG): Promise<Cluster> {
  // Without it we would go to whatever cluster the user has.
  assert.ok(kubeconfig, 'set KUBECONFIG, KUBECTL and CLUSTER: see test/cluster/up.sh');
  const kube = asStory(await connect({ version: 'e2e', kubeconfig }));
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

/** Sets a separate field manager, so that managedFields tells the test's writes from the operator's. */
function asStory(kube: Kube): Kube {
  const by = (given?: CallOptions) => ({
    ...given,
    query: { fieldManager: 'e2e', ...given?.query },
  });
  return {
    ...kube,
    create: (path, body, given) => kube.create(path, body, by(given)),
    replace: (path, body, given) => kube.replace(path, body, by(given)),
    patch: (path, body, kind, given) => kube.patch(path, body, kind, by(given)),
  };
}
