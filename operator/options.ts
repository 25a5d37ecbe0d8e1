/** The command lines of the operator and of the webhook. */

import { millis } from '../crds/duration.ts';
import type { BoundRole } from '../lib/access/role-bindings.ts';
import { EGRESS_FLAGS } from '../lib/http/egress.ts';
import { type EgressProxy, readEgressProxy } from '../lib/http/egress-proxy.ts';
import {
  COMMON_FLAGS,
  type FlagValues,
  flag,
  isUsage,
  list,
  namespacesOrAll,
  parseFlags,
  port,
  readEnvironment,
  textOrNull,
  type Usage,
} from '../lib/process/process.ts';
import { GROUPS } from '../lib/protocol/protocol.ts';
import { boundRoles, type Rights } from './observe/installation/rights.ts';
import { parseMessages } from './report/messages/message.ts';

const FLAGS = {
  linkPort: flag('--link-port', '8443', port, 'the port for sidecars (TLS)'),
  linkGroups: flag(
    '--link-groups',
    GROUPS,
    tlsGroups,
    "that port's TLS groups, by OpenSSL's names; the preferred one first",
  ),
  slotPort: flag(
    '--slot-port',
    '9443',
    port,
    'the port on which the webhook requests the revision of a new pod (TLS)',
  ),
  webhookService: flag(
    '--webhook-service',
    'fleet-reload-webhook',
    String,
    "the webhook's Service; its names go into its certificate",
  ),
  webhookPort: flag(
    '--webhook-port',
    '9443',
    port,
    "the port of the webhook's pods, which the status names if it is blocked",
  ),
  webhookKeys: flag(
    '--webhook-keys',
    'fleet-reload-webhook-keys',
    String,
    "the Secret with the webhook's certificate, our CA, and a token",
  ),
  webhookConfiguration: flag(
    '--webhook-configuration',
    'fleet-reload',
    String,
    'the MutatingWebhookConfiguration that gets secret paths and our CA',
  ),
  writesCaBundle: flag(
    '--write-ca-bundle',
    'true',
    parseBoolean,
    "false if another tool writes the webhook's CA bundle, such as cert-manager",
  ),
  namespace: flag(
    '--namespace',
    '',
    textOrNull,
    "the operator's own namespace; default: $POD_NAMESPACE, or that of the kubeconfig",
  ),
  namespaces: flag(
    '--namespaces',
    '',
    namespacesOrAll,
    'the namespaces with policies, such as shop,web: it needs Roles in them, and sees no others; default: all',
  ),
  excludedNamespaces: flag(
    '--excluded-namespaces',
    '',
    list,
    'the namespaces that the webhook skips; the label has no effect on them',
  ),
  usesSecrets: flag('--secrets', 'true', parseBoolean, 'whether policies may name Secrets'),
  role: flag(
    '--role',
    '',
    parseRole,
    'CLUSTERROLE:SERVICEACCOUNT for Secrets and logs, which the operator binds in each labelled namespace; default: its rights are fixed',
  ),
  externalRole: flag(
    '--external-role',
    '',
    parseRole,
    'the same for the ExternalConfig controller',
  ),
  ...EGRESS_FLAGS,
  copyLabels: flag(
    '--copy-labels',
    '',
    (text) => text.split(',').filter(Boolean),
    'labels for the copies of sources: team is always copied, team=shop is added, team- is never copied',
  ),
  podName: flag(
    '--pod-name',
    '',
    textOrNull,
    'the pod of this replica, which is labelled while it is the leader; default: $POD_NAME, or none',
  ),
  service: flag(
    '--service',
    'fleet-reload',
    String,
    'the Service that sidecars dial; its names go into the certificate',
  ),
  lease: flag('--lease', 'fleet-reload', String, 'the Lease that elects the leader'),
  leaseDurationMs: flag(
    '--lease-duration',
    '15s',
    millis,
    'after this time without a renewal, another replica takes over',
  ),
  renewDeadlineMs: flag(
    '--renew-deadline',
    '10s',
    millis,
    'a leader that could not renew for this time stops leading',
  ),
  retryPeriodMs: flag(
    '--retry-period',
    '2s',
    millis,
    'the time between attempts to acquire or renew the Lease',
  ),
  servingLifeMs: flag(
    '--serving-life',
    '720h',
    millis,
    'how long a serving certificate is good for; renewed when a third is left',
  ),
  caLifeMs: flag(
    '--ca-life',
    '87600h',
    millis,
    'the same for the CA, if the operator made it; pods get the next CA before it signs',
  ),
  messages: flag(
    '--messages',
    '',
    parseMessages,
    "the receivers of rollout messages, as JSON: the chart's value messages",
  ),
  ...COMMON_FLAGS,
};

/** The operator's settings, parsed once. */
export type Options = Omit<FlagValues<typeof FLAGS>, keyof Rights> & {
  readonly rights: Rights;
  readonly metricsToken: string | null;
  readonly proxy: EgressProxy | undefined;
};

