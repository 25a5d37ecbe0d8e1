/**
 * Schemas of an ExternalConfig: `spec.from` for each kind of server, and `spec.refreshOn` for each
 * broker that announces changes.
 */

import { z } from 'zod';
import { SIGNING_KEYS } from '../access.ts';
import { nonEmptyText, textField } from '../basic-fields.ts';
import { address, authIn, caIn, jsonPath } from '../http.ts';
import { dataKey, objectRef, passwordRef, secretKeyRef } from '../names.ts';
import { eitherOr, exactlyOneOf, matches, ruled } from '../rule.ts';

// The fields that several kinds share come first.

/** The address of a server that does not use HTTP. */
function socketAddress(example: string) {
  const message = `address must be a tcp:// or tls:// URL with a host and port, such as ${example}`;
  return ruled(
    textField(300),
    matches(/^(tcp|tls):\/\/[-A-Za-z0-9._:[\]]+:[0-9]{1,5}$/, message),
  ).describe(
    `The address of the server, such as ${example}. Use tls:// for an encrypted connection.`,
  );
}

const NAMESPACE_OWNER = "the ExternalConfig's";
const SEND_TO_NOTE =
  "The Secret must have a fleetreload.dev/send-to annotation set to the server's origin, such as https://config.example.com.";

const ca = caIn(NAMESPACE_OWNER)
  .optional()
  .describe(
    'PEM-encoded CA certificates for an HTTPS address. Defaults to the publicly trusted CAs.',
  );

const auth = authIn(NAMESPACE_OWNER)
  .optional()
  .describe(
    `The credentials to send. ${SEND_TO_NOTE} For OAuth2, add the token server's origin after a comma.`,
  );

const token = z
  .object({ secret: secretKeyRef.describe(`A Secret in ${NAMESPACE_OWNER} namespace.`) })
  .optional()
  .describe(`The token to send. ${SEND_TO_NOTE}`);

export const password = passwordRef.optional().describe(`The credentials to send. ${SEND_TO_NOTE}`);

const certificate = z
  .object({
    secret: objectRef('Secret').describe(
      `A Secret in ${NAMESPACE_OWNER} namespace, with the keys tls.crt and tls.key.`,
    ),
  })
  .optional()
  .describe(`The client certificate to present if the server requests one. ${SEND_TO_NOTE}`);

/** The key of the ConfigMap or Secret that receives a whole file. */
function fileKey(example: string) {
  return dataKey('file').describe(
    `The key in the ConfigMap or Secret to store the content under, such as ${example}.`,
  );
}

/** Fields for servers whose keys are paths, such as `shop/app.yaml`. */
const treeFields = {
  key: ruled(textField(512), matches(/[^/]$/, 'key must be a full key, such as shop/app.yaml'))
    .optional()
    .describe('A single key to copy. For example, shop/app.yaml is stored as app.yaml.'),
  prefix: ruled(textField(512), matches(/[^/]\/$/, 'prefix must end in /, such as shop/'))
    .optional()
    .describe(
      'Copies all keys under this prefix, such as shop/. Each key is stored without the prefix, and with slashes replaced by dots.',
    ),
};

export type Tree = { readonly key?: string | undefined; readonly prefix?: string | undefined };

export const region = ruled(
  textField(64),
  matches(/^[a-z0-9-]+$/, 'region must be a region name, such as eu-central-1'),
).describe('The region, such as eu-central-1.');

const secretWithKeys = objectRef('Secret').describe(
  `A Secret with the keys ${SIGNING_KEYS.join(' and ')}.`,
);

/** Credentials for servers that do not support AWS roles. */
const accessKey = z
  .object({ secret: secretWithKeys })
  .describe(`The access key for signing requests. ${SEND_TO_NOTE}`);

const serviceAccount = objectRef('ServiceAccount').describe(
  'A ServiceAccount in the same namespace. Its annotation eks.amazonaws.com/role-arn names the AWS role. It must be listed in the externalConfig.awsServiceAccounts Helm value.',
);

const credentials = ruled(
  z.object({ secret: secretWithKeys.optional(), serviceAccount: serviceAccount.optional() }),
  eitherOr('credentials', 'secret', 'serviceAccount'),
).describe(
  "The access key or role for signing requests. The Secret or ServiceAccount must have a fleetreload.dev/send-to annotation set to the server's origin, such as https://s3.eu-central-1.amazonaws.com.",
);

