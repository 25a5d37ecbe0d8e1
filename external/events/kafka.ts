import { type BROKERS, Topic } from '../../crds/external/brokers.ts';
import { passwordKeys } from '../presets/preset.ts';
import { eventKind, type Publisher } from './event.ts';

/** The listener uses no consumer group: old messages are of no use, so no offsets are committed. */
export const kafka = eventKind<typeof BROKERS.kafka.schema>({
  open: ({ address, topic, login, mechanism, certificate: clientCertificate, ca: caReference }) => ({
    address,
    ca: caReference,
    certificate: clientCertificate,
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
