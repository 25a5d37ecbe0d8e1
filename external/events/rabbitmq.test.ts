import assert from 'node:assert/strict';
import { once } from 'node:events';
import { type AddressInfo, createServer, type Socket } from 'node:net';
import { type TestContext, test } from 'node:test';
import { heldBytes } from '../../test/support/held-bytes.ts';
import { int } from '../framed.ts';
import { aRelay } from '../testing/a-relay.ts';
import type { World } from './event.ts';
import { rabbitmq } from './rabbitmq.ts';

const short = (value: number) => int(value).subarray(2);
const word = (value: string) => Buffer.concat([Buffer.of(value.length), Buffer.from(value)]);
const long = (value: string) => Buffer.concat([int(value.length), Buffer.from(value)]);
const frame = (type: number, channel: number, ...parts: readonly Buffer[]) => {
  const body = Buffer.concat(parts);
  return Buffer.concat([Buffer.of(type), short(channel), int(body.length), body, Buffer.of(0xce)]);
};
const method = (channel: number, [kind, name]: readonly [number, number], ...parts: readonly Buffer[]) =>
  frame(1, channel, short(kind), short(name), ...parts);

const deliver = method(1, [60, 60], word('t'), Buffer.alloc(9), word('config'), word(''));
const header = (size: number) => frame(2, 1, short(60), short(0), int(0), int(size), short(0));
const message = (words: string) => Buffer.concat([deliver, header(words.length), frame(3, 1, Buffer.from(words))]);
const close = (code: number) => method(0, [10, 50], short(code), word('?'), int(0));

/** By what it is asked: `test/partners` has the real one. `0.0` is the first word of a client. */
const ANSWERS: Readonly<Record<string, Buffer>> = {
  '0.0': method(0, [10, 10], Buffer.of(0, 9), int(0), long('PLAIN'), long('en_US')),
  '10.11': method(0, [10, 30], short(2047), int(131_072), short(60)),
  '10.40': method(0, [10, 41], Buffer.of(0)),
  '20.10': method(1, [20, 11], int(0)),
  '50.10': method(1, [50, 11], word('q'), int(0), int(0)),
  '50.20': method(1, [50, 21]),
  '60.20': method(1, [60, 21], word('t')),
};

async function aRabbit(t: TestContext, answers: Readonly<Record<string, Buffer>>) {
  const sockets: Socket[] = [];
  const server = createServer((socket) => {
    sockets.push(socket);
    socket.on('error', () => {});
    let received = Buffer.alloc(0);
    let isBegun = false;
    socket.on('data', (piece: Buffer) => {
      received = Buffer.concat([received, piece]);
      if (!isBegun && received.length >= 8) {
        isBegun = true;
        received = received.subarray(8);
        socket.write(answers['0.0'] ?? '');
      }
      while (isBegun && received.length >= 11 && received.length >= 8 + received.readUInt32BE(3)) {
        if (received[0] === 1) socket.write(answers[`${received.readUInt16BE(7)}.${received.readUInt16BE(9)}`] ?? '');
        received = received.subarray(8 + received.readUInt32BE(3));
      }
    });
  }).listen(0, '127.0.0.1');
  await once(server, 'listening');
  t.after(() => {
    server.close();
    for (const socket of sockets) socket.destroy();
  });
  return (server.address() as AddressInfo).port;
}

/** What is heard until the connection ends, and why it ended. */
async function heardOf(t: TestContext, more: Readonly<Record<string, Buffer>>, onSaid = () => {}) {
  const port = await aRabbit(t, { ...ANSWERS, ...more });
  const heard: (string | null)[] = [];
  const spec = { address: `tcp://127.0.0.1:${port}`, vhost: '/', exchange: 'config', routingKey: '#' };
  const world: World = {
    login: [],
    placeOf: async () => ({ isPlain: true, host: '127.0.0.1', port, lookup: () => {} }),
    read: () => Promise.reject(new Error('not asked for')),
    said: (words) => {
      heard.push(words);
      onSaid();
    },
    signal: new AbortController().signal,
  };
  const because = await rabbitmq
    .open(spec)
    .listen(world)
    .then(
      () => 'the end',
      (error: Error) => error.message,
    );
  return { heard, because };
}

