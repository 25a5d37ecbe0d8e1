import { z } from 'zod';
import { objectName } from '../../crds/names.ts';
import { matches, ruled } from '../../crds/rule.ts';
import { SIGNING_KEYS } from '../../sidecar/handles/model/aws-signature.ts';
import { ONLY_THERE, type Reached } from './preset.ts';

export function region() {
  return ruled(z.string().max(64), matches(/^[a-z0-9-]+$/, 'region must be the name of a region, such as eu-central-1')).describe(
    'The region, such as eu-central-1.',
  );
}

function secretWithKeys() {
  return z.object({ name: objectName('name').describe("The Secret's name.") }).describe(`With the keys ${SIGNING_KEYS.join(' and ')}.`);
}

/** For servers that have no roles. */
export function accessKey() {
  return z.object({ secret: secretWithKeys() }).describe(`What requests are signed with. ${ONLY_THERE}`);
}

export function credentials() {
  const serviceAccount = z
    .object({ name: objectName('name').describe("The ServiceAccount's name.") })
    .describe(
      "A ServiceAccount of the same namespace. Its annotation eks.amazonaws.com/role-arn names the AWS role. The chart's value externalConfig.awsServiceAccounts has to list it.",
    );
  return ruled(z.object({ secret: secretWithKeys().optional(), serviceAccount: serviceAccount.optional() }), {
    cel: 'has(self.secret) != has(self.serviceAccount)',
    message: 'credentials must be exactly one of secret, serviceAccount',
    holds: (given) => (given.secret === undefined) !== (given.serviceAccount === undefined),
  }).describe(
    'What requests are signed with: an access key, or a role. The Secret or ServiceAccount has to allow the server: its annotation fleetreload.dev/send-to is the origin of the address, such as https://s3.eu-central-1.amazonaws.com.',
  );
}

export type AwsCredentials = z.output<ReturnType<typeof credentials>>;

/** Either way, `request` gets the values in the order in which `sign` takes them. */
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
export async function sign(url: URL, { service, region: where, login, method, headers, body }: Signing, signingDate = new Date()) {
  const [{ SignatureV4 }, { Sha256 }] = await Promise.all([import('@smithy/signature-v4'), import('@smithy/core/checksum')]);
  const [accessKeyId = '', secretAccessKey = '', sessionToken] = login;
  const signer = new SignatureV4({
    service,
    region: where,
    credentials: { accessKeyId, secretAccessKey, ...(sessionToken !== undefined && { sessionToken }) },
    sha256: Sha256,
    uriEscapePath: service !== 's3',
  });
  const { protocol, hostname, host, pathname: path, searchParams } = url;
  const request = { method, protocol, hostname, path, query: Object.fromEntries(searchParams), headers: { ...headers, host }, body };
  return (await signer.sign(request, { signingDate })).headers;
}
