/**
 * A reflector lists a collection and then watches it, to keep a local copy up to date, as in
 * client-go.
 *
 * After a restore of etcd, the API server accepts a watch from a version that it has not reached,
 * and sends no event until it has. So a copy that may be from before a restore is "stale", and is
 * listed again.
 */

import { addAbortListener } from 'node:events';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Log } from '../process/process.ts';
import { type Cache, type Change, createCache, keyOf } from './cache.ts';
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
/**
 * The API server answers 429 while its watch cache starts, as for a new CRD. That is no warning
 * within these limits.
 */
const BRIEF_DELAY = { maxFailures: 3, maxWaitMs: 5_000 };
/** A restore takes the API server down for longer than this many tries. */
const FAILURES_OF_RESTORE = 3;
const PAGE_SIZE = 500;
/**
 * Options that list by a watch: an ADDED event for each object, then a bookmark. Neither side has
 * the whole list in memory.
 */
const WATCH_LIST = { sendInitialEvents: true, resourceVersionMatch: 'NotOlderThan' };

/** A copy of a collection. It follows the server, also after broken connections and restarts. */
export type Store<T> = {
  /** By `namespace/name`, or by name where there is no namespace. */
  readonly get: (key: string) => T | undefined;
  /** The objects of one namespace, or of all. */
  readonly list: (namespace?: string) => readonly T[];
  /** Resolves when the first list is complete. Rejects if the signal comes first. */
  readonly synced: Promise<void>;
  readonly isSynced: () => boolean;
  /** False from a failure until a new watch is open, and while a list is due. */
  readonly isCurrent: () => boolean;
  /** The copy may be from before a restore of etcd, and its new list is not complete. */
  readonly isStale: () => boolean;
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

/** The state of one reflector. The functions below share it. */
type Reflector = {
  readonly options: Omit<ReflectOptions<never, never>, 'strip' | 'onChange'>;
  readonly tuning: Tuning;
  readonly cache: Cache;
  readonly synced: PromiseWithResolvers<void>;
  readonly health: { -readonly [Key in keyof Health]: Health[Key] };
  /** The waits that are left for `hasNewRight`. */
  readonly quickRetriesMs: number[];
  /** The resourceVersion of the copy; null: a list is due. */
  version: string | null;
  isSynced: boolean;
  /** No watch has opened since the last failure. */
  isCutOff: boolean;
  /** The last watch has had no event, not even the bookmark before its end. */
  isSilent: boolean;
  isStale: boolean;
  failuresInARow: number;
};

/** Keeps a copy of a collection by list and watch, as client-go's Reflector does. */
export function reflect<R extends KubeObject, T>(
  options: ReflectOptions<R, T>,
): Store<T> & { readonly stripAgain: (object: R) => void } {
  const { path, signal, log } = options;
  const synced = Promise.withResolvers<void>();
  // Nobody has to await `synced`, so its rejection must not count as unhandled.
  synced.promise.catch(() => {});
  // The caller knows the type of the objects at `path`.
  const strip = (object: KubeObject, before?: T) => options.strip(object as R, before);
  const cache = createCache(strip, (change) => {
    try {
      options.onChange(change);
    } catch (error) {
      log.error(
        { path, key: change.key, err: error },
        'the handler of a change failed; the change is not delivered again',
      );
    }
  });
  const reflector: Reflector = {
    options,
    tuning: { ...TUNING, ...options.tuning },
    cache,
    synced,
    health: {
      lastResponseAt: null,
      failing: null,
      relists: 0,
      reconnects: 0,
      stalls: 0,
      garbled: 0,
    },
    quickRetriesMs: options.hasNewRight ? [...NEW_RIGHT_RETRIES_MS] : [],
    version: null,
    isSynced: false,
    isCutOff: false,
    isSilent: false,
    isStale: false,
    failuresInARow: 0,
  };

  const begin = Promise.resolve(options.after).catch(() => {});
  return {
    get: cache.get,
    list: cache.list,
    stripAgain: cache.stripAgain,
    synced: synced.promise,
    isSynced: () => reflector.isSynced,
    isCurrent: () => !reflector.isCutOff && reflector.version !== null,
    isStale: () => reflector.isStale,
    resourceVersion: () => reflector.version,
    health: () => ({ ...reflector.health }),
    ended: begin.then(() => runUntilAborted(reflector)).finally(() => synced.reject(signal.reason)),
  };
}

async function runUntilAborted(reflector: Reflector): Promise<void> {
  const { signal } = reflector.options;
  while (!signal.aborted) {
    const startedAt = performance.now();
    const waitMs = await listAndWatchIfServed(reflector).then(
      () => 0,
      (error: unknown) => (signal.aborted ? 0 : recordFailure(reflector, error)),
    );
    const paceMs = startedAt + reflector.tuning.paceMs - performance.now();
    // The sleep rejects only when the signal aborts, which ends the loop.
    await sleep(Math.max(waitMs, paceMs, 0), undefined, { signal }).catch(() => {});
  }
}

async function listAndWatchIfServed(reflector: Reflector): Promise<void> {
  const { nextSignOfKind, signal } = reflector.options;
  const sign = nextSignOfKind?.();
  try {
    await listAndWatchWithNewRight(reflector);
  } catch (error) {
    if (sign === undefined || !isKube(error, 'UnknownKind')) throw error;
    finishList(reflector, new Set(), null);
    const aborted = Promise.withResolvers<unknown>();
    const listening = addAbortListener(signal, aborted.resolve);
    await Promise.race([sign, aborted.promise]);
    listening[Symbol.dispose]();
  }
}

function listAndWatchWithNewRight(reflector: Reflector): Promise<void> {
  return listAndWatch(reflector).catch(async (error: unknown) => {
    const retryMs = isKube(error, 'Forbidden') ? reflector.quickRetriesMs.shift() : undefined;
    if (retryMs === undefined) throw error;
    await sleep(retryMs, undefined, { signal: reflector.options.signal });
    await listAndWatchWithNewRight(reflector);
  });
}

/** Lists if a list is due, and then watches until the stream ends. */
async function listAndWatch(reflector: Reflector): Promise<void> {
  const { path, signal, log } = reflector.options;
  // If the servers were swapped without a failed request, silence is the only sign of a restore.
  const isInDoubt = reflector.isCutOff || reflector.isSilent;
  if (isInDoubt && !reflector.isStale && (await isAheadOfServer(reflector))) {
    reflector.isStale = true;
    reflector.version = null;
  }
  if (reflector.version !== null) reflector.health.reconnects += 1;
  try {
    await watchOnce(reflector);
  } catch (error) {
    // Without the right to watch, a list would give a copy that looks synced and never changes.
    const mustWait =
      error instanceof KubeError && (error.retryAfterMs !== null || error.reason === 'Forbidden');
    if (reflector.version !== null || signal.aborted || mustWait) throw error;
    // Streaming lists fail in many ways: a server refuses their options, ignores them, or has an
    // etcd that is too old. So an ordinary list follows any other failure, as in client-go.
    log.debug({ path, err: error }, 'the streaming list failed; an ordinary list follows');
    await listPages(reflector);
    await watchOnce(reflector);
  }
}

/** False if the server does not answer: the watch that follows fails, too. */
async function isAheadOfServer({ options, tuning, version }: Reflector): Promise<boolean> {
  if (version === null) return false;
  const { kube, path, query, signal } = options;
  try {
    const callOptions = {
      query: { ...query, limit: 1 },
      metadataOnly: true,
      signal,
      timeoutMs: tuning.stallMs,
    };
    const { metadata } = await kube.list(path, callOptions);
    return BigInt(metadata.resourceVersion) < BigInt(version);
  } catch {
    return false;
  }
}

/**
 * The server has been down or silent. Its version may have caught up with ours since a restore, so
 * only a list can tell. A restarted server usually demands that list anyway.
 */
function mayMissRestore(reflector: Reflector, error: unknown): boolean {
  const { isCutOff, failuresInARow, health, tuning } = reflector;
  if (!(error instanceof KubeError) || error.kind !== 'outage' || error.status === 429)
    return false;
  if (error.reason === 'Stalled') return true;
  if (!isCutOff || failuresInARow < FAILURES_OF_RESTORE) return false;
  // A few resets may be the network's fault. A load balancer without servers keeps resetting.
  const isDown = error.status !== null || error.reason === 'ECONNREFUSED';
  return isDown || Date.now() > (health.lastResponseAt ?? 0) + tuning.stallMs;
}

function updateStaleness(reflector: Reflector, error: unknown): void {
  if (reflector.version !== null && mayMissRestore(reflector, error)) reflector.isStale = true;
  // A missing right must not keep the readers of other collections waiting. The list stays due.
  if (reflector.isStale && isKube(error, 'Forbidden')) {
    reflector.isStale = false;
    reflector.version = null;
  }
}

/** Caches the objects of each page as it arrives. Deleted objects are removed at the end. */
async function listPages(reflector: Reflector): Promise<void> {
  const { kube, path, query, metadataOnly, signal } = reflector.options;
  const callOptions = { query, metadataOnly, signal, timeoutMs: reflector.tuning.stallMs };
  const listedKeys = new Set<string>();
  let listVersion = '';
  for await (const page of listInPages<KubeObject>(kube, path, PAGE_SIZE, callOptions)) {
    for (const object of page.items) put(reflector, object, listedKeys);
    listVersion = page.metadata.resourceVersion;
  }
  finishList(reflector, listedKeys, listVersion);
}

/**
 * Watches until the stream ends, from the version that we have. Without a version, the same stream
 * lists first.
 */
async function watchOnce(reflector: Reflector): Promise<void> {
  const { options, tuning } = reflector;
  const { kube, path, metadataOnly, signal } = options;
  const request = `WATCH ${path}`;
  const startedAt = performance.now();
  const stalled = () => unanswered(request, 'Stalled', `silent for ${tuning.stallMs} ms`);
  const watchdog = createDeadline(tuning.stallMs, stalled, signal);
  const listedKeys = new Set<string>();
  try {
    const query = buildWatchQuery(reflector);
    const body = await kube.watch(path, { query, metadataOnly, signal: watchdog.signal });
    reflector.isCutOff = false;
    reflector.isSilent = true;
    for await (const event of eventsOf(request, body)) {
      watchdog.reset();
      reflector.isSilent = false;
      recordResponse(reflector);
      if (event.kind === 'too long') recordLongLine(reflector);
      else applyEvent(reflector, event, reflector.version === null ? listedKeys : null);
    }
  } catch (error) {
    watchdog.signal.throwIfAborted();
    throw error;
  } finally {
    watchdog.end();
  }
  if (reflector.version === null)
    throw unanswered(request, 'Closed', 'ended before its list was complete');
  if (reflector.isStale) {
    // This short watch has shown that the server is back. The next try lists.
    reflector.version = null;
    return;
  }
  if (performance.now() - startedAt < tuning.paceMs)
    throw unanswered(request, 'Closed', 'closed at once');
  reflector.failuresInARow = 0;
}

function buildWatchQuery({ options, tuning, version, isStale }: Reflector): Query {
  const start = version === null ? WATCH_LIST : { resourceVersion: version };
  // The server ends a watch after this time, which is shorter than `stallMs`. So a quiet collection
  // does not look like a dead connection. The server also sends a bookmark before the end, so that
  // our version does not become too old.
  const share = 0.75 + tuning.random() / 6;
  const usualSeconds = Math.max(1, Math.floor((tuning.stallMs / 1000) * share));
  // A stale copy is listed only when the server answers, because a list is a heavy request.
  const timeoutSeconds = isStale && version !== null ? 1 : usualSeconds;
  return { ...options.query, ...start, allowWatchBookmarks: true, timeoutSeconds };
}

/** `listedKeys` collects the keys of a list under way. */
function applyEvent(reflector: Reflector, event: WatchEvent, listedKeys: Set<string> | null): void {
  if (event.kind === 'put') put(reflector, event.object, listedKeys);
  else if (event.kind === 'drop') {
    listedKeys?.delete(keyOf(event.object));
    reflector.cache.drop(event.object);
  } else if (listedKeys && event.whole) finishList(reflector, listedKeys, event.version);
  // A list's events are not ordered by version, so a watch cannot resume from one of them.
  if (listedKeys) return;
  reflector.version = event.version;
  reflector.failuresInARow = 0;
}

function put({ options, cache }: Reflector, object: KubeObject, listedKeys: Set<string> | null) {
  const { path, log } = options;
  const key = keyOf(object);
  listedKeys?.add(key);
  try {
    cache.put(object);
  } catch (error) {
    log.error({ path, key, err: error }, 'an object could not be stripped; its last state is kept');
  }
}

function finishList(reflector: Reflector, keys: ReadonlySet<string>, version: string | null): void {
  reflector.cache.keepOnly(keys);
  reflector.version = version;
  reflector.isStale = false;
  recordResponse(reflector);
  if (reflector.isSynced) reflector.health.relists += 1;
  reflector.isSynced = true;
  reflector.synced.resolve();
}

function recordResponse({ options: { path, log }, health }: Reflector): void {
  if (health.failing !== null) log.info({ path }, 'watch recovered');
  health.lastResponseAt = Date.now();
  health.failing = null;
}

function recordLongLine({ options: { path, log }, health }: Reflector): void {
  health.garbled += 1;
  const fields = { path, maxBytes: MAX_LINE_BYTES };
  log.error(fields, 'an object is too large to read; the watch goes on without it');
}

/** Notes a failure, and returns the wait before the next try, in ms. */
function recordFailure(reflector: Reflector, error: unknown): number {
  const { options, tuning, health } = reflector;
  const { baseBackoffMs: baseMs, maxBackoffMs: maxMs, random } = tuning;
  const { reason, retryAfterMs } =
    error instanceof KubeError ? error : { reason: 'Unexpected', retryAfterMs: null };
  // After an outage, this answer shows that the server is back. The list must not wait any longer.
  const isBack = isExpired(error) && reflector.version !== null && health.failing !== null;
  reflector.failuresInARow = isBack ? 1 : reflector.failuresInARow + 1;
  updateStaleness(reflector, error);
  reflector.isCutOff = true;
  const message = error instanceof Error ? error.message : String(error);
  health.failing = error instanceof KubeError ? error.summary : message;
  if (reason === 'Garbled') health.garbled += 1;
  if (reason === 'Stalled') health.stalls += 1;
  if (isExpired(error)) reflector.version = null;
  if (reason === 'Forbidden' && !reflector.isSynced) options.onRefused?.();
  const waitMs =
    retryAfterMs === null
      ? backoffMs(reflector.failuresInARow, { baseMs, maxMs, random })
      : retryAfterMs * (1 + random() / 10);
  const fields = { path: options.path, reason, failures: reflector.failuresInARow, awayMs: waitMs };
  const isBriefDelay =
    error instanceof KubeError &&
    error.status === 429 &&
    reflector.failuresInARow <= BRIEF_DELAY.maxFailures &&
    waitMs <= BRIEF_DELAY.maxWaitMs;
  if (isBriefDelay) options.log.info(fields, `watch delayed: ${message}`);
  else options.log.warn(fields, `watch interrupted: ${message}`);
  return waitMs;
}
