/** One list or one watch of a collection, applied to a cache. reflector.ts repeats them, as client-go's Reflector does. */

import { type Cache, type Change, keyOf } from './cache.ts';
import { type Kube, listInPages, type Query } from './client.ts';
import { KubeError } from './errors.ts';
import type { Log } from '../process/process.ts';
import { eventsOf, type KubeObject, MAX_LINE_BYTES, type WatchEvent } from './watch-events.ts';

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
  /** Called in the order of the server. Its errors are logged and counted. */
  readonly onChange: (change: Change<T>) => void;
  /** The reflector begins when this has resolved. */
  readonly after?: Promise<unknown>;
  /** The API server has never let us list the collection. The reflector goes on trying. */
  readonly onRefused?: () => void;
  /** Ends the reflector for good. */
  readonly signal: AbortSignal;
  readonly log: Log;
  readonly tuning?: Partial<Tuning>;
};

export type Tuning = {
  /** A connection that is silent for so long counts as dead. Watches are asked to end sooner. */
  readonly stallMs: number;
  /** The least time between the starts of two tries. */
  readonly paceMs: number;
  readonly baseBackoffMs: number;
  readonly maxBackoffMs: number;
  readonly random: () => number;
};

/** The state of one reflector. */
export type ReflectorState = {
  /** The resourceVersion of the copy; null: a list is due. */
  version: string | null;
  /** Tries in a row that failed. */
  failures: number;
  lastHeardAt: number | null;
  failing: string | null;
  readonly counts: { lists: number; reconnects: number; stalls: number; garbled: number; handlerErrors: number };
};

/** Everything that one running reflector needs. `R` is the API server's object, and `T` its cached part. */
export type Run<R extends KubeObject, T> = ReflectOptions<R, T> & {
  readonly tuning: Tuning;
  readonly cache: Cache<R, T>;
  readonly state: ReflectorState;
  /** Called after each list. */
  readonly onListed: () => void;
};

const PAGE_SIZE = 500;
/** Options that list by a watch: an ADDED event for each object, then a bookmark. Neither side has the whole list in memory. */
const WATCH_LIST = { sendInitialEvents: true, resourceVersionMatch: 'NotOlderThan' };

/** Lists in pages. Objects are known as their page comes. Deleted objects are known at the end. */
export async function listPages<R extends KubeObject, T>(run: Run<R, T>): Promise<void> {
  const { kube, path, query, metadataOnly, signal, tuning } = run;
  const listedKeys = new Set<string>();
  let version = '';
  for await (const page of listInPages<R>(kube, path, PAGE_SIZE, { query, metadataOnly, signal, timeoutMs: tuning.stallMs })) {
    for (const object of page.items) put(run, object, listedKeys);
    version = page.metadata.resourceVersion;
  }
  finishList(run, listedKeys, version);
}

/** Watches until the stream ends, from the version that we have. Without a version, the same stream lists first. */
export async function watchOnce<R extends KubeObject, T>(run: Run<R, T>): Promise<void> {
  const { state, path } = run;
  const startedAt = performance.now();
  const watchdog = createWatchdog(run.tuning.stallMs, run.signal);
  const listedKeys = state.version === null ? new Set<string>() : null;
  try {
    const start = state.version === null ? WATCH_LIST : { resourceVersion: state.version };
    const query = { ...run.query, ...start, allowWatchBookmarks: true, timeoutSeconds: timeoutSeconds(run.tuning) };
    const body = await run.kube.watch(path, { query, metadataOnly: run.metadataOnly, signal: watchdog.signal });
    for await (const event of eventsOf<R>(`WATCH ${path}`, body)) {
      watchdog.reset();
      state.lastHeardAt = Date.now();
      state.failing = null;
      if (event.kind === 'too long') skipOversizedObject(run);
      else applyEvent(run, event, state.version === null ? listedKeys : null);
    }
  } catch (error) {
    if (watchdog.hasFired()) throw interrupted(path, 'Stalled', `silent for ${run.tuning.stallMs} ms`);
    throw error;
  } finally {
    watchdog.end();
  }
  if (state.version === null) throw interrupted(path, 'Closed', 'ended before its list was whole');
  if (performance.now() - startedAt < run.tuning.paceMs) throw interrupted(path, 'Closed', 'closed at once');
  state.failures = 0;
}

/**
 * The server ends a watch after this time, which is shorter than `stallMs`. So a quiet collection does not look like a dead connection. The server also sends a
 * bookmark before the end, so that our version does not become too old.
 */
function timeoutSeconds({ stallMs, random }: Tuning): number {
  return Math.max(1, Math.floor((stallMs / 1000) * (0.75 + random() / 6)));
}

/** `listedKeys` collects the keys of a list under way. */
function applyEvent<R extends KubeObject, T>(run: Run<R, T>, event: WatchEvent<R>, listedKeys: Set<string> | null): void {
  switch (event.kind) {
    case 'put':
      put(run, event.object, listedKeys);
      break;
    case 'drop':
      listedKeys?.delete(keyOf(event.object));
      run.cache.drop(event.object);
      break;
    case 'bookmark':
      if (listedKeys && event.whole) finishList(run, listedKeys, event.version);
      break;
  }
  // The events of a list come in no order of versions. So the version counts only after the list.
  if (listedKeys) return;
  run.state.version = event.version;
  run.state.failures = 0;
}

function skipOversizedObject<R extends KubeObject, T>({ state, log, path }: Run<R, T>): void {
  state.counts.garbled += 1;
  log.error({ path, maxBytes: MAX_LINE_BYTES }, 'an object is too large to read; the watch goes on without it');
}

function put<R extends KubeObject, T>({ cache, state, log, path }: Run<R, T>, object: R, listedKeys: Set<string> | null): void {
  const key = keyOf(object);
  listedKeys?.add(key);
  try {
    cache.put(object);
  } catch (error) {
    state.counts.handlerErrors += 1;
    log.error({ path, key, err: error }, 'an object could not be stripped; its last state is kept');
  }
}

function finishList<R extends KubeObject, T>(
  { cache, state, onListed }: Run<R, T>,
  listedKeys: ReadonlySet<string>,
  version: string,
): void {
  cache.keepOnly(listedKeys);
  state.version = version;
  state.lastHeardAt = Date.now();
  state.failing = null;
  state.counts.lists += 1;
  onListed();
}

function interrupted(path: string, reason: string, message: string): KubeError {
  return new KubeError(`WATCH ${path}: ${message}`, { status: null, reason });
}

/** Aborts its signal if `reset` is not called for `ms`, or when `outer` aborts. */
type Watchdog = {
  readonly signal: AbortSignal;
  readonly reset: () => void;
  /** Whether the timeout aborted the signal, and not `outer`. */
  readonly hasFired: () => boolean;
  readonly end: () => void;
};

function createWatchdog(ms: number, outer: AbortSignal): Watchdog {
  const controller = new AbortController();
  let hasFired = false;
  const timer = setTimeout(() => {
    hasFired = true;
    controller.abort(new Error(`the watch was silent for ${ms} ms`));
  }, ms);
  const onOuter = () => controller.abort(outer.reason);
  if (outer.aborted) onOuter();
  outer.addEventListener('abort', onOuter, { once: true });
  return {
    signal: controller.signal,
    reset: () => void timer.refresh(),
    hasFired: () => hasFired,
    end: () => {
      clearTimeout(timer);
      outer.removeEventListener('abort', onOuter);
    },
  };
}
