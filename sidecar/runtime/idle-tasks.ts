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
 * Calls the handle's `keep` regularly while no try is running. For example, a restarted model server must load its model again.
 * Call `start` after each ack: it sets a timer only if the handle has `keep`. `stop` cancels the current call.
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
      // A starting server fails many polls in the same way. Log each message once.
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

/** This is longer than the pauses within one reload. */
const QUIET_MS = 5_000;

/**
 * Returns a function to call after each reload. It runs the garbage collector once the sidecar has been idle for `quietMs`.
 * Otherwise V8 keeps several megabytes in every pod. It does nothing unless node runs with `--expose-gc`.
 */
export function freeMemoryWhenIdle(collect: (() => unknown) | undefined = collector(), quietMs = QUIET_MS): () => void {
  let timer: NodeJS.Timeout | undefined;
  return () => {
    if (collect === undefined) return;
    clearTimeout(timer);
    timer = setTimeout(() => void collect(), quietMs).unref();
  };
}

/** Only `last-resort` compacts the heap. A normal collection leaves the pages half empty. */
function collector(): (() => unknown) | undefined {
  const { gc } = globalThis;
  return gc && (() => gc({ type: 'major', execution: 'sync', flavor: 'last-resort' }));
}
