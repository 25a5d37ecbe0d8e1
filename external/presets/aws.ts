/**
 * Reads config from servers that use AWS request signatures: S3, Google Cloud Storage and
 * AppConfig. `request` builds the HTTP request, and `read` parses its response.
 */

import { z } from 'zod';
import { SIGNING_KEYS } from '../../crds/access.ts';
import type { AwsCredentials, Model, SERVERS } from '../../crds/external/servers.ts';
import { escapeForAws } from '../../lib/http/auth-headers.ts';
import {
  contentRead,
  type Preset,
  parseAnswer,
  type Refused,
  refused,
  type ServerAccess,
  type ServerAnswer,
  secretKeys,
} from './preset.ts';

/**
 * Names the source of the AWS credentials: the keys of a Secret, in the order that `sign` expects,
 * or the role of a ServiceAccount.
 */
export function awsLogin(spec: {
  readonly credentials: AwsCredentials;
  readonly region: string;
}): Pick<ServerAccess, 'login' | 'role'> {
  const { secret, serviceAccount } = spec.credentials;
  return {
    login: secretKeys(secret, SIGNING_KEYS),
    ...(serviceAccount !== undefined && {
      role: { serviceAccount: serviceAccount.name, region: spec.region },
    }),
  };
}

type Signing = {
  readonly service: 's3' | 'appconfig' | 'sqs';
  readonly region: string;
  /** The access key's id, its secret, and for a role the session token. */
  readonly login: readonly string[];
  readonly method: 'GET' | 'HEAD' | 'POST';
  readonly headers?: Readonly<Record<string, string>>;
  readonly body?: string;
};

/**
 * The headers of a request, with its signature (AWS Signature Version 4). The path of `url` must be
 * escaped as AWS escapes it.
 */
export async function sign(
  url: URL,
  { service, region, login, method, headers, body }: Signing,
  signingDate = new Date(),
) {
  const [{ SignatureV4 }, { Sha256 }] = await Promise.all([
    import('@smithy/signature-v4'),
    import('@smithy/core/checksum'),
  ]);
  const [accessKeyId = '', secretAccessKey = '', sessionToken] = login;
  const credentials = {
    accessKeyId,
    secretAccessKey,
    ...(sessionToken !== undefined && { sessionToken }),
  };
  const signer = new SignatureV4({
    service,
    region,
    credentials,
    sha256: Sha256,
    uriEscapePath: service !== 's3',
  });
  const { protocol, hostname, host, pathname: path, searchParams } = url;
  const request = {
    method,
    protocol,
    hostname,
    path,
    query: Object.fromEntries(searchParams),
    headers: { ...headers, host },
    body,
  };
  return (await signer.sign(request, { signingDate })).headers;
}

/** Uses the XML API of Cloud Storage, which accepts S3 signatures. */
export const gcs: Preset<typeof SERVERS.gcs.schema> = (spec) => s3({ ...spec, region: 'auto' });

/**
 * Reads one object from S3 or Cloud Storage. `since` is the ETag of the last read.
 * With `spec.model`, the object is an ML model and is not downloaded. Its headers become a manifest
 * that tells the pods where it is.
 */
export function s3(spec: z.output<typeof SERVERS.s3.schema>): ReturnType<Preset> {
  const { region, model } = spec;
  const path = `/${spec.bucket}/${spec.key.split('/').map(escapeForAws).join('/')}`;
  const url = new URL(`${spec.address.replace(/\/+$/, '')}${path}`);
  return {
    ...awsLogin(spec),
    request: async (since, login) => {
      const signed = await sign(url, {
        service: 's3',
        region,
        login,
        method: model === undefined ? 'GET' : 'HEAD',
      });
      const headers = { ...signed, ...(since !== null && { 'if-none-match': since }) };
      return { path, ...(model !== undefined && { method: 'HEAD' }), headers };
    },
    read: (answer) => {
      const { etag = null } = answer.headers;
      const text = model === undefined ? answer.body : createManifest(answer, model, url);
      if (typeof text !== 'string') return text;
      if (text === '') return refused('Empty', 'the object is empty');
      const objectVersion = versionIn(answer);
      const versionFields =
        objectVersion === null
          ? ({ version: etag?.replaceAll('"', '') ?? null, isEtag: true } as const)
          : { version: objectVersion.id };
      // Correcting the sha256 metadata does not change the ETag, so requests for a model are never
      // conditional. They are cheap, because HEAD returns no body.
      const since = model === undefined ? etag : null;
      return contentRead({ [spec.file]: text }, since, versionFields);
    },
  };
}

/**
 * Returns the object's version, if the bucket keeps versions. `field` is the query parameter that
 * selects it.
 */
