/**
 * Two tasks that run between reloads: one keeps the app in line with its files, and one frees
 * memory.
 */

import { errorSummary } from '../../lib/text/one-line.ts';
import { runnerFor } from '../handles/index.ts';
import type { PodContext } from '../handles/kind.ts';
import { createQuote, type Log } from '../log/json-log.ts';
import type { SidecarState } from '../state/work.ts';

const KEEP_INTERVAL_MS = 2000;
/** This equals the longest `timeout` that a policy may have. */
const KEEP_TIMEOUT_MS = 600_000;

type KeeperOptions = {
  readonly state: () => SidecarState;
  readonly context: PodContext;
  readonly log: Log;
};

/**
 * A handle is the way in which an app is reloaded. Some handles have a function `keep`, which
 * restores state that the app has lost. The keeper calls it regularly while no assignment is being
 * applied. For example, a restarted model server must load its model again. Call `start` after each
 * ack: it sets a timer only if the handle has `keep`. `stop` cancels the current call.
 */
export function createKeeper({ state: getState, context, log }: KeeperOptions) {
  let timer: NodeJS.Timeout | undefined;
  let runningCall: AbortController | null = null;
  let lastLogged = '';

  const poll = async (): Promise<void> => {
    const { good: lastGood, booted, try: currentTry } = getState().journal;
    const isIdle = booted && currentTry === null && runningCall === null;
    if (lastGood?.handle === undefined || !isIdle) return;
    const { signal } = (runningCall = new AbortController());
    const quote = createQuote(lastGood.files.map(({ source }) => source));
    const handleContext = {
      ...context,
      onDisk: lastGood,
      // The app has run these files before, so answers are not compared, as in a rollback.
      isRollback: true,
      quote,
      timeoutMs: KEEP_TIMEOUT_MS,
      signal,
      since: context.now(),
    };
    try {
      const { handle, at } = lastGood;
      const message = await runnerFor(handle).keep?.(handle, context.now() - at, handleContext);
      if (message) log('info', message, { revision: lastGood.revision });
      lastLogged = '';
    } catch (error) {
      // A starting server fails many polls in the same way. Log each message once.
      const message = errorSummary(error);
      if (message !== lastLogged && !signal.aborted)
        log('warn', message, { revision: lastGood.revision });
      lastLogged = message;
    }
    runningCall = null;
  };
  return {
    start: () => {
      clearInterval(timer);
      if (getState().journal.good?.handle !== undefined)
        timer = setInterval(() => void poll(), KEEP_INTERVAL_MS);
    },
    stop: (): void => runningCall?.abort(),
  };
}

/** This is longer than the pauses within one reload. */
const QUIET_MS = 5_000;

/**
 * Returns a function to call after each reload. It runs the garbage collector once the sidecar has
 * been idle for `quietMs`. Otherwise V8 keeps several megabytes in every pod. It does nothing
 * unless node runs with `--expose-gc`.
 */
export function freeMemoryWhenIdle(
  collect: (() => unknown) | undefined = collector(),
  quietMs = QUIET_MS,
): () => void {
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
