import { z } from 'zod';
import { slots } from '../../operator/slots.ts';
import { ca, certificate, password, passwordKeys, socketAddress } from '../presets/preset.ts';
import { openSocket } from '../talk.ts';
import { contains, eventKind, pause, type Publisher, type World } from './event.ts';
import { type Broker, type Leader, type Mechanism, MECHANISMS, openBroker } from './kafka-broker.ts';

/** Each takes a connection, and the server says how many there are. */
const MOST_BROKERS = 50;

/** All messages about rollouts go there, so that they stay in order. */
const FIRST_PARTITION = 0;

const Topic = z.object({
  address: socketAddress('tcp://kafka:9092'),
  topic: z.string().min(1).max(249).describe('The topic, such as config-changes.'),
  contains: contains(),
  login: password(),
  mechanism: z.enum(MECHANISMS).default('SCRAM-SHA-512').describe('How the login is sent.'),
  certificate: certificate(),
  ca: ca(),
});

/** Without a consumer group: what was said before we listened is of no use, and nobody has to be told what was read. */
export const kafka = eventKind({
  describe: 'A topic of Kafka.',
  schema: Topic,
  open: ({ address, topic, login, mechanism, certificate: shown, ca: authority }) => ({
    address,
    ca: authority,
    certificate: shown,
    login: passwordKeys(login),
    listen: async ({ login: values, placeOf, said, fits = () => true, signal }) => {
      const ending = new AbortController();
      const over = AbortSignal.any([signal, ending.signal]);
      // A login by SCRAM takes a thread, and all namespaces share four threads for that and for DNS.
      const oneAtATime = slots(1);
      let ofAll = 0;
      const open = (url: string) => {
        let own = 0;
        const fitsBeside = (bytes: number) => {
          [ofAll, own] = [ofAll - own + bytes, bytes];
          return fits(ofAll);
        };
        return oneAtATime(() => logIn(url, mechanism, { login: values, placeOf, fits: fitsBeside, signal: over }));
      };
      try {
        const first = await open(address);
        const { leaders, leaderless } = await first.leadersOf(topic);
        if (leaders.length === 0) throw new Error(`the topic ${topic} has no leader`);
        if (leaders.length > MOST_BROKERS)
          throw new Error(`the topic ${topic} is led by ${leaders.length} brokers, and at most ${MOST_BROKERS} are heard`);
        const listening = leaders.map(async (leader) => {
          const broker = await open(leaderAddress(leader, address));
          const offsets = await broker.endsOf(topic, leader.partitions);
          // From here on messages are heard. What was said before is not known.
          said(null);
          while (!over.aborted) {
            for (const text of await broker.next(topic, offsets)) said(text);
            await pause(over);
          }
        });
        await Promise.all([...listening, throwOnNewLeader(first, topic, leaderless, over)]);
      } finally {
        ending.abort();
      }
    },
  }),
  publisher: Topic.pick({ address: true, topic: true, mechanism: true })
    .strict()
    .transform(
      ({ address, topic, mechanism }): Publisher => ({
        loginKeys: ['username', 'password'],
        publish: async (message, world) => {
          const { leaders } = await (await logIn(address, mechanism, world)).leadersOf(topic);
          const leader = leaders.find(({ partitions }) => partitions.includes(FIRST_PARTITION));
          if (leader === undefined) throw new Error(`partition ${FIRST_PARTITION} of the topic ${topic} has no leader`);
          const broker = await logIn(leaderAddress(leader, address), mechanism, world);
          await broker.write(topic, FIRST_PARTITION, message);
        },
      }),
    ),
});

/** Partitions without a leader are not heard. When one of them gets a leader, the listener has to start again. */
async function throwOnNewLeader(broker: Broker, topic: string, leaderless: number, signal: AbortSignal): Promise<void> {
  if (leaderless === 0) return;
  while ((await broker.leadersOf(topic)).leaderless >= leaderless) await pause(signal);
  throw new Error(`a partition of the topic ${topic} has a leader again: connecting to it`);
}

async function logIn(
  address: string,
  mechanism: Mechanism,
  { login, placeOf, fits, signal }: Pick<World, 'login' | 'placeOf' | 'fits' | 'signal'>,
): Promise<Broker> {
  const broker = openBroker(openSocket(await placeOf(address), signal), fits);
  await broker.begin(login, mechanism);
  return broker;
}

/** With TLS, if the first address has it. */
function leaderAddress({ host, port }: Leader, firstAddress: string): string {
  return `${new URL(firstAddress).protocol}//${host.includes(':') ? `[${host}]` : host}:${port}`;
}
