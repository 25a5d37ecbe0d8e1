/**
 * Keeps the operator's own CA in a Secret, replaces the CA before it expires, and publishes the CA
 * bundle to the namespaces of pods.
 */

import { X509Certificate } from 'node:crypto';
import { decodeSecret, encodeSecret, type Secret } from '../access/secret-keys.ts';
import { getOrCreate, type Kube } from '../kube/client.ts';
import { isKube, isRefused } from '../kube/errors.ts';
import { CA_CONFIG_MAP, MANAGED_BY } from '../workloads/pod-marks.ts';
import {
  type Authority,
  BACKDATE_MS,
  certificatesIn,
  faultOf,
  makeAuthority,
  type Trusted,
} from './certificates.ts';

export type CaClient = Pick<Kube, 'get' | 'create' | 'replace'>;

export type RotationOptions = {
  /**
   * Since when this leader has published the current bundle to pods. Null: this replica does not
   * lead, and changes nothing.
   */
  readonly publishedSince: number | null;
  /** The life of a new CA. Default: ten years. */
  readonly lifeMs?: number | undefined;
};

/**
 * Reads the CA from the operator's namespace, or creates it. If two replicas race, both use the
 * first one. The leader also rotates the CA before it expires:
 * 1. It creates the next CA, and adds it to the bundle that pods trust.
 * 2. After OVERLAP_MS, the next CA starts to sign.
 * 3. The old CA stays in the bundle until it expires.
 */
export async function keepAuthority(
  kube: CaClient,
  namespace: string,
  now: number,
  { publishedSince, lifeMs }: RotationOptions = { publishedSince: null },
): Promise<Trusted> {
  const path = `/api/v1/namespaces/${namespace}/secrets`;
  const buildFirst = async () => {
    const authority = await makeAuthority(now, lifeMs);
    return buildCaSecret({ authority, next: null, others: [] }, namespace);
  };
  let secret = await getOrCreate<Secret>(kube, path, CA_SECRET, buildFirst);
  // Takes rotation steps until none is due. Only the leader rotates, and only a Secret that the
  // operator created.
  for (;;) {
    const state = readCaSecret(secret);
    const mayRotate = publishedSince !== null && state.ours;
    const rotated = mayRotate ? await rotate(state, publishedSince, now, lifeMs) : null;
    if (rotated === null) return trustedOf(state, namespace, now);
    // The write has the Secret's resourceVersion: of two leaders only one takes the step.
    const body = buildCaSecret(rotated, namespace, secret);
    secret = await kube.replace<Secret>(`${path}/${CA_SECRET}`, body);
  }
}

/**
 * Returns the state after the next rotation step, or null if none is due. All CAs are in one
 * Secret, so each step is a single write, and a crash cannot leave it half done.
 */
export async function rotate(
  state: CaState,
  publishedSince: number,
  now: number,
  lifeMs?: number,
): Promise<CaState | null> {
  const { authority, next, others } = state;
  const { renewAt, expiresAt } = lifeOf(authority.cert);
  if (next === null && now >= renewAt)
    return { ...state, next: { ...(await makeAuthority(now, lifeMs)), since: now } };

  const isOverlapOver = next !== null && now - Math.max(next.since, publishedSince) >= OVERLAP_MS;
  // An expired CA is replaced at once, even if some pods do not trust the next one yet.
  if (next !== null && (expiresAt <= now || isOverlapOver)) {
    // A damaged next CA is dropped, so that the following step creates a new one.
    if (faultOf(next, now) !== null) return { ...state, next: null };
    return {
      ...state,
      authority: { cert: next.cert, key: next.key },
      next: null,
      others: unexpired([authority.cert, ...others], now),
    };
  }

  const stillValid = unexpired(others, now);
  return stillValid.length < others.length ? { ...state, others: stillValid } : null;
}

function trustedOf(state: CaState, namespace: string, now: number): Trusted {
  const fault = faultOf(state.authority, now);
  if (fault)
    throw new Error(
      `Secret ${namespace}/${CA_SECRET}: ${fault}. Put a CA there, or delete it: then a new one is created, and pods reconnect once they have it`,
    );
  return { authority: state.authority, bundle: bundleOf(state, now) };
}

/**
 * Writes the bundle to the ConfigMap that a namespace's pods mount, unless it is up to date.
 * Returns null, or a message if the API server refuses the write.
 */
