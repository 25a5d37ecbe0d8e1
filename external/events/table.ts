import { z } from 'zod';
import { type BROKERS, Topic, Exchange } from '../../crds/external/servers.ts';
import { type EventKind, eventKind, type Job, type Publisher } from './event.ts';
import { sqs } from './sqs.ts';
import { passwordKeys } from '../presets/preset.ts';

/** The listener uses no consumer group: old messages are of no use, so no offsets are committed. */
export const kafka = eventKind<typeof BROKERS.kafka.schema>({
  open: ({ address, topic, login, mechanism, certificate, ca }) => ({
    address,
    ca,
    certificate,
    login: passwordKeys(login),
    listen: (context) => context.runJob({ kafka: { address, topic, mechanism } }, context),
  }),
  publisher: Topic.pick({ address: true, topic: true, mechanism: true })
    .strict()
    .transform((topic) => publishInThread({ kafka: topic })),
});

/** The listener has its own temporary queue. So it takes no messages from other consumers, and none pile up while it is disconnected. */
export const rabbitmq = eventKind<typeof BROKERS.rabbitmq.schema>({
  open: ({ address, login, ca, vhost, exchange, routingKey }) => ({
    address,
    ca,
    login: passwordKeys(login),
    listen: (context) => context.runJob({ rabbitmq: { address, vhost, exchange, routingKey } }, context),
  }),
  publisher: Exchange.pick({ address: true, vhost: true, exchange: true })
    .extend({ routingKey: z.string().max(255).default('fleet-reload') })
    .strict()
    .transform((exchange) => publishInThread({ rabbitmq: exchange })),
});

function publishInThread(job: Job): Publisher {
  return { loginKeys: ['username', 'password'], publish: (message, context) => context.runJob({ ...job, message }, context) };
}

/** The kinds of brokers. A new one needs its code in this folder, an entry here, and its fields in crds/external/servers.ts. */
export const EVENTS = { kafka, rabbitmq, sqs } as const satisfies Record<keyof typeof BROKERS, unknown>;

type Entry = { readonly [Name in keyof typeof EVENTS]?: z.output<(typeof BROKERS)[Name]['schema']> | undefined };

/** Returns null for a webhook, which needs no listener. */
export function findBroker(entry: Entry): { readonly kind: EventKind; readonly spec: { readonly contains?: string | undefined } } | null {
  for (const [name, kind] of Object.entries(EVENTS)) {
    const spec = entry[name as keyof Entry];
    if (spec !== undefined) return { kind: kind as unknown as EventKind, spec };
  }
  return null;
}
