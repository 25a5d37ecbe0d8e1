import { ExternalConfig } from '../crds/external-config.ts';
import { createAsk } from '../lib/http/ask.ts';
import type { Kube } from '../lib/kube/client.ts';
import { pathIn } from '../lib/kube/paths.ts';
import type { Copy } from '../lib/kube/reflector.ts';
import type { KubeObject } from '../lib/kube/watch-events.ts';
import { type Log, machineClock } from '../lib/process/process.ts';
import { createReflectors } from '../lib/kube/reflectors.ts';
import { createAssumeRole } from './client/aws-roles.ts';
import { AT_ONCE, type Copying, createCopying } from './copy/copying.ts';
import { createListening } from './events/listening.ts';
import { type Locate, createLocate } from './client/locate.ts';
import { EXTERNAL_CONFIGS } from './copy/target.ts';

type Options = {
  readonly kube: Kube;
  readonly log: Log;
  readonly signal: AbortSignal;
  /** Null: all namespaces. */
  readonly namespaces: readonly string[] | null;
  readonly allow: readonly string[];
  /** For tests, whose servers are on the loopback. */
  readonly locate?: Locate;
};

export type External = {
  readonly store: Copy<ExternalConfig>;
  /** Lists the watches that have not synced yet, such as `externalconfigs in shop`. */
  readonly missing: () => readonly string[];
  readonly pollNow: Copying['pollNow'];
  readonly stop: () => Promise<void>;
};

/** Watches ExternalConfigs, and copies what they name. */
export function createExternal({ kube, log, signal, namespaces, allow, locate = createLocate(kube, allow) }: Options): External {
  const ask = createAsk(machineClock, undefined, AT_ONCE);
  const assumeRole = createAssumeRole({ kube, ask, locate });
  const copying: Copying = createCopying({ kube, log, ask, locate, assumeRole, configs: (key) => store.get(key) });
  const listening = createListening({ kube, log, ask, locate, assumeRole, clock: machineClock, pollNow: copying.pollNow });
  const reflectors = createReflectors({ kube, log, signal });
  const store = reflectors.watch<KubeObject, ExternalConfig>({
    name: EXTERNAL_CONFIGS.plural,
    in: namespaces ?? [null],
    at: (namespace) => ({ path: pathIn(EXTERNAL_CONFIGS, namespace) }),
    strip: readConfig,
    onChange: (change) => {
      copying.onChange(change);
      listening.onChange(change);
    },
  });
  reflectors.known().catch(() => {});
  return { store, missing: reflectors.missing, pollNow: copying.pollNow, stop };

  function stop(): Promise<void> {
    listening.stop();
    return copying.stop();
  }
}

/** Throws if a newer version wrote an object that this one cannot parse. The store then keeps the old object, and logs the error. */
export function readConfig(object: KubeObject): ExternalConfig {
  const { metadata, ...config } = ExternalConfig.parse(object);
  // Labels, finalizers and the like may take megabytes.
  const { name, namespace, uid, resourceVersion, generation, deletionTimestamp } = metadata;
  return { ...config, metadata: { name, namespace, uid, resourceVersion, generation, deletionTimestamp } };
}
