/**
 * A fake RabbitMQ server for unit tests, and encoders for its AMQP 0-9-1 frames.
 * test/third-party/partners tests against a real server.
 */

import { once } from 'node:events';
import { type AddressInfo, createServer, type Socket } from 'node:net';
import type { TestContext } from 'node:test';
import { rabbitmq } from '../events/brokers.ts';
import { int } from '../presets/zookeeper.ts';
import { aContext } from './a-context.ts';

const METHOD_FRAME = 1;
const HEADER_FRAME = 2;
const BODY_FRAME = 3;
const FRAME_END = 0xce;
/** A frame has a type (1 byte), a channel (2), a payload size (4), the payload, and FRAME_END. */
const FRAME_OVERHEAD_BYTES = 8;
/** The positions of the fields in a method frame. */
const OFFSETS = { payloadSize: 3, classId: 7, methodId: 9, arguments: 11 };
const PROTOCOL_HEADER_BYTES = 8;

export const short = (value: number) => int(value).subarray(2);
/** An AMQP short string. */
export const word = (value: string) => Buffer.concat([Buffer.of(value.length), Buffer.from(value)]);
const longString = (value: string) => Buffer.concat([int(value.length), Buffer.from(value)]);
export const frame = (type: number, channel: number, ...parts: readonly Buffer[]) => {
  const body = Buffer.concat(parts);
  return Buffer.concat([
    Buffer.of(type),
    short(channel),
    int(body.length),
    body,
    Buffer.of(FRAME_END),
  ]);
};
export const method = (
  channel: number,
  [classId, methodId]: readonly [number, number],
  ...parts: readonly Buffer[]
) => frame(METHOD_FRAME, channel, short(classId), short(methodId), ...parts);

/** Basic.Deliver, the first frame of a message. */
export const deliver = method(1, [60, 60], word('t'), Buffer.alloc(9), word('config'), word(''));
/** The content header, which announces the size of a message's body. */
export const header = (size: number) =>
  frame(HEADER_FRAME, 1, short(60), short(0), int(0), int(size), short(0));
/** An empty message has no body frame. */
export const message = (text: string) =>
  Buffer.concat([
    deliver,
    header(text.length),
    ...(text === '' ? [] : [frame(BODY_FRAME, 1, Buffer.from(text))]),
  ]);
/** Connection.Close, with a reply code. */
export const close = (code: number) => method(0, [10, 50], short(code), word('?'), int(0));

/**
 * The replies that let a client connect and consume, keyed by the `classId.methodId` of its
 * request. `0.0` stands for the protocol header, which a client sends first.
 */
export const ANSWERS: Readonly<Record<string, Buffer>> = {
  // Connection.Start
  '0.0': method(0, [10, 10], Buffer.of(0, 9), int(0), longString('PLAIN'), longString('en_US')),
  // Connection.Tune
  '10.11': method(0, [10, 30], short(2047), int(131_072), short(60)),
  // Connection.OpenOk
  '10.40': method(0, [10, 41], Buffer.of(0)),
  // Channel.OpenOk
  '20.10': method(1, [20, 11], int(0)),
  // Queue.DeclareOk
  '50.10': method(1, [50, 11], word('q'), int(0), int(0)),
  // Queue.BindOk
  '50.20': method(1, [50, 21]),
  // Basic.ConsumeOk
  '60.20': method(1, [60, 21], word('t')),
};

/** Starts a server that replies from `answers` and ignores other requests. Returns its port. */
export async function aRabbit(t: TestContext, answers: Readonly<Record<string, Buffer>>) {
  const sockets: Socket[] = [];
  const server = createServer((socket) => {
    sockets.push(socket);
    socket.on('error', () => {});
    let received = Buffer.alloc(0);
    let hasProtocolHeader = false;
    socket.on('data', (piece: Buffer) => {
      received = Buffer.concat([received, piece]);
      if (!hasProtocolHeader) {
        if (received.length < PROTOCOL_HEADER_BYTES) return;
        hasProtocolHeader = true;
        received = received.subarray(PROTOCOL_HEADER_BYTES);
        socket.write(answers['0.0'] ?? '');
      }
      while (received.length >= OFFSETS.arguments) {
        const frameBytes = FRAME_OVERHEAD_BYTES + received.readUInt32BE(OFFSETS.payloadSize);
        if (received.length < frameBytes) return;
        if (received[0] === METHOD_FRAME) {
          const classId = received.readUInt16BE(OFFSETS.classId);
          const methodId = received.readUInt16BE(OFFSETS.methodId);
          socket.write(answers[`${classId}.${methodId}`] ?? '');
        }
        received = received.subarray(frameBytes);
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

/**
 * Runs the real listener against a fake server until the connection ends. Returns the
 * messages as `received`, and the listener's error as `message`.
 */
export async function listenWith(
  t: TestContext,
  overrides: Readonly<Record<string, Buffer>>,
  onMessage = () => {},
) {
  const port = await aRabbit(t, { ...ANSWERS, ...overrides });
  const received: (string | null)[] = [];
  const spec = {
    address: `tcp://127.0.0.1:${port}`,
    vhost: '/',
    exchange: 'config',
    routingKey: '#',
  };
  const context = aContext({
    onMessage: (text) => {
      received.push(text);
      onMessage();
    },
  });
  const message = await rabbitmq
    .open(spec)
    .listen(context)
    .then(
      () => 'the end',
      (error: Error) => error.message,
    );
  return { received, message };
}
