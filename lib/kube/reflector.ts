/**
 * A reflector lists a collection and then watches it, to keep a local copy up to date, as in
 * client-go.
 */

import { addAbortListener } from 'node:events';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Log } from '../process/process.ts';
import { type Change, createCache, keyOf } from './cache.ts';
import { type Kube, type KubeObject, listInPages, type Query } from './client.ts';
import { backoffMs, isExpired, isKube, KubeError, unanswered } from './errors.ts';
import { createDeadline } from './transport.ts';
import { eventsOf, MAX_LINE_BYTES, type WatchEvent } from './watch-events.ts';

export type ReflectOptions<R, T> = {
  readonly kube: Pick<Kube, 'list' | 'watch'>;
  /** A collection, such as `/api/v1/namespaces/shop/pods`. */
  readonly path: string;
  /** `labelSelector`, `fieldSelector`. */
  readonly query?: Query;
  /** PartialObjectMetadata in place of whole objects. */
  readonly metadataOnly?: boolean;
  /** Returns the part of an object that is kept. `before`: what was kept of the same object. */
  readonly strip: (object: R, before?: T) => T;
  /** Called in the order of the server. Its errors are logged. */
  readonly onChange: (change: Change<T>) => void;
  /** The reflector begins when this has resolved. */
  readonly after?: Promise<unknown>;
  /** Called if access is forbidden before the first list is complete. The reflector retries. */
  readonly onRefused?: () => void;
  /**
   * For a kind that the cluster may not serve. The collection then counts as empty, and is not
   * asked for again until the result resolves. Called before each try.
   */
  readonly nextSignOfKind?: (() => Promise<void>) | undefined;
  /**
   * The right was just granted, and the API server's authorizer may lag. The first refusals are
   * retried quickly.
   */
  readonly hasNewRight?: boolean;
  /** Ends the reflector for good. */
  readonly signal: AbortSignal;
  readonly log: Log;
  readonly tuning?: Partial<Tuning>;
};

const TUNING = {
  /** A connection that is silent for so long counts as dead. Watches are asked to end sooner. */
  stallMs: 60_000,
  /** The least time between the starts of two tries. */
  paceMs: 1_000,
  baseBackoffMs: 1_000,
  maxBackoffMs: 30_000,
  random: Math.random,
};
export type Tuning = typeof TUNING;

const NEW_RIGHT_RETRIES_MS = [50, 100, 200, 400];
const PAGE_SIZE = 500;
/**
 * Options that list by a watch: an ADDED event for each object, then a bookmark. Neither side has
 * the whole list in memory.
 */
const WATCH_LIST = { sendInitialEvents: true, resourceVersionMatch: 'NotOlderThan' };

/**
 * The server ends a watch after this time, which is shorter than `stallMs`. So a quiet collection
 * does not look like a dead connection. The server also sends a bookmark before the end, so that
 * our version does not become too old.
 */
function timeoutSeconds({ stallMs, random }: Tuning): number {
  return Math.max(1, Math.floor((stallMs / 1000) * (0.75 + random() / 6)));
}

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
  readonly lastResponseAt: number | null;
  /** Why the connection fails now; null while it works. */
  readonly failing: string | null;
  /** Lists after the first. */
  readonly relists: number;
  readonly reconnects: number;
  /** Watches that were closed because they were silent for too long. */
  readonly stalls: number;
  /** Watch lines that were malformed or too long. */
  readonly garbled: number;
};

