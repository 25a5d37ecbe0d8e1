/** Keeps the operator's own CA and serving certificate valid, and publishes the CA bundle to the namespaces of pods. */

import { isKube, isRefused } from '../kube/errors.ts';
import {
  unexpired,
  bundleOf,
  CA_KEY,
  CA_SECRET,
  type CaSecret,
  type CaState,
  LABELS,
  nextStep,
  readCaSecret,
  rotationOf,
  buildCaSecret,
} from './ca-secret.ts';
import { type Authority, faultOf, issue, makeAuthority, type Serving, SERVING_MS } from './certificates.ts';
import type { Clock, Log } from '../process/process.ts';

/** The methods of `lib/kube/client.ts` that this file needs. */
export type CaClient = {
  readonly get: <T>(path: string) => Promise<T | null>;
  readonly create: <T>(path: string, body: object) => Promise<T>;
  readonly replace: <T>(path: string, body: object) => Promise<T>;
};

/** The CA that signs, and the PEMs that pods are told to trust: more than one while a CA is changed. */
export type Trusted = { readonly authority: Authority; readonly bundle: string };

export const CA_CONFIG_MAP = 'fleetreload-ca';

export type RotationOptions = {
  /** Since when this leader has published the current bundle to pods. Null: this replica does not lead, and changes nothing. */
  readonly publishedSince: number | null;
  /** The life of a new CA. Default: ten years. */
  readonly lifeMs?: number | undefined;
};

/**
 * Reads the CA from the operator's own namespace, or makes it where there is none. If two replicas make one at once, both take the first.
 * The leader replaces the CA before it expires. Pods are told of the next CA first. The next CA signs when the overlap is over. The old CA is trusted
 * until it expires.
 */
export async function keepAuthority(
  kube: CaClient,
  namespace: string,
  now: number,
  { publishedSince, lifeMs }: RotationOptions = { publishedSince: null },
): Promise<Trusted> {
  const path = `/api/v1/namespaces/${namespace}/secrets`;
  let secret = await kube.get<CaSecret>(`${path}/${CA_SECRET}`);
  secret ??= await create(kube, namespace, await makeAuthority(now, lifeMs));
  // Takes rotation steps until none is due. Only the leader rotates, and only a Secret that the operator created.
  for (;;) {
    const state = readCaSecret(secret);
    const rotated = publishedSince === null || !state.ours ? null : await rotate(state, publishedSince, now, lifeMs);
    if (rotated === null) return trustedOf(state, namespace, now);
    // The write has the Secret's resourceVersion: of two leaders only one takes the step.
    secret = await kube.replace<CaSecret>(`${path}/${CA_SECRET}`, buildCaSecret(rotated, namespace, secret));
  }
}

/** The CA after the step that is due; null where no step is due. */
async function rotate(state: CaState, publishedSince: number, now: number, lifeMs: number | undefined): Promise<CaState | null> {
  const { authority, next, others } = state;
  switch (nextStep(rotationOf(state), publishedSince, now)) {
    case 'nothing':
      return null;
    case 'make the next':
      return { ...state, next: { ...(await makeAuthority(now, lifeMs)), since: now } };
    case 'sign with the next':
      if (next === null) return null;
      // Somebody damaged the next CA: another one is made.
      if (faultOf(next, now) !== null) return { ...state, next: null };
      return { ...state, authority: { cert: next.cert, key: next.key }, next: null, others: unexpired([authority.cert, ...others], now) };
    case 'forget the expired':
      return { ...state, others: unexpired(others, now) };
  }
}

async function create(kube: CaClient, namespace: string, authority: Authority): Promise<CaSecret> {
  const path = `/api/v1/namespaces/${namespace}/secrets`;
  try {
    return await kube.create<CaSecret>(path, buildCaSecret({ authority, next: null, others: [] }, namespace));
  } catch (error) {
    if (!isKube(error, 'AlreadyExists')) throw error;
    const first = await kube.get<CaSecret>(`${path}/${CA_SECRET}`);
    if (!first) throw error;
    return first;
  }
}

function trustedOf(state: CaState, namespace: string, now: number): Trusted {
  const fault = faultOf(state.authority, now);
  if (fault)
    throw new Error(
      `Secret ${namespace}/${CA_SECRET}: ${fault}. Put a CA there, or delete it: then a new one is made, and pods dial again once they have it`,
    );
  return { authority: state.authority, bundle: bundleOf(state, now) };
}

