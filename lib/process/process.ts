/**
 * What the operator, the webhook and the program for ExternalConfigs share: their start, log, clock
 * and command line.
 */

import { setFlagsFromString } from 'node:v8';
import { Command, CommanderError, InvalidArgumentError, Option } from 'commander';
import { destination, pino } from 'pino';

/** The part of a pino logger that we use. A test can pass four functions. */
export type Log = Readonly<
  Record<'debug' | 'info' | 'warn' | 'error', (fields: object, message: string) => void>
>;

/**
 * JSON lines on stdout: `level` as a word, `ts` in ISO 8601, `msg`, and the ids `namespace`,
 * `policy`, `pod`, `revision`, `attempt`.
 */
export function createLog(level: string, identity: string): Log {
  return pino(
    {
      level,
      base: { identity },
      messageKey: 'msg',
      timestamp: () => `,"ts":"${new Date().toISOString()}"`,
      formatters: { level: (label) => ({ level: label }) },
    },
    destination({ sync: false, maxWrite: MAX_WRITE }),
  );
}

/**
 * Each new line copies the buffered lines before it. With the default of 16 KiB, this is most of
 * the cost of logging thousands of lines.
 */
const MAX_WRITE = 4096;

/**
 * Makes V8 collect and compact earlier, to use less memory.
 * The flag is set at run time. On the command line it would also limit the young generation to
 * 1 MB, whatever --max-semi-space-size says. An assignment to 10,000 pods would then cause 250
 * collections.
 */
function keepHeapSmall(): void {
  setFlagsFromString('--optimize-for-size');
}

/**
 * From this number of sidecars, a small heap costs much CPU, and saves only a small share of the
 * memory.
 */
const MANY_SIDECARS = 500;
/** The image starts with the same percentage: see `OPERATOR_FLAGS`. */
const FOR_SIZE = '--optimize-for-size --heap-growing-percent=20';
const FOR_SPEED = '--no-optimize-for-size --heap-growing-percent=100';

/**
 * Returns a function to call now and then. It suspends `keepHeapSmall` while there are many
 * sidecars.
 */
export function createHeapTuner(
  countSidecars: () => number,
  setFlags = setFlagsFromString,
): () => void {
  let hadMany = false;
  return () => {
    const hasMany = countSidecars() >= MANY_SIDECARS;
    if (hasMany !== hadMany) setFlags(hasMany ? FOR_SPEED : FOR_SIZE);
    hadMany = hasMany;
  };
}

/**
 * The start of each long-running program. It prints the help or a usage error, or else calls `run`.
 * SIGTERM and SIGINT abort the signal.
 */
export function runProgram<O extends object>(
  name: string,
  parsed: O | Usage,
  run: (options: O, signal: AbortSignal) => Promise<void>,
): void {
  if (isUsage(parsed)) {
    (parsed.exitCode === 0 ? process.stdout : process.stderr).write(`${parsed.text}\n`);
    process.exitCode = parsed.exitCode;
    return;
  }
  keepHeapSmall();
  const shutdown = new AbortController();
  for (const signal of ['SIGTERM', 'SIGINT']) process.once(signal, () => shutdown.abort());
  run(parsed, shutdown.signal).catch((error: unknown) => {
    process.stderr.write(`${name}: ${error instanceof Error ? error.message : String(error)}\n`);
    process.exit(1);
  });
}

/** The operator's version, for its user agent and its log. It must match package.json. */
export const VERSION = '0.2.0';

/** The time is passed in, so that a test can turn it by hand. */
export type Clock = {
  /** ms since 1970. */
  readonly now: () => number;
  readonly after: (ms: number, run: () => void) => Cancel;
  readonly every: (ms: number, run: () => void) => Cancel;
};

export type Cancel = () => void;

/** The machine's own clock. Its timers keep no process alive: the listening server does that. */
export const machineClock: Clock = {
  now: () => Date.now(),
  after: (ms, run) => {
    const timer = setTimeout(run, ms).unref();
    return () => clearTimeout(timer);
  },
  every: (ms, run) => {
    const timer = setInterval(run, ms).unref();
    return () => clearInterval(timer);
  },
};

