/** Schemas of an ExternalConfig: `spec.from` for each kind of server, and `spec.refreshOn` for each broker that announces changes. */

import { z } from 'zod';
import { jsonPath } from '../http.ts';
import { matches, ruled, exactlyOneOf } from '../rule.ts';
import {
  accessKey,
  address,
  auth,
  ca,
  certificate,
  credentials,
  fileKey,
  keyOrPrefix,
  objectFields,
  password,
  region,
  socketAddress,
  token,
  treeFields,
  contains,
} from './fields.ts';

/** The place in an HTTP response where a value is found. */
export const ResponseField = ruled(
  z.object({
    header: ruled(z.string().max(128), matches(/^[A-Za-z0-9-]+$/, 'header must be the name of a header, such as X-Version'))
      .optional()
      .describe('A header of the answer, such as X-Version.'),
    jsonPath: jsonPath().optional().describe('A path in the JSON of the answer, such as $.meta.version.'),
  }),
  exactlyOneOf(['header', 'jsonPath'], 'exactly one of header, jsonPath must be set'),
);

const http = {
  describe: 'One file from a web server. With an ETag, only a changed file is sent again.',
  schema: z.object({
    address: address('https://config.example.com/shop/app.yaml', true),
    file: fileKey('app.yaml'),
    auth: auth(),
    ca: ca(),
    version: ResponseField.optional().describe('Where the answer says its version. Without it, the version is the ETag.'),
    changedBy: ResponseField.optional().describe('Where the answer says who changed the file.'),
  }),
};

const consul = {
  describe: "Keys of Consul. A change is known at once, by Consul's blocking queries.",
  schema: ruled(z.object({ address: address('https://consul:8501'), ...treeFields(), token: token(), ca: ca() }), keyOrPrefix('consul')),
};

const etcd = {
  describe: 'Keys of etcd. A change is known at once, by a watch.',
  schema: ruled(
    z.object({ address: address('https://etcd:2379'), ...treeFields(), certificate: certificate(), ca: ca() }),
    keyOrPrefix('etcd'),
  ),
};

const zookeeper = {
  describe: 'Nodes of ZooKeeper. A change is known at once, by watches.',
  schema: ruled(
    z.object({
      address: socketAddress('tcp://zookeeper:2181'),
      ...treeFields(),
      login: password(),
      ca: ca(),
    }),
    keyOrPrefix('zookeeper'),
  ),
};

const springPathSegment = (field: string) =>
  ruled(z.string().min(1).max(253), matches(/^[-A-Za-z0-9._,/]+$/, `${field} must have letters, digits, -, _, ., / and , only`));

const springCloudConfig = {
  describe:
    "The properties of an application from a Spring Cloud Config Server, as one .properties file. The version is the server's Git commit.",
  schema: z.object({
    address: address('http://config-server:8888'),
    application: springPathSegment('application').describe('spring.application.name, such as shop.'),
    profile: springPathSegment('profile').default('default').describe('Its profiles, such as production or production,eu.'),
    label: springPathSegment('label').optional().describe("A branch, tag or commit. Without it, the server's default."),
    file: fileKey('application.properties').default('application.properties'),
    auth: auth(),
    ca: ca(),
  }),
};

const s3 = {
  describe: 'One object of a bucket of S3, or of a compatible server such as MinIO. Only a changed object is sent again.',
  schema: objectFields({ address: address('https://s3.eu-central-1.amazonaws.com'), region: region(), ca: ca() }, credentials()),
};

const GCS_ADDRESS = 'https://storage.googleapis.com';

const gcs = {
  describe: 'One object of a bucket of Google Cloud Storage, with an HMAC key. Only a changed object is sent again.',
  schema: objectFields({ address: address(GCS_ADDRESS).default(GCS_ADDRESS), ca: ca() }, accessKey()),
};

const nameOrId = (what: string) => z.string().min(1).max(128).describe(`The name or the id of the ${what}.`);

const appConfig = {
  describe: 'A configuration profile of AWS AppConfig, as it is deployed to an environment. It is asked no more often than AWS wants.',
  schema: z.object({
    address: address('https://appconfigdata.eu-central-1.amazonaws.com'),
    region: region(),
    application: nameOrId('application'),
    environment: nameOrId('environment'),
    profile: nameOrId('configuration profile'),
    file: fileKey('app.yaml'),
    credentials: credentials(),
    ca: ca(),
  }),
};

const mlflowName = (description: string) => z.string().min(1).max(256).describe(description);

const mlflow = {
  describe: 'Which version an alias of a registered model of MLflow means, as the model.json that handle.model reads.',
  schema: z.object({
    address: address('http://mlflow:5000'),
    model: mlflowName('The registered model, such as fraud.'),
    alias: mlflowName('Its alias, such as champion.'),
    file: fileKey('model.json').default('model.json'),
    auth: auth(),
    ca: ca(),
  }),
};

/** `spec.from.<kind>`: the servers that config is copied from. external/presets/ has the code for each. */
export const SERVERS = { http, consul, etcd, zookeeper, springCloudConfig, s3, gcs, appConfig, mlflow } as const;

export const MECHANISMS = ['PLAIN', 'SCRAM-SHA-256', 'SCRAM-SHA-512'] as const;

export const Topic = z.object({
  address: socketAddress('tcp://kafka:9092'),
  topic: z.string().min(1).max(249).describe('The topic, such as config-changes.'),
  contains: contains(),
  login: password(),
  mechanism: z.enum(MECHANISMS).default('SCRAM-SHA-512').describe('How the login is sent.'),
  certificate: certificate(),
  ca: ca(),
});

const kafka = {
  describe: 'A topic of Kafka.',
  schema: Topic,
};

export const Exchange = z.object({
  address: socketAddress('tcp://rabbitmq:5672'),
  vhost: z.string().min(1).max(255).default('/').describe('The virtual host.'),
  exchange: z.string().min(1).max(255).describe('The exchange, such as springCloudBus.'),
  routingKey: z.string().min(1).max(255).default('#').describe('Selects the messages to receive. # stands for all.'),
  contains: contains(),
  login: password(),
  ca: ca(),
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
    queue: queue.describe("The queue's URL, such as https://sqs.eu-central-1.amazonaws.com/123456789012/shop."),
    region: region(),
    credentials: credentials(),
    contains: contains(),
    ca: ca(),
  }),
};

/** `spec.refreshOn[].<kind>`: the brokers whose messages start a refresh. external/events/ has the code for each. */
export const BROKERS = { kafka, rabbitmq, sqs } as const;
