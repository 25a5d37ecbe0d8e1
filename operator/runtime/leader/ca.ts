import { KubeError } from '../../../lib/kube/errors.ts';
import {
  keepAuthority,
  keepServing,
  type CaClient,
  publishCa,
  type Renewal,
  type RenewOptions,
  type Trusted,
} from '../../../lib/pki/authority.ts';
import type { Log } from '../../../lib/process/process.ts';

/** The CA and the serving certificate. Every replica has them. The leader rotates the CA, and copies it to the namespaces of policies. */
type Ca = Pick<Renewal, 'serving' | 'stop'> & {
  /** The CAs that pods trust now. */
  readonly bundle: string;
  readonly lead: () => void;
  readonly follow: () => void;
  /** The CA and its bundle, read at least once in this leadership. */
  readonly trusted: () => Promise<Trusted>;
  /** Copies the bundle to the namespace. Returns null, or the reason why it was refused. Throws if the API server does not answer. */
  readonly publish: (namespace: string) => Promise<string | null>;
};

type CaOptions = Omit<RenewOptions, 'authority'> & {
  readonly kube: CaClient;
  /** The operator's own namespace. */
  readonly namespace: string;
  /** The lifetime of a CA that the operator creates. */
  readonly caLifeMs?: number | undefined;
};

export async function createCa({ kube, namespace, caLifeMs, ...options }: CaOptions): Promise<Ca> {
  const { clock } = options;
  let ledSince: number | null = null;
  /** The first read of the CA in this leadership. Another leader may have rotated the CA, and pods must not get the old bundle again. */
  let firstRead: Promise<void> | null = null;
  const renewal = await keepServing({
    ...options,
    authority: (announcedSince) => {
      const toldSince = ledSince === null || announcedSince === null ? null : Math.max(announcedSince, ledSince);
      return keepAuthority(kube, namespace, clock.now(), { publishedSince: toldSince, lifeMs: caLifeMs });
    },
  });

  const readOnce = async () => {
    const pending = (firstRead ??= renewal.refresh());
    try {
      await pending;
    } catch (error) {
      if (firstRead === pending) firstRead = null;
      throw error;
    }
  };
  const trusted = async () => {
    await readOnce();
    return renewal.trusted;
  };
  return {
    serving: renewal.serving,
    get bundle() {
      return renewal.trusted.bundle;
    },
    stop: renewal.stop,
    lead: () => {
      ledSince = clock.now();
      firstRead = null;
    },
    follow: () => {
      ledSince = null;
    },
    trusted,
    publish: async (of) => {
      try {
        await trusted();
      } catch (error) {
        if (error instanceof KubeError && error.kind === 'outage') throw error;
        return error instanceof Error ? error.message : String(error);
      }
      return publishCa(kube, of, renewal.trusted.bundle);
    },
  };
}

/** Keeps the CA's ConfigMap in the namespaces of policies, where pods mount it. */
type CaPublisher = {
  /** Writes only if the ConfigMap has changed since the last call. A refusal is only logged. Throws if the API server does not answer. */
  readonly publish: (namespace: string) => Promise<void>;
  /** Call this when the CA has changed. Every namespace is then written again. */
  readonly forget: () => void;
};

type CaPublisherOptions = {
  /** Returns null, or the reason why the write was refused. */
  readonly write: (namespace: string) => Promise<string | null>;
  /** The resourceVersion of the CA's ConfigMap in the watch. Null if there is none. */
  readonly versionOf: (namespace: string) => string | null;
  readonly log: Pick<Log, 'warn'>;
};

export function createCaPublisher({ write, versionOf, log }: CaPublisherOptions): CaPublisher {
  /** The resourceVersion before the last successful write, by namespace. */
  const published = new Map<string, string | null>();
  /** The last refusal, by namespace. Each reconcile tries again, and each reason is logged once. */
  const refused = new Map<string, string>();

  return {
    publish: async (namespace) => {
      const version = versionOf(namespace);
      if (version !== null && published.get(namespace) === version) return;
      const message = await write(namespace);
      if (message === null) {
        published.set(namespace, version);
        refused.delete(namespace);
      } else if (refused.get(namespace) !== message) {
        refused.set(namespace, message);
        log.warn({ namespace, message }, 'pods do not get the CA');
      }
    },
    forget: () => published.clear(),
  };
}