/**
 * One flag. `fallback` is the default, as a user would type it. `parse` throws an Error that says
 * what is wrong with a value.
 */
export type Flag<T> = {
  readonly name: string;
  readonly fallback: string;
  readonly help: string;
  readonly parse: (text: string) => T;
};

type Flags = Readonly<Record<string, Flag<unknown>>>;

/** The parsed value of each flag, under the flag's key in the table. */
export type FlagValues<F extends Flags> = { readonly [K in keyof F]: ReturnType<F[K]['parse']> };

/** The help, or an error in the command line: a text to print, and an exit code. */
export type Usage = { readonly text: string; readonly exitCode: number };

export function isUsage(parsed: object): parsed is Usage {
  return 'exitCode' in parsed;
}

export function flag<T>(
  name: string,
  fallback: string,
  parse: (text: string) => T,
  help: string,
): Flag<T> {
  return { name, fallback, parse, help };
}

/** Parses `args`, which do not include the program's name. Prints nothing and never exits. */
export function parseFlags<F extends Flags>(
  name: string,
  description: string,
  flags: F,
  args: readonly string[],
): FlagValues<F> | Usage {
  let output = '';
  const write = (text: string) => (output += text);
  const command = new Command(name)
    .description(description)
    .configureOutput({ writeOut: write, writeErr: write })
    .configureHelp({ helpWidth: Infinity })
    .showHelpAfterError('See --help')
    .exitOverride();
  const options = Object.entries(flags).map(([key, it]) => ({
    key,
    option: createOption(it),
    flag: it,
  }));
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
  return new Option(`${name} <value>`, fallback === '' ? help : `${help} (${fallback})`).argParser(
    (text) => {
      try {
        parse(text);
        return text;
      } catch (error) {
        throw new InvalidArgumentError((error as Error).message);
      }
    },
  );
}

export function textOrNull(text: string): string | null {
  return text || null;
}

export function port(text: string): number {
  const number = Number(text);
  if (!Number.isInteger(number) || number < 0 || number > 65535)
    throw new Error('A port is a number from 0 to 65535.');
  return number;
}

/** `a, b` is ['a', 'b']. */
export function list(text: string): readonly string[] {
  return text.split(',').flatMap((entry) => entry.trim() || []);
}

/** Returns each name once. An empty text is null: all namespaces. */
export function namespacesOrAll(text: string): readonly string[] | null {
  if (text === '') return null;
  const names = list(text);
  if (names.length === 0) throw new Error('The list names no namespace.');
  const invalid = names.find((name) => !/^[a-z0-9]([-a-z0-9]{0,61}[a-z0-9])?$/.test(name));
  if (invalid !== undefined) throw new Error(`${invalid} is not a valid name for a namespace.`);
  return [...new Set(names)];
}

function logLevel(text: string): string {
  if (!['debug', 'info', 'warn', 'error'].includes(text))
    throw new Error('The levels are debug, info, warn and error.');
  return text;
}

/** The flags that all three programs have. */
export const COMMON_FLAGS = {
  httpPort: flag('--http-port', '9090', port, '/metrics, for Prometheus'),
  metricsSecret: flag(
    '--metrics-secret',
    'fleet-reload-metrics-token',
    textOrNull,
    'the Secret with the bearer token for /metrics, unless $METRICS_TOKEN is set; empty: no token is needed',
  ),
  probePort: flag('--probe-port', '9091', port, '/healthz and /readyz, for the kubelet alone'),
  logLevel: flag('--log-level', 'info', logLevel, 'debug, info, warn or error'),
  kubeconfig: flag(
    '--kubeconfig',
    '',
    textOrNull,
    "a file; default: $KUBECONFIG, or the pod's own ServiceAccount",
  ),
};

/**
 * The settings that come from the environment. The bearer token for /metrics is not a flag, because
 * others can read a command line.
 */
export function readEnvironment(env: NodeJS.ProcessEnv) {
  const metricsToken = env['METRICS_TOKEN']?.trim() || null;
  return {
    metricsToken,
    podName: env['POD_NAME'] ?? `pid-${process.pid}`,
    namespace: env['POD_NAMESPACE'] ?? null,
  };
}
