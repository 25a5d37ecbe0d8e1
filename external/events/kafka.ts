import { z } from 'zod';
import { ca, certificate, password, passwordKeys, socketAddress } from '../presets/preset.ts';
import { contains, eventKind, type Publisher } from './event.ts';
import { MECHANISMS } from './job.ts';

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
    listen: (world) => world.runJob({ kafka: { address, topic, mechanism } }, world),
  }),
  publisher: Topic.pick({ address: true, topic: true, mechanism: true })
    .strict()
    .transform(
      (topic): Publisher => ({
        loginKeys: ['username', 'password'],
        publish: (message, world) => world.runJob({ kafka: topic, message }, world),
      }),
    ),
});
