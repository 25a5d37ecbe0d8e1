import { setFlagsFromString } from 'node:v8';
import { destination, pino } from 'pino';
import { type Usage, isUsage } from './flags.ts';

/** The part of a pino logger that we use. A test can pass four functions. */
export type Log = Readonly<Record<'debug' | 'info' | 'warn' | 'error', (fields: object, message: string) => void>>;

/** JSON lines on stdout: `level` as a word, `ts` in ISO 8601, `msg`, and the ids `namespace`, `policy`, `pod`, `revision`, `attempt`. */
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
 * Each new line copies the buffered lines before it. With the default of 16 KiB, this is most of the cost of logging thousands of lines.
 */
const MAX_WRITE = 4096;

/**
 * Makes V8 collect and compact earlier, to use less memory.
 * The flag is set at run time. On the command line it would also limit the young generation to 1 MB, whatever --max-semi-space-size says.
 * An assignment to 10,000 pods would then cause 250 collections.
 */
export function keepHeapSmall(): void {
  setFlagsFromString('--optimize-for-size');
}

/** The start of each long-running program. It prints the help or a usage error, or else calls `run`. SIGTERM and SIGINT abort the signal. */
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
export const VERSION = '0.1.0';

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
