/**
 * An ExternalConfig names config on a server outside Kubernetes, such as Consul or S3, and a
 * ConfigMap or Secret to copy it into. This file connects the parts: a watch of the
 * ExternalConfigs, the polls of their servers, and the listeners for message brokers, whose
 * messages start a poll early.
 */

import { ExternalConfig } from '../crds/external-config.ts';
import { createLocate, type EgressLists, type Locate } from '../lib/http/egress.ts';
import { createHttpClient } from '../lib/http/http-client.ts';
import { createTokenCache } from '../lib/http/oauth2.ts';
import { type Kube, type KubeObject, pathIn } from '../lib/kube/client.ts';
import { createReflectors } from '../lib/kube/reflector-group.ts';
import { type Log, machineClock } from '../lib/process/process.ts';
import { createAssumeRole } from './client/aws-roles.ts';
import { createPoller, MAX_CONCURRENT_POLLS, type Poller } from './copy/copying.ts';
import { EXTERNAL_CONFIGS } from './copy/poll.ts';
import { createBrokerListeners } from './events/listening.ts';

type Options = EgressLists & {
  readonly kube: Kube;
  readonly log: Log;
  readonly signal: AbortSignal;
  /** Null: all namespaces. */
  readonly namespaces: readonly string[] | null;
  /**
   * Finds a server's address, and checks that it is allowed. Tests replace it, because their
   * servers are on the loopback.
   */
  readonly locate?: Locate;
};

/** Starts the watch, and returns before it has synced. */
export function createExternal({
  kube,
  log,
  signal,
  namespaces,
  egressAllow,
  egressDeny,
  proxy,
  locate = createLocate(kube, { egressAllow, egressDeny, proxy }),
}: Options) {
  const ask = createHttpClient(machineClock, undefined, MAX_CONCURRENT_POLLS);
  const dependencies = {
    kube,
    log,
    ask,
    locate,
    tokens: createTokenCache(),
    assumeRole: createAssumeRole({ kube, ask, locate }),
  };
  const poller: Poller = createPoller({ ...dependencies, configs: (key) => store.get(key) });
  const listeners = createBrokerListeners({ ...dependencies, pollNow: poller.pollNow });
  const reflectors = createReflectors({ kube, log, signal });
  const store = reflectors.watch<KubeObject, ExternalConfig>({
    name: EXTERNAL_CONFIGS.plural,
    in: namespaces ?? [null],
    at: (namespace) => ({ path: pathIn(EXTERNAL_CONFIGS, namespace) }),
    strip: readConfig,
    onChange: (change) => {
      poller.onChange(change);
      listeners.onChange(change);
    },
  });
  // Nothing waits for the first sync, so its error is ignored here. The readiness probe reports
  // unsynced watches through `missing`.
  reflectors.known().catch(() => {});
  return {
    /** The cache of the watched ExternalConfigs, by `namespace/name`. */
    store,
    /** Lists the watches that have not synced yet, such as `externalconfigs in shop`. */
    missing: reflectors.missing,
    pollNow: poller.pollNow,
    stop: (): Promise<void> => {
      listeners.stop();
      return poller.stop();
    },
  };
}

/**
 * Throws if a newer version wrote an object that this one cannot parse. The store then keeps the
 * old object, and logs the error.
 */
export function readConfig(object: KubeObject): ExternalConfig {
  const { metadata, ...config } = ExternalConfig.parse(object);
  // The cache keeps only this metadata, because labels, finalizers and the like may take megabytes.
  const { name, namespace, uid, resourceVersion, generation, deletionTimestamp } = metadata;
  return {
    ...config,
    metadata: { name, namespace, uid, resourceVersion, generation, deletionTimestamp },
  };
}