/** Returns the options, or the text to print in place of a start. */
export function parseOptions(args: readonly string[], env: NodeJS.ProcessEnv): Options | Usage {
  const parsed = parseFlags('fleet-reload', 'Rolls out config changes in waves', FLAGS, args);
  if (isUsage(parsed)) return parsed;
  const { namespaces, excludedNamespaces, usesSecrets, role, externalRole, ...flags } = parsed;
  const options: Options = Object.freeze({
    ...flags,
    namespace: flags.namespace ?? (env['POD_NAMESPACE'] || null),
    podName: flags.podName ?? (env['POD_NAME'] || null),
    rights: Object.freeze({ namespaces, excludedNamespaces, usesSecrets, role, externalRole }),
    metricsToken: readEnvironment(env).metricsToken,
    proxy: readEgressProxy(env),
  });
  const errors = validate(options);
  return errors.length === 0 ? options : { text: errors.join('\n'), exitCode: 2 };
}

function parseBoolean(text: string): boolean {
  if (text !== 'true' && text !== 'false') throw new Error(`'${text}' is not true or false`);
  return text === 'true';
}

function parseRole(text: string): BoundRole | null {
  if (text === '') return null;
  const [name, account] = text.split(':');
  if (!name || !account) throw new Error(`'${text}' is not CLUSTERROLE:SERVICEACCOUNT`);
  return { name, account };
}

const MINUTE_MS = 60_000;

function validate(options: Options): readonly string[] {
  const errors: string[] = [];
  const { leaseDurationMs, renewDeadlineMs, retryPeriodMs } = options;
  const areLeaseTimesOrdered = leaseDurationMs > renewDeadlineMs && renewDeadlineMs > retryPeriodMs;
  if (!areLeaseTimesOrdered)
    errors.push(
      '--lease-duration must be longer than --renew-deadline, and that longer than --retry-period',
    );
  if (options.servingLifeMs < MINUTE_MS) errors.push('--serving-life must be at least a minute');
  // The next CA is made when a third of the life is left, and the two must overlap by ten minutes.
  if (options.caLifeMs < 60 * MINUTE_MS) errors.push('--ca-life must be at least an hour');
  if (options.rights.namespaces !== null && boundRoles(options.rights).length > 0)
    errors.push('--role and --external-role cannot be used with --namespaces');
  return errors;
}

/** The TLS groups that Node offers by default when a sidecar connects. */
const SIDECAR_GROUPS = ['X25519MLKEM768', 'X25519', 'P-256', 'P-384', 'P-521'];

function tlsGroups(text: string): string {
  const unknown = text.split(':').find((group) => !SIDECAR_GROUPS.includes(group));
  if (unknown !== undefined)
    throw new Error(
      `Sidecars do not offer "${unknown}". They offer ${SIDECAR_GROUPS.join(', ')}. Join several groups with colons.`,
    );
  return text;
}

const WEBHOOK_FLAGS = {
  port: flag('--port', '9443', port, 'the port for admission reviews (TLS)'),
  keys: flag(
    '--keys',
    'fleet-reload-webhook-keys',
    String,
    "the Secret with the webhook's certificate, our CA, and a token",
  ),
  configuration: flag(
    '--configuration',
    'fleet-reload',
    String,
    'the MutatingWebhookConfiguration whose secret paths are served',
  ),
  certificate: flag(
    '--certificate',
    '',
    textOrNull,
    'a Secret with tls.crt and tls.key of another CA; default: the leader signs one',
  ),
  clientCa: flag(
    '--client-ca',
    '',
    textOrNull,
    "a file with the CA of the API server's client certificate; default: the secret path is enough",
  ),
  service: flag(
    '--service',
    'fleet-reload',
    String,
    "the leader's Service, which the webhook and the sidecars call",
  ),
  sidecarImage: flag(
    '--sidecar-image',
    'localhost/fleet-reload-sidecar:dev',
    String,
    "the sidecar's image",
  ),
  sidecarPullSecrets: flag(
    '--sidecar-pull-secrets',
    '',
    list,
    'the pull Secrets that a pod gets with the sidecar',
  ),
  namespaces: flag(
    '--namespaces',
    '',
    namespacesOrAll,
    'the namespaces with policies, such as shop,web; default: all',
  ),
  ...COMMON_FLAGS,
};

/** The webhook's settings, parsed once. */
export type WebhookOptions = FlagValues<typeof WEBHOOK_FLAGS> & ReturnType<typeof readEnvironment>;

/** Returns the options, or the text to print in place of a start. */
export function parseWebhookOptions(
  args: readonly string[],
  env: NodeJS.ProcessEnv,
): WebhookOptions | Usage {
  const flags = parseFlags(
    'fleet-reload webhook',
    'Gives new pods their sidecar, or their pin',
    WEBHOOK_FLAGS,
    args,
  );
  if (isUsage(flags)) return flags;
  return { ...flags, ...readEnvironment(env) };
}
