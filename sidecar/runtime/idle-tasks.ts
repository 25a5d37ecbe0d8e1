import { kindOf, type HandleContext } from '../handles/index.ts';
import { type Log, quoting } from '../log/json-log.ts';
import { errorSummary } from '../../lib/text/one-line.ts';
import type { SidecarState } from '../state/work.ts';

const EVERY_MS = 2000;

export type Keeping = {
  readonly pod: () => SidecarState;
  readonly context: Omit<HandleContext, 'quote' | 'placed' | 'isBack'>;
  readonly log: Log;
};

/**
 * Keeps an app at what its files say, where its kind of handle has `keep`: a model server that starts again has no model. It looks while nothing else is under
 * way, and `stop` leaves what it does: whoever looks next does the rest. `start` is for each new last good; other kinds cost no timer.
 */
export function createKeeper({ pod, context, log }: Keeping): { start(): void; stop(): void } {
  let timer: NodeJS.Timeout | undefined;
  let doing: AbortController | null = null;
  let lastLogged = '';

  const poll = async (): Promise<void> => {
    const { good, booted, try: t } = pod().journal;
    if (good?.handle === undefined || !booted || t !== null || doing !== null) return;
    const { signal } = (doing = new AbortController());
    const around = { ...context, placed: good, isBack: true, quote: quoting(good.files.map(({ source }) => source)) };
    try {
      const did = await kindOf(good.handle).keep?.(good.handle, context.now() - good.at, around, signal);
      if (did) log('info', did, { revision: good.revision });
      lastLogged = '';
    } catch (error) {
      // A server that starts is asked again and again: the same sentence is said once.
      const because = errorSummary(error);
      if (because !== lastLogged && !signal.aborted) log('warn', because, { revision: good.revision });
      lastLogged = because;
    }
    doing = null;
  };
  return {
    start: () => {
      clearInterval(timer);
      if (pod().journal.good?.handle !== undefined) timer = setInterval(() => void poll(), EVERY_MS);
    },
    stop: () => doing?.abort(),
  };
}

/** Longer than the pieces of a reload are apart. */
const QUIET_MS = 5_000;

/**
 * To be called when something ended. When it has been quiet for a while, what that took is given back: V8 would keep some megabytes until
 * its heap grows again, in every pod of the fleet. Does nothing where node was not started with `--expose-gc`.
 */
export function freeMemoryWhenIdle(collect: (() => unknown) | undefined = collector(), quietMs = QUIET_MS): () => void {
  let timer: NodeJS.Timeout | undefined;
  return () => {
    if (collect === undefined) return;
    clearTimeout(timer);
    timer = setTimeout(() => void collect(), quietMs).unref();
  };
}

/** The last resort is what compacts: a plain collection leaves the pages half empty. */
function collector(): (() => unknown) | undefined {
  const { gc } = globalThis;
  return gc && (() => gc({ type: 'major', execution: 'sync', flavor: 'last-resort' }));
}
