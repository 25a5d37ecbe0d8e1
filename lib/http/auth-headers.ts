/** Builds the headers that authenticate our requests: to an app, to AWS, and to a receiver of messages. */

import type { Access } from '../../crds/access.ts';
import { createHash, createHmac } from 'node:crypto';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';

/**
 * Returns the value of an `Authorization` header. It is a secret: never log it.
 * `values` has the values of the keys from `loginKeys`: [user, password] for Basic, [token] for Bearer.
 */
export function authorization(type: NonNullable<Access['auth']>['type'], values: readonly string[]): string {
  return type === 'Basic' ? `Basic ${Buffer.from(values.join(':')).toString('base64')}` : `Bearer ${values.join('')}`;
}

/**
 * Returns the TLS options for a request to a pod. `ca` is PEM.
 * With a CA, the signature is checked, but not the host name: certificates do not name a pod's IP address.
 * Without a CA, nothing is checked, as in a kubelet's probe.
 */
export function tlsFor(ca: string | undefined) {
  return ca === undefined ? { rejectUnauthorized: false } : { ca, checkServerIdentity: () => undefined };
}

type Signing = {
  readonly service: 's3' | 'appconfig' | 'sqs';
  readonly region: string;
  /** [access key ID, secret access key]. */
  readonly login: readonly string[];
  readonly at: Date;
  /** Default: GET, or POST if there is a body. */
  readonly method?: 'HEAD';
};

/** Returns `headers` with the headers of AWS Signature Version 4 added. The signature covers all of them. */
export function signAwsRequest(
  url: URL,
  { service, region, login, at, method }: Signing,
  headers: Readonly<Record<string, string>> = {},
  body?: string,
): Readonly<Record<string, string>> {
  const [id = '', secret = ''] = login;
  const time = at.toISOString().replace(/[-:]|\.\d+/g, '');
  const day = time.slice(0, 8);
  const signedHeaders: Readonly<Record<string, string>> = {
    ...headers,
    host: url.host,
    'x-amz-content-sha256': sha256(body ?? ''),
    'x-amz-date': time,
  };
  const names = Object.keys(signedHeaders).toSorted();
  const query = [...url.searchParams].map(([name, value]) => `${escapeForAws(name)}=${escapeForAws(value)}`).toSorted();
  const lines = names.map((name) => `${name}:${signedHeaders[name]}`);
  const path = url.pathname.split('/').map((part) => escapeForAws(decodeURIComponent(part)));
  const httpMethod = method ?? (body === undefined ? 'GET' : 'POST');
  const canonicalRequest = [httpMethod, path.join('/'), query.join('&'), ...lines, '', names.join(';'), sha256(body ?? '')].join('\n');
  const scope = `${day}/${region}/${service}/aws4_request`;
  const key = [day, region, service, 'aws4_request'].reduce<string | Buffer>((derivedKey, text) => hmac(derivedKey, text), `AWS4${secret}`);
  const signature = hmac(key, ['AWS4-HMAC-SHA256', time, scope, sha256(canonicalRequest)].join('\n')).toString('hex');
  const parts = [`Credential=${id}/${scope}`, `SignedHeaders=${names.join(';')}`, `Signature=${signature}`];
  return { ...signedHeaders, authorization: `AWS4-HMAC-SHA256 ${parts.join(', ')}` };
}

/** Percent-encodes a part of a path or query for AWS: everything but letters, digits, -, _, . and ~. */
export function escapeForAws(text: string): string {
  return encodeURIComponent(text).replace(/[!'()*]/g, (char) => `%${char.charCodeAt(0).toString(16).toUpperCase()}`);
}

function hmac(key: string | Buffer, text: string): Buffer {
  return createHmac('sha256', key).update(text).digest();
}

function sha256(text: string): string {
  return createHash('sha256').update(text).digest('hex');
}

/** The chart mounts each receiver's Secret here, in a folder with the receiver's name. */
const RECEIVER_SECRETS = '/etc/fleet-reload/messages';

/** Reads keys of a receiver's Secret, trimmed. A missing key is ''. Nothing is cached, so the Secret may change at any time. */
export function readReceiverKeys(receiver: string, keys: readonly string[], folder = RECEIVER_SECRETS): Promise<readonly string[]> {
  return Promise.all(keys.map(async (key) => (await readFile(join(folder, receiver, key), 'utf8').catch(() => '')).trim()));
}

/**
 * Signs a message by the Standard Webhooks specification. A key `whsec_…` is base64, and any other key is used as it is. `now` is in ms.
 */
export function signWebhook(
  key: string,
  id: string,
  body: string,
  now: number,
): Readonly<Record<'webhook-timestamp' | 'webhook-signature', string>> {
  const secret = key.startsWith('whsec_') ? Buffer.from(key.slice('whsec_'.length), 'base64') : key;
  const timestamp = String(Math.floor(now / 1000));
  const mac = createHmac('sha256', secret).update(`${id}.${timestamp}.${body}`).digest('base64');
  return { 'webhook-timestamp': timestamp, 'webhook-signature': `v1,${mac}` };
}
