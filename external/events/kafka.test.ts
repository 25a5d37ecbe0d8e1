import assert from 'node:assert/strict';
import { once } from 'node:events';
import { type AddressInfo, createServer, type Socket } from 'node:net';
import { Duplex } from 'node:stream';
import { type TestContext, test } from 'node:test';
import { setImmediate } from 'node:timers/promises';
import { until } from '../../test/support/until.ts';
import { framed, int, long, onEachMessage, text } from '../framed.ts';
import { aRelay } from '../testing/a-relay.ts';
import type { World } from './event.ts';
import { openBroker } from './kafka-broker.ts';
import { kafka } from './kafka.ts';

const short = (value: number) => int(value).subarray(2);
const word = (value: string) => Buffer.concat([short(value.length), Buffer.from(value)]);

/** A batch of one message, as Kafka keeps it. */
const batch = (offset: number, words: string, isCompressed = false) => {
  const [head, records] = [Buffer.alloc(61), Buffer.from(words)];
  head.writeBigInt64BE(BigInt(offset));
  head.writeInt32BE(49 + records.length, 8);
  head.writeInt16BE(isCompressed ? 2 : 0, 21);
  return Buffer.concat([head, records]);
};

type Traits = {
  readonly brokers?: number;
  /** Whether the last partition has no leader now. */
  readonly lacksLeader?: () => boolean;
  /** The partition that a fetch is answered with. */
  readonly fetched?: number;
  readonly writeError?: number;
  /** Of SCRAM. */
  readonly rounds?: number;
};

/** One broker with the topic config: `test/partners` has the real one. It says each of the batches, and then nothing. */
async function aKafka(t: TestContext, batches: readonly Buffer[], traits: Traits = {}) {
  const { brokers = 1, lacksLeader = () => false, fetched = 0, writeError = 0, rounds = 4096 } = traits;
  const offsets: bigint[] = [];
  const sockets: Socket[] = [];
  const server = createServer((socket) => {
    sockets.push(socket);
    const take = (message: Buffer) => {
      const { port } = server.address() as AddressInfo;
      const each = Array.from({ length: brokers }, (_, at) => at);
      const broker = [int(brokers), ...each.flatMap((id) => [int(id), word('127.0.0.1'), int(port), short(-1)])];
      const partitions = each.flatMap((id) => {
        const [error, leader] = id === brokers - 1 && lacksLeader() ? [5, -1] : [0, id];
        return [short(error), int(id), int(leader), int(1), int(id), int(1), int(id)];
      });
      const topic = [int(1), short(0), word('config'), Buffer.of(0), int(brokers), ...partitions];
      const answers: Readonly<Record<number, () => readonly Buffer[] | null>> = {
        0: () => [int(1), word('config'), int(1), int(0), short(writeError)],
        17: () => [short(0)],
        36: () => [short(0), short(-1), text(`r=${message.toString().split(',r=')[1]}x,s=c2FsdA==,i=${rounds}`)],
        3: () => [int(0), ...broker, short(-1), int(1), ...topic],
        2: () => [int(1), word('config'), int(1), int(0), short(0), long(0n), long(7n)],
        1: () => {
          const offset = message.readBigInt64BE(message.length - 12);
          offsets.push(offset);
          const next = batches[Number(offset) - 7];
          return next === undefined
            ? null
            : [int(0), int(1), word('config'), int(1), int(fetched), short(0), long(0n), long(0n), int(-1), text(next)];
        },
      };
      const body = answers[message.readInt16BE()]?.();
      if (body) socket.write(framed([message.subarray(4, 8), ...body]));
    };
    onEachMessage(socket, take, () => {});
  }).listen(0, '127.0.0.1');
  await once(server, 'listening');
  t.after(() => {
    server.close();
    for (const socket of sockets) socket.destroy();
  });
  return { address: `tcp://127.0.0.1:${(server.address() as AddressInfo).port}`, offsets };
}

test('what is written from now on is heard, and the server is asked once before that', async (t) => {
  const { address, offsets } = await aKafka(t, [batch(7, '{"changed":"shop/app.yaml"}'), batch(8, '?', true)]);
  const heard: (string | null)[] = [];
  const ending = new AbortController();
  const listening = listen(address, ending.signal, (words) => heard.push(words));
  await until('the next message is waited for', () => offsets.length === 3);
  ending.abort();
  await assert.rejects(listening);
  assert.deepEqual(offsets, [7n, 8n, 9n]);
  // A batch that is compressed may say anything.
  assert.deepEqual(heard, [null, '{"changed":"shop/app.yaml"}', null]);
});

