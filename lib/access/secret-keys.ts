/**
 * Encodes and decodes Secrets, and reads the tokens, logins and CA certificates that policies name,
 * from Secrets and ConfigMaps.
 */

import type { V1ConfigMap, V1Secret } from '@kubernetes/client-node';
import type { ApiFields, ApiJson } from '../kube/api-types.ts';
import { type Kube, type Metadata, pathOf, SECRETS } from '../kube/client.ts';
import { isKube } from '../kube/errors.ts';
import type { MountedKey } from '../protocol/protocol.ts';
import { Problem } from '../text/problem.ts';
import { SECRETS_ADVICE } from '../workloads/pod-marks.ts';

/**
 * This annotation of a Secret or ServiceAccount names the origins, with commas between them, that
 * its credentials may be sent to. Without it, a policy's author could read any Secret.
 */
export const SEND_TO = 'fleetreload.dev/send-to';
const MAX_ORIGINS = 32;

export type SecretKeyRef = { readonly secret: { readonly name: string; readonly key: string } };
export type Secret = ApiFields<V1Secret, 'data'> & { readonly metadata: Metadata };
/** The trimmed value, or why it cannot be read. */
type ValueOrProblem = { readonly value: string } | Problem;

/** Reads keys of Secrets or ConfigMaps. Returns a Problem for the first key that cannot be read. */
export async function readKeys(
  kube: Pick<Kube, 'get'>,
  namespace: string,
  keys: readonly MountedKey[],
  checkAllowed?: (secret: Secret) => string | null,
): Promise<{ readonly values: readonly string[] } | Problem> {
  const values: string[] = [];
  for (const { source, key } of keys) {
    const [kind, name = ''] = source.split('/');
    const found =
      kind === 'secrets'
        ? await readSecret(kube, namespace, { secret: { name, key } }, checkAllowed)
        : await readConfigMap(kube, namespace, name, key);
    if (found instanceof Problem) return found;
    values.push(found.value);
  }
  return { values };
}

async function readConfigMap(
  kube: Pick<Kube, 'get'>,
  namespace: string,
  name: string,
  key: string,
): Promise<ValueOrProblem> {
  const path = pathOf({ apiVersion: 'v1', plural: 'configmaps' }, { namespace, name });
  const value = (await kube.get<ApiJson<V1ConfigMap>>(path))?.data?.[key]?.trim();
  return value === undefined || value === ''
    ? new Problem(`ConfigMap ${name} has no key ${key}: write it there`)
    : { value };
}

/**
 * Like `readSecret`, for a value that is sent to `origin`, such as
 * `http://prometheus.monitoring:9090`. The Secret's annotation must allow that.
 */
export function readSecretFor(
  origin: string,
  kube: Pick<Kube, 'get'>,
  namespace: string,
  ref: SecretKeyRef,
): Promise<ValueOrProblem> {
  const checkAllowed = (secret: Secret) =>
    refuseOrigin(secret, ref.secret.name, origin) ?? refusePrivateKey(secret, ref);
  return readSecret(kube, namespace, ref, checkAllowed);
}

/** The annotation lets a server see a token or a certificate, but not the secret behind it. */
function refusePrivateKey(
  { data }: Secret,
  { secret: { name, key } }: SecretKeyRef,
): string | null {
  const isClientSecret = key === 'clientSecret' && data?.['tokenUrl'] !== undefined;
  if (!isClientSecret && key !== 'tls.key') return null;
  const type = isClientSecret ? 'OAuth2' : 'Certificate';
  return `the key ${key} of Secret ${name} may not be sent as a token, password or header: use auth with the type ${type}`;
}

/** Says why the Secret may not be sent to `origin`, or returns null. */
export function refuseOrigin(secret: Secret, name: string, origin: string): string | null {
  if (allowsOrigin(secret, origin)) return null;
  return `Secret ${name} does not let its content be sent to ${origin}: annotate it with ${SEND_TO}=${origin}`;
}

export function allowsOrigin({ metadata }: Secret, origin: string): boolean {
  const listed = (metadata.annotations?.[SEND_TO] ?? '').split(',', MAX_ORIGINS);
  return listed.some((text) => originOf(text) === origin);
}

/**
 * Reads one key of a Secret. Throws if the API server does not answer.
 * `checkAllowed` runs first, so that messages do not reveal the keys of a Secret that may not be
 * sent.
 */
export async function readSecret(
  kube: Pick<Kube, 'get'>,
  namespace: string,
  { secret: { name, key } }: SecretKeyRef,
  checkAllowed: (secret: Secret) => string | null = () => null,
): Promise<ValueOrProblem> {
  try {
    const secret = await kube.get<Secret>(pathOf(SECRETS, { namespace, name }));
    if (secret === null)
      return new Problem(`Secret ${name} does not exist: create it with the key ${key}`);
    const message = checkAllowed(secret);
    if (message !== null) return new Problem(message);
    const base64 = secret.data?.[key];
    if (base64 === undefined) return new Problem(`Secret ${name} has no key ${key}`);
    const value = decode(base64).trim();
    return value === '' ? new Problem(`the key ${key} of Secret ${name} is empty`) : { value };
  } catch (error) {
    if (isKube(error, 'Forbidden'))
      return new Problem(`the operator is not allowed to read Secret ${name}: ${SECRETS_ADVICE}`);
    throw error;
  }
}

/**
 * Returns null if the URL has more than an origin. A path would look like a restriction, but would
 * not be enforced.
 */
function originOf(text: string): string | null {
  const url = URL.parse(text);
  if (url === null) return null;
  const origin = `${url.protocol}//${url.host}`;
  return url.href.replace(/\/$/, '') === origin ? origin : null;
}

/** The decoded values of a Secret, by key. */
export type SecretTexts = Readonly<Record<string, string | undefined>>;

export function decodeSecret({ data = {} }: Secret): SecretTexts {
  return Object.fromEntries(Object.entries(data).map(([key, base64]) => [key, decode(base64)]));
}

function decode(base64: string): string {
  return Buffer.from(base64, 'base64').toString('utf8');
}

/** Returns the `data` of a Secret with these values. */
export function encodeSecret(texts: SecretTexts): Readonly<Record<string, string>> {
  return Object.fromEntries(
    Object.entries(texts).map(([key, text = '']) => [key, Buffer.from(text).toString('base64')]),
  );
}