export async function publishCa(
  kube: CaClient,
  namespace: string,
  bundle: string,
  labels: object = {},
): Promise<string | null> {
  const path = `/api/v1/namespaces/${namespace}/configmaps`;
  try {
    const found = await kube.get<ConfigMap>(`${path}/${CA_CONFIG_MAP}`);
    if (found?.data?.[CA_KEY] === bundle) return null;
    // A replace has the ConfigMap's resourceVersion. After a conflict, the next reconcile tries
    // again.
    const before = found?.metadata ?? { name: CA_CONFIG_MAP, namespace, labels };
    const metadata = { ...before, labels: { ...before.labels, ...LABELS } };
    const body = { apiVersion: 'v1', kind: 'ConfigMap', data: { [CA_KEY]: bundle }, metadata };
    await (found ? kube.replace(`${path}/${CA_CONFIG_MAP}`, body) : kube.create(path, body));
    return null;
  } catch (error) {
    if (isKube(error, 'AlreadyExists')) return await publishCa(kube, namespace, bundle, labels);
    if (isRefused(error))
      return `ConfigMap ${CA_CONFIG_MAP} could not be written: ${error.message}`;
    throw error;
  }
}

type ConfigMap = Pick<Secret, 'metadata' | 'data'>;

/**
 * How long the next CA is published before it starts to sign. The kubelet needs up to two minutes
 * to update the ConfigMap in a pod.
 */
export const OVERLAP_MS = 10 * 60_000;

/** The content of the Secret `fleet-reload-ca`. */
export type CaState = {
  readonly authority: Authority;
  /** Pods are told to trust the next CA already. `since`: when it was written to the Secret. */
  readonly next: (Authority & { readonly since: number }) | null;
  /** CAs that are trusted too: older ones, and those that somebody put there. */
  readonly others: readonly string[];
  /**
   * The operator created the Secret. A Secret of another owner, such as cert-manager, is never
   * written.
   */
  readonly ours: boolean;
};

const CA_SECRET = 'fleet-reload-ca';
const CA_KEY = 'ca.crt';
export const LABELS = { [MANAGED_BY]: 'fleet-reload' };
/** When the next CA was made, in ISO 8601. */
const NEXT_SINCE_ANNOTATION = 'fleetreload.dev/next-ca-since';

function readCaSecret(secret: Secret): CaState {
  const { metadata } = secret;
  const texts = decodeSecret(secret);
  const text = (key: string) => texts[key] ?? '';
  const [cert = ''] = certificatesIn(text('tls.crt'));
  const [next] = certificatesIn(text('next.crt'));
  // Without a readable date, the overlap counts from when the bundle was published.
  const since = Date.parse(metadata.annotations?.[NEXT_SINCE_ANNOTATION] ?? '') || 0;
  const trusted = certificatesIn(text('tls.crt') + text(CA_KEY));
  return {
    authority: { cert, key: text('tls.key') },
    next: next === undefined ? null : { cert: next, key: text('next.key'), since },
    others: trusted.filter((pem) => pem !== cert && pem !== next),
    ours: metadata.labels?.[MANAGED_BY] === LABELS[MANAGED_BY],
  };
}

/** The Secret with this content. It has the metadata of `before`, and so its resourceVersion. */
function buildCaSecret(
  { authority, next, others }: Omit<CaState, 'ours'>,
  namespace: string,
  before?: Secret,
): object {
  const { [NEXT_SINCE_ANNOTATION]: _, ...annotations } = before?.metadata.annotations ?? {};
  const texts = {
    'tls.crt': authority.cert,
    'tls.key': authority.key,
    [CA_KEY]: [authority.cert, next?.cert ?? '', ...others].join(''),
    ...(next && { 'next.crt': next.cert, 'next.key': next.key }),
  };
  return {
    apiVersion: 'v1',
    kind: 'Secret',
    type: 'kubernetes.io/tls',
    metadata: {
      ...(before?.metadata ?? { name: CA_SECRET, namespace, labels: LABELS }),
      annotations: next
        ? { ...annotations, [NEXT_SINCE_ANNOTATION]: new Date(next.since).toISOString() }
        : annotations,
    },
    data: encodeSecret(texts),
  };
}

/** The CAs that pods are told to trust: all that have not expired. */
function bundleOf({ authority, next, others }: CaState, now: number): string {
  return [authority.cert, ...(next ? [next.cert] : []), ...unexpired(others, now)].join('');
}

function unexpired(certificates: readonly string[], now: number): readonly string[] {
  return certificates.filter((pem) => now < lifeOf(pem).expiresAt);
}

/**
 * When a certificate expires, in ms since 1970. It is renewed when a third of its life is left:
 * three years of ten, twenty minutes of an hour. A text that is not a certificate counts as
 * expired.
 */
export function lifeOf(pem: string): { readonly renewAt: number; readonly expiresAt: number } {
  try {
    const { validFromDate, validToDate } = new X509Certificate(pem);
    // Our certificates are backdated by BACKDATE_MS, for clocks that are behind. That time does not
    // count as their life.
    const [issuedAt, expiresAt] = [validFromDate.getTime() + BACKDATE_MS, validToDate.getTime()];
    return { renewAt: issuedAt + ((expiresAt - issuedAt) * 2) / 3, expiresAt };
  } catch {
    return { renewAt: 0, expiresAt: 0 };
  }
}
