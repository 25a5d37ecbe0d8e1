/**
 * Tools that bound what one tenant can use: a fair limiter for namespaces, a size for JSON input,
 * token buckets, and a bounded cache.
 */

import { setImmediate } from 'node:timers/promises';
import type { Clock } from '../process/process.ts';

/**
 * The most units in use at once: by one namespace, and by all together. A unit is one piece of
 * work, or one byte.
 */
export type Limit = { readonly perNamespace: number; readonly total: number };

export type Reservation = ReturnType<ReturnType<typeof createLimiter>['reserve']>;

/** A semaphore with a quota for each namespace, so that one namespace cannot take all units. */
export function createLimiter({ perNamespace, total }: Limit) {
  const used = new Map<string, number>();
  /** By namespace: the callbacks that start its queued work. The first namespace is served next. */
  const waiting = new Map<string, (() => void)[]>();
  let usedInTotal = 0;

  /** Takes the units if both limits allow it. A negative number releases units. */
  const take = (namespace: string, units: number): boolean => {
    const after = (used.get(namespace) ?? 0) + units;
    if (after > perNamespace || usedInTotal + units > total) return false;
    usedInTotal += units;
    if (after === 0) used.delete(namespace);
    else used.set(namespace, after);
    return true;
  };

  const startWaiting = (): void => {
    for (const [namespace, queue] of waiting) {
      if (usedInTotal >= total) return;
      if (!take(namespace, 1)) continue;
      queue.shift()?.();
      // The namespace goes to the end, where this loop comes to it again.
      waiting.delete(namespace);
      if (queue.length > 0) waiting.set(namespace, queue);
    }
  };

  return {
    /**
     * Runs work as soon as one unit is free. Waiting namespaces take turns, and the work of one
     * namespace starts in order.
     */
    run: async <T>(namespace: string, work: () => Promise<T>): Promise<T> => {
      await new Promise<void>((start) => {
        const queue = waiting.get(namespace) ?? [];
        queue.push(start);
        waiting.set(namespace, queue);
        startWaiting();
      });
      try {
        return await work();
      } finally {
        take(namespace, -1);
        startWaiting();
      }
    },
    /**
     * For work that is refused at the limit, and does not wait. The reservation begins with no
     * units.
     */
    reserve: (namespace: string) => {
      let reserved = 0;
      /**
       * Sets the reservation to that many units. Returns false, and changes nothing, if they are
       * over the limit.
       */
      const fits = (units: number) => {
        if (!take(namespace, units - reserved)) return false;
        reserved = units;
        startWaiting();
        return true;
      };
      return { fits, release: () => void fits(0) };
    },
  };
}

/** Work that has run for `afterMs` is waiting for somebody else. At most `total` may run then. */
export type SlowWork = { readonly afterMs: number; readonly total: number };

/**
 * A limiter in which slow work gives its unit of `limit.total` back, and keeps the unit of its
 * namespace. For example, an admission webhook hangs in three namespaces. Their requests then wait
 * for each other, and the requests of a fourth namespace do not wait.
 */
export function createFairLimiter(limit: Limit, slow: SlowWork, clock: Pick<Clock, 'after'>) {
  const running = createLimiter({ perNamespace: limit.perNamespace, total: slow.total });
  const quick = createLimiter(limit);
  return {
    run: <T>(namespace: string, work: () => Promise<T>): Promise<T> =>
      running.run(namespace, async () => {
        const { result } = await quick.run(namespace, async () => {
          const started = { result: work() };
          const { promise: released, resolve: release } = Promise.withResolvers<unknown>();
          const cancel = clock.after(slow.afterMs, () => release(null));
          started.result.then(release, release);
          await released;
          cancel();
          return started;
        });
        return await result;
      }),
  };
}

/** Reads a whole stream. Returns null as soon as it has more than `maxBytes`. */
export async function readAtMost(
  stream: AsyncIterable<Uint8Array>,
  maxBytes: number,
): Promise<Buffer | null> {
  const chunks: Uint8Array[] = [];
  let bytes = 0;
  for await (const chunk of stream) {
    bytes += chunk.length;
    if (bytes > maxBytes) return null;
    chunks.push(chunk);
  }
  return Buffer.concat(chunks);
}

const BATCH_SIZE = 100;

/**
 * Iterates over a long list. After each 100 items it yields to the event loop, so that the Lease is
 * renewed meanwhile.
 */
