import type { z } from 'zod';
import type { AwsCredentials, ca, Model } from '../../crds/external/fields.ts';
import { escapeForAws } from '../../lib/http/auth-headers.ts';
import { awsLogin, sign } from './aws.ts';
import { type Answered, type Refused, refused, type Server } from './preset.ts';

type Spec = {
  readonly address: string;
  readonly region: string;
  readonly bucket: string;
  readonly key: string;
  readonly file: string;
  readonly model?: z.output<typeof Model> | undefined;
  readonly credentials: AwsCredentials;
  readonly ca?: z.output<ReturnType<typeof ca>>;
};

/**
 * Reads one object from S3 or Cloud Storage. `since` is the ETag of the last read.
 * With `spec.model`, the object is an ML model and is not downloaded. Its headers become a manifest that tells the pods where it is.
 */
export function objectServer(spec: Spec): Server {
  const { region, model } = spec;
  const path = `/${spec.bucket}/${spec.key.split('/').map(escapeForAws).join('/')}`;
  const url = new URL(`${spec.address.replace(/\/+$/, '')}${path}`);
  return {
    address: spec.address,
    ca: spec.ca,
    ...awsLogin(spec),
    request: async (since, login) => {
      const headers = await sign(url, { service: 's3', region, login, method: model === undefined ? 'GET' : 'HEAD' });
      return {
        path,
        ...(model !== undefined && { method: 'HEAD' }),
        headers: { ...headers, ...(since !== null && { 'if-none-match': since }) },
      };
    },
    read: (answer) => {
      const { etag = null } = answer.headers;
      const text = model === undefined ? answer.body : createManifest(answer, model, url);
      if (typeof text !== 'string') return text;
      if (text === '') return refused('Empty', 'the object is empty');
      const objectVersion = versionIn(answer);
      const versionFields =
        objectVersion === null ? ({ version: etag?.replaceAll('"', '') ?? null, isEtag: true } as const) : { version: objectVersion.id };
      // The ETag stays when only the metadata sha256 is corrected. So a model is always asked for in full: HEAD has no body.
      const since = model === undefined ? etag : null;
      return { kind: 'content', content: { data: { [spec.file]: text }, ...versionFields, changedBy: null }, since };
    },
  };
}

/** Returns the object's version, if the bucket keeps versions. `field` is the query parameter that selects it. */
function versionIn({ headers }: Answered): { readonly field: string; readonly id: string } | null {
  const ids = { versionId: headers['x-amz-version-id'], generation: headers['x-goog-generation'] };
  const [found] = Object.entries(ids).filter(([, id]) => typeof id === 'string' && id !== 'null');
  return found === undefined ? null : { field: found[0], id: String(found[1]) };
}

/** Builds `model.json`. The version has the date and the digest, so equal bytes that are uploaded twice on one day are one version. */
function createManifest(answer: Answered, { name, path }: z.output<typeof Model>, { href }: URL): string | Refused {
  const { headers } = answer;
  const sha256 = headers['x-amz-meta-sha256'] ?? headers['x-goog-meta-sha256'];
  if (typeof sha256 !== 'string' || !/^[0-9a-f]{64}$/.test(sha256))
    return refused('Unreadable', 'the object does not say its digest: upload it with the metadata sha256, in 64 hex digits');
  const lastModified = new Date(headers['last-modified'] ?? Number.NaN);
  if (Number.isNaN(lastModified.getTime())) return refused('Unreadable', 'the answer has no Last-Modified: is this a bucket?');
  const version = `${lastModified.toISOString().slice(0, 10).replaceAll('-', '')}.${sha256.slice(0, 8)}`;
  const objectVersion = versionIn(answer);
  // The URI names the object's version, so a rollback downloads the old bytes.
  const uri = objectVersion === null ? href : `${href}?${objectVersion.field}=${escapeForAws(objectVersion.id)}`;
  return `${JSON.stringify({ name, version, files: [{ path, uri, sha256, size: Number(headers['content-length']) }] })}\n`;
}
