// The ExternalConfig kind: it copies config from a server outside Kubernetes into a ConfigMap or Secret.

import { z } from 'zod';
import { conditionOf, time, type Kind, objectOf } from './kind.ts';
import { durationField } from './duration.ts';
import { BROKERS, contains, SERVERS } from './external/servers.ts';
import { objectRef } from './names.ts';
import { exactlyOneOf, fieldsOfKinds, mapOf, ruled } from './rule.ts';

const serverNames = Object.keys(SERVERS) as readonly (keyof typeof SERVERS)[];

const From = ruled(z.object(fieldsOfKinds(SERVERS)), exactlyOne('from', serverNames));

function exactlyOne<Kind extends string>(field: string, kinds: readonly Kind[]) {
  return exactlyOneOf(kinds, `${field} must be exactly one of ${kinds.join(', ')}`);
}

const To = z.object({
  configMap: objectRef('ConfigMap').optional().describe('A ConfigMap of the same namespace.'),
  secret: objectRef('Secret')
    .optional()
    .describe('A Secret of the same namespace, of the type Opaque.'),
});

const Webhook = z.object({
  secret: objectRef('Secret').describe(
    'A Secret of the same namespace, with the key webhookSecret.',
  ),
  contains,
});
const triggerKinds = ['webhook', ...Object.keys(BROKERS)] as const;

const RefreshOn = ruled(
  z.object({
    webhook: Webhook.optional().describe(
      'POST /look/NAMESPACE/NAME, signed by that Secret as GitHub, Gitea and MLflow sign.',
    ),
    ...fieldsOfKinds(BROKERS),
  }),
  exactlyOne('an entry of refreshOn', triggerKinds),
);

export type ExternalConfigSpec = z.output<typeof ExternalConfigSpec>;
export const ExternalConfigSpec = z.object({
  from: From.describe(`Where the config lives: exactly one of ${serverNames.join(', ')}.`),
  to: ruled(To, exactlyOne('to', ['configMap', 'secret'])).describe(
    'What it is copied into. The ExternalConfig makes the object, and never takes over one that is there already.',
  ),
  refresh: durationField('refresh', { from: '1s', upTo: '24h' })
    .default('30s')
    .describe('How often a server is asked that is not watched. A duration from 1s to 24h.'),
  refreshOn: z
    .array(RefreshOn)
    .max(4)
    .optional()
    .describe(
      'Webhooks and brokers that can start a refresh at once. The content of their messages never gets into the ConfigMap.',
    ),
});

const Ready = conditionOf(
  z.enum(['Ready']).describe('Whether the ConfigMap or Secret has what the server has.'),
);

export type ExternalConfigStatus = z.output<typeof ExternalConfigStatus>;
export const ExternalConfigStatus = z.object({
  version: z
    .string()
    .max(256)
    .optional()
    .describe('What the server calls the content, such as a Git commit.'),
  changedBy: z.string().max(256).optional().describe('Who changed it, where the server says so.'),
  changedAt: time.optional().describe('When the ConfigMap or Secret was last written.'),
  conditions: mapOf('type', z.array(Ready).max(1))
    .optional()
    .describe(
      'Ready, as kubectl wait, Argo CD, Flux and Helm read it. While it is False, the last content stays.',
    ),
});

export const externalConfigKind: Kind = {
  kind: 'ExternalConfig',
  plural: 'externalconfigs',
  shortName: 'xc',
  description:
    'An ExternalConfig copies config from where it lives, such as Consul, into a ConfigMap or Secret, and keeps that up to date.',
  nameMax: 253,
  spec: ExternalConfigSpec.describe('What is copied, from where, into what.'),
  status: ExternalConfigStatus.describe('What was copied last.'),
  columns: [
    { name: 'Ready', type: 'string', jsonPath: '.status.conditions[?(@.type=="Ready")].status' },
    { name: 'Reason', type: 'string', jsonPath: '.status.conditions[?(@.type=="Ready")].reason' },
    { name: 'Version', type: 'string', jsonPath: '.status.version' },
    {
      name: 'Why',
      type: 'string',
      jsonPath: '.status.conditions[?(@.type=="Ready")].message',
      priority: 1,
    },
    { name: 'Age', type: 'date', jsonPath: '.metadata.creationTimestamp' },
  ],
};

/** An ExternalConfig as the API server returns it. */
export type ExternalConfig = z.output<typeof ExternalConfig>;
export const ExternalConfig = objectOf('ExternalConfig', ExternalConfigSpec, ExternalConfigStatus);