test('a server that names very many brokers does not have all of them asked', async (t) => {
  const { address } = await aKafka(t, [], { brokers: 1_000 });
  await assert.rejects(
    listen(address, new AbortController().signal),
    /^Error: the topic config is led by 1000 brokers, and at most 50 are heard$/,
  );
});

test('a partition without a leader does not stop the others, and the listener starts again when it has one', async (t) => {
  let isDown = true;
  const { address, offsets } = await aKafka(t, [], { brokers: 2, lacksLeader: () => isDown });
  const send = await aRelay(t, { kafka: { address, topic: 'config' } });
  assert.match(await send('{}'), /^202 /);
  const listening = listen(address, t.signal);
  await Promise.race([listening, until('the other partition is heard', () => offsets.length === 1)]);
  isDown = false;
  await assert.rejects(listening, /has a leader again/);
});

test('a listener ends if its namespace has no room for an unfinished answer', async (t) => {
  const { address } = await aKafka(t, [batch(7, 'x'.repeat(200_000))]);
  await assert.rejects(
    listen(
      address,
      t.signal,
      () => {},
      (bytes) => bytes < 100_000,
    ),
    /too much is read at this moment/,
  );
});

test('a topic without any leader is not heard', async (t) => {
  const { address } = await aKafka(t, [], { lacksLeader: () => true });
  await assert.rejects(listen(address, t.signal), /the topic config has no leader/);
});

test('a server cannot add partitions to a fetch: each would be kept', { timeout: 10_000 }, async (t) => {
  const { address } = await aKafka(t, [batch(7, 'a')], { fetched: 99 });
  await assert.rejects(listen(address, t.signal), /a partition that was not asked for/);
});

test('requests do not pile up for a server that answers without reading them', async () => {
  const socket = Object.assign(new Duplex({ read: () => {}, write: () => {} }), { setTimeout: () => {} });
  const broker = openBroker(socket as unknown as Socket);
  const partitions = Array.from({ length: 50_000 }, (_, at) => at);
  const askEnds = (asked: number) => {
    const ends = broker.endsOf('config', partitions);
    socket.push(framed([int(asked), int(0)]));
    return ends;
  };
  await askEnds(1);
  await assert.rejects(askEnds(2), /requests that it has not read/);
});

for (const [writeError, status] of [
  [10, 422],
  [87, 422],
  [19, 502],
] as const)
  test(`if Kafka answers a message with the error ${writeError}, the relay answers ${status}`, async (t) => {
    const { address } = await aKafka(t, [], { writeError });
    const send = await aRelay(t, { kafka: { address, topic: 'config' } });
    assert.match(await send('{}'), new RegExp(`^${status} `));
  });

for (const [rounds, says] of [
  [16_384, /does not know the password/],
  [16_385, /asks for 16385 rounds of SCRAM/],
] as const)
  test(`a login takes no more rounds than Kafka allows: ${rounds}`, async (t) => {
    const { address } = await aKafka(t, [], { rounds });
    const send = await aRelay(t, { kafka: { address, topic: 'config' } }, { username: 'a', password: 'b' });
    assert.match(await send('{}'), says);
  });

test('a listener logs in to one broker at a time', async (t) => {
  const { address, offsets } = await aKafka(t, [], { brokers: 5 });
  const { hostname: host, port } = new URL(address);
  let [now, most] = [0, 0];
  const placeOf = async () => {
    most = Math.max(most, ++now);
    await setImmediate();
    now -= 1;
    return { isPlain: true, host, port: Number(port), lookup: () => {} };
  };
  const world = { login: [], placeOf, read: () => assert.fail(), said: () => {}, signal: t.signal };
  kafka
    .open({ address, topic: 'config', mechanism: 'PLAIN' })
    .listen(world)
    .catch(() => {});
  await until('all brokers are heard', () => offsets.length === 5);
  assert.equal(most, 1);
});

function listen(address: string, signal: AbortSignal, said: World['said'] = () => {}, fits: World['fits'] = () => true): Promise<void> {
  const { hostname: host, port } = new URL(address);
  return kafka.open({ address, topic: 'config', mechanism: 'PLAIN' }).listen({
    login: [],
    placeOf: async () => ({ isPlain: true, host, port: Number(port), lookup: () => {} }),
    read: () => Promise.reject(new Error('not asked for')),
    said,
    fits,
    signal,
  });
}
