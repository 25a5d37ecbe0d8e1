/** Schemas of the ExternalConfig fields that several kinds of servers and brokers share. */

import { z } from 'zod';
import { SIGNING_KEYS } from '../access.ts';
import { authIn, caIn } from '../http.ts';
import { dataKey, objectRef, secretKeyRef } from '../names.ts';
import { matches, type Rule, ruled, exactlyOneOf } from '../rule.ts';

const ADDRESS = /^https?:\/\/[-A-Za-z0-9._:[\]]+(\/[-A-Za-z0-9._~%/]*)?$/;
const ADDRESS_WITH_QUERY = /^https?:\/\/[-A-Za-z0-9._:[\]]+(\/[-A-Za-z0-9._~%/+,:=@]*)?(\?[-A-Za-z0-9._~%/+,:=@&]*)?$/;

/** The URL of a server. Set `allowsQuery` if the URL is used as it is, with no path appended. */
export function address(example: string, allowsQuery = false) {
  const message = `address must be an http or https address without user${allowsQuery ? ' and fragment' : ', query and fragment'}, such as ${example}`;
  return ruled(z.string().max(1024), matches(allowsQuery ? ADDRESS_WITH_QUERY : ADDRESS, message)).describe(
    `Where the server is, such as ${example}.`,
  );
}

/** The address of a server that does not use HTTP. */
export function socketAddress(example: string) {
  const message = `address must be tcp:// or tls:// with a host and a port, such as ${example}`;
  return ruled(z.string().max(300), matches(/^(tcp|tls):\/\/[-A-Za-z0-9._:[\]]+:[0-9]{1,5}$/, message)).describe(
    `Where the server is, such as ${example}. With tls:// the connection is encrypted.`,
  );
}

const NAMESPACE_OWNER = "the ExternalConfig's";

export function ca() {
  return caIn(NAMESPACE_OWNER)
    .optional()
    .describe('The CA certificates, in PEM, for an https address. Without it, those that are publicly trusted.');
}

export function auth() {
  return authIn(NAMESPACE_OWNER).optional().describe(`The login to send. ${SEND_TO_NOTE}`);
}

export function token() {
  return z
    .object({ secret: secretKeyRef().describe(`A Secret of ${NAMESPACE_OWNER} namespace.`) })
    .optional()
    .describe(`The token to send. ${SEND_TO_NOTE}`);
}

export function password() {
  return z
    .object({ secret: objectRef('Secret').describe('With the keys username and password.') })
    .optional()
    .describe(`The login. ${SEND_TO_NOTE}`);
}

export function certificate() {
  return z
    .object({ secret: objectRef('Secret').describe(`A Secret of ${NAMESPACE_OWNER} namespace, with the keys tls.crt and tls.key.`) })
    .optional()
    .describe(`The certificate to show, where the server asks for one. ${SEND_TO_NOTE}`);
}

const SEND_TO_NOTE =
  'The Secret has to say so itself: its annotation fleetreload.dev/send-to is the origin of address, such as https://config.example.com.';

/** The key of the ConfigMap or Secret that receives a whole file. */
export function fileKey(example: string) {
  return dataKey('file').describe(`The key in the ConfigMap or Secret that gets the content, such as ${example}.`);
}

/** Fields for servers whose keys are paths, such as `shop/app.yaml`. */
export function treeFields() {
  return {
    key: ruled(z.string().max(512), matches(/[^/]$/, 'key must be a whole key, such as shop/app.yaml'))
      .optional()
      .describe('One key, such as shop/app.yaml. It becomes app.yaml.'),
    prefix: ruled(z.string().max(512), matches(/[^/]\/$/, 'prefix must end in /, such as shop/'))
      .optional()
      .describe('All keys below it, such as shop/. What follows the prefix is the name, with . for each /.'),
  };
}

export type Tree = { readonly key?: string | undefined; readonly prefix?: string | undefined };

export function keyOrPrefix(kind: string): Rule<Tree> {
  return exactlyOneOf(['key', 'prefix'], `${kind} must have exactly one of key, prefix`);
}

export function region() {
  return ruled(z.string().max(64), matches(/^[a-z0-9-]+$/, 'region must be the name of a region, such as eu-central-1')).describe(
    'The region, such as eu-central-1.',
  );
}

function secretWithKeys() {
  return objectRef('Secret').describe(`With the keys ${SIGNING_KEYS.join(' and ')}.`);
}

/** Credentials for servers that do not support AWS roles. */
export function accessKey() {
  return z.object({ secret: secretWithKeys() }).describe(`What requests are signed with. ${SEND_TO_NOTE}`);
}

export function credentials() {
  const serviceAccount = objectRef('ServiceAccount').describe(
    "A ServiceAccount of the same namespace. Its annotation eks.amazonaws.com/role-arn names the AWS role. The chart's value externalConfig.awsServiceAccounts has to list it.",
  );
  return ruled(
    z.object({ secret: secretWithKeys().optional(), serviceAccount: serviceAccount.optional() }),
    exactlyOneOf(['secret', 'serviceAccount'], 'credentials must be exactly one of secret, serviceAccount'),
  ).describe(
    'What requests are signed with: an access key, or a role. The Secret or ServiceAccount has to allow the server: its annotation fleetreload.dev/send-to is the origin of the address, such as https://s3.eu-central-1.amazonaws.com.',
  );
}

export type AwsCredentials = z.output<ReturnType<typeof credentials>>;

export const Model = z.object({
  name: z.string().min(1).max(128).describe("The model's name, such as fraud."),
  path: z.string().min(1).max(256).describe("Where the object belongs below the version's folder, such as 1/model.onnx."),
});

/** The fields that all kinds of buckets share. `ownFields` has the additional fields of one kind. */
export function objectFields<OwnFields extends z.ZodRawShape, Credentials extends z.ZodType>(
  ownFields: OwnFields,
  credentials: Credentials,
) {
  return z.object({
    ...ownFields,
    bucket: ruled(z.string().max(63), matches(/^[a-z0-9][a-z0-9._-]+$/, 'bucket must be the name of a bucket')).describe(
      "The bucket's name.",
    ),
    key: z.string().min(1).max(1024).describe("The object's key, such as shop/app.yaml."),
    file: fileKey('app.yaml'),
    model: Model.optional().describe(
      'For an object that is too large for a ConfigMap: the file is the model.json that handle.model reads, with address, size and sha256 of the object. The sidecar fetches it.',
    ),
    credentials,
  });
}

/** The message filter of webhooks and brokers. It searches the raw text, so it also finds an S3 event inside an SNS message. */
export function contains() {
  return z.string().min(1).max(256).optional().describe('Only messages with this text count, such as shop/app.yaml. Without it, all do.');
}
