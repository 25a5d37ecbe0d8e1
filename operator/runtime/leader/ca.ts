/**
 * The operator's own certificate authority (CA). Sidecars verify the operator's certificate with
 * the "bundle": the PEMs of all CAs that are trusted now. The bundle has more than one CA during a
 * rotation. Pods mount it from a ConfigMap in their namespace. The leader also keeps the admission
 * webhook's certificate in a Secret.
 */

import { X509Certificate } from 'node:crypto';
import {
  decodeSecret,
  encodeSecret,
  type Secret,
  type SecretTexts,
} from '../../../lib/access/secret-keys.ts';
import { type Kube, pathIn, pathOf, SECRETS } from '../../../lib/kube/client.ts';
import { KubeError } from '../../../lib/kube/errors.ts';
import { createQueue } from '../../../lib/kube/queue.ts';
import {
  type CaClient,
  keepAuthority,
  LABELS,
  lifeOf,
  publishCa,
} from '../../../lib/pki/authority.ts';
import {
  issue,
  keepServing,
  type RenewOptions,
  type Trusted,
} from '../../../lib/pki/certificates.ts';
import type { Clock, Log } from '../../../lib/process/process.ts';
import { CA, servingIn, TOKEN } from '../../webhook/keys.ts';

type CaOptions = Omit<RenewOptions, 'authority'> & {
  readonly kube: CaClient;
  /** The operator's own namespace. */
  readonly namespace: string;
  /** The lifetime of a CA that the operator creates. */
  readonly caLifeMs?: number | undefined;
};

/**
 * The CA and the serving certificate. Every replica has them. The leader rotates the CA, and copies
 * it to the namespaces of policies.
 */
export async function createCa({ kube, namespace, caLifeMs, ...options }: CaOptions) {
  const { clock } = options;
  /** When this replica became the leader. Null while it does not lead. */
  let leaderSince: number | null = null;
  /**
   * The first read of the CA in this leadership. Another leader may have rotated the CA, and pods
   * must not get the old bundle again.
   */
  let firstRead: Promise<void> | null = null;
  const renewal = await keepServing({
    ...options,
    authority: (bundleChangedAt) => {
      // A new CA may sign only after pods have had its bundle for some time. Only the leader
      // publishes the bundle, so that time counts from the later of the bundle's change and the
      // start of this leadership. With null, the CA is not rotated.
      const publishedSince =
        leaderSince === null || bundleChangedAt === null
          ? null
          : Math.max(bundleChangedAt, leaderSince);
      return keepAuthority(kube, namespace, clock.now(), { publishedSince, lifeMs: caLifeMs });
    },
  });

  /**
   * The signing CA and the bundle. The first call of a leadership reads them from the API server
   * again.
   */
  const trusted = async (): Promise<Trusted> => {
    const pending = (firstRead ??= renewal.refresh());
    try {
      await pending;
    } catch (error) {
      // The next call reads again.
      if (firstRead === pending) firstRead = null;
      throw error;
    }
    return renewal.trusted;
  };
  return {
    serving: renewal.serving,
    /** The CAs that pods trust now. */
    get bundle() {
      return renewal.trusted.bundle;
    },
    stop: renewal.stop,
    /** Call this when this replica becomes the leader. From then on it may rotate the CA. */
    lead: () => {
      leaderSince = clock.now();
      firstRead = null;
    },
    follow: () => {
      leaderSince = null;
    },
    trusted,
    /**
     * Writes the bundle to the namespace's ConfigMap. Returns null, or an error message. Throws if
     * the API server does not answer.
     */
    publish: async (policyNamespace: string, labels?: object): Promise<string | null> => {
      try {
        await trusted();
      } catch (error) {
        if (error instanceof KubeError && error.kind === 'outage') throw error;
        return error instanceof Error ? error.message : String(error);
      }
      return publishCa(kube, policyNamespace, renewal.trusted.bundle, labels);
    },
  };
}

type CaPublisherOptions = {
  /** Returns null, or the reason why the write was refused. */
  readonly write: (namespace: string, labels?: object) => Promise<string | null>;
  /** The resourceVersion of the CA's ConfigMap in the watch. Null if there is none. */
  readonly versionOf: (namespace: string) => string | null;
  readonly log: Pick<Log, 'warn'>;
};

