import {
  COMMON_FLAGS,
  flag,
  type FlagValues,
  isUsage,
  namespacesOrAll,
  parseFlags,
  port,
  readMetricsToken,
  textOrNull,
  type Usage,
} from '../lib/process/flags.ts';

const FLAGS = {
  port: flag('--port', '9443', port, 'where the API server asks about new pods (TLS)'),
  keys: flag(
    '--keys',
    'fleet-reload-webhook-keys',
    String,
    'the Secret that the leader keeps for the webhook: a certificate, our CA, and a token',
  ),
  certificate: flag(
    '--certificate',
    '',
    textOrNull,
    'a Secret with tls.crt and tls.key of another CA, which others tell the API server; default: what the leader signs',
  ),
  clientCa: flag(
    '--client-ca',
    '',
    textOrNull,
    'a file with the CA of the certificate that the API server shows the webhook; default: none, and whoever reaches the port is answered',
  ),
  service: flag('--service', 'fleet-reload', String, "the leader's Service, which the webhook asks and sidecars dial"),
  sidecarImage: flag('--sidecar-image', 'localhost/fleet-reload-sidecar:dev', String, 'what is put into pods'),
  namespaces: flag('--namespaces', '', namespacesOrAll, 'the namespaces with policies, such as shop,web; default: all'),
  ...COMMON_FLAGS,
};

/** The webhook's settings, parsed once. */
export type WebhookOptions = FlagValues<typeof FLAGS> & {
  readonly metricsToken: string | null;
  readonly podName: string;
  readonly namespace: string | null;
};

/** Returns the options, or the text to print in place of a start. */
export function parseWebhookOptions(args: readonly string[], env: NodeJS.ProcessEnv): WebhookOptions | Usage {
  const flags = parseFlags('fleet-reload webhook', 'Gives new pods their sidecar, or their pin', FLAGS, args);
  if (isUsage(flags)) return flags;
  return Object.freeze({
    ...flags,
    metricsToken: readMetricsToken(env),
    podName: env['POD_NAME'] ?? `pid-${process.pid}`,
    namespace: env['POD_NAMESPACE'] ?? null,
  });
}
