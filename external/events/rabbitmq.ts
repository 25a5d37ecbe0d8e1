import { z } from 'zod';
import { ca, password, passwordKeys, socketAddress } from '../presets/preset.ts';
import { contains, eventKind, type Publisher } from './event.ts';

const Exchange = z.object({
  address: socketAddress('tcp://rabbitmq:5672'),
  vhost: z.string().min(1).max(255).default('/').describe('The virtual host.'),
  exchange: z.string().min(1).max(255).describe('The exchange, such as springCloudBus.'),
  routingKey: z.string().min(1).max(255).default('#').describe('Which of its messages are heard. # stands for all.'),
  contains: contains(),
  login: password(),
  ca: ca(),
});

/** The queue is ours alone: nobody misses a message, and none piles up while we are away. */
export const rabbitmq = eventKind({
  describe: 'An exchange of RabbitMQ, such as that of Spring Cloud Bus. A queue for it is made, and goes with the connection.',
  schema: Exchange,
  open: ({ address, login, ca: authority, vhost, exchange, routingKey }) => ({
    address,
    ca: authority,
    login: passwordKeys(login),
    listen: (world) => world.runJob({ rabbitmq: { address, vhost, exchange, routingKey } }, world),
  }),
  publisher: Exchange.pick({ address: true, vhost: true, exchange: true })
    .extend({ routingKey: z.string().max(255).default('fleet-reload') })
    .strict()
    .transform(
      (exchange): Publisher => ({
        loginKeys: ['username', 'password'],
        publish: (message, world) => world.runJob({ rabbitmq: exchange, message }, world),
      }),
    ),
});
