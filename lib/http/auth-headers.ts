/**
 * Builds the headers that authenticate our requests: to an app, to AWS, and to a receiver of
 * messages.
 */

import { createHmac, hash } from 'node:crypto';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { FixedLogin } from '../../crds/access.ts';

/**
 * Returns the value of an `Authorization` header. It is a secret: never log it.
 * `values` has the values of the keys from `loginKeys`: [user, password] for Basic, [token] for
 * Bearer.
 */
export function authorization(type: FixedLogin['type'], values: readonly string[]): string {
  return type === 'Basic'
    ? `Basic ${Buffer.from(values.join(':')).toString('base64')}`
    : `Bearer ${values.join('')}`;
}

/**
 * Returns the TLS options for a request to a pod. `ca` is PEM.
 * With a CA, the signature is checked, but not the host name: certificates do not name a pod's IP
 * address. Without a CA, nothing is checked, as in a kubelet's probe.
 */
export function tlsFor(ca: string | undefined) {
  return ca === undefined
    ? { rejectUnauthorized: false }
    : { ca, checkServerIdentity: () => undefined };
}

/**
 * Returns the headers that sign a GET to a bucket, by AWS Signature Version 4. `login` is [access
 * key ID, secret access key]. The sidecar uses this function, because AWS's own library would take
 * memory in every pod.
 */
export function signS3Request(
  url: URL,
  region: string,
  [id = '', secret = '']: readonly string[],
  at: Date,
): Record<string, string> {
  const time = at.toISOString().replace(/[-:]|\.\d+/g, '');
  const bodyDigest = hash('sha256', '');
  // The names are in alphabetical order, as the signature needs them.
  const headers = { host: url.host, 'x-amz-content-sha256': bodyDigest, 'x-amz-date': time };
  const names = Object.keys(headers).join(';');
  const lines = Object.entries(headers).map(([name, value]) => `${name}:${value}`);
  const query = [...url.searchParams]
    .map(([name, value]) => `${escapeForAws(name)}=${escapeForAws(value)}`)
    .toSorted();
  const path = url.pathname.split('/').map((part) => escapeForAws(decodeURIComponent(part)));
  const canonicalRequest = [
    'GET',
    path.join('/'),
    query.join('&'),
    ...lines,
    '',
    names,
    bodyDigest,
  ].join('\n');
  const scope = [time.slice(0, 8), region, 's3', 'aws4_request'];
  const key = scope.reduce<string | Buffer>(hmac, `AWS4${secret}`);
  const signature = hmac(
    key,
    ['AWS4-HMAC-SHA256', time, scope.join('/'), hash('sha256', canonicalRequest)].join('\n'),
  ).toString('hex');
  return {
    ...headers,
    authorization: `AWS4-HMAC-SHA256 Credential=${id}/${scope.join('/')}, SignedHeaders=${names}, Signature=${signature}`,
  };
}

/**
 * Percent-encodes a part of a path or query for AWS: everything but letters, digits, -, _, . and ~.
 */
export function escapeForAws(text: string): string {
  return encodeURIComponent(text).replace(
    /[!'()*]/g,
    (char) => `%${char.charCodeAt(0).toString(16).toUpperCase()}`,
  );
}

function hmac(key: string | Buffer, text: string): Buffer {
  return createHmac('sha256', key).update(text).digest();
}

/** The chart mounts each receiver's Secret here, in a folder with the receiver's name. */
const RECEIVER_SECRETS = '/etc/fleet-reload/messages';

/**
 * Reads keys of a receiver's Secret, trimmed. A missing key is ''. Nothing is cached, so the Secret
 * may change at any time.
 */
export function readReceiverKeys(
  receiver: string,
  keys: readonly string[],
  folder = RECEIVER_SECRETS,
): Promise<readonly string[]> {
  return Promise.all(
    keys.map(async (key) =>
      (await readFile(join(folder, receiver, key), 'utf8').catch(() => '')).trim(),
    ),
  );
}

/**
 * Signs a message by the Standard Webhooks specification. A key `whsec_…` is base64, and any other
 * key is used as it is. `now` is in ms.
 */
export function signWebhook(key: string, id: string, body: string, now: number) {
  const secret = key.startsWith('whsec_') ? Buffer.from(key.slice('whsec_'.length), 'base64') : key;
  const timestamp = String(Math.floor(now / 1000));
  const mac = hmac(secret, `${id}.${timestamp}.${body}`).toString('base64');
  return { 'webhook-timestamp': timestamp, 'webhook-signature': `v1,${mac}` };
}