export type AwsCredentials = z.output<typeof credentials>;

export const Model = z.object({
  name: nonEmptyText(128).describe("The model's name, such as fraud."),
  path: nonEmptyText(256).describe(
    "The path of the object relative to the version's directory, such as 1/model.onnx.",
  ),
});

/**
 * The fields that all kinds of buckets share. `ownFields` has the additional fields of one kind.
 */
function objectFields<OwnFields extends z.ZodRawShape, Credentials extends z.ZodType>(
  ownFields: OwnFields,
  signedWith: Credentials,
) {
  return z.object({
    ...ownFields,
    bucket: ruled(
      textField(63),
      matches(/^[a-z0-9][a-z0-9._-]+$/, 'bucket must be a valid bucket name'),
    ).describe("The bucket's name."),
    key: nonEmptyText(1024).describe("The object's key, such as shop/app.yaml."),
    file: fileKey('app.yaml'),
    model: Model.optional().describe(
      "For objects that are too large for a ConfigMap. Instead of the content, stores a model.json for handle.model with the object's address, size and SHA-256 digest. The sidecar downloads the object.",
    ),
    credentials: signedWith,
  });
}

/**
 * The message filter of webhooks and brokers. It searches the raw text, so it also finds an S3
 * event inside an SNS message.
 */
export const contains = nonEmptyText(256)
  .optional()
  .describe(
    'If set, only messages that contain this text trigger a refresh. For example, shop/app.yaml.',
  );

/** The place in an HTTP response where a value is found. */
export const ResponseField = ruled(
  z.object({
    header: ruled(
      textField(128),
      matches(/^[A-Za-z0-9-]+$/, 'header must be a valid header name, such as X-Version'),
    )
      .optional()
      .describe('A response header, such as X-Version.'),
    jsonPath: jsonPath.optional().describe('A path in the JSON response, such as $.meta.version.'),
  }),
  exactlyOneOf(['header', 'jsonPath'], 'exactly one of header or jsonPath must be set'),
);

const http = {
  describe:
    'Copies a file from a web server. If the server supports ETags, the file is only downloaded when it changes.',
  schema: z.object({
    address: address('https://config.example.com/shop/app.yaml', true),
    file: fileKey('app.yaml'),
    auth,
    ca,
    version: ResponseField.optional().describe(
      'Where to find the version in the response. Defaults to the ETag.',
    ),
    changedBy: ResponseField.optional().describe(
      'Where to find the author of the change in the response.',
    ),
  }),
};

const consul = {
  describe: 'Copies keys from Consul. Changes are detected immediately through blocking queries.',
  schema: ruled(
    z.object({ address: address('https://consul:8501'), ...treeFields, token, ca }),
    eitherOr('consul', 'key', 'prefix'),
  ),
};

const etcd = {
  describe: 'Copies keys from etcd. Changes are detected immediately through a watch.',
  schema: ruled(
    z.object({ address: address('https://etcd:2379'), ...treeFields, certificate, ca }),
    eitherOr('etcd', 'key', 'prefix'),
  ),
};

const zookeeper = {
  describe: 'Copies nodes from ZooKeeper. Changes are detected immediately through watches.',
  schema: ruled(
    z.object({
      address: socketAddress('tcp://zookeeper:2181'),
      ...treeFields,
      login: password,
      ca,
    }),
    eitherOr('zookeeper', 'key', 'prefix'),
  ),
};

const springPathSegment = (field: string) =>
  ruled(
    nonEmptyText(253),
    matches(
      /^[-A-Za-z0-9._,/]+$/,
      `${field} must consist of letters, digits, hyphens, underscores, dots, slashes or commas`,
    ),
  );

const springCloudConfig = {
  describe:
    "Copies an application's properties from a Spring Cloud Config Server, as one .properties file. The version is the server's Git commit.",
  schema: z.object({
    address: address('http://config-server:8888'),
    application: springPathSegment('application').describe(
      'The value of spring.application.name, such as shop.',
    ),
    profile: springPathSegment('profile')
      .default('default')
      .describe("The application's profiles, such as production or production,eu."),
    label: springPathSegment('label')
      .optional()
      .describe("A branch, tag or commit. If omitted, the server's default is used."),
    file: fileKey('application.properties').default('application.properties'),
    auth,
    ca,
  }),
};

