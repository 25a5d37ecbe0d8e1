// The ExternalConfig kind: it copies config from a server outside Kubernetes into a ConfigMap or
// Secret.

import { z } from 'zod';
import { count, textField } from './basic-fields.ts';
import { durationField } from './duration.ts';
import { BROKERS, contains, SERVERS } from './external/servers.ts';
import { conditionOf, type Kind, objectOf, time } from './kind.ts';
import { objectRef } from './names.ts';
import { exactlyOneOf, fieldsOfKinds, mapOf, ruled } from './rule.ts';

const serverNames = Object.keys(SERVERS) as readonly (keyof typeof SERVERS)[];

const From = ruled(z.object(fieldsOfKinds(SERVERS)), exactlyOne('from', serverNames));

function exactlyOne<Kind extends string>(field: string, kinds: readonly Kind[]) {
  return exactlyOneOf(kinds, `${field} must specify exactly one of ${kinds.join(', ')}`);
}

const To = z.object({
  configMap: objectRef('ConfigMap').optional().describe('A ConfigMap in the same namespace.'),
  secret: objectRef('Secret').optional().describe('An Opaque Secret in the same namespace.'),
});

const Webhook = z.object({
  secret: objectRef('Secret').describe(
    'A Secret in the same namespace, with the key webhookSecret.',
  ),
  contains,
});
const triggerKinds = ['webhook', ...Object.keys(BROKERS)] as const;

const RefreshOn = ruled(
  z.object({
    webhook: Webhook.optional().describe(
      'Triggers a refresh on POST /refresh/NAMESPACE/NAME. Requests must be signed with this Secret, in the format used by GitHub, Gitea or MLflow.',
    ),
    ...fieldsOfKinds(BROKERS),
  }),
  exactlyOne('each refreshOn entry', triggerKinds),
);

const ExternalConfigSpec = z.object({
  from: From.describe(
    `The server to copy config from. Specify exactly one of ${serverNames.join(', ')}.`,
  ),
  to: ruled(To, exactlyOne('to', ['configMap', 'secret'])).describe(
    'The object to copy config into. The ExternalConfig creates this object and never takes over an existing one.',
  ),
  refresh: durationField('refresh', { from: '1s', upTo: '24h' })
    .default('30s')
    .describe('How often to poll a server that is not being watched. A duration from 1s to 24h.'),
  refreshOn: z
    .array(RefreshOn)
    .max(4)
    .optional()
    .describe(
      'Webhooks and brokers that trigger an immediate refresh. Message content is never written to the ConfigMap.',
    ),
});

const Ready = conditionOf(['Ready'], 'Whether the ConfigMap or Secret is in sync with the server.');

const ExternalConfigStatus = z.object({
  observedGeneration: count()
    .optional()
    .describe('The generation of the spec that this status is based on.'),
  version: textField(256)
    .optional()
    .describe('The version reported by the server, such as a Git commit.'),
  changedBy: textField(256).optional().describe('Who made the change, if the server reports it.'),
  lastChangeTime: time.optional().describe('When the ConfigMap or Secret was last written.'),
  session: z
    .object({
      marker: textField(16_384).describe('The token for the next request.'),
      earliestTime: time.describe('The earliest time for that request.'),
      generation: z.number().int().describe("The ExternalConfig's generation at the last poll."),
      targetVersion: textField(64).describe(
        'The resourceVersion of the ConfigMap or Secret at the last poll.',
      ),
    })
    .optional()
    .describe(
      'The AWS AppConfig session, for a day after each change. The controller continues it after a restart, so that a gradual deployment does not return to the previous version. It cannot be used without AWS credentials.',
    ),
  conditions: mapOf('type', z.array(Ready).max(1))
    .optional()
    .describe(
      'The Ready condition, for use by kubectl wait, Argo CD, Flux and Helm. While it is False, the last copied content is kept.',
    ),
});

const READY_PATH = '.status.conditions[?(@.type=="Ready")]';

export const externalConfigKind: Kind = {
  kind: 'ExternalConfig',
  plural: 'externalconfigs',
  shortName: 'xc',
  description:
    'An ExternalConfig copies config from an external server, such as Consul, into a ConfigMap or Secret and keeps it up to date.',
  nameMax: 253,
  spec: ExternalConfigSpec.describe('The source and destination of the copy.'),
  // Without this default, kstatus would report a new ExternalConfig as ready before its first copy.
  status: ExternalConfigStatus.default({ observedGeneration: 0 }).describe(
    'The result of the most recent copy.',
  ),
  columns: [
    { name: 'Ready', type: 'string', jsonPath: `${READY_PATH}.status` },
    { name: 'Reason', type: 'string', jsonPath: `${READY_PATH}.reason` },
    { name: 'Version', type: 'string', jsonPath: '.status.version' },
    { name: 'Message', type: 'string', jsonPath: `${READY_PATH}.message`, priority: 1 },
    { name: 'Age', type: 'date', jsonPath: '.metadata.creationTimestamp' },
  ],
};

/** An ExternalConfig as the API server returns it. */
export type ExternalConfig = z.output<typeof ExternalConfig>;
export const ExternalConfig = objectOf('ExternalConfig', ExternalConfigSpec, ExternalConfigStatus);
