import { setTimeout as sleep } from 'node:timers/promises';
import { backoffMs, isExpired, KubeError } from './errors.ts';
import { type Change, createCache } from './cache.ts';
import { listPages, type ReflectOptions, type Run, type ReflectorState, type Tuning, watchOnce } from './list-watch.ts';
import type { KubeObject } from './watch-events.ts';

export type { ReflectOptions, Tuning } from './list-watch.ts';

/** A copy of a collection. It follows the server, also after broken connections and restarts. */
export type Store<T> = {
  /** By `namespace/name`, or by name where there is no namespace. */
  readonly get: (key: string) => T | undefined;
  /** The objects of one namespace, or of all. */
  readonly list: (namespace?: string) => readonly T[];
  /** Resolves when the first list is complete. Rejects if the signal comes first. */
  readonly synced: Promise<void>;
  readonly isSynced: () => boolean;
  /** The resourceVersion of the copy; null before the first list, and while a new list is due. */
  readonly resourceVersion: () => string | null;
  readonly health: () => Health;
  /** Resolves after the signal, when no more changes will come. */
  readonly ended: Promise<void>;
};

export type Health = {
  /** The time of the last event, bookmark or list, in ms since 1970. */
  readonly lastHeardAt: number | null;
  /** Why the connection fails now; null while it works. */
  readonly failing: string | null;
  /** Lists after the first. */
  readonly relists: number;
  readonly reconnects: number;
  readonly stalls: number;
  readonly garbled: number;
  readonly handlerErrors: number;
};

const TUNING: Tuning = { stallMs: 60_000, paceMs: 1_000, baseBackoffMs: 1_000, maxBackoffMs: 30_000, random: Math.random };

/** Keeps a copy of a collection by list and watch, as client-go's Reflector does. */
export function reflect<R extends KubeObject, T>(options: ReflectOptions<R, T>): Store<T> {
  const { path, signal, log } = options;
  const counts = { lists: 0, reconnects: 0, stalls: 0, garbled: 0, handlerErrors: 0 };
  const state: ReflectorState = { version: null, failures: 0, lastHeardAt: null, failing: null, counts };
  const synced = Promise.withResolvers<void>();
  // Nobody has to await `synced`, so its rejection must not count as unhandled.
  synced.promise.catch(() => {});

  const notify = (change: Change<T>) => {
    try {
      options.onChange(change);
    } catch (error) {
      counts.handlerErrors += 1;
      log.error({ path, key: change.key, err: error }, 'the handler of a change failed; the change is not delivered again');
    }
  };
  const cache = createCache(options.strip, notify);
  const run = { ...options, tuning: { ...TUNING, ...options.tuning }, cache, state, onListed: synced.resolve };

  const begin = Promise.resolve(options.after).catch(() => {});
  const ended = begin.then(() => runUntilAborted(run)).finally(() => synced.reject(signal.reason));
  return {
    get: cache.get,
    list: cache.list,
    synced: synced.promise,
    isSynced: () => counts.lists > 0,
    resourceVersion: () => state.version,
    health: () => ({ lastHeardAt: state.lastHeardAt, failing: state.failing, ...counts, relists: Math.max(0, counts.lists - 1) }),
    ended,
  };
}

async function runUntilAborted<R extends KubeObject, T>(run: Run<R, T>): Promise<void> {
  while (!run.signal.aborted) {
    const startedAt = performance.now();
    const waitMs = await listAndWatch(run).then(
      () => 0,
      (error: unknown) => (run.signal.aborted ? 0 : recordFailure(run, error)),
    );
    const paceMs = startedAt + run.tuning.paceMs - performance.now();
    // The sleep rejects only when the signal aborts, which ends the loop.
    await sleep(Math.max(waitMs, paceMs, 0), undefined, { signal: run.signal }).catch(() => {});
  }
}

/** Lists if a list is due, and then watches until the stream ends. */
async function listAndWatch<R extends KubeObject, T>(run: Run<R, T>): Promise<void> {
  const { state, signal, log, path } = run;
  if (state.version !== null) state.counts.reconnects += 1;
  try {
    await watchOnce(run);
  } catch (error) {
    // Without the right to watch, a list would give a copy that looks synced and never changes.
    const mustWait = error instanceof KubeError && (error.retryAfterMs !== null || error.reason === 'Forbidden');
    if (state.version !== null || signal.aborted || mustWait) throw error;
    // Streaming lists fail in many ways: a server refuses their options, ignores them, or has an etcd that is too old.
    // So an ordinary list follows any other failure, as in client-go.
    log.debug({ path, err: error }, 'the streaming list failed; an ordinary list follows');
    await listPages(run);
    await watchOnce(run);
  }
}

/** Notes a failure, and returns the wait before the next try, in ms. */
function recordFailure<R extends KubeObject, T>({ state, tuning, log, path, onRefused }: Run<R, T>, error: unknown): number {
  const { baseBackoffMs: baseMs, maxBackoffMs: maxMs, random } = tuning;
  const { reason, retryAfterMs } = error instanceof KubeError ? error : { reason: 'Unexpected', retryAfterMs: null };
  state.failures += 1;
  state.failing = error instanceof Error ? error.message : String(error);
  if (reason === 'Garbled') state.counts.garbled += 1;
  if (reason === 'Stalled') state.counts.stalls += 1;
  if (isExpired(error)) state.version = null;
  if (reason === 'Forbidden' && state.counts.lists === 0) onRefused?.();
  const waitMs = retryAfterMs === null ? backoffMs(state.failures, { baseMs, maxMs, random }) : retryAfterMs * (1 + random() / 10);
  log.warn({ path, reason, failures: state.failures, awayMs: waitMs }, `watch interrupted: ${state.failing}`);
  return waitMs;
}

/** The part of a store that several stores can offer as one. */
export type Copy<T> = Pick<Store<T>, 'get' | 'list' | 'synced' | 'isSynced' | 'health'>;

/** Joins stores that have no object in common, such as the pods of several namespaces. */
export function joined<T>(stores: readonly Copy<T>[]): Copy<T> {
  const synced = Promise.all(stores.map((store) => store.synced)).then(() => {});
  // Nobody has to await `synced`, so its rejection must not count as unhandled.
  synced.catch(() => {});
  return {
    get: (key) => stores.find((store) => store.get(key) !== undefined)?.get(key),
    list: (namespace) => stores.flatMap((store) => store.list(namespace)),
    synced,
    isSynced: () => stores.every((store) => store.isSynced()),
    health: () => joinHealth(stores.map((store) => store.health())),
  };
}

/** The health of all: the oldest `lastHeardAt`, the first failure, and sums of the counts. */
function joinHealth(healths: readonly Health[]): Health {
  const times = healths.flatMap(({ lastHeardAt }) => lastHeardAt ?? []);
  const sum = (count: (health: Health) => number) => healths.reduce((all, health) => all + count(health), 0);
  return {
    lastHeardAt: times.length === 0 ? null : Math.min(...times),
    failing: healths.find(({ failing }) => failing !== null)?.failing ?? null,
    relists: sum(({ relists }) => relists),
    reconnects: sum(({ reconnects }) => reconnects),
    stalls: sum(({ stalls }) => stalls),
    garbled: sum(({ garbled }) => garbled),
    handlerErrors: sum(({ handlerErrors }) => handlerErrors),
  };
}
