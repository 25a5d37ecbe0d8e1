/** Schemas of an ExternalConfig: `spec.from` for each kind of server, and `spec.refreshOn` for each broker that announces changes. */

import { z } from 'zod';
import { SIGNING_KEYS } from '../access.ts';
import { address, authIn, caIn, jsonPath } from '../http.ts';
import { dataKey, objectRef, secretKeyRef } from '../names.ts';
import { matches, type Rule, ruled, exactlyOneOf } from '../rule.ts';

// The fields that several kinds share come first.

/** The address of a server that does not use HTTP. */
function socketAddress(example: string) {
  const message = `address must be tcp:// or tls:// with a host and a port, such as ${example}`;
  return ruled(
    z.string().max(300),
    matches(/^(tcp|tls):\/\/[-A-Za-z0-9._:[\]]+:[0-9]{1,5}$/, message),
  ).describe(`Where the server is, such as ${example}. With tls:// the connection is encrypted.`);
}

const NAMESPACE_OWNER = "the ExternalConfig's";
const SEND_TO_NOTE =
  'The Secret has to say so itself: its annotation fleetreload.dev/send-to is the origin of address, such as https://config.example.com.';

const ca = caIn(NAMESPACE_OWNER)
  .optional()
  .describe(
    'The CA certificates, in PEM, for an https address. Without it, those that are publicly trusted.',
  );

export const auth = authIn(NAMESPACE_OWNER)
  .optional()
  .describe(`The login to send. ${SEND_TO_NOTE}`);

const token = z
  .object({ secret: secretKeyRef.describe(`A Secret of ${NAMESPACE_OWNER} namespace.`) })
  .optional()
  .describe(`The token to send. ${SEND_TO_NOTE}`);

export const password = z
  .object({ secret: objectRef('Secret').describe('With the keys username and password.') })
  .optional()
  .describe(`The login. ${SEND_TO_NOTE}`);

const certificate = z
  .object({
    secret: objectRef('Secret').describe(
      `A Secret of ${NAMESPACE_OWNER} namespace, with the keys tls.crt and tls.key.`,
    ),
  })
  .optional()
  .describe(`The certificate to show, where the server asks for one. ${SEND_TO_NOTE}`);

/** The key of the ConfigMap or Secret that receives a whole file. */
function fileKey(example: string) {
  return dataKey('file').describe(
    `The key in the ConfigMap or Secret that gets the content, such as ${example}.`,
  );
}

/** Fields for servers whose keys are paths, such as `shop/app.yaml`. */
const treeFields = {
  key: ruled(
    z.string().max(512),
    matches(/[^/]$/, 'key must be a whole key, such as shop/app.yaml'),
  )
    .optional()
    .describe('One key, such as shop/app.yaml. It becomes app.yaml.'),
  prefix: ruled(z.string().max(512), matches(/[^/]\/$/, 'prefix must end in /, such as shop/'))
    .optional()
    .describe(
      'All keys below it, such as shop/. What follows the prefix is the name, with . for each /.',
    ),
};

export type Tree = { readonly key?: string | undefined; readonly prefix?: string | undefined };

function keyOrPrefix(kind: string): Rule<Tree> {
  return exactlyOneOf(['key', 'prefix'], `${kind} must have exactly one of key, prefix`);
}

export const region = ruled(
  z.string().max(64),
  matches(/^[a-z0-9-]+$/, 'region must be the name of a region, such as eu-central-1'),
).describe('The region, such as eu-central-1.');

const secretWithKeys = objectRef('Secret').describe(`With the keys ${SIGNING_KEYS.join(' and ')}.`);

/** Credentials for servers that do not support AWS roles. */
const accessKey = z
  .object({ secret: secretWithKeys })
  .describe(`What requests are signed with. ${SEND_TO_NOTE}`);

const serviceAccount = objectRef('ServiceAccount').describe(
  "A ServiceAccount of the same namespace. Its annotation eks.amazonaws.com/role-arn names the AWS role. The chart's value externalConfig.awsServiceAccounts has to list it.",
);

