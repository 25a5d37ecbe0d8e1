/**
 * The kinds of message brokers: Kafka, RabbitMQ and Amazon SQS. Each kind has two uses.
 * `open` listens for messages, which start a poll of an ExternalConfig. `publisher` sends
 * notifications about rollouts. The clients for Kafka and RabbitMQ run in a worker thread, which
 * `runJob` reaches.
 */

import { z } from 'zod';
import { SIGNING_KEYS } from '../../crds/access.ts';
import { type BROKERS, Exchange, queue, region, Topic } from '../../crds/external/servers.ts';
import type { ExternalConfig } from '../../crds/external-config.ts';
import { awsLogin, sign } from '../presets/aws.ts';
import {
  contentRead,
  parseAnswer,
  passwordKeys,
  refused,
  type Server,
  type ServerAccess,
} from '../presets/preset.ts';
import { type EventKind, type Job, MessageRefused, type Publisher, pause } from './event.ts';

/** The listener uses no consumer group: old messages are of no use, so no offsets are committed. */
export const kafka: EventKind<typeof BROKERS.kafka.schema> = {
  open: ({ address, topic, login, mechanism, certificate, ca }) => ({
    address,
    ca,
    certificate,
    login: passwordKeys(login),
    listen: (context) => context.runJob({ kafka: { address, topic, mechanism } }, context),
  }),
  publisher: Topic.pick({ address: true, topic: true, mechanism: true })
    .strict()
    .transform((topic) => publishInThread({ kafka: topic })),
};

/**
 * The listener has its own temporary queue. So it takes no messages from other consumers, and none
 * pile up while it is disconnected.
 */
export const rabbitmq: EventKind<typeof BROKERS.rabbitmq.schema> = {
  open: ({ address, login, ca, vhost, exchange, routingKey }) => ({
    address,
    ca,
    login: passwordKeys(login),
    listen: (context) =>
      context.runJob({ rabbitmq: { address, vhost, exchange, routingKey } }, context),
  }),
  publisher: Exchange.pick({ address: true, vhost: true, exchange: true })
    .extend({ routingKey: z.string().max(255).default('fleet-reload') })
    .strict()
    .transform((exchange) => publishInThread({ rabbitmq: exchange })),
};

function publishInThread(job: Job): Publisher {
  return {
    loginKeys: ['username', 'password'],
    publish: (message, context) => context.runJob({ ...job, message }, context),
  };
}