/** Writes the bundle to the ConfigMap that a namespace's pods mount, where it differs. The answer is null, or why the API server refuses the write. */
export async function publishCa(kube: CaClient, namespace: string, bundle: string, labels: object = {}): Promise<string | null> {
  try {
    await writeCa(kube, namespace, bundle, labels);
    return null;
  } catch (error) {
    if (isRefused(error)) return `ConfigMap ${CA_CONFIG_MAP} could not be written: ${error.message}`;
    throw error;
  }
}

async function writeCa(kube: CaClient, namespace: string, bundle: string, labels: object): Promise<void> {
  const path = `/api/v1/namespaces/${namespace}/configmaps`;
  const found = await kube.get<ConfigMap>(`${path}/${CA_CONFIG_MAP}`);
  if (found?.data?.[CA_KEY] === bundle) return;
  const body = {
    apiVersion: 'v1',
    kind: 'ConfigMap',
    metadata: { name: CA_CONFIG_MAP, namespace, labels: { ...labels, ...LABELS } },
    data: { [CA_KEY]: bundle },
  };
  try {
    if (!found) await kube.create(path, body);
    // The write has the ConfigMap's resourceVersion. After a conflict, the next reconcile tries again.
    else
      await kube.replace(`${path}/${CA_CONFIG_MAP}`, {
        ...body,
        metadata: { ...found.metadata, labels: { ...found.metadata.labels, ...LABELS } },
      });
  } catch (error) {
    if (!isKube(error, 'AlreadyExists')) throw error;
    await writeCa(kube, namespace, bundle, labels);
  }
}

type ConfigMap = Pick<CaSecret, 'metadata' | 'data'>;

export type RenewOptions = {
  /** Reads the CA again, since it may have changed. `publishedSince`: when the current bundle was first published, or null. */
  readonly authority: (publishedSince: number | null) => Promise<Trusted>;
  /** DNS names, or IP addresses. */
  readonly dnsNames: readonly string[];
  readonly clock: Clock;
  readonly log: Log;
  /** The life of a serving certificate. Default: 30 days. */
  readonly lifeMs?: number | undefined;
  /** Called with each new certificate. */
  readonly onServing: (serving: Serving) => void;
  readonly onBundle: (bundle: string) => void;
};

export type Renewal = {
  /** The first certificate. The next ones come by `onServing`. */
  readonly serving: Serving;
  /** The present CA and bundle. */
  readonly trusted: Trusted;
  /** Reads the CA now: a new leader must not publish a bundle that is an hour old. Throws where that fails. */
  readonly refresh: () => Promise<void>;
  readonly stop: () => void;
};

const REFRESH_INTERVAL_MS = 3_600_000;

/**
 * Issues a serving certificate, and checks it each hour, or more often if its life is short.
 * The certificate is renewed when a third of its life is left, or when the CA has changed.
 */
export async function keepServing(options: RenewOptions): Promise<Renewal> {
  const { authority, dnsNames, clock, log, lifeMs = SERVING_MS, onServing, onBundle } = options;
  let trusted = await authority(null);
  let publishedSince = clock.now();
  let serving = await issue(trusted.authority, dnsNames, clock.now(), lifeMs);
  let refreshing: Promise<void> = Promise.resolve();

  const refreshOnce = async () => {
    const before = trusted;
    trusted = await authority(publishedSince);
    if (trusted.bundle !== before.bundle) {
      publishedSince = clock.now();
      log.info({ certificates: trusted.bundle.split('BEGIN CERTIFICATE').length - 1 }, 'the CA bundle for pods has changed');
      onBundle(trusted.bundle);
    }
    if (clock.now() < serving.renewAt && trusted.authority.cert === before.authority.cert) return;
    serving = await issue(trusted.authority, dnsNames, clock.now(), lifeMs);
    log.info({ renewAt: new Date(serving.renewAt).toISOString() }, 'serving certificate renewed');
    onServing(serving);
  };
  /** Refreshes run one after another, because each compares with the result of the last. */
  const refresh = () => {
    const refreshed = refreshing.then(refreshOnce);
    // The caller gets the error. The next refresh only waits for this one.
    refreshing = refreshed.catch(() => {});
    return refreshed;
  };
  const stop = clock.every(Math.min(REFRESH_INTERVAL_MS, lifeMs / 12), () => {
    // The current certificate has a third of its life left, so the next refresh is soon enough.
    refresh().catch((error: unknown) => log.warn({ error: String(error) }, 'serving certificate could not be renewed yet'));
  });
  return {
    serving,
    get trusted() {
      return trusted;
    },
    refresh,
    stop,
  };
}