export async function* inBatches<T>(items: Iterable<T>): AsyncGenerator<T> {
  let count = 0;
  for (const item of items) {
    yield item;
    if (++count % BATCH_SIZE === 0) await setImmediate();
  }
}

const BYTES_PER_VALUE = 64;
const [OBJECT, LIST, COMMA, COLON, QUOTE, BACKSLASH] = Buffer.from('{[,:"\\');

/**
 * The size of a JSON text for a size cap, in bytes: its length, or 64 for each key and value if
 * that is more. So a cap of 4 MiB also allows at most 65,536 keys and values. A megabyte of `{},`
 * is much larger than a megabyte when it is parsed.
 */
export function sizeOfJson(json: Uint8Array): number {
  let values = 0;
  for (let at = 0; at < json.length; at++) {
    const byte = json[at];
    if (byte === QUOTE) at = findStringEnd(json, at);
    else if (byte === OBJECT || byte === LIST || byte === COMMA || byte === COLON) values += 1;
  }
  return Math.max(json.length, values * BYTES_PER_VALUE);
}

/** A short string is quicker to walk than to search. */
const SHORT_STRING_BYTES = 64;

/**
 * The position of the quote that closes the string. A tenant's annotations can be long, so this
 * does not walk through them byte by byte.
 */
function findStringEnd(json: Uint8Array, opening: number): number {
  let at = opening + 1;
  while (at < json.length) {
    for (const end = at + SHORT_STRING_BYTES; at < end; at++) {
      if (json[at] === QUOTE) return at;
      if (json[at] === BACKSLASH) at += 1;
    }
    const from = at;
    at = json.indexOf(QUOTE ?? 0, from);
    if (at === -1) break;
    // The walk goes on before the backslashes that may escape this quote.
    while (at > from && json[at - 1] === BACKSLASH) at -= 1;
  }
  return json.length;
}

const KIB = 1024;

type Rates = { readonly dials: Rate; readonly frames: Rate; readonly bytes: Rate };

/**
 * Limits on the connections (dials) and WebSocket frames of sidecars: for one pod, and for all pods
 * of a namespace together. A sidecar sends at most four frames for an assignment, each of at most
 * 64 KiB. It waits at least a second before it dials again. A namespace may have 20,000 pods that
 * answer at once.
 */
export const ALLOWED: { readonly pod: Rates; readonly namespace: Rates } = {
  pod: {
    dials: { perSecond: 1, burst: 10 },
    frames: { perSecond: 10, burst: 100 },
    bytes: { perSecond: 32 * KIB, burst: 512 * KIB },
  },
  namespace: {
    dials: { perSecond: 400, burst: 800 },
    frames: { perSecond: 4_000, burst: 80_000 },
    bytes: { perSecond: 4_096 * KIB, burst: 65_536 * KIB },
  },
};

/**
 * Longer than the time between two pings. Otherwise each answer to a ping would make new buckets.
 */
const KEEP_BUCKET_MS = 60_000;

type Sender = { readonly uid: string; readonly namespace: string };

/**
 * Rate-limits the sidecars. A pod's own limit is checked first, so that its excess traffic does not
 * use up the tokens of its namespace.
 */
export function createAllowance(clock: Pick<Clock, 'now'>, allowed: typeof ALLOWED = ALLOWED) {
  const bucketsFor = ({ dials, frames, bytes }: Rates) => {
    const keepMs = Math.max(refillMs(frames), refillMs(bytes)) + KEEP_BUCKET_MS;
    const create = () => ({ frames: fullBucket(frames), bytes: fullBucket(bytes) });
    return { dials: createBuckets(dials, clock), traffic: keepWhileUsed(create, keepMs, clock) };
  };
  const [pods, namespaces] = [bucketsFor(allowed.pod), bucketsFor(allowed.namespace)];
  return {
    /** Whether the pod may have a stream now. */
    mayDial: ({ uid, namespace }: Sender): boolean =>
      pods.dials(uid) && namespaces.dials(namespace),
    /**
     * Counts a frame, and returns the limit that the pod is over, or null. All streams of a pod
     * count together, so a new dial gains nothing.
     */
    countFrame: (
      { uid, namespace }: Sender,
      bytes: number,
    ): 'too_many_frames' | 'too_many_bytes' | null => {
      const now = clock.now();
      const own = pods.traffic(uid, now);
      const shared = namespaces.traffic(namespace, now);
      if (!takeTokens(own.frames, 1, now) || !takeTokens(shared.frames, 1, now))
        return 'too_many_frames';
      const fits = takeTokens(own.bytes, bytes, now) && takeTokens(shared.bytes, bytes, now);
      return fits ? null : 'too_many_bytes';
    },
  };
}

