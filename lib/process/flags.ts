/** The command lines of the operator, the webhook and the program for ExternalConfigs. */

import { Command, CommanderError, InvalidArgumentError, Option } from 'commander';

/** One flag. `fallback` is the default, as a user would type it. `parse` throws an Error that says what is wrong with a value. */
export type Flag<T> = { readonly name: string; readonly fallback: string; readonly help: string; readonly parse: (text: string) => T };

type Flags = Readonly<Record<string, Flag<unknown>>>;

/** The parsed value of each flag, under the flag's key in the table. */
export type FlagValues<F extends Flags> = { readonly [K in keyof F]: ReturnType<F[K]['parse']> };

/** The help, or an error in the command line: a text to print, and an exit code. */
export type Usage = { readonly text: string; readonly exitCode: number };

export function isUsage(parsed: object): parsed is Usage {
  return 'exitCode' in parsed;
}

export function flag<T>(name: string, fallback: string, parse: (text: string) => T, help: string): Flag<T> {
  return { name, fallback, parse, help };
}

/** Parses `args`, which do not include the program's name. Prints nothing and never exits. */
export function parseFlags<F extends Flags>(name: string, description: string, flags: F, args: readonly string[]): FlagValues<F> | Usage {
  let output = '';
  const write = (text: string) => (output += text);
  const command = new Command(name)
    .description(description)
    .configureOutput({ writeOut: write, writeErr: write })
    .configureHelp({ helpWidth: Infinity })
    .showHelpAfterError('See --help')
    .exitOverride();
  const options = Object.entries(flags).map(([key, it]) => ({ key, option: createOption(it), flag: it }));
  for (const { option } of options) command.addOption(option);
  // commander suggests the nearest flag for `--leas x`, but not for `--leas=x`.
  const words = args.flatMap((arg) => /^(--[^=]+)=(.*)$/s.exec(arg)?.slice(1) ?? arg);
  try {
    command.parse(words, { from: 'user' });
  } catch (error) {
    if (!(error instanceof CommanderError)) throw error;
    return { text: output.trimEnd(), exitCode: error.exitCode === 0 ? 0 : 2 };
  }
  const values = options.map(({ key, option, flag: { parse, fallback } }) => {
    const text = command.getOptionValue(option.attributeName()) as string | undefined;
    return [key, parse(text ?? fallback)];
  });
  return Object.fromEntries(values) as FlagValues<F>;
}

/** The option checks a value and keeps its text: commander would turn a parsed null into ''. */
function createOption({ name, fallback, parse, help }: Flag<unknown>): Option {
  return new Option(`${name} <value>`, fallback === '' ? help : `${help} (${fallback})`).argParser((text) => {
    try {
      parse(text);
      return text;
    } catch (error) {
      throw new InvalidArgumentError((error as Error).message);
    }
  });
}

export function textOrNull(text: string): string | null {
  return text || null;
}

export function port(text: string): number {
  const number = Number(text);
  if (!Number.isInteger(number) || number < 0 || number > 65535) throw new Error('A port is a number from 0 to 65535.');
  return number;
}

/** `a, b` is ['a', 'b']. */
export function list(text: string): readonly string[] {
  return text.split(',').flatMap((entry) => entry.trim() || []);
}

/** Returns each name once. An empty text is an empty list. */
export function namespaceList(text: string): readonly string[] {
  const names = list(text);
  if (names.length === 0 && text !== '') throw new Error('The list names no namespace.');
  const invalid = names.find((name) => !/^[a-z0-9]([-a-z0-9]{0,61}[a-z0-9])?$/.test(name));
  if (invalid !== undefined) throw new Error(`${invalid} is not a valid name for a namespace.`);
  return [...new Set(names)];
}

/** An empty text is null: all namespaces. */
export function namespacesOrAll(text: string): readonly string[] | null {
  return text === '' ? null : namespaceList(text);
}

function logLevel(text: string): string {
  if (!['debug', 'info', 'warn', 'error'].includes(text)) throw new Error('The levels are debug, info, warn and error.');
  return text;
}

/** The flags that all three programs have. */
export const COMMON_FLAGS = {
  httpPort: flag('--http-port', '9090', port, '/metrics, for Prometheus; it requires the bearer token $METRICS_TOKEN, if that is set'),
  probePort: flag('--probe-port', '9091', port, '/healthz and /readyz, for the kubelet alone'),
  logLevel: flag('--log-level', 'info', logLevel, 'debug, info, warn or error'),
  kubeconfig: flag('--kubeconfig', '', textOrNull, "a file; default: $KUBECONFIG, or the pod's own ServiceAccount"),
};

/** The settings that come from the environment. The bearer token for /metrics is not a flag, because others can read a command line. */
export function readEnvironment(env: NodeJS.ProcessEnv) {
  const metricsToken = env['METRICS_TOKEN']?.trim() || null;
  return { metricsToken, podName: env['POD_NAME'] ?? `pid-${process.pid}`, namespace: env['POD_NAMESPACE'] ?? null };
}