const credentials = ruled(
  z.object({ secret: secretWithKeys.optional(), serviceAccount: serviceAccount.optional() }),
  exactlyOneOf(
    ['secret', 'serviceAccount'],
    'credentials must be exactly one of secret, serviceAccount',
  ),
).describe(
  'What requests are signed with: an access key, or a role. The Secret or ServiceAccount has to allow the server: its annotation fleetreload.dev/send-to is the origin of the address, such as https://s3.eu-central-1.amazonaws.com.',
);

export type AwsCredentials = z.output<typeof credentials>;

export const Model = z.object({
  name: z.string().min(1).max(128).describe("The model's name, such as fraud."),
  path: z
    .string()
    .min(1)
    .max(256)
    .describe("Where the object belongs below the version's folder, such as 1/model.onnx."),
});

/** The fields that all kinds of buckets share. `ownFields` has the additional fields of one kind. */
function objectFields<OwnFields extends z.ZodRawShape, Credentials extends z.ZodType>(
  ownFields: OwnFields,
  signedWith: Credentials,
) {
  return z.object({
    ...ownFields,
    bucket: ruled(
      z.string().max(63),
      matches(/^[a-z0-9][a-z0-9._-]+$/, 'bucket must be the name of a bucket'),
    ).describe("The bucket's name."),
    key: z.string().min(1).max(1024).describe("The object's key, such as shop/app.yaml."),
    file: fileKey('app.yaml'),
    model: Model.optional().describe(
      'For an object that is too large for a ConfigMap: the file is the model.json that handle.model reads, with address, size and sha256 of the object. The sidecar fetches it.',
    ),
    credentials: signedWith,
  });
}

/** The message filter of webhooks and brokers. It searches the raw text, so it also finds an S3 event inside an SNS message. */
export const contains = z
  .string()
  .min(1)
  .max(256)
  .optional()
  .describe('Only messages with this text count, such as shop/app.yaml. Without it, all do.');

/** The place in an HTTP response where a value is found. */
export const ResponseField = ruled(
  z.object({
    header: ruled(
      z.string().max(128),
      matches(/^[A-Za-z0-9-]+$/, 'header must be the name of a header, such as X-Version'),
    )
      .optional()
      .describe('A header of the answer, such as X-Version.'),
    jsonPath: jsonPath
      .optional()
      .describe('A path in the JSON of the answer, such as $.meta.version.'),
  }),
  exactlyOneOf(['header', 'jsonPath'], 'exactly one of header, jsonPath must be set'),
);

const http = {
  describe: 'One file from a web server. With an ETag, only a changed file is sent again.',
  schema: z.object({
    address: address('https://config.example.com/shop/app.yaml', true),
    file: fileKey('app.yaml'),
    auth,
    ca,
    version: ResponseField.optional().describe(
      'Where the answer says its version. Without it, the version is the ETag.',
    ),
    changedBy: ResponseField.optional().describe('Where the answer says who changed the file.'),
  }),
};

const consul = {
  describe: "Keys of Consul. A change is known at once, by Consul's blocking queries.",
  schema: ruled(
    z.object({ address: address('https://consul:8501'), ...treeFields, token, ca }),
    keyOrPrefix('consul'),
  ),
};

const etcd = {
  describe: 'Keys of etcd. A change is known at once, by a watch.',
  schema: ruled(
    z.object({ address: address('https://etcd:2379'), ...treeFields, certificate, ca }),
    keyOrPrefix('etcd'),
  ),
};

const zookeeper = {
  describe: 'Nodes of ZooKeeper. A change is known at once, by watches.',
  schema: ruled(
    z.object({
      address: socketAddress('tcp://zookeeper:2181'),
      ...treeFields,
      login: password,
      ca,
    }),
    keyOrPrefix('zookeeper'),
  ),
};

const springPathSegment = (field: string) =>
  ruled(
    z.string().min(1).max(253),
    matches(/^[-A-Za-z0-9._,/]+$/, `${field} must have letters, digits, -, _, ., / and , only`),
  );