test('messages are heard from when the queue is there, and the server is asked then, too', async (t) => {
  const consuming = Buffer.concat([ANSWERS['60.20'] ?? Buffer.alloc(0), message('{"a":1}'), message(''), close(320)]);
  const { heard, because } = await heardOf(t, { '60.20': consuming });
  assert.deepEqual(heard, [null, '{"a":1}', '']);
  assert.equal(because, 'RabbitMQ ended the connection with 320');
});

test('a message that is too long may say anything, and is not kept', async (t) => {
  const long = Buffer.concat([deliver, header(3_000_000), ...Array.from({ length: 30 }, () => frame(3, 1, Buffer.alloc(100_000)))]);
  const { heard } = await heardOf(t, { '60.20': Buffer.concat([ANSWERS['60.20'] ?? Buffer.alloc(0), long, message('next'), close(320)]) });
  assert.deepEqual(heard, [null, null, 'next']);
});

test('a message that comes in tiny frames between large ones takes no more memory than its size', async (t) => {
  const pair = Buffer.concat([frame(3, 1), frame(3, 1, Buffer.from('a')), frame(8, 0, Buffer.alloc(100_000))]);
  const flood = Buffer.concat([ANSWERS['60.20'] ?? Buffer.alloc(0), deliver, header(500), ...Array(500).fill(pair), close(320)]);
  const held: number[] = [];
  const { heard } = await heardOf(t, { '60.20': flood }, () => void held.push(heldBytes()));
  assert.deepEqual(heard, [null, 'a'.repeat(500)]);
  const [before = 0, after = 0] = held;
  assert.ok(after - before < 10_000_000, `${after - before} bytes`);
});

test('a server may not begin a message before the last one has ended', async (t) => {
  const { because } = await heardOf(t, { '60.20': Buffer.concat([ANSWERS['60.20'] ?? Buffer.alloc(0), header(9), header(9), close(320)]) });
  assert.equal(because, 'the server began a message inside of another one');
});

for (const [code, status] of [
  [406, 422],
  [404, 502],
] as const)
  test(`if RabbitMQ answers a message with ${code}, the relay answers ${status}`, async (t) => {
    const port = await aRabbit(t, {
      ...ANSWERS,
      '85.10': method(1, [85, 11]),
      '60.40': method(1, [20, 40], short(code), word('?'), int(0)),
    });
    const send = await aRelay(t, { rabbitmq: { address: `tcp://127.0.0.1:${port}`, exchange: 'rollouts' } });
    assert.match(await send('{}'), new RegExp(`^${status} `));
  });

test('a server that says nothing for 40 seconds, not even that it is there, is gone', async (t) => {
  t.mock.timers.enable({ apis: ['setInterval'] });
  const { because } = await heardOf(t, {}, () => t.mock.timers.tick(50_000));
  assert.equal(because, 'nothing came for 40s');
});

const strange: readonly (readonly [string, Buffer])[] = [
  ['another kind of server', Buffer.from('HTTP/1.1 400 Bad Request\r\n\r\n')],
  ['a method that nobody knows', method(0, [99, 99])],
  ['a method that is cut off', frame(1, 0)],
  ['a message before there is a queue', message('early')],
  ['a frame of a channel that nobody opened', method(7, [60, 60])],
  ['nothing more', Buffer.alloc(0)],
];
for (const asked of Object.keys(ANSWERS))
  for (const [title, answer] of strange)
    test(`whatever a server says, only its own listener ends: ${title} after ${asked}`, async (t) => {
      const { because } = await heardOf(t, { [asked]: Buffer.concat([ANSWERS[asked] ?? Buffer.alloc(0), answer, close(320)]) });
      assert.notEqual(because, 'the end');
    });