/** The longest time that SQS allows a ReceiveMessage request to wait for messages. */
const WAIT_S = 20;
const ReceiveResponse = z.object({
  Messages: z.array(z.object({ Body: z.string(), ReceiptHandle: z.string() })).nullish(),
});
const SendResponse = z.object({ MessageId: z.string() });
const ErrorResponse = z.object({ __type: z.string().regex(/^[\w.#]{1,100}$/) });
/**
 * These errors concern only one message. InvalidParameterValue is the answer to a message that is
 * too long for the queue.
 */
const MESSAGE_ERRORS = /(^|[#.])(InvalidMessageContents|InvalidParameterValue(Exception)?)$/;

/** Amazon SQS speaks HTTP, so it needs no client library and no worker thread. */
const sqs: EventKind<typeof BROKERS.sqs.schema> = {
  open: (spec) => {
    const access = { address: new URL(spec.queue).origin, ...awsLogin(spec), ca: spec.ca };
    const server = createSqsReader(spec, access);
    return {
      ...access,
      listen: async ({ read, onMessage, signal }) => {
        // Alternate between receiving messages and deleting them: see `createSqsReader`.
        for (let toDelete: string | null = null; !signal.aborted; ) {
          const answer = await read(server, toDelete);
          if (answer.kind === 'refused') throw new Error(answer.message);
          if (answer.kind === 'content')
            for (const message of Object.values(answer.content.data)) onMessage(message);
          if (toDelete !== null || answer.kind !== 'content') await pause(signal);
          toDelete = answer.kind === 'content' ? answer.since : null;
        }
      },
    };
  },
  publisher: z.strictObject({ queue, region }).transform(createSqsPublisher),
};

type Queue = { readonly queue: string; readonly region: string };

/**
 * Presents a queue as a config server, so that it is read with the same HTTP client and limits. One
 * request receives messages, and the next deletes them. Their receipts are passed as JSON in
 * `since`, which the next request gets as `toDelete`.
 */
function createSqsReader(spec: Queue, access: ServerAccess): Server {
  return {
    ...access,
    request: async (toDelete, login) => {
      const action = toDelete === null ? 'ReceiveMessage' : 'DeleteMessageBatch';
      const parameters =
        toDelete === null
          ? { MaxNumberOfMessages: 10, WaitTimeSeconds: WAIT_S }
          : { Entries: JSON.parse(toDelete) as unknown };
      return { ...(await signRequest(spec, login, action, parameters)), waitMs: WAIT_S * 1000 };
    },
    read: ({ body }, toDelete) => {
      if (toDelete !== null) return { kind: 'same' };
      const answer = parseAnswer(ReceiveResponse, body);
      if (answer === null) return refused('Unreadable', 'the answer has no messages: is this SQS?');
      const messages = answer.Messages ?? [];
      if (messages.length === 0) return { kind: 'same' };
      const receipts = messages.map(({ ReceiptHandle }, index) => ({
        Id: String(index),
        ReceiptHandle,
      }));
      const data = Object.fromEntries(messages.map(({ Body }, index) => [index, Body]));
      return contentRead(data, JSON.stringify(receipts));
    },
  };
}

function createSqsPublisher(spec: Queue): Publisher {
  return {
    loginKeys: SIGNING_KEYS,
    publish: async ({ id, contentType, headers, body }, { login, post }) => {
      if (login.length === 0)
        throw new Error(`the Secret needs the keys ${SIGNING_KEYS.join(' and ')}`);
      const attributes = Object.entries({ 'content-type': contentType, ...headers }).map(
        ([name, StringValue]) => [name, { DataType: 'String', StringValue }] as const,
      );
      const fields = {
        MessageBody: body,
        MessageAttributes: Object.fromEntries(attributes),
        ...(spec.queue.endsWith('.fifo') && {
          MessageGroupId: 'fleet-reload',
          MessageDeduplicationId: id,
        }),
      };
      const answer = await post({
        origin: new URL(spec.queue).origin,
        ...(await signRequest(spec, login, 'SendMessage', fields)),
      });
      if (answer.kind !== 'answer') throw new Error(`SQS ${answer.message}`);
      if (parseAnswer(SendResponse, answer.body) !== null) return;
      const failure = parseAnswer(ErrorResponse, answer.body)?.__type ?? 'no MessageId';
      const message = `SQS answered ${answer.status}: ${failure}`;
      throw MESSAGE_ERRORS.test(failure) ? new MessageRefused(message) : new Error(message);
    },
  };
}

async function signRequest(spec: Queue, login: readonly string[], action: string, fields: object) {
  const body = JSON.stringify({ QueueUrl: spec.queue, ...fields });
  const headers = {
    'content-type': 'application/x-amz-json-1.0',
    'x-amz-target': `AmazonSQS.${action}`,
  };
  const signing = {
    service: 'sqs',
    region: spec.region,
    login,
    method: 'POST',
    headers,
    body,
  } as const;
  return { path: '/', headers: await sign(new URL('/', spec.queue), signing), body };
}

/**
 * The kinds of brokers. A new one needs its code in this folder, an entry here, and its fields in
 * crds/external/servers.ts.
 */
export const BROKER_KINDS = { kafka, rabbitmq, sqs } as const satisfies Record<
  keyof typeof BROKERS,
  unknown
>;

type Entry = NonNullable<ExternalConfig['spec']['refreshOn']>[number];

/** Returns null for a webhook, which needs no listener. */
export function findBroker(
  entry: Entry,
): { readonly kind: EventKind; readonly spec: { readonly contains?: string | undefined } } | null {
  for (const [name, kind] of Object.entries(BROKER_KINDS)) {
    const spec = entry[name as keyof typeof BROKER_KINDS];
    if (spec !== undefined) return { kind: kind as unknown as EventKind, spec };
  }
  return null;
}
