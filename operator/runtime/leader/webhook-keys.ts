/**
 * The leader sets up TLS for the admission webhook: the webhook's certificate in a Secret, and our CA in the MutatingWebhookConfiguration.
 */

import { X509Certificate } from 'node:crypto';
import { CA, type Secret, servingIn, type SecretTexts, decodeSecret, TOKEN } from '../../webhook/keys.ts';
import { SECRETS, type Kube, pathIn, pathOf, type KubeObject } from '../../../lib/kube/client.ts';
import { createQueue } from '../../../lib/kube/queue.ts';
import { LABELS } from '../../../lib/pki/authority.ts';
import { type Trusted, BACKDATE_MS, issue } from '../../../lib/pki/certificates.ts';
import type { Clock, Log } from '../../../lib/process/process.ts';
import { reflect } from '../../../lib/kube/reflector.ts';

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

/** The Secret is checked at this interval, because its certificate ages and somebody may delete it. */
const SYNC_MS = 60_000;

/**
 * Signs the webhook's certificate, and keeps it in a Secret that the webhook reads.
 * So the webhook never has the key of the CA, with which an attacker could pose as the operator.
 */
export function keepWebhookKeys(options: WebhookKeysOptions): Syncer {
  const { kube, namespace, name, dnsNames, trusted, token, lifeMs, isLeading, clock, log, signal } = options;
  const queue = createQueue({
    workers: 1,
    work: async () => {
      const { authority, bundle } = await trusted();
      const secretInCluster = await kube.get<Secret>(pathOf(SECRETS, { namespace, name }));
      const isUpToDate =
        secretInCluster !== null && isCurrent(decodeSecret(secretInCluster), { authority, bundle, token, now: clock.now() });
      if (isUpToDate || !isLeading()) return;
      const { cert, key } = await issue(authority, dnsNames, clock.now(), lifeMs);
      const secret = secretOf(
        { 'tls.crt': cert, 'tls.key': key, [CA]: bundle, [TOKEN]: token },
        secretInCluster?.metadata ?? { name, namespace, labels: LABELS },
      );
      if (secretInCluster === null) await kube.create(pathIn(SECRETS, namespace), secret);
      // The Secret has its resourceVersion, so a concurrent write causes a conflict and a retry.
      else await kube.replace(pathOf(SECRETS, { namespace, name }), secret);
      log.info({ secret: name }, 'the webhook has a new certificate');
    },
    onError: (_name, error) => log.warn({ secret: name, message: String(error) }, 'the webhook could not be given a certificate yet'),
  });
  const sync = () => queue.add(name);
  const stop = clock.every(SYNC_MS, sync);
  signal.addEventListener(
    'abort',
    () => {
      stop();
      void queue.stop();
    },
    { once: true },
  );
  sync();
  return { sync };
}

type Expected = Trusted & { readonly token: string; readonly now: number };

/** Whether the Secret has the current bundle and token, and a certificate from the current CA with a third of its life left. */
function isCurrent(texts: SecretTexts, { authority, bundle, token, now }: Expected): boolean {
  const serving = servingIn(texts);
  if (serving === null || texts[CA] !== bundle || texts[TOKEN] !== token) return false;
  const certificate = new X509Certificate(serving.cert);
  // A certificate is backdated by BACKDATE_MS, for clocks that are behind. That time does not count as life.
  const [issuedAt, expiresAt] = [certificate.validFromDate.getTime() + BACKDATE_MS, certificate.validToDate.getTime()];
  return now < issuedAt + ((expiresAt - issuedAt) * 2) / 3 && certificate.verify(new X509Certificate(authority.cert).publicKey);
}

function secretOf(texts: SecretTexts, metadata: object): object {
  const data = Object.entries(texts).map(([key, text = '']) => [key, Buffer.from(text).toString('base64')]);
  return { apiVersion: 'v1', kind: 'Secret', type: 'Opaque', metadata, data: Object.fromEntries(data) };
}

/** The fields of a MutatingWebhookConfiguration that are read. */
export type WebhookConfiguration = KubeObject & {
  readonly webhooks?: readonly { readonly clientConfig: { readonly caBundle?: string; readonly service?: object } }[];
};

export type CaBundleOptions = Pick<WebhookKeysOptions, 'isLeading' | 'signal'> & {
  readonly kube: Pick<Kube, 'list' | 'watch' | 'patch'>;
  /** The name of the MutatingWebhookConfiguration. */
  readonly name: string;
  /** The PEMs to trust now: more than one while a CA is changed. */
  readonly trusted: () => Promise<Pick<Trusted, 'bundle'>>;
  readonly log: Log;
};

const CONFIGURATIONS = { apiVersion: 'admissionregistration.k8s.io/v1', plural: 'mutatingwebhookconfigurations' };

/** Keeps our CA in the configuration's `caBundle`, also after others overwrite it. The API server needs it to trust the webhook. */
export function keepCaBundle({ kube, name, trusted, isLeading, log, signal }: CaBundleOptions): Syncer {
  const queue = createQueue({
    workers: 1,
    work: async () => {
      const { bundle } = await trusted();
      const patch = bundlePatch(configurations.get(name), bundle);
      if (patch.length === 0 || !isLeading()) return;
      await kube.patch(pathOf(CONFIGURATIONS, { name }), patch, 'json');
      log.info({ configuration: name }, 'the API server is told our CA');
    },
    onError: (_name, error) => log.warn({ configuration: name, message: String(error) }, 'the API server could not be told our CA yet'),
  });
  const sync = () => queue.add(name);
  const configurations = reflect<WebhookConfiguration, WebhookConfiguration>({
    kube,
    path: pathOf(CONFIGURATIONS),
    query: { fieldSelector: `metadata.name=${name}` },
    strip: (configuration) => configuration,
    onChange: sync,
    log,
    signal,
  });
  signal.addEventListener('abort', () => void queue.stop(), { once: true });
  return { sync };
}

/**
 * The JSON Patch that sets `caBundle`. It is empty if the bundle is current, or the configuration is missing.
 * It fails after a concurrent write.
 */
export function bundlePatch(configuration: WebhookConfiguration | undefined, bundle: string): readonly PatchOperation[] {
  const caBundle = Buffer.from(bundle).toString('base64');
  const operations = (configuration?.webhooks ?? []).flatMap(({ clientConfig }, i): PatchOperation[] =>
    // A webhook that is called by URL is not ours.
    clientConfig.service === undefined || clientConfig.caBundle === caBundle
      ? []
      : [{ op: 'add', path: `/webhooks/${i}/clientConfig/caBundle`, value: caBundle }],
  );
  if (configuration === undefined || operations.length === 0) return [];
  return [{ op: 'test', path: '/metadata/resourceVersion', value: configuration.metadata.resourceVersion }, ...operations];
}

type PatchOperation = { readonly op: 'add' | 'test'; readonly path: string; readonly value: unknown };
