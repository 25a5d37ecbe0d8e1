import { z } from 'zod';
import { type BROKERS, Exchange } from '../../crds/external/brokers.ts';
import { passwordKeys } from '../presets/preset.ts';
import { eventKind, type Publisher } from './event.ts';

/** The listener has its own temporary queue. So it takes no messages from other consumers, and none pile up while it is disconnected. */
export const rabbitmq = eventKind<typeof BROKERS.rabbitmq.schema>({
  open: ({ address, login, ca: caReference, vhost, exchange, routingKey }) => ({
    address,
    ca: caReference,
    login: passwordKeys(login),
    listen: (context) => context.runJob({ rabbitmq: { address, vhost, exchange, routingKey } }, context),
  }),
  publisher: Exchange.pick({ address: true, vhost: true, exchange: true })
    .extend({ routingKey: z.string().max(255).default('fleet-reload') })
    .strict()
    .transform(
      (exchange): Publisher => ({
        loginKeys: ['username', 'password'],
        publish: (message, context) => context.runJob({ rabbitmq: exchange, message }, context),
      }),
    ),
});
