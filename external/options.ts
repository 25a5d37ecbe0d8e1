import {
  COMMON_FLAGS,
  flag,
  type FlagValues,
  isUsage,
  list,
  namespacesOrAll,
  parseFlags,
  port,
  readMetricsToken,
  type Usage,
} from '../lib/process/flags.ts';
import { type Brokers, parseBrokers } from './endpoints/relay.ts';

const FLAGS = {
  namespaces: flag('--namespaces', '', namespacesOrAll, 'the namespaces with ExternalConfigs, such as shop,web; default: all'),
  allow: flag(
    '--allow',
    '',
    list,
    'what may be asked beside public addresses and Services of the same namespace, such as consul.infra.svc,10.20.0.0/16',
  ),
  hintPort: flag('--hint-port', '8080', port, 'signed webhooks, which say that a server should be asked now'),
  brokers: flag('--brokers', '{}', brokers, 'the brokers that get messages about rollouts, as JSON, by the name of the receiver'),
  relayPort: flag('--relay-port', '8081', port, "the operator's messages for brokers; closed where there are no brokers"),
  ...COMMON_FLAGS,
};

/** The program's settings, parsed once. */
export type ExternalOptions = FlagValues<typeof FLAGS> & { readonly metricsToken: string | null; readonly podName: string };

/** Returns the options, or the text to print in place of a start. */
export function parseExternalOptions(args: readonly string[], env: NodeJS.ProcessEnv): ExternalOptions | Usage {
  const flags = parseFlags('fleet-reload external', 'Copies config from where it lives into ConfigMaps and Secrets', FLAGS, args);
  if (isUsage(flags)) return flags;
  return Object.freeze({ ...flags, metricsToken: readMetricsToken(env), podName: env['POD_NAME'] ?? `pid-${process.pid}` });
}

function brokers(text: string): Brokers {
  const parsed = parseBrokers(text);
  if (typeof parsed === 'string') throw new Error(parsed);
  return parsed;
}
