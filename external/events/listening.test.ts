/**
 * Tests the brokers in `spec.refreshOn`. A message from a broker only says that the config may have
 * changed, so it makes the ExternalConfig poll its config server.
 */

import assert from 'node:assert/strict';
import { text } from 'node:stream/consumers';
import { test } from 'node:test';
import { until } from '../../test/support/until.ts';
import { aProgramWithoutTimeouts } from '../testing/a-program.ts';
import { aConfig, aSource } from '../testing/a-shop.ts';
import { createMessageFilter } from './listening.ts';

/** An S3 upload notification, as SNS delivers it to the queue. */
const upload = (key: string) =>
  JSON.stringify({
    Type: 'Notification',
    Message: JSON.stringify({
      Records: [{ eventName: 'ObjectCreated:Put', s3: { object: { key } } }],
    }),
  });

test('a matching message triggers a poll at once, and every message is deleted', async (t) => {
  const source = await aSource(t);
  source.answers((_, response) => response.end('limit: 5'));
  const queue = await aSource(t);
  const deleted: unknown[] = [];
  const messages = [upload('shop/other.yaml'), 'no JSON', upload('shop/app.yaml')];
  queue.answers((request, response) => {
    void text(request).then((body) => {
      const { Entries } = JSON.parse(body) as { readonly Entries?: unknown };
      // Only a request to delete messages has Entries.
      if (Entries !== undefined) {
        deleted.push(Entries);
        response.end('{"Successful":[]}');
        return;
      }
      const Body = messages.shift();
      // SQS holds the request open while the queue is empty.
      if (Body === undefined) return;
      response.end(JSON.stringify({ Messages: [{ Body, ReceiptHandle: 'r' }] }));
    });
  });
  const { apply, shop } = aProgramWithoutTimeouts(t);
  const data = {
    accessKeyId: Buffer.from('AKID').toString('base64'),
    secretAccessKey: Buffer.from('s3cret').toString('base64'),
  };
  shop.put('secrets', 'aws', {
    metadata: { name: 'aws', annotations: { 'fleetreload.dev/send-to': queue.address } },
    data,
  });
  const sqs = {
    queue: `${queue.address}/1/shop`,
    region: 'eu-central-1',
    credentials: { secret: { name: 'aws' } },
    contains: 'shop/app.yaml',
  };
  apply(
    aConfig(
      { http: { address: source.address, file: 'a' } },
      { refresh: '24h', refreshOn: [{ sqs }] },
    ),
  );
  await until('the last message is deleted', () => deleted.length === 3);
  await until('the server is asked again', () => source.asked.length === 2);
  assert.deepEqual(deleted[0], [{ Id: '0', ReceiptHandle: 'r' }]);
});

test('an unreachable broker is logged once, and polling continues', async (t) => {
  const source = await aSource(t);
  source.answers((_, response) => response.end('limit: 5'));
  const { apply, warnings, statuses } = aProgramWithoutTimeouts(t);
  const refreshOn = [
    { kafka: { address: 'tcp://127.0.0.1:1', topic: 'config' } },
    { rabbitmq: { address: 'tcp://127.0.0.1:1', exchange: 'config' } },
  ];
  apply(aConfig({ http: { address: source.address, file: 'a' } }, { refreshOn }));
  await until('both are in the log', () => warnings.length === 2);
  assert.deepEqual(warnings[0], {
    namespace: 'shop',
    server: 'tcp://127.0.0.1:1',
    message: 'ECONNREFUSED',
    says: 'cannot listen to the broker: changes wait for the next refresh',
  });
  await until('the content is there', () => statuses.at(-1)?.conditions?.[0]?.reason === 'Copied');
});

test('an invalid queue address is logged, and the program keeps running', async (t) => {
  const { apply, warnings } = aProgramWithoutTimeouts(t);
  const sqs = {
    queue: 'https://sqs.example.com:99999/1/shop',
    region: 'eu-central-1',
    credentials: { secret: { name: 'aws' } },
  };
  apply(aConfig({ http: { address: 'http://127.0.0.1:1', file: 'a' } }, { refreshOn: [{ sqs }] }));
  await until('it is in the log', () => warnings.some((warning) => 'server' in warning));
});

test('3,000 messages in one read notify a subscriber once, and the next read notifies it again', async () => {
  const notified: string[] = [];
  // The subscribers `a` and `b` each want the messages that contain their own name.
  const onMessage = createMessageFilter(new Map(['a', 'b'].map((key) => [key, [key]])), (key) =>
    notified.push(key),
  );
  for (let i = 0; i < 3_000; i++) onMessage('a');
  await new Promise(setImmediate);
  onMessage('a');
  assert.deepEqual(notified, ['a', 'a']);
  // If there is too much text to search, all remaining subscribers are notified without a match.
  for (let i = 0; i < 100; i++) onMessage('x'.repeat(500_000));
  assert.deepEqual(notified, ['a', 'a', 'b'], 'there was too much to search');
});