const s3 = {
  describe:
    'Copies an object from S3 or a compatible server, such as MinIO. The object is only downloaded when it changes.',
  schema: objectFields(
    { address: address('https://s3.eu-central-1.amazonaws.com'), region, ca },
    credentials,
  ),
};

const GCS_ADDRESS = 'https://storage.googleapis.com';

const gcs = {
  describe:
    'Copies an object from Google Cloud Storage, using an HMAC key. The object is only downloaded when it changes.',
  schema: objectFields({ address: address(GCS_ADDRESS).default(GCS_ADDRESS), ca }, accessKey),
};

const nameOrId = (what: string) => nonEmptyText(128).describe(`The name or ID of the ${what}.`);

const appConfig = {
  describe:
    'Copies the AWS AppConfig configuration profile that is deployed to an environment. Polling respects the minimum interval set by AWS.',
  schema: z.object({
    address: address('https://appconfigdata.eu-central-1.amazonaws.com'),
    region,
    application: nameOrId('application'),
    environment: nameOrId('environment'),
    profile: nameOrId('configuration profile'),
    file: fileKey('app.yaml'),
    credentials,
    ca,
  }),
};

const mlflowName = (description: string) => nonEmptyText(256).describe(description);

const mlflow = {
  describe:
    'Resolves an alias of an MLflow registered model to a version, and stores it as a model.json for handle.model.',
  schema: z.object({
    address: address('http://mlflow:5000'),
    model: mlflowName('The registered model, such as fraud.'),
    alias: mlflowName('Its alias, such as champion.'),
    file: fileKey('model.json').default('model.json'),
    auth,
    ca,
  }),
};

/**
 * `spec.from.<kind>`: the servers that config is copied from. external/presets/ has the code for
 * each.
 */
export const SERVERS = {
  http,
  consul,
  etcd,
  zookeeper,
  springCloudConfig,
  s3,
  gcs,
  appConfig,
  mlflow,
} as const;

const MECHANISMS = ['PLAIN', 'SCRAM-SHA-256', 'SCRAM-SHA-512'] as const;

export const Topic = z.object({
  address: socketAddress('tcp://kafka:9092'),
  topic: nonEmptyText(249).describe('The topic, such as config-changes.'),
  contains,
  login: password,
  mechanism: z
    .enum(MECHANISMS)
    .default('SCRAM-SHA-512')
    .describe('The SASL authentication mechanism.'),
  certificate,
  ca,
});

const kafka = { describe: 'A Kafka topic.', schema: Topic };

export const Exchange = z.object({
  address: socketAddress('tcp://rabbitmq:5672'),
  vhost: nonEmptyText(255).default('/').describe('The virtual host.'),
  exchange: nonEmptyText(255).describe('The exchange, such as springCloudBus.'),
  routingKey: nonEmptyText(255)
    .default('#')
    .describe('Selects the messages to receive. # matches all messages.'),
  contains,
  login: password,
  ca,
});

const rabbitmq = {
  describe:
    'A RabbitMQ exchange, such as the one used by Spring Cloud Bus. A temporary queue is created for the lifetime of the connection.',
  schema: Exchange,
};

export const queue = ruled(
  textField(1024),
  matches(
    /^https?:\/\/[-A-Za-z0-9._:[\]]+\/[-A-Za-z0-9_./]+$/,
    'queue must be a queue URL, such as https://sqs.eu-central-1.amazonaws.com/123456789012/shop',
  ),
);

const sqs = {
  describe:
    'An AWS SQS queue that receives S3 events, SNS events or your own messages. Use a dedicated queue, because messages are deleted after they are read.',
  schema: z.object({
    queue: queue.describe(
      "The queue's URL, such as https://sqs.eu-central-1.amazonaws.com/123456789012/shop.",
    ),
    region,
    credentials,
    contains,
    ca,
  }),
};

/**
 * `spec.refreshOn[].<kind>`: the brokers whose messages start a refresh. external/events/ has the
 * code for each.
 */
export const BROKERS = { kafka, rabbitmq, sqs } as const;