/** A rate for a token bucket: `burst` is its size, and `perSecond` its refill. */
export type Rate = { readonly perSecond: number; readonly burst: number };

/** A token bucket. The returned function takes `count` tokens, or takes none and returns false. */
export function createBucket(rate: Rate, clock: Pick<Clock, 'now'>): (count?: number) => boolean {
  const bucket = fullBucket(rate);
  return (count = 1) => takeTokens(bucket, count, clock.now());
}

type Bucket = { readonly rate: Rate; tokens: number; refilledAt: number };

function fullBucket(rate: Rate): Bucket {
  return { rate, tokens: rate.burst, refilledAt: 0 };
}

function takeTokens(bucket: Bucket, count: number, now: number): boolean {
  const { burst, perSecond } = bucket.rate;
  // A wall clock that was set back changes nothing.
  const refill = (Math.max(0, now - bucket.refilledAt) / 1000) * perSecond;
  bucket.tokens = Math.min(burst, bucket.tokens + refill);
  bucket.refilledAt = now;
  if (bucket.tokens < count) return false;
  bucket.tokens -= count;
  return true;
}

const MAX_BUCKETS = 100_000;

/** A token bucket for each key. A bucket that is full again is forgotten. */
export function createBuckets(
  rate: Rate,
  clock: Pick<Clock, 'now'>,
): (key: string, count?: number) => boolean {
  const bucketOf = keepWhileUsed(() => fullBucket(rate), refillMs(rate), clock);
  return (key, count = 1) => {
    const now = clock.now();
    return takeTokens(bucketOf(key, now), count, now);
  };
}

function refillMs({ burst, perSecond }: Rate): number {
  return (burst / perSecond) * 1000;
}

/** Creates a value for each key, and keeps it for at least `keepMs` after its last use. */
function keepWhileUsed<T>(create: () => T, keepMs: number, clock: Pick<Clock, 'now'>) {
  const values = createExpiring<T>(MAX_BUCKETS, clock.now);
  return (key: string, now: number): T => {
    const until = now + keepMs;
    const kept = values.extend(key, until);
    if (kept !== undefined) return kept;
    const value = create();
    values.set(key, value, until);
    return value;
  };
}

export type Expiring<T> = ReturnType<typeof createExpiring<T>>;

/**
 * A cache whose values expire. Above `max` entries the oldest are dropped, so that an attacker
 * cannot fill the memory.
 */
export function createExpiring<T>(max: number, now: () => number) {
  const entries = new Map<string, { readonly value: T; until: number; isExtended: boolean }>();

  /**
   * Deletes expired and surplus entries from the front of the map. Most entries have the same
   * lifetime, so insertion order is roughly expiry order. `extend` only marks an entry, and this
   * function moves it to the back when it gets to it.
   */
  const deleteExpired = () => {
    for (const [key, entry] of entries) {
      const hasExpired = entry.until <= now();
      if (!hasExpired && !entry.isExtended && entries.size <= max) return;
      entries.delete(key);
      if (hasExpired || !entry.isExtended) continue;
      entry.isExtended = false;
      entries.set(key, entry);
    }
  };
  return {
    get: (key: string): T | undefined => {
      const found = entries.get(key);
      return found && found.until > now() ? found.value : undefined;
    },
    set: (key: string, value: T, until: number): void => {
      entries.delete(key);
      entries.set(key, { value, until, isExtended: false });
      deleteExpired();
    },
    delete: (key: string): void => void entries.delete(key),
    /**
     * Changes when a value expires, and returns it. Unlike `get`, it may find an expired value.
     * This costs a tenth of `set`.
     */
    extend: (key: string, until: number): T | undefined => {
      const found = entries.get(key);
      if (found === undefined) return undefined;
      found.until = until;
      found.isExtended = true;
      return found.value;
    },
    get size() {
      return entries.size;
    },
  };
}

/**
 * Remembers the result of `read` by its key, for `ttlMs`. Callers with the same key share one read.
 * An error is not remembered.
 */
export function createReadCache<T>(max: number, ttlMs: number, now: () => number) {
  const cache = createExpiring<Promise<T>>(max, now);
  return (key: string, read: () => Promise<T>): Promise<T> => {
    const last = cache.get(key);
    if (last !== undefined) return last;
    const value = read();
    cache.set(key, value, now() + ttlMs);
    value.catch(() => cache.delete(key));
    return value;
  };
}
