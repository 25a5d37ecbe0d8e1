import { once } from 'node:events';
import { type AddressInfo, createServer, type Socket } from 'node:net';
import type { TestContext } from 'node:test';
import { type CompressionAlgorithmValue, createRecordsBatch } from '@platformatic/kafka';
import { framed, int, long, onEachMessage, text } from '../presets/zookeeper.ts';

const short = (value: number) => int(value).subarray(2);
const word = (value: string) => Buffer.concat([short(value.length), Buffer.from(value)]);

/** A batch of one message, as Kafka keeps it. */
export function aBatch(
  offset: number,
  text: string,
  compression: CompressionAlgorithmValue = 'none',
): Buffer {
  const batch = createRecordsBatch([{ topic: 'config', value: Buffer.from(text) }], {
    compression,
  }).buffer;
  batch.writeBigInt64BE(BigInt(offset));
  return batch;
}

/** A batch that claims so many records, with any bytes in their place. `codec`: 0 is none, then gzip, Snappy, LZ4 and zstd. */
export function aForgedBatch(codec: number, records: number, bytes: Buffer): Buffer {
  const head = aBatch(7, '').subarray(0, 61);
  head.writeInt32BE(49 + bytes.length, 8);
  head.writeInt16BE(codec, 21);
  head.writeInt32BE(records, 57);
  return Buffer.concat([head, bytes]);
}

type Traits = {
  readonly brokers?: number;
  /** Whether the last partition has no leader now. */
  readonly lacksLeader?: () => boolean;
  /** The partition that a fetch is answered with. */
  readonly fetched?: number;
  readonly writeError?: number;
  /** Of SCRAM. */
  readonly rounds?: number;
  readonly challenge?: string;
  /** The host that it names for the leaders. */
  readonly advertised?: string;
};

/** One broker with the topic config: `test/third-party/partners` has the real one. It says each of the batches, and then nothing. */
export async function aKafka(t: TestContext, batches: readonly Buffer[], traits: Traits = {}) {
  const {
    brokers = 1,
    lacksLeader = () => false,
    fetched = 0,
    writeError = 0,
    rounds = 4096,
    advertised = '127.0.0.1',
    challenge,
  } = traits;
  const offsets: bigint[] = [];
  const sockets: Socket[] = [];
  const server = createServer((socket) => {
    sockets.push(socket);
    const take = (message: Buffer) => {
      const { port } = server.address() as AddressInfo;
      const each = Array.from({ length: brokers }, (_, at) => at);
      const broker = [
        int(brokers),
        ...each.flatMap((id) => [int(id), word(advertised), int(port), short(-1)]),
      ];
      const partitions = each.flatMap((id) => {
        const [error, leader] = id === brokers - 1 && lacksLeader() ? [5, -1] : [0, id];
        return [short(error), int(id), int(leader), int(1), int(id), int(1), int(id)];
      });
      const topic = [int(1), short(0), word('config'), Buffer.of(0), int(brokers), ...partitions];
      const answers: Readonly<Record<number, () => readonly Buffer[] | null>> = {
        0: () => [
          int(1),
          word('config'),
          int(1),
          int(0),
          short(writeError),
          long(0n),
          long(0n),
          int(0),
        ],
        17: () => [short(0), int(0)],
        18: () => [short(0), int(1), short(36), short(0), short(0), int(0)],
        36: () => [
          short(0),
          short(-1),
          text(challenge ?? `r=${message.toString().split(',r=')[1]}x,s=c2FsdA==,i=${rounds}`),
        ],
        3: () => [int(0), ...broker, short(-1), int(1), ...topic],
        2: () => [int(1), word('config'), int(1), int(0), short(0), long(0n), long(7n)],
        1: () => {
          const offset = message.readBigInt64BE(message.length - 12);
          offsets.push(offset);
          const next = batches[Number(offset) - 7];
          return next === undefined
            ? null
            : [
                int(0),
                int(1),
                word('config'),
                int(1),
                int(fetched),
                short(0),
                long(0n),
                long(0n),
                int(-1),
                text(next),
              ];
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
