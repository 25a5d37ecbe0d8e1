import { createHash, createHmac, pbkdf2, randomBytes } from 'node:crypto';
import type { Socket } from 'node:net';
import { promisify } from 'node:util';
import { framed, int, int16, long, onEachMessage, text } from '../framed.ts';
import { MessageRefused, MOST_BYTES, type Outgoing } from './event.ts';
import { batchesIn, writeBatch } from './kafka-batch.ts';

/**
 * The requests to hear of new messages and to write one, in the oldest versions that Kafka 4 takes. The packages for Node read files beside them or are
 * not kept any more, and connect wherever a broker sends them.
 */
export type Broker = {
  readonly begin: (login: readonly string[], mechanism: Mechanism) => Promise<void>;
  /** `leaderless`: how many partitions have no leader now. */
  readonly leadersOf: (topic: string) => Promise<{ readonly leaders: readonly Leader[]; readonly leaderless: number }>;
  /** By partition, where the next message will be. */
  readonly endsOf: (topic: string, partitions: readonly number[]) => Promise<Offsets>;
  /** Waits for messages, and moves the offsets behind them. Null: a batch that is compressed. */
  readonly next: (topic: string, offsets: Offsets) => Promise<readonly (string | null)[]>;
  /** Resolves when all replicas that are in sync have the message. */
  readonly write: (topic: string, partition: number, message: Outgoing) => Promise<void>;
};

export type Leader = { readonly host: string; readonly port: number; readonly partitions: readonly number[] };
type Offsets = Map<number, bigint>;

export const MECHANISMS = ['PLAIN', 'SCRAM-SHA-256', 'SCRAM-SHA-512'] as const;
export type Mechanism = (typeof MECHANISMS)[number];

const PRODUCE = [0, 3] as const;
const FETCH = [1, 4] as const;
const LIST_OFFSETS = [2, 1] as const;
const METADATA = [3, 4] as const;
const HANDSHAKE = [17, 1] as const;
const AUTHENTICATE = [36, 0] as const;

const [NO_TRANSACTION, ALL_REPLICAS] = [-1, -1];
const REPLICAS_MS = 5_000;
const WAIT_MS = 20_000;
const FETCH_BYTES = MOST_BYTES / 2;
/** Without an answer for so long, the connection is dead. */
const SILENCE_MS = WAIT_MS + 10_000;

/** `fits`: whether the connection may keep so many bytes of an unfinished answer. */
export function openBroker(socket: Socket, fits: (bytes: number) => boolean = () => true): Broker {
  let waiting: PromiseWithResolvers<Buffer> | null = null;
  let asked = 0;
  let failure: Error | null = null;
  const fail = (error: Error) => {
    failure ??= error;
    waiting?.reject(failure);
  };
  onEachMessage(socket, (message) => waiting?.resolve(message), fail, { most: MOST_BYTES, fits });
  socket.setTimeout(SILENCE_MS, () => socket.destroy(new Error(`nothing came for ${SILENCE_MS / 1000}s`)));

  return {
    begin: async (login, mechanism) => {
      if (login.length === 0) return;
      const offered = await ask(HANDSHAKE, [short(mechanism)]);
      check(offered.int16(), `the login ${mechanism}`);
      const say = async (words: string) => {
        const answer = await ask(AUTHENTICATE, [text(words)]);
        check(answer.int16(), 'the login');
        answer.string();
        return answer.bytes().toString();
      };
      const [user = '', word = ''] = login;
      await (mechanism === 'PLAIN'
        ? say(`\0${user}\0${word}`)
        : scram(user, word, mechanism === 'SCRAM-SHA-256' ? 'sha256' : 'sha512', say));
    },
    leadersOf: async (topic) => {
      // The last one: a topic that is not there is not made.
      const answer = await ask(METADATA, [int(1), short(topic), Buffer.of(0)]);
      answer.int32();
      const brokers = new Map(answer.list(() => [answer.int32(), { host: answer.string(), port: answer.int32(), rack: answer.string() }]));
      answer.string();
      answer.int32();
      const [partitions = []] = answer.list(() => {
        check(answer.int16(), `the topic ${topic}`);
        answer.string();
        answer.int8();
        return answer.list(() => {
          // The error of one partition does not concern the others. Without a leader, its leader is -1.
          answer.int16();
          const [partition, leader] = [answer.int32(), answer.int32()];
          for (const _replicas of [0, 1]) answer.list(() => answer.int32());
          return { partition, leader };
        });
      });
      const led = partitions.filter(({ leader }) => brokers.has(leader));
      const leaders = [...Map.groupBy(led, ({ leader }) => leader)].map(([leader, its]) => {
        const { host = '', port = 0 } = brokers.get(leader) ?? {};
        return { host, port, partitions: its.map(({ partition }) => partition) };
      });
      return { leaders, leaderless: partitions.length - led.length };
    },
    endsOf: async (topic, partitions) => {
      const each = partitions.flatMap((partition) => [int(partition), long(-1n)]);
      const answer = await ask(LIST_OFFSETS, [int(-1), int(1), short(topic), int(partitions.length), ...each]);
      const [ends = []] = answer.list(() => {
        answer.string();
        return answer.list((): [number, bigint] => {
          const partition = answer.int32();
          check(answer.int16(), `the topic ${topic}`);
          answer.int64();
          return [partition, answer.int64()];
        });
      });
      const wanted = new Set(partitions);
      return new Map(ends.filter(([partition]) => wanted.has(partition)));
    },
    next: async (topic, offsets) => {
      const each = [...offsets].flatMap(([partition, offset]) => [int(partition), long(offset), int(FETCH_BYTES)]);
      const limits = [int(-1), int(WAIT_MS), int(1), int(FETCH_BYTES), Buffer.of(0)];
      const answer = await ask(FETCH, [...limits, int(1), short(topic), int(offsets.size), ...each]);
      answer.int32();
      const said: (string | null)[] = [];
      answer.list(() => {
        answer.string();
        return answer.list(() => {
          const partition = answer.int32();
          if (!offsets.has(partition)) throw new Error('the server answered a partition that was not asked for');
          check(answer.int16(), `the topic ${topic}`);
          answer.int64();
          answer.int64();
          answer.list(() => [answer.int64(), answer.int64()]);
          for (const { next, words } of batchesIn(answer.bytes())) {
            offsets.set(partition, next);
            said.push(words);
          }
        });
      });
      return said;
    },
    write: async (topic, partition, message) => {
      const how = [int16(NO_TRANSACTION), int16(ALL_REPLICAS), int(REPLICAS_MS)];
      const answer = await ask(PRODUCE, [...how, int(1), short(topic), int(1), int(partition), text(writeBatch(message, Date.now()))]);
      const isOurs = answer.int32() === 1 && answer.string() === topic && answer.int32() === 1 && answer.int32() === partition;
      if (!isOurs) throw new Error('the server did not confirm the message');
      const code = answer.int16();
      if (MESSAGE_ERRORS[code] !== undefined) throw new MessageRefused(`Kafka ${MESSAGE_ERRORS[code]}`);
      check(code, `the topic ${topic}`);
    },
  };

  async function ask([key, version]: readonly [number, number], parts: readonly Buffer[]): Promise<Reader> {
    if (failure !== null) throw failure;
    if (socket.writableLength > MOST_BYTES) throw new Error('the server answers requests that it has not read');
    asked += 1;
    waiting = Promise.withResolvers();
    socket.write(framed([int16(key), int16(version), int(asked), short('fleet-reload'), ...parts]));
    const answer = new Reader(await waiting.promise);
    // The promise would keep the answer until the next request.
    waiting = null;
    if (answer.int32() !== asked) throw new Error('the server answered what is no message of Kafka');
    return answer;
  }
}