function versionIn({
  headers,
}: ServerAnswer): { readonly field: string; readonly id: string } | null {
  const ids = { versionId: headers['x-amz-version-id'], generation: headers['x-goog-generation'] };
  const [found] = Object.entries(ids).filter(([, id]) => typeof id === 'string' && id !== 'null');
  return found === undefined ? null : { field: found[0], id: String(found[1]) };
}

/**
 * Builds `model.json`. The version has the date and the digest, so equal bytes that are uploaded
 * twice on one day are one version.
 */
function createManifest(
  answer: ServerAnswer,
  { name, path }: z.output<typeof Model>,
  { href }: URL,
): string | Refused {
  const { headers } = answer;
  const sha256 = headers['x-amz-meta-sha256'] ?? headers['x-goog-meta-sha256'];
  if (typeof sha256 !== 'string' || !/^[0-9a-f]{64}$/.test(sha256))
    return refused(
      'Unreadable',
      'the object has no digest: upload it with the metadata sha256, in 64 hex digits',
    );
  const lastModified = new Date(headers['last-modified'] ?? Number.NaN);
  if (Number.isNaN(lastModified.getTime()))
    return refused('Unreadable', 'the answer has no Last-Modified: is this a bucket?');
  const version = `${lastModified.toISOString().slice(0, 10).replaceAll('-', '')}.${sha256.slice(0, 8)}`;
  const objectVersion = versionIn(answer);
  // The URI names the object's version, so a rollback downloads the old bytes.
  const uri =
    objectVersion === null
      ? href
      : `${href}?${objectVersion.field}=${escapeForAws(objectVersion.id)}`;
  return `${JSON.stringify({ name, version, files: [{ path, uri, sha256, size: Number(headers['content-length']) }] })}\n`;
}

const Session = z.object({ InitialConfigurationToken: z.string().min(1) });
/** The shortest poll interval that AWS allows. Each answer has the actual interval. */
const MIN_POLL_INTERVAL_S = 15;

/** A token is valid for 24 hours, and for one request. */
const MAX_TOKEN_AGE_MS = 23 * 60 * 60 * 1000;

/**
 * Reads from AWS AppConfig. The first request starts a session, and returns only a token. Its
 * result is `news`, which makes the caller poll again for the content. Each answer has the token
 * for the next request, which is kept in `since` together with the time of its arrival.
 */
export const appConfig: Preset<typeof SERVERS.appConfig.schema> = (spec) => ({
  ...awsLogin(spec),
  // A gradual deployment reaches one session after the other.
  hasSession: true,
  request: async (since, login) => {
    const body = JSON.stringify({
      ApplicationIdentifier: spec.application,
      EnvironmentIdentifier: spec.environment,
      ConfigurationProfileIdentifier: spec.profile,
      RequiredMinimumPollIntervalInSeconds: MIN_POLL_INTERVAL_S,
    });
    const signing = { service: 'appconfig', region: spec.region, login } as const;
    const url = (path: string) => new URL(`${spec.address.replace(/\/+$/, '')}${path}`);
    const token = tokenIn(since);
    if (token === null) {
      const path = '/configurationsessions';
      const headers = { 'content-type': 'application/json' };
      return {
        path,
        headers: await sign(url(path), { ...signing, method: 'POST', headers, body }),
        body,
      };
    }
    const path = `/configuration?configuration_token=${encodeURIComponent(token)}`;
    return { path, headers: await sign(url(path), { ...signing, method: 'GET' }) };
  },
  read: ({ headers, body }) => {
    const token = headers['next-poll-configuration-token'];
    if (typeof token !== 'string') {
      const session = parseAnswer(Session, body);
      return session === null
        ? refused(
            'Unreadable',
            'the answer has no token for the next request: is this the data API of AWS AppConfig?',
          )
        : { kind: 'news', since: `${Date.now()} ${session.InitialConfigurationToken}` };
    }
    const next = `${Date.now()} ${token}`;
    const intervalS = Number(headers['next-poll-interval-in-seconds']) || MIN_POLL_INTERVAL_S;
    const restMs = Math.min(Math.max(intervalS * 1000, 0), MAX_TOKEN_AGE_MS);
    if (body === '') return { kind: 'same', since: next, restMs };
    const label = headers['version-label'];
    const version = typeof label === 'string' ? label : null;
    return { ...contentRead({ [spec.file]: body }, next, { version }), restMs };
  },
});

/**
 * Returns null if a new session is needed. `since` has the time when the token arrived, and the
 * token.
 */
function tokenIn(since: string | null): string | null {
  const [, receivedAt = '0', token = ''] = /^(\d+) (.+)$/.exec(since ?? '') ?? [];
  return Date.now() - Number(receivedAt) < MAX_TOKEN_AGE_MS ? token : null;
}