/** Keeps a copy of a collection by list and watch, as client-go's Reflector does. */
export function reflect<R extends KubeObject, T>(
  options: ReflectOptions<R, T>,
): Store<T> & { readonly stripAgain: (object: R) => void } {
  const { kube, path, query, metadataOnly, signal, log } = options;
  const request = `WATCH ${path}`;
  const tuning = { ...TUNING, ...options.tuning };
  const counts = { lists: 0, reconnects: 0, stalls: 0, garbled: 0 };
  /** The resourceVersion of the copy; null: a list is due. */
  let version: string | null = null;
  let failuresInARow = 0;
  const quickRetriesMs = options.hasNewRight ? [...NEW_RIGHT_RETRIES_MS] : [];
  let lastResponseAt: number | null = null;
  let failing: string | null = null;
  const synced = Promise.withResolvers<void>();
  // Nobody has to await `synced`, so its rejection must not count as unhandled.
  synced.promise.catch(() => {});

  const cache = createCache(options.strip, (change) => {
    try {
      options.onChange(change);
    } catch (error) {
      log.error(
        { path, key: change.key, err: error },
        'the handler of a change failed; the change is not delivered again',
      );
    }
  });

  const begin = Promise.resolve(options.after).catch(() => {});
  return {
    get: cache.get,
    list: cache.list,
    stripAgain: cache.stripAgain,
    synced: synced.promise,
    isSynced: () => counts.lists > 0,
    resourceVersion: () => version,
    health: () => ({ lastResponseAt, failing, ...counts, relists: Math.max(0, counts.lists - 1) }),
    ended: begin.then(runUntilAborted).finally(() => synced.reject(signal.reason)),
  };

  async function runUntilAborted(): Promise<void> {
    while (!signal.aborted) {
      const startedAt = performance.now();
      const waitMs = await listAndWatchIfServed().then(
        () => 0,
        (error: unknown) => (signal.aborted ? 0 : recordFailure(error)),
      );
      const paceMs = startedAt + tuning.paceMs - performance.now();
      // The sleep rejects only when the signal aborts, which ends the loop.
      await sleep(Math.max(waitMs, paceMs, 0), undefined, { signal }).catch(() => {});
    }
  }

  async function listAndWatchIfServed(): Promise<void> {
    const sign = options.nextSignOfKind?.();
    try {
      await listAndWatchWithNewRight();
    } catch (error) {
      if (sign === undefined || !isKube(error, 'UnknownKind')) throw error;
      finishList(new Set(), null);
      const aborted = Promise.withResolvers<unknown>();
      const listening = addAbortListener(signal, aborted.resolve);
      await Promise.race([sign, aborted.promise]);
      listening[Symbol.dispose]();
    }
  }

  function listAndWatchWithNewRight(): Promise<void> {
    return listAndWatch().catch(async (error: unknown) => {
      const retryMs = isKube(error, 'Forbidden') ? quickRetriesMs.shift() : undefined;
      if (retryMs === undefined) throw error;
      await sleep(retryMs, undefined, { signal });
      await listAndWatchWithNewRight();
    });
  }

  /** Lists if a list is due, and then watches until the stream ends. */
  async function listAndWatch(): Promise<void> {
    if (version !== null) counts.reconnects += 1;
    try {
      await watchOnce();
    } catch (error) {
      // Without the right to watch, a list would give a copy that looks synced and never changes.
      const mustWait =
        error instanceof KubeError && (error.retryAfterMs !== null || error.reason === 'Forbidden');
      if (version !== null || signal.aborted || mustWait) throw error;
      // Streaming lists fail in many ways: a server refuses their options, ignores them, or has an
      // etcd that is too old. So an ordinary list follows any other failure, as in client-go.
      log.debug({ path, err: error }, 'the streaming list failed; an ordinary list follows');
      await listPages();
      await watchOnce();
    }
  }

  /** Caches the objects of each page as it arrives. Deleted objects are removed at the end. */
  async function listPages(): Promise<void> {
    const listedKeys = new Set<string>();
    let listVersion = '';
    for await (const page of listInPages<R>(kube, path, PAGE_SIZE, {
      query,
      metadataOnly,
      signal,
      timeoutMs: tuning.stallMs,
    })) {
      for (const object of page.items) put(object, listedKeys);
      listVersion = page.metadata.resourceVersion;
    }
    finishList(listedKeys, listVersion);
  }

  /**
   * Watches until the stream ends, from the version that we have. Without a version, the same
   * stream lists first.
   */
  async function watchOnce(): Promise<void> {
    const startedAt = performance.now();
    const watchdog = createDeadline(
      tuning.stallMs,
      () => unanswered(request, 'Stalled', `silent for ${tuning.stallMs} ms`),
      signal,
    );
    const listedKeys = new Set<string>();
    try {
      const start = version === null ? WATCH_LIST : { resourceVersion: version };
      const watchQuery = {
        ...query,
        ...start,
        allowWatchBookmarks: true,
        timeoutSeconds: timeoutSeconds(tuning),
      };
      const body = await kube.watch(path, {
        query: watchQuery,
        metadataOnly,
        signal: watchdog.signal,
      });
      for await (const event of eventsOf<R>(request, body)) {
        watchdog.reset();
        recordResponse();
        if (event.kind !== 'too long') applyEvent(event, version === null ? listedKeys : null);
        else {
          counts.garbled += 1;
          log.error(
            { path, maxBytes: MAX_LINE_BYTES },
            'an object is too large to read; the watch goes on without it',
          );
        }
      }
    } catch (error) {
      watchdog.signal.throwIfAborted();
      throw error;
    } finally {
      watchdog.end();
    }
    if (version === null) throw unanswered(request, 'Closed', 'ended before its list was complete');
    if (performance.now() - startedAt < tuning.paceMs)
      throw unanswered(request, 'Closed', 'closed at once');
    failuresInARow = 0;
  }

  /** `listedKeys` collects the keys of a list under way. */
  function applyEvent(event: WatchEvent<R>, listedKeys: Set<string> | null): void {
    if (event.kind === 'put') put(event.object, listedKeys);
    else if (event.kind === 'drop') {
      listedKeys?.delete(keyOf(event.object));
      cache.drop(event.object);
    } else if (listedKeys && event.whole) finishList(listedKeys, event.version);
    // A list's events are not ordered by version, so a watch cannot resume from one of them.
    if (listedKeys) return;
    version = event.version;
    failuresInARow = 0;
  }

  function put(object: R, listedKeys: Set<string> | null): void {
    const key = keyOf(object);
    listedKeys?.add(key);
    try {
      cache.put(object);
    } catch (error) {
      log.error(
        { path, key, err: error },
        'an object could not be stripped; its last state is kept',
      );
    }
  }

  function finishList(listedKeys: ReadonlySet<string>, listVersion: string | null): void {
    cache.keepOnly(listedKeys);
    version = listVersion;
    recordResponse();
    counts.lists += 1;
    synced.resolve();
  }

  function recordResponse(): void {
    lastResponseAt = Date.now();
    failing = null;
  }

  /** Notes a failure, and returns the wait before the next try, in ms. */
  function recordFailure(error: unknown): number {
    const { baseBackoffMs: baseMs, maxBackoffMs: maxMs, random } = tuning;
    const { reason, retryAfterMs } =
      error instanceof KubeError ? error : { reason: 'Unexpected', retryAfterMs: null };
    failuresInARow += 1;
    const message = error instanceof Error ? error.message : String(error);
    failing = error instanceof KubeError ? error.summary : message;
    if (reason === 'Garbled') counts.garbled += 1;
    if (reason === 'Stalled') counts.stalls += 1;
    if (isExpired(error)) version = null;
    if (reason === 'Forbidden' && counts.lists === 0) options.onRefused?.();
    const waitMs =
      retryAfterMs === null
        ? backoffMs(failuresInARow, { baseMs, maxMs, random })
        : retryAfterMs * (1 + random() / 10);
    log.warn(
      { path, reason, failures: failuresInARow, awayMs: waitMs },
      `watch interrupted: ${message}`,
    );
    return waitMs;
  }
}