/** Kafka's own bounds. The server chooses the number, and a million rounds take a second of our CPU. */
const ROUNDS = { least: 4096, most: 16_384 };

/** RFC 5802. The server proves itself, too: it knows what the password was salted to. */
async function scram(user: string, word: string, hash: 'sha256' | 'sha512', say: (words: string) => Promise<string>): Promise<void> {
  const hmac = (key: Buffer, words: string) => createHmac(hash, key).update(words).digest();
  const ours = randomBytes(18).toString('base64');
  const first = `n=${user.replaceAll('=', '=3D').replaceAll(',', '=2C')},r=${ours}`;
  const challenge = await say(`n,,${first}`);
  const [, nonce = '', salt = '', rounds = ''] = /^r=([^,]+),s=([^,]+),i=(\d{1,6})$/.exec(challenge) ?? [];
  if (!nonce.startsWith(ours) || Number(rounds) < ROUNDS.least) throw new Error('the server answered no challenge of SCRAM');
  if (Number(rounds) > ROUNDS.most) throw new Error(`the server asks for ${rounds} rounds of SCRAM, and Kafka allows ${ROUNDS.most}`);
  const salted = await promisify(pbkdf2)(word, Buffer.from(salt, 'base64'), Number(rounds), hash === 'sha256' ? 32 : 64, hash);
  const last = `c=biws,r=${nonce}`;
  const all = `${first},${challenge},${last}`;
  const key = hmac(salted, 'Client Key');
  const signature = hmac(createHash(hash).update(key).digest(), all);
  const proof = Buffer.from(key.map((byte, at) => byte ^ (signature[at] ?? 0))).toString('base64');
  const answer = await say(`${last},p=${proof}`);
  if (answer !== `v=${hmac(hmac(salted, 'Server Key'), all).toString('base64')}`) throw new Error('the server does not know the password');
}

const ERRORS: Readonly<Record<number, string>> = {
  3: 'is not there',
  19: 'has too few replicas in sync',
  29: 'is not allowed to this user',
  33: 'is not taken',
  58: 'is refused',
};

/** About one message: the topic may take the next one. */
const MESSAGE_ERRORS: Readonly<Record<number, string>> = {
  10: 'finds it larger than max.message.bytes',
  18: 'finds it larger than a segment of the log',
  87: 'finds the record invalid',
};

function check(code: number, what: string): void {
  if (code !== 0) throw new Error(`${what} ${ERRORS[code] ?? `: the server answered the error ${code}`}`);
}

/** Throws a RangeError behind the end. */
class Reader {
  #at = 0;
  readonly #message: Buffer;
  constructor(message: Buffer) {
    this.#message = message;
  }
  int8 = () => this.#message.readInt8(this.#step(1));
  int16 = () => this.#message.readInt16BE(this.#step(2));
  int32 = () => this.#message.readInt32BE(this.#step(4));
  int64 = () => this.#message.readBigInt64BE(this.#step(8));
  string = () => this.#take(this.int16()).toString();
  bytes = () => this.#take(this.int32());
  list = <T>(read: () => T): readonly T[] => {
    const length = this.int32();
    const all: T[] = [];
    while (all.length < length) all.push(read());
    return all;
  };
  #take = (length: number) => {
    const from = this.#step(Math.max(0, length));
    return this.#message.subarray(from, this.#at);
  };
  #step = (by: number) => {
    const from = this.#at;
    this.#at += by;
    return from;
  };
}

/** With its length before it, in two bytes. */
function short(value: string): Buffer {
  return Buffer.concat([int16(Buffer.byteLength(value)), Buffer.from(value)]);
}
