import { createHash, createHmac } from 'node:crypto';

type Signing = {
  readonly service: 's3' | 'appconfig' | 'sqs';
  readonly region: string;
  readonly login: readonly string[];
  readonly at: Date;
  /** Without it, GET, or POST where there is a body. */
  readonly method?: 'HEAD';
};

/** The headers of a request, with its signature (AWS Signature Version 4). `headers` are signed, too. */
export function signed(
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
  const query = [...url.searchParams].map(([name, value]) => `${escaped(name)}=${escaped(value)}`).toSorted();
  const lines = names.map((name) => `${name}:${all[name]}`);
  const path = url.pathname.split('/').map((part) => escaped(decodeURIComponent(part)));
  const verb = method ?? (body === undefined ? 'GET' : 'POST');
  const request = [verb, path.join('/'), query.join('&'), ...lines, '', names.join(';'), sha256(body ?? '')].join('\n');
  const scope = `${day}/${where}/${service}/aws4_request`;
  const key = [day, where, service, 'aws4_request'].reduce<string | Buffer>((by, text) => hmac(by, text), `AWS4${secret}`);
  const signature = hmac(key, ['AWS4-HMAC-SHA256', time, scope, sha256(request)].join('\n')).toString('hex');
  const parts = [`Credential=${id}/${scope}`, `SignedHeaders=${names.join(';')}`, `Signature=${signature}`];
  return { ...all, authorization: `AWS4-HMAC-SHA256 ${parts.join(', ')}` };
}

/** As AWS wants it in a path or query: all but letters, digits, -, _, . and ~. */
export function escaped(text: string): string {
  return encodeURIComponent(text).replace(/[!'()*]/g, (char) => `%${char.charCodeAt(0).toString(16).toUpperCase()}`);
}

function hmac(key: string | Buffer, text: string): Buffer {
  return createHmac('sha256', key).update(text).digest();
}

function sha256(text: string): string {
  return createHash('sha256').update(text).digest('hex');
}
