/**
 * Tests the RabbitMQ client against a fake server. `listenWith` replaces some of the server's
 * replies, and listens until the connection ends. It returns the messages as `received`, where null
 * means "something may have changed", and the listener's error as `message`.
 */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate } from 'node:timers/promises';
import { int } from '../presets/zookeeper.ts';
import {
  ANSWERS,
  aRabbit,
  close,
  deliver,
  frame,
  header,
  listenWith,
  message,
  method,
  short,
  word,
} from '../testing/a-rabbit.ts';
import { aRelay } from '../testing/a-relay.ts';

// The client's AMQP methods, as `classId.methodId`.
const CONNECTION_START_OK = '10.11';
const BASIC_CONSUME = '60.20';
const BASIC_PUBLISH = '60.40';
const CONFIRM_SELECT = '85.10';

// AMQP reply codes.
const CONNECTION_FORCED = 320;
const ACCESS_REFUSED = 403;

const METHOD_FRAME = 1;
const BODY_FRAME = 3;

const CONSUME_OK = ANSWERS[BASIC_CONSUME] ?? Buffer.alloc(0);

test('once the queue exists, a listener triggers one poll and receives messages', async (t) => {
  const consuming = Buffer.concat([
    CONSUME_OK,
    message('{"a":1}'),
    message(''),
    close(CONNECTION_FORCED),
  ]);
  const { received, message: reason } = await listenWith(t, { [BASIC_CONSUME]: consuming });
  assert.deepEqual(received, [null, '{"a":1}', '']);
  assert.equal(reason, 'RabbitMQ ended the connection with 320');
});

test('a message of more than 512 KiB ends the listener, and many small ones do not', async (t) => {
  const small = Array.from({ length: 8 }, () => message('a'.repeat(100_000)));
  const long = [
    deliver,
    header(3_000_000),
    ...Array.from({ length: 30 }, () => frame(BODY_FRAME, 1, Buffer.alloc(100_000))),
  ];
  const { message: reason } = await listenWith(t, {
    [BASIC_CONSUME]: Buffer.concat([CONSUME_OK, ...long]),
  });
  assert.equal(reason, 'a message has more than 512 KiB');
  const many = await listenWith(t, {
    [BASIC_CONSUME]: Buffer.concat([CONSUME_OK, ...small, close(CONNECTION_FORCED)]),
  });
  assert.equal(many.message, 'RabbitMQ ended the connection with 320');
});

test('messages do not pile up while the program is busy: one null stands for the rest', async (t) => {
  const flood = Buffer.concat([
    CONSUME_OK,
    ...Array<Buffer>(5_000).fill(message('a')),
    close(CONNECTION_FORCED),
  ]);
  let reports = 0;
  // The second report is the first message of the flood.
  const blockOnce = () =>
    void (++reports === 2 && Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 2_000));
  const { received } = await listenWith(t, { [BASIC_CONSUME]: flood }, blockOnce);
  assert.ok(received.length < 5_000, `${received.length} messages`);
  assert.ok(received.filter((text) => text === null).length > 1);
});

test('a wrong password is reported', async (t) => {
  const { message } = await listenWith(t, { [CONNECTION_START_OK]: close(ACCESS_REFUSED) });
  assert.match(message, /refuses the login/);
});

test('a server may not begin a message before the last one has ended', async (t) => {
  const { message } = await listenWith(t, {
    [BASIC_CONSUME]: Buffer.concat([CONSUME_OK, header(9), header(9), close(CONNECTION_FORCED)]),
  });
  // 505 is UNEXPECTED_FRAME.
  assert.equal(message, 'RabbitMQ ended the connection with 505');
});

for (const [code, status] of [
  [406, 422], // PRECONDITION_FAILED
  [404, 502], // NOT_FOUND
] as const)
  test(`if RabbitMQ answers a message with ${code}, the relay answers ${status}`, async (t) => {
    const port = await aRabbit(t, {
      ...ANSWERS,
      [CONFIRM_SELECT]: method(1, [85, 11]), // Confirm.SelectOk
      [BASIC_PUBLISH]: method(1, [20, 40], short(code), word('?'), int(0)), // Channel.Close
    });
    const send = await aRelay(t, {
      rabbitmq: { address: `tcp://127.0.0.1:${port}`, exchange: 'rollouts' },
    });
    assert.match(await send('{}'), new RegExp(`^${status} `));
  });

test('missed heartbeats end the connection', async (t) => {
  const { message } = await listenWith(t, {
    // Connection.Tune, with a heartbeat of 1 second.
    [CONNECTION_START_OK]: method(0, [10, 30], short(2047), int(131_072), short(1)),
  });
  assert.equal(message, 'Heartbeat timeout');
});

const unexpectedReplies: readonly (readonly [string, Buffer])[] = [
  ['another kind of server', Buffer.from('HTTP/1.1 400 Bad Request\r\n\r\n')],
  ['a method that nobody knows', method(0, [99, 99])],
  ['a method that is cut off', frame(METHOD_FRAME, 0)],
  ['a message before there is a queue', message('early')],
  ['a frame of a channel that nobody opened', method(7, [60, 60])],
  ['nothing more', Buffer.alloc(0)],
];
for (const request of Object.keys(ANSWERS))
  for (const [title, answer] of unexpectedReplies)
    test(`an unexpected reply ends only its own listener: ${title} after ${request}`, async (t) => {
      const listening = Promise.withResolvers<void>();
      const otherListener = listenWith(t, {}, () => listening.resolve());
      await Promise.race([listening.promise, otherListener]);
      const { message } = await listenWith(t, {
        [request]: Buffer.concat([
          ANSWERS[request] ?? Buffer.alloc(0),
          answer,
          close(CONNECTION_FORCED),
        ]),
      });
      // `listenWith` returns 'the end' if the listener ended without an error.
      assert.notEqual(message, 'the end');
      assert.equal(await Promise.race([otherListener, setImmediate('listening')]), 'listening');
    });
