// The schemas of `spec.refreshOn` in an ExternalConfig: message brokers that announce a change of the config.

import { z } from 'zod';
import { matches, ruled } from '../rule.ts';
import { ca, certificate, contains, credentials, password, region, socketAddress } from './fields.ts';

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