/** Keeps the CA's ConfigMap in the namespaces of policies, where pods mount it. */
export function createCaPublisher({ write, versionOf, log }: CaPublisherOptions) {
  /** The resourceVersion before the last successful write, by namespace. */
  const versionsBeforeWrite = new Map<string, string | null>();
  /** The last refusal, by namespace. Each reconcile tries again, and each reason is logged once. */
  const lastRefusals = new Map<string, string>();

  return {
    /**
     * Writes the ConfigMap if it is missing, or has changed since the last successful call.
     * Returns why the write was refused, or null. Throws if the API server does not answer.
     */
    publish: async (namespace: string, labels?: object): Promise<string | null> => {
      const version = versionOf(namespace);
      if (version !== null && versionsBeforeWrite.get(namespace) === version) return null;
      const message = await write(namespace, labels);
      if (message === null) {
        versionsBeforeWrite.set(namespace, version);
        lastRefusals.delete(namespace);
      } else if (lastRefusals.get(namespace) !== message) {
        lastRefusals.set(namespace, message);
        log.warn({ namespace, message }, 'pods do not get the CA');
      }
      return message;
    },
    /** Call this when the CA has changed. Every namespace is then written again. */
    forget: () => versionsBeforeWrite.clear(),
  };
}

export type WebhookKeysOptions = {
  readonly kube: Pick<Kube, 'get' | 'create' | 'replace'>;
  /** The operator's own namespace. */
  readonly namespace: string;
  /** The name of the Secret. */
  readonly name: string;
  /** The DNS names of the webhook's Service. */
  readonly dnsNames: readonly string[];
  /** The CA that signs now, and those to trust. */
  readonly trusted: () => Promise<Trusted>;
  readonly token: string;
  /** The lifetime of the webhook's certificate. */
  readonly lifeMs: number;
  /** Checked before each write, so that a process that was frozen does not write old data. */
  readonly isLeading: () => boolean;
  readonly clock: Clock;
  readonly log: Pick<Log, 'info' | 'warn'>;
  /** Aborts when the leadership ends. */
  readonly signal: AbortSignal;
};

/** Call `sync` when the CA has changed: it checks the object in the cluster again. */
export type Syncer = { readonly sync: () => void };

/**
 * The Secret is checked at this interval, because its certificate ages and somebody may delete it.
 */
const SYNC_MS = 60_000;

/**
 * Signs the webhook's certificate, and keeps it in a Secret that the webhook reads.
 * So the webhook never has the key of the CA, with which an attacker could pose as the operator.
 */
export function keepWebhookKeys(options: WebhookKeysOptions): Syncer {
  const { kube, namespace, name, dnsNames, trusted, token, lifeMs, isLeading, clock, log, signal } =
    options;
  const queue = createQueue({
    workers: 1,
    work: async () => {
      const { authority, bundle } = await trusted();
      const secretInCluster = await kube.get<Secret>(pathOf(SECRETS, { namespace, name }));
      const isUpToDate =
        secretInCluster !== null &&
        isCurrent(decodeSecret(secretInCluster), { authority, bundle, token, now: clock.now() });
      if (isUpToDate || !isLeading()) return;
      const { cert, key } = await issue(authority, dnsNames, clock.now(), lifeMs);
      const data = encodeSecret({ 'tls.crt': cert, 'tls.key': key, [CA]: bundle, [TOKEN]: token });
      const metadata = secretInCluster?.metadata ?? { name, namespace, labels: LABELS };
      const secret = { apiVersion: 'v1', kind: 'Secret', type: 'Opaque', metadata, data };
      if (secretInCluster === null) await kube.create(pathIn(SECRETS, namespace), secret);
      // The Secret has its resourceVersion, so a concurrent write causes a conflict and a retry.
      else await kube.replace(pathOf(SECRETS, { namespace, name }), secret);
      log.info({ secret: name }, 'the webhook has a new certificate');
    },
    onError: (_name, error) =>
      log.warn(
        { secret: name, message: String(error) },
        'the webhook could not be given a certificate yet',
      ),
  });
  const sync = () => queue.add(name);
  const stopTimer = clock.every(SYNC_MS, sync);
  signal.addEventListener('abort', stopTimer, { once: true });
  signal.addEventListener('abort', () => void queue.stop(), { once: true });
  sync();
  return { sync };
}

type Expected = Trusted & { readonly token: string; readonly now: number };

/**
 * Whether the Secret has the current bundle and token, and a certificate from the current CA with a
 * third of its life left.
 */
function isCurrent(texts: SecretTexts, { authority, bundle, token, now }: Expected): boolean {
  const serving = servingIn(texts);
  if (serving === null || texts[CA] !== bundle || texts[TOKEN] !== token) return false;
  return (
    now < lifeOf(serving.cert).renewAt &&
    new X509Certificate(serving.cert).verify(new X509Certificate(authority.cert).publicKey)
  );
}