const springCloudConfig = {
  describe:
    "The properties of an application from a Spring Cloud Config Server, as one .properties file. The version is the server's Git commit.",
  schema: z.object({
    address: address('http://config-server:8888'),
    application: springPathSegment('application').describe(
      'spring.application.name, such as shop.',
    ),
    profile: springPathSegment('profile')
      .default('default')
      .describe('Its profiles, such as production or production,eu.'),
    label: springPathSegment('label')
      .optional()
      .describe("A branch, tag or commit. Without it, the server's default."),
    file: fileKey('application.properties').default('application.properties'),
    auth,
    ca,
  }),
};

const s3 = {
  describe:
    'One object of a bucket of S3, or of a compatible server such as MinIO. Only a changed object is sent again.',
  schema: objectFields(
    { address: address('https://s3.eu-central-1.amazonaws.com'), region, ca },
    credentials,
  ),
};

const GCS_ADDRESS = 'https://storage.googleapis.com';

const gcs = {
  describe:
    'One object of a bucket of Google Cloud Storage, with an HMAC key. Only a changed object is sent again.',
  schema: objectFields({ address: address(GCS_ADDRESS).default(GCS_ADDRESS), ca }, accessKey),
};

const nameOrId = (what: string) =>
  z.string().min(1).max(128).describe(`The name or the id of the ${what}.`);

const appConfig = {
  describe:
    'A configuration profile of AWS AppConfig, as it is deployed to an environment. It is asked no more often than AWS wants.',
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

const mlflowName = (description: string) => z.string().min(1).max(256).describe(description);

const mlflow = {
  describe:
    'Which version an alias of a registered model of MLflow means, as the model.json that handle.model reads.',
  schema: z.object({
    address: address('http://mlflow:5000'),
    model: mlflowName('The registered model, such as fraud.'),
    alias: mlflowName('Its alias, such as champion.'),
    file: fileKey('model.json').default('model.json'),
    auth,
    ca,
  }),
};

/** `spec.from.<kind>`: the servers that config is copied from. external/presets/ has the code for each. */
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

export const MECHANISMS = ['PLAIN', 'SCRAM-SHA-256', 'SCRAM-SHA-512'] as const;

export const Topic = z.object({
  address: socketAddress('tcp://kafka:9092'),
  topic: z.string().min(1).max(249).describe('The topic, such as config-changes.'),
  contains,
  login: password,
  mechanism: z.enum(MECHANISMS).default('SCRAM-SHA-512').describe('How the login is sent.'),
  certificate,
  ca,
});

const kafka = { describe: 'A topic of Kafka.', schema: Topic };

export const Exchange = z.object({
  address: socketAddress('tcp://rabbitmq:5672'),
  vhost: z.string().min(1).max(255).default('/').describe('The virtual host.'),
  exchange: z.string().min(1).max(255).describe('The exchange, such as springCloudBus.'),
  routingKey: z
    .string()
    .min(1)
    .max(255)
    .default('#')
    .describe('Selects the messages to receive. # stands for all.'),
  contains,
  login: password,
  ca,
});

const rabbitmq = {
  describe:
    'An exchange of RabbitMQ, such as that of Spring Cloud Bus. A queue is created for it, and is deleted when the connection ends.',
  schema: Exchange,
};

export const queue = ruled(
  z.string().max(1024),
  matches(
    /^https?:\/\/[-A-Za-z0-9._:[\]]+\/[-A-Za-z0-9_./]+$/,
    'queue must be the URL of a queue, such as https://sqs.eu-central-1.amazonaws.com/123456789012/shop',
  ),
);

const sqs = {
  describe:
    'A queue of AWS SQS, with events of S3 or of SNS, or with messages of your own. It must be for this alone: what was read is deleted.',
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

/** `spec.refreshOn[].<kind>`: the brokers whose messages start a refresh. external/events/ has the code for each. */
export const BROKERS = { kafka, rabbitmq, sqs } as const;
