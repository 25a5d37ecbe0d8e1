import { setFlagsFromString } from 'node:v8';
import { destination, pino } from 'pino';

/** A pino logger is one; so are four functions in a test. */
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

/** A line copies those that wait before it: with the 16 KiB that are usual, that is most of what a line costs where thousands are written. */
const MAX_WRITE = 4096;

/**
 * Has V8 collect and compact earlier, for less memory. Called once the process runs: as a flag on its command line this would also keep young objects
 * in 1 MB, whatever --max-semi-space-size says, and an assignment to 10,000 pods would look through them 250 times.
 */
export function keepHeapSmall(): void {
  setFlagsFromString('--optimize-for-size');
}

/** Of this operator, in its user agent and its log; as in package.json. */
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
