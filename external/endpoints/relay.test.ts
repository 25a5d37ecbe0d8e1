/**
 * The relay receives the operator's signed notifications over HTTP, and publishes them to a broker.
 * `send` posts one notification, and returns the status and body of the relay's response. `queue`
 * is a fake SQS.
 */

import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { aRelay } from '../testing/a-relay.ts';
import { aSource } from '../testing/a-shop.ts';
import { parseBrokers } from './relay.ts';

test('a message counts as delivered only when the broker has confirmed it', async (t) => {
  const { queue, send } = await aQueue(t);
  assert.equal(await send('{}'), '202 the broker has the message');
  queue.answers((_, to) => to.end('<html>a proxy</html>'));
  assert.equal(
    await send('{}'),
    '502 the broker did not confirm the message: SQS answered 200: no MessageId',
  );
  queue.answers((_, to) =>
    to.writeHead(400).end('{"__type": "com.amazonaws.sqs#QueueDoesNotExist"}'),
  );
  assert.match(await send('{}'), /^502 .*400: com.amazonaws.sqs#QueueDoesNotExist$/);
});

test('a message that SQS refuses for its content is answered 422, so that later messages do not wait', async (t) => {
  const { queue, send } = await aQueue(t);
  queue.answers((_, to) =>
    to.writeHead(400).end('{"__type": "com.amazonaws.sqs#InvalidMessageContents"}'),
  );
  assert.equal(
    await send('{}'),
    '422 the broker refused this message: SQS answered 400: com.amazonaws.sqs#InvalidMessageContents',
  );
});

for (const [title, body, sendOptions, secret] of [
  ['signed by another key', '{}', { key: 'guess' }, {}],
  ['with the signature of another body', '{}', { signedBody: '[]' }, {}],
  ['recorded six minutes ago', '{}', { ageMs: 6 * 60_000 }, {}],
  ['for a receiver that the chart does not name', '{}', { receiver: 'other' }, {}],
  ['signed by an empty key, where the Secret has none,', '{}', { key: '' }, { key: '' }],
] as const)
  test(`a message ${title} reaches no broker`, async (t) => {
    const { queue, send } = await aQueue(t, secret);
    assert.match(await send(body, sendOptions), /^401 /);
    assert.equal(queue.asked.length, 0);
  });

const address = 'tcp://127.0.0.1:1';
for (const broker of [{ kafka: { address, topic: 'a' } }, { rabbitmq: { address, exchange: 'a' } }])
  test(`the response reports that ${Object.keys(broker).join()} is unreachable`, async (t) => {
    const send = await aRelay(t, broker);
    assert.equal(await send('{}'), '502 the broker did not confirm the message: ECONNREFUSED');
  });

for (const [bus, expectedMessage] of [
  [{}, 'bus: needs exactly one of kafka, rabbitmq, sqs'],
  [{ kafka: { address, topic: 'a', topik: 'b' } }, 'bus.kafka: Unrecognized key: "topik"'],
  [
    { kafka: { address: 'kafka:9092', topic: 'a' } },
    'bus.kafka.address: address must be a tcp:// or tls:// URL with a host and port, such as tcp://kafka:9092',
  ],
] as const)
  test(`the broker ${JSON.stringify(bus)} is refused`, () =>
    assert.throws(() => parseBrokers(JSON.stringify({ bus })), { message: expectedMessage }));

async function aQueue(t: TestContext, secret = {}) {
  const queue = await aSource(t);
  queue.answers((_, to) => to.end('{"MessageId": "1"}'));
  const sqs = { queue: `${queue.address}/1/rollouts`, region: 'us-east-1' };
  return {
    queue,
    send: await aRelay(t, { sqs }, { accessKeyId: 'a', secretAccessKey: 'b', ...secret }),
  };
}
