import type { Access } from '../../crds/access.ts';
import { createHash, createHmac } from 'node:crypto';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';

/** The header that logs in, of the values of `loginKeys`. Its text is told to the app, and to nobody else. */
export function authorization(type: NonNullable<Access['auth']>['type'], values: readonly string[]): string {
  return type === 'Basic' ? `Basic ${Buffer.from(values.join(':')).toString('base64')}` : `Bearer ${values.join('')}`;
}

/** Who signed the certificate is checked, and not its name: nobody has one for the address of a pod. Without a CA neither is, as by a kubelet's probe. */
export function tlsFor(ca: string | undefined) {
  return ca === undefined ? { rejectUnauthorized: false } : { ca, checkServerIdentity: () => undefined };
}

type Signing = {
  readonly service: 's3' | 'appconfig' | 'sqs';
  readonly region: string;
  readonly login: readonly string[];
  readonly at: Date;
  /** Without it, GET, or POST where there is a body. */
  readonly method?: 'HEAD';
};

/** The headers of a request, with its signature (AWS Signature Version 4). `headers` are signed, too. */
export function signAwsRequest(
  url: URL,
  { service, region: where, login, at, method }: Signing,
  headers: Readonly<Record<string, string>> = {},
  body?: string,
): Readonly<Record<string, string>> {
  const [id = '', secret = ''] = login;
  const time = at.toISOString().replace(/[-:]|\.\d+/g, '');
  const day = time.slice(0, 8);
  const all: Readonly<Record<string, string>> = {
    ...headers,
    host: url.host,
    'x-amz-content-sha256': sha256(body ?? ''),
    'x-amz-date': time,
  };
  const names = Object.keys(all).toSorted();
  const query = [...url.searchParams].map(([name, value]) => `${escapeForAws(name)}=${escapeForAws(value)}`).toSorted();
  const lines = names.map((name) => `${name}:${all[name]}`);
  const path = url.pathname.split('/').map((part) => escapeForAws(decodeURIComponent(part)));
  const verb = method ?? (body === undefined ? 'GET' : 'POST');
  const request = [verb, path.join('/'), query.join('&'), ...lines, '', names.join(';'), sha256(body ?? '')].join('\n');
  const scope = `${day}/${where}/${service}/aws4_request`;
  const key = [day, where, service, 'aws4_request'].reduce<string | Buffer>((by, text) => hmac(by, text), `AWS4${secret}`);
  const signature = hmac(key, ['AWS4-HMAC-SHA256', time, scope, sha256(request)].join('\n')).toString('hex');
  const parts = [`Credential=${id}/${scope}`, `SignedHeaders=${names.join(';')}`, `Signature=${signature}`];
  return { ...all, authorization: `AWS4-HMAC-SHA256 ${parts.join(', ')}` };
}

/** As AWS wants it in a path or query: all but letters, digits, -, _, . and ~. */
export function escapeForAws(text: string): string {
  return encodeURIComponent(text).replace(/[!'()*]/g, (char) => `%${char.charCodeAt(0).toString(16).toUpperCase()}`);
}

function hmac(key: string | Buffer, text: string): Buffer {
  return createHmac('sha256', key).update(text).digest();
}

function sha256(text: string): string {
  return createHash('sha256').update(text).digest('hex');
}

/** The Secret of a receiver, and what its key signs. The program for ExternalConfigs uses both, too: it passes messages on to brokers. */

/** Where the chart mounts the Secret of each receiver, in a folder of its name. */
const SECRETS = '/etc/fleet-reload/messages';

/** The values of these keys, trimmed. A key that is missing is empty. Read for each message, so that a Secret may change at any time. */
export function readReceiverKeys(receiver: string, keys: readonly string[], folder = SECRETS): Promise<readonly string[]> {
  return Promise.all(keys.map(async (key) => (await readFile(join(folder, receiver, key), 'utf8').catch(() => '')).trim()));
}

/** As the Standard Webhooks have it, so that their libraries check it. A key `whsec_…` is base64, any other is taken as it is. */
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
