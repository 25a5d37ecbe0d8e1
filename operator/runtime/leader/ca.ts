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

/** The CA and the serving certificate: every replica has them, the leader changes the CA in time and puts it where pods mount it. */
type Ca = Pick<Renewal, 'serving' | 'stop'> & {
  /** The CAs that pods trust now. */
  readonly bundle: string;
  readonly lead: () => void;
  readonly follow: () => void;
  /** As it was looked at in this leadership. */
  readonly trusted: () => Promise<Trusted>;
  /** Null, or why pods of that namespace do not get it. Throws where nobody answers. */
  readonly publish: (namespace: string) => Promise<string | null>;
};

type CaOptions = Omit<RenewOptions, 'authority'> & {
  readonly kube: CaClient;
  /** The operator's own. */
  readonly namespace: string;
  /** How long a CA lives that we make. */
  readonly caLifeMs?: number | undefined;
};

export async function createCa({ kube, namespace, caLifeMs, ...options }: CaOptions): Promise<Ca> {
  const { clock } = options;
  let ledSince: number | null = null;
  /** In this leadership: another leader may have changed the CA since we looked last, and what pods trust must not go back to what it was. */
  let looked: Promise<void> | null = null;
  const renewal = await keepServing({
    ...options,
    authority: (saidSince) => {
      const toldSince = ledSince === null || saidSince === null ? null : Math.max(saidSince, ledSince);
      return keepAuthority(kube, namespace, clock.now(), { publishedSince: toldSince, lifeMs: caLifeMs });
    },
  });

  const look = async () => {
    const its = (looked ??= renewal.refresh());
    try {
      await its;
    } catch (error) {
      if (looked === its) looked = null;
      throw error;
    }
  };
  const trusted = async () => {
    await look();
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
      looked = null;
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

/** Puts the CA where the pods of a namespace mount it. */
type CaPublisher = {
  /** Looks only where somebody, ourselves too, has changed it since; a refusal holds up nothing else. Throws where nobody answers. */
  readonly publish: (namespace: string) => Promise<void>;
  /** There is another CA: look everywhere again. */
  readonly forget: () => void;
};

type CaPublisherOptions = {
  /** Null, or why it was refused. */
  readonly write: (namespace: string) => Promise<string | null>;
  /** Of the ConfigMap, as the watch knows it; null where there is none. */
  readonly versionOf: (namespace: string) => string | null;
  readonly log: Pick<Log, 'warn'>;
};

export function createCaPublisher({ write, versionOf, log }: CaPublisherOptions): CaPublisher {
  /** By namespace: the resourceVersion before we looked last and all was well. */
  const published = new Map<string, string | null>();
  /** By namespace: why it was refused last. It is tried in each reconcile, and said once. */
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
