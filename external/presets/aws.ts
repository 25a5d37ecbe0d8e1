import { SIGNING_KEYS } from '../../crds/access.ts';
import type { AwsCredentials } from '../../crds/external/fields.ts';
import type { Reached } from './preset.ts';

/** Names the source of the AWS credentials: the keys of a Secret, in the order that `sign` expects, or the role of a ServiceAccount. */
export function awsLogin(spec: { readonly credentials: AwsCredentials; readonly region: string }): Pick<Reached, 'login' | 'role'> {
  const { secret, serviceAccount } = spec.credentials;
  return {
    login: secret === undefined ? [] : SIGNING_KEYS.map((key) => ({ secret: { name: secret.name, key } })),
    ...(serviceAccount !== undefined && { role: { serviceAccount: serviceAccount.name, region: spec.region } }),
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

/** The headers of a request, with its signature (AWS Signature Version 4). The path of `url` must be escaped as AWS escapes it. */
export async function sign(url: URL, { service, region: awsRegion, login, method, headers, body }: Signing, signingDate = new Date()) {
  const [{ SignatureV4 }, { Sha256 }] = await Promise.all([import('@smithy/signature-v4'), import('@smithy/core/checksum')]);
  const [accessKeyId = '', secretAccessKey = '', sessionToken] = login;
  const signer = new SignatureV4({
    service,
    region: awsRegion,
    credentials: { accessKeyId, secretAccessKey, ...(sessionToken !== undefined && { sessionToken }) },
    sha256: Sha256,
    uriEscapePath: service !== 's3',
  });
  const { protocol, hostname, host, pathname: path, searchParams } = url;
  const request = { method, protocol, hostname, path, query: Object.fromEntries(searchParams), headers: { ...headers, host }, body };
  return (await signer.sign(request, { signingDate })).headers;
}
