import { millis } from '../crds/duration.ts';
import {
  COMMON_FLAGS,
  flag,
  type FlagValues,
  isUsage,
  namespaceList,
  namespacesOrAll,
  parseFlags,
  port,
  readMetricsToken,
  textOrNull,
  type Usage,
} from '../lib/process/flags.ts';
import { GROUPS } from './link/accept.ts';
import { type Messages, parseMessages } from './report/messages/receivers.ts';
import type { Rights } from './observe/rights.ts';

const FLAGS = {
  linkPort: flag('--link-port', '8443', port, 'where sidecars connect (TLS)'),
  linkGroups: flag('--link-groups', GROUPS, tlsGroups, 'how sidecars may agree on a key with it, the preferred first, as OpenSSL names it'),
  slotPort: flag('--place-port', '9443', port, 'where the webhook asks what a new pod starts with (TLS)'),
  webhookService: flag(
    '--webhook-service',
    'fleet-reload-webhook',
    String,
    'the Service of the webhook; its names go into the certificate that the leader signs for it',
  ),
  webhookKeys: flag(
    '--webhook-keys',
    'fleet-reload-webhook-keys',
    String,
    'the Secret that the leader keeps for the webhook: a certificate, our CA, and a token',
  ),
  webhookConfiguration: flag(
    '--webhook-configuration',
    'fleet-reload',
    textOrNull,
    'the MutatingWebhookConfiguration that gets our CA; empty if another tool sets it, such as cert-manager',
  ),
  namespace: flag('--namespace', '', textOrNull, "the operator's own namespace; default: $POD_NAMESPACE, or that of the kubeconfig"),
  namespaces: flag(
    '--namespaces',
    '',
    namespacesOrAll,
    'the namespaces with policies, such as shop,web: it needs Roles in them, and sees no others; default: all',
  ),
  secretsIn: flag(
    '--secrets-in',
    '*',
    (text) => (text === '*' ? null : namespaceList(text)),
    'the namespaces of which policies may name Secrets: some of them, nothing for none, or * for all',
  ),
  copyLabels: flag(
    '--copy-labels',
    '',
    (text) => text.split(',').filter(Boolean),
    'labels for the copies of sources: team is always copied, team=shop is added, team- is never copied',
  ),
  podName: flag('--pod-name', '', textOrNull, 'the own pod, which is labelled while it leads; default: $POD_NAME, or none'),
  service: flag('--service', 'fleet-reload', String, 'the Service that sidecars dial; its names go into the certificate'),
  lease: flag('--lease', 'fleet-reload', String, 'the Lease that elects the leader'),
  leaseDurationMs: flag('--lease-duration', '15s', millis, 'after so long without a renewal another replica takes over'),
  renewDeadlineMs: flag('--renew-deadline', '10s', millis, 'a leader that could not renew for so long stops leading'),
  retryPeriodMs: flag('--retry-period', '2s', millis, 'between two tries to take or renew the Lease'),
  servingLifeMs: flag('--serving-life', '720h', millis, 'how long a serving certificate is good for; renewed when a third is left'),
  caLifeMs: flag('--ca-life', '87600h', millis, 'the same of the CA that signs it, where we made it; pods are told of the next one first'),
  messages: flag('--messages', '', messages, "the receivers of rollout messages, as JSON: the chart's value messages"),
  ...COMMON_FLAGS,
};

/** The operator's settings, parsed once. */
export type Options = Omit<FlagValues<typeof FLAGS>, keyof Rights> & { readonly rights: Rights; readonly metricsToken: string | null };

/** Returns the options, or the text to print in place of a start. */
export function parseOptions(args: readonly string[], env: NodeJS.ProcessEnv): Options | Usage {
  const parsed = parseFlags('fleet-reload', 'Coordinates config reloads over a whole fleet', FLAGS, args);
  if (isUsage(parsed)) return parsed;
  const { namespaces, secretsIn, ...flags } = parsed;
  const options: Options = Object.freeze({
    ...flags,
    namespace: flags.namespace ?? (env['POD_NAMESPACE'] || null),
    podName: flags.podName ?? (env['POD_NAME'] || null),
    rights: Object.freeze({ namespaces, secretsIn }),
    metricsToken: readMetricsToken(env),
  });
  const errors = validate(options);
  return errors.length === 0 ? options : { text: errors.join('\n'), exitCode: 2 };
}

const MINUTE_MS = 60_000;

function validate(options: Options): readonly string[] {
  const errors: string[] = [];
  if (!(options.leaseDurationMs > options.renewDeadlineMs && options.renewDeadlineMs > options.retryPeriodMs))
    errors.push('--lease-duration must be longer than --renew-deadline, and that longer than --retry-period');
  if (options.servingLifeMs < MINUTE_MS) errors.push('--serving-life must be a minute at least');
  // The next CA is made when a third of the life is left, and the two must overlap by ten minutes.
  if (options.caLifeMs < 60 * MINUTE_MS) errors.push('--ca-life must be an hour at least');
  const { namespaces, secretsIn } = options.rights;
  const unwatchedNamespace = namespaces === null ? undefined : secretsIn?.find((name) => !namespaces.includes(name));
  if (unwatchedNamespace !== undefined) errors.push(`--secrets-in names ${unwatchedNamespace}, and --namespaces does not`);
  return errors;
}

function messages(text: string): Messages {
  const parsed = parseMessages(text);
  if (typeof parsed === 'string') throw new Error(parsed);
  return parsed;
}

/** The TLS groups that Node offers by default when a sidecar connects. */
const SIDECAR_GROUPS = ['X25519MLKEM768', 'X25519', 'P-256', 'P-384', 'P-521'];

function tlsGroups(text: string): string {
  const unknown = text.split(':').find((group) => !SIDECAR_GROUPS.includes(group));
  if (unknown !== undefined)
    throw new Error(`Sidecars do not offer "${unknown}". They offer ${SIDECAR_GROUPS.join(', ')}. Join several groups with colons.`);
  return text;
}
