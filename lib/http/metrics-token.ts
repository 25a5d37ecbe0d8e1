/**
 * The bearer token for /metrics. Metrics name all protected namespaces and workloads, so they are
 * closed by default. The operator creates the token in a Secret, and each program watches it.
 */

import { randomBytes } from 'node:crypto';
import { decodeSecret, encodeSecret, type Secret } from '../access/secret-keys.ts';
import { type Kube, type KubeObject, pathIn, SECRETS } from '../kube/client.ts';
import { nullIf } from '../kube/errors.ts';
import { createQueue } from '../kube/queue.ts';
import { reflect } from '../kube/reflector.ts';
import type { Log } from '../process/process.ts';
import { MANAGED_BY } from '../workloads/pod-marks.ts';

/** `public`: no token is needed. The function gives the token, or null while there is none. */
export type MetricsAccess = 'public' | (() => string | null);

/** The reason of the Event with which the operator reports a scrape without the token. */
export const SCRAPE_REFUSED = 'ScrapeRefused';
/** Each replica writes at most one such Event in this time. */
export const SCRAPE_REPORT_MS = 300_000;

type TokenOptions = {
  /** The user's own token, from the environment. */
  readonly metricsToken: string | null;
  /** The name of the Secret. Null makes the metrics public. */
  readonly metricsSecret: string | null;
};

type TokenContext = {
  readonly kube: Pick<Kube, 'list' | 'watch' | 'create'>;
  readonly namespace: string;
  readonly log: Log;
  readonly signal: AbortSignal;
};

/** With the role `create`, a missing Secret is created. So deleting it rotates the token. */
export function followMetricsToken(
  { metricsToken, metricsSecret: name }: TokenOptions,
  { kube, namespace, log, signal }: TokenContext,
  role: 'create' | 'read',
): MetricsAccess {
  if (metricsToken !== null) return () => metricsToken;
  if (name === null) return 'public';
  const path = pathIn(SECRETS, namespace);
  const key = `${namespace}/${name}`;
  const store = reflect<KubeObject & Secret, string>({
    kube,
    path,
    query: { fieldSelector: `metadata.name=${name}` },
    strip: (secret) => decodeSecret(secret)['token']?.trim() ?? '',
    onChange: () => creations.add(key),
    log,
    signal,
  });
  const creations = createQueue({
    workers: 1,
    work: async () => {
      if (role === 'read' || store.get(key) !== undefined) return;
      const metadata = { name, labels: { [MANAGED_BY]: 'fleet-reload' } };
      const data = encodeSecret({ token: randomBytes(32).toString('base64url') });
      const secret = { apiVersion: 'v1', kind: 'Secret', type: 'Opaque', metadata, data };
      await kube.create(path, secret).catch(nullIf('AlreadyExists'));
    },
    onError: (_, error) =>
      log.warn({ secret: name, message: String(error) }, 'the metrics have no token yet'),
  });
  store.synced.then(
    () => creations.add(key),
    () => {},
  );
  signal.addEventListener('abort', () => void creations.stop(), { once: true });
  return () => store.get(key) || null;
}
