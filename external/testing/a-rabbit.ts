import { once } from 'node:events';
import { type AddressInfo, createServer, type Socket } from 'node:net';
import type { TestContext } from 'node:test';
import { int } from '../presets/zookeeper.ts';
import { aContext } from './a-context.ts';
import { rabbitmq } from '../events/brokers.ts';

export const short = (value: number) => int(value).subarray(2);
export const word = (value: string) => Buffer.concat([Buffer.of(value.length), Buffer.from(value)]);
const long = (value: string) => Buffer.concat([int(value.length), Buffer.from(value)]);
export const frame = (type: number, channel: number, ...parts: readonly Buffer[]) => {
  const body = Buffer.concat(parts);
  return Buffer.concat([Buffer.of(type), short(channel), int(body.length), body, Buffer.of(0xce)]);
};
export const method = (
  channel: number,
  [kind, name]: readonly [number, number],
  ...parts: readonly Buffer[]
) => frame(1, channel, short(kind), short(name), ...parts);

export const deliver = method(1, [60, 60], word('t'), Buffer.alloc(9), word('config'), word(''));
export const header = (size: number) =>
  frame(2, 1, short(60), short(0), int(0), int(size), short(0));
/** An empty message has no body frame. */
export const message = (words: string) =>
  Buffer.concat([
    deliver,
    header(words.length),
    ...(words === '' ? [] : [frame(3, 1, Buffer.from(words))]),
  ]);
export const close = (code: number) => method(0, [10, 50], short(code), word('?'), int(0));

/** By what it is asked: `test/third-party/partners` has the real one. `0.0` is the first word of a client. */
export const ANSWERS: Readonly<Record<string, Buffer>> = {
  '0.0': method(0, [10, 10], Buffer.of(0, 9), int(0), long('PLAIN'), long('en_US')),
  '10.11': method(0, [10, 30], short(2047), int(131_072), short(60)),
  '10.40': method(0, [10, 41], Buffer.of(0)),
  '20.10': method(1, [20, 11], int(0)),
  '50.10': method(1, [50, 11], word('q'), int(0), int(0)),
  '50.20': method(1, [50, 21]),
  '60.20': method(1, [60, 21], word('t')),
};

export async function aRabbit(t: TestContext, answers: Readonly<Record<string, Buffer>>) {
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
        if (received[0] === 1)
          socket.write(answers[`${received.readUInt16BE(7)}.${received.readUInt16BE(9)}`] ?? '');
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
export async function heardOf(
  t: TestContext,
  more: Readonly<Record<string, Buffer>>,
  onSaid = () => {},
) {
  const port = await aRabbit(t, { ...ANSWERS, ...more });
  const heard: (string | null)[] = [];
  const spec = {
    address: `tcp://127.0.0.1:${port}`,
    vhost: '/',
    exchange: 'config',
    routingKey: '#',
  };
  const context = aContext({
    onMessage: (words) => {
      heard.push(words);
      onSaid();
    },
  });
  const message = await rabbitmq
    .open(spec)
    .listen(context)
    .then(
      () => 'the end',
      (error: Error) => error.message,
    );
  return { heard, message };
}
