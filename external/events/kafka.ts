import { type BROKERS, Topic } from '../../crds/external/brokers.ts';
import { passwordKeys } from '../presets/preset.ts';
import { eventKind, type Publisher } from './event.ts';

/** Without a consumer group: what was said before we listened is of no use, and nobody has to be told what was read. */
export const kafka = eventKind<typeof BROKERS.kafka.schema>({
  open: ({ address, topic, login, mechanism, certificate: shown, ca: authority }) => ({
    address,
    ca: authority,
    certificate: shown,
    login: passwordKeys(login),
    listen: (context) => context.runJob({ kafka: { address, topic, mechanism } }, context),
  }),
  publisher: Topic.pick({ address: true, topic: true, mechanism: true })
    .strict()
    .transform(
      (topic): Publisher => ({
        loginKeys: ['username', 'password'],
        publish: (message, context) => context.runJob({ kafka: topic, message }, context),
      }),
    ),
});
