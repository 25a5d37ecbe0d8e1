import { z } from 'zod';
import { type BROKERS, queue } from '../../crds/external/servers.ts';
import { SIGNING_KEYS } from '../../crds/access.ts';
import { region } from '../../crds/external/fields.ts';
import { awsLogin, sign } from '../presets/aws.ts';
import { type HttpServer, refused, parseAnswer } from '../presets/preset.ts';
import { eventKind, MessageRefused, pause, type Publisher } from './event.ts';

/** The longest wait that AWS allows. */
const WAIT_S = 20;
const Answer = z.object({ Messages: z.array(z.object({ Body: z.string(), ReceiptHandle: z.string() })).nullish() });
const Sent = z.object({ MessageId: z.string() });
const Failure = z.object({ __type: z.string().regex(/^[\w.#]{1,100}$/) });
/** These errors concern only one message. InvalidParameterValue is the answer to a message that is too long for the queue. */
const MESSAGE_ERRORS = /(^|[#.])(InvalidMessageContents|InvalidParameterValue(Exception)?)$/;

/** Amazon SQS. `open` listens for messages that start a poll. `publisher` sends notifications about rollouts. */
export const sqs = eventKind<typeof BROKERS.sqs.schema>({
  open: (spec) => {
    const { origin: address } = new URL(spec.queue);
    const login = awsLogin(spec);
    /** Requests alternate: one receives messages, and the next deletes them. `toDelete` has their receipts as JSON, or is null. */
    const server: HttpServer = {
      address,
      ...login,
      ca: spec.ca,
      request: async (toDelete, values) => {
        const action = toDelete === null ? 'ReceiveMessage' : 'DeleteMessageBatch';
        const parameters =
          toDelete === null ? { MaxNumberOfMessages: 10, WaitTimeSeconds: WAIT_S } : { Entries: JSON.parse(toDelete) as unknown };
        return { ...(await signRequest(spec, values, action, parameters)), waitMs: WAIT_S * 1000 };
      },
      read: ({ body }, toDelete) => {
        if (toDelete !== null) return { kind: 'same' };
        const answer = parseAnswer(Answer, body);
        if (answer === null) return refused('Unreadable', 'the answer has no messages: is this SQS?');
        const messages = answer.Messages ?? [];
        if (messages.length === 0) return { kind: 'same' };
        const receipts = messages.map(({ ReceiptHandle }, index) => ({ Id: String(index), ReceiptHandle }));
        const data = Object.fromEntries(messages.map(({ Body }, index) => [index, Body]));
        return { kind: 'content', content: { data, version: null, changedBy: null }, since: JSON.stringify(receipts) };
      },
    };
    return {
      address,
      ...login,
      ca: spec.ca,
      listen: async ({ read, onMessage, signal }) => {
        for (let toDelete: string | null = null; !signal.aborted; ) {
          const answer = await read(server, toDelete);
          if (answer.kind === 'refused') throw new Error(answer.message);
          if (answer.kind === 'content') for (const message of Object.values(answer.content.data)) onMessage(message);
          if (toDelete !== null || answer.kind !== 'content') await pause(signal);
          toDelete = answer.kind === 'content' ? answer.since : null;
        }
      },
    };
  },
  publisher: z.strictObject({ queue, region: region() }).transform(
    (spec): Publisher => ({
      loginKeys: SIGNING_KEYS,
      publish: async ({ id, contentType, headers, body }, { login, post }) => {
        if (login.length === 0) throw new Error(`the Secret needs the keys ${SIGNING_KEYS.join(' and ')}`);
        const attributes = Object.entries({ 'content-type': contentType, ...headers }).map(
          ([name, StringValue]) => [name, { DataType: 'String', StringValue }] as const,
        );
        const fields = {
          MessageBody: body,
          MessageAttributes: Object.fromEntries(attributes),
          ...(spec.queue.endsWith('.fifo') && { MessageGroupId: 'fleet-reload', MessageDeduplicationId: id }),
        };
        const answer = await post({ origin: new URL(spec.queue).origin, ...(await signRequest(spec, login, 'SendMessage', fields)) });
        if (answer.kind !== 'answer') throw new Error(`SQS ${answer.message}`);
        if (parseAnswer(Sent, answer.body) !== null) return;
        const failure = parseAnswer(Failure, answer.body)?.__type ?? 'no MessageId';
        const message = `SQS answered ${answer.status}: ${failure}`;
        throw MESSAGE_ERRORS.test(failure) ? new MessageRefused(message) : new Error(message);
      },
    }),
  ),
});

async function signRequest(
  spec: { readonly queue: string; readonly region: string },
  login: readonly string[],
  action: string,
  fields: object,
) {
  const body = JSON.stringify({ QueueUrl: spec.queue, ...fields });
  const headers = { 'content-type': 'application/x-amz-json-1.0', 'x-amz-target': `AmazonSQS.${action}` };
  const signing = { service: 'sqs', region: spec.region, login, method: 'POST', headers, body } as const;
  return { path: '/', headers: await sign(new URL('/', spec.queue), signing), body };
}
