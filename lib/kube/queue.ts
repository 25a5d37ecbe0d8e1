/** A work queue like client-go's, with backoff after errors. It also shares the workers fairly between groups, such as namespaces. */

import { setImmediate } from 'node:timers/promises';
import { backoffMs, KubeError } from './errors.ts';

export type QueueOptions = {
  /** If this throws, the key is tried again after a backoff. */
  readonly work: (key: string) => Promise<void>;
  /** Called with each error, and with the wait that follows. */
  readonly onError: (key: string, error: unknown, waitMs: number) => void;
  /** The least time between two turns of a key, in ms. Default: none. */
  readonly restMs?: (key: string) => number;
  /** Called when work on a key begins, with the time that it waited. */
  readonly onStart?: (waitedMs: number) => void;
  /** Keys that are worked on at once. */
  readonly workers: number;
  /** Groups share the workers, so that a busy group does not keep others waiting. Default: all keys are one group. */
  readonly groups?: {
    readonly of: (key: string) => string;
    /** The most keys of one group that are worked on at once. */
    readonly most: number;
    /** Default: a group never rests. */
    readonly allowance?: TimeShare;
  };
  readonly time?: Time;
  readonly random?: () => number;
};

export type Time = {
  /** Monotonic, in ms. */
  readonly now: () => number;
  /** Since 1970, in ms. Only `addAt` needs it. */
  readonly wall: () => number;
  /** Returns how to cancel it. */
  readonly after: (ms: number, run: () => void) => () => void;
  /** Resolves when timers and sockets have had their turn. Default: at once. */
  readonly letOthersRun?: () => Promise<void>;
};

/** A queue of keys. A key waits only once, however often it is added, and is never worked on twice at the same time. */
export type Queue = {
  /**
   * The key is worked on as soon as a worker is free. If it is being worked on now, it has another turn after that. A key that rests has its turn after the rest.
   * After a failure it waits for a second, or for the server's Retry-After.
   */
  readonly add: (key: string) => void;
  /** The same after `ms`. The earliest of several calls wins. */
  readonly addAfter: (key: string, ms: number) => void;
  /** The same, at a time of the wall clock in ms since 1970. */
  readonly addAt: (key: string, at: number) => void;
  /** Keys that are due, and wait for a worker. */
  readonly depth: () => number;
  /** Takes no more keys. Resolves when the work under way has ended. */
  readonly stop: () => Promise<void>;
};

const BACKOFF = { baseMs: 200, maxMs: 60_000 };
/** A key that is added during its backoff is tried sooner, since the reason may be gone. It still waits for this time. */
const MIN_RETRY_MS = 1_000;
/** With more than 31 bits, setTimeout fires at once. */
const MAX_TIMEOUT_MS = 2 ** 31 - 1;

export function createQueue(options: QueueOptions): Queue {
  const { work, onError, restMs = () => 0, onStart = () => {}, workers, groups, time = REAL_TIME, random = Math.random } = options;
  const groupOf = groups?.of ?? (() => '');
  const ready = createGroupQueues(groupOf, groups?.most ?? workers);
  const allowances = groups?.allowance === undefined ? null : createAllowances(groups.allowance);
  const running = new Map<string, Promise<void>>();
  const timers = new Map<string, { readonly at: number; readonly cancel: () => void }>();
  /** Keys that must wait: after `times` failures in a row, or to rest. */
  const delayed = new Map<string, { readonly times: number; readonly until: number }>();
  let stopped = false;
  /** Cancels the timer that `wakeAfter` has set. */
  let cancelWake = (): void => {};

  const add = (key: string): void => {
    const delayMs = (delayed.get(key)?.until ?? 0) - time.now();
    if (delayMs > 0) return addAfter(key, delayMs);
    if (stopped) return;
    cancelTimer(key);
    ready.add(key, time.now());
    startWorkers();
  };

  const addAfter = (key: string, ms: number): void => {
    const at = time.now() + Math.max(0, ms);
    const existing = timers.get(key);
    // The key is ready already, or will be sooner.
    if (stopped || ready.has(key) || (existing && existing.at <= at)) return;
    existing?.cancel();
    setTimer(key, at);
  };

  const setTimer = (key: string, at: number): void => {
    const due = () => {
      if (time.now() < at) return setTimer(key, at);
      timers.delete(key);
      add(key);
    };
    timers.set(key, { at, cancel: time.after(Math.min(Math.max(0, Math.ceil(at - time.now())), MAX_TIMEOUT_MS), due) });
  };

  const cancelTimer = (key: string): void => {
    timers.get(key)?.cancel();
    timers.delete(key);
  };

  const startWorkers = (): void => {
    let shortestRestMs = Number.POSITIVE_INFINITY;
    const isResting = (group: string): boolean => {
      const ms = allowances?.restMs(group, time.now()) ?? 0;
      if (ms > 0) shortestRestMs = Math.min(shortestRestMs, ms);
      return ms > 0;
    };
    while (running.size < workers) {
      const next = ready.next(running, isResting);
      if (next === null) return wakeAfter(shortestRestMs);
      const { key, since } = next;
      running.set(
        key,
        // Some work does no I/O. Without this pause, such work would keep the Lease from being renewed.
        (time.letOthersRun?.() ?? Promise.resolve()).then(() => {
          if (stopped) return void running.delete(key);
          onStart(time.now() - since);
          return runKey(key);
        }),
      );
    }
  };

  /** Calls `startWorkers` again when the first resting group may work. */
  const wakeAfter = (ms: number): void => {
    cancelWake();
    cancelWake = Number.isFinite(ms) ? time.after(Math.ceil(ms), startWorkers) : () => {};
  };

  const runKey = async (key: string): Promise<void> => {
    const startedAt = time.now();
    try {
      await work(key);
      rest(key);
    } catch (error) {
      retry(key, error);
    } finally {
      running.delete(key);
      allowances?.took(groupOf(key), time.now() - startedAt, time.now());
      startWorkers();
    }
  };

  /** After a success: clears the key's failures, and delays its next turn by `restMs`. */
  const rest = (key: string): void => {
    const now = time.now();
    for (const [other, { times, until }] of delayed) if (times === 0 && until <= now) delayed.delete(other);
    delayed.delete(key);
    const ms = restMs(key);
    if (ms <= 0) return;
    delayed.set(key, { times: 0, until: now + ms });
    if (ready.remove(key)) addAfter(key, ms);
  };

  /** After a failure: the key runs again after its backoff, or sooner if it is added meanwhile. Retry-After is never shortened. */
  const retry = (key: string, error: unknown): void => {
    const times = (delayed.get(key)?.times ?? 0) + 1;
    const retryAfterMs = error instanceof KubeError && error.retryAfterMs !== null ? error.retryAfterMs * (1 + random() / 10) : 0;
    const waitMs = retryAfterMs || backoffMs(times, { ...BACKOFF, random });
    const delayMs = retryAfterMs || Math.min(waitMs, MIN_RETRY_MS);
    delayed.set(key, { times, until: time.now() + delayMs });
    const wasAdded = ready.remove(key);
    addAfter(key, wasAdded ? delayMs : waitMs);
    onError(key, error, waitMs);
  };

  return {
    add,
    addAfter,
    depth: ready.size,
    addAt: (key, at) => addAfter(key, at - time.wall()),
    stop: async () => {
      stopped = true;
      ready.clear();
      cancelWake();
      for (const { cancel } of timers.values()) cancel();
      timers.clear();
      await Promise.all(running.values());
    },
  };
}

const REAL_TIME: Time = {
  now: () => performance.now(),
  wall: Date.now,
  letOthersRun: () => setImmediate(),
  after: (ms, run) => {
    const timer = setTimeout(run, ms);
    return () => clearTimeout(timer);
  },
};

/** Keys that wait for a worker, in a line for each group, such as the policies of a namespace. */
type GroupQueues = {
  readonly has: (key: string) => boolean;
  /** `since`: when the key was due. A key that waits already keeps its place. */
  readonly add: (key: string, since: number) => void;
  readonly remove: (key: string) => boolean;
  /** Takes out the next key; null where none may begin. */
  readonly next: (
    running: ReadonlyMap<string, unknown>,
    isResting?: (group: string) => boolean,
  ) => { readonly key: string; readonly since: number } | null;
  readonly size: () => number;
  readonly clear: () => void;
};

/**
 * The next key comes from the group with the fewest running keys. In a tie, the group that has waited longest wins.
 * So a group with a thousand keys does not block the others. `max`: the most keys of one group that run at once.
 */
function createGroupQueues(groupOf: (key: string) => string, max: number): GroupQueues {
  const queues = new Map<string, Map<string, number>>();
  const remove = (key: string): boolean => {
    const group = groupOf(key);
    const queue = queues.get(group);
    const wasThere = queue?.delete(key) ?? false;
    if (queue?.size === 0) queues.delete(group);
    return wasThere;
  };

  return {
    has: (key) => queues.get(groupOf(key))?.has(key) === true,
    add: (key, since) => {
      const group = groupOf(key);
      const queue = queues.get(group) ?? new Map<string, number>();
      if (!queue.has(key)) queues.set(group, queue.set(key, since));
    },
    remove,
    next: (running, isResting = () => false) => {
      const runningByGroup = new Map<string, number>();
      for (const key of running.keys()) runningByGroup.set(groupOf(key), (runningByGroup.get(groupOf(key)) ?? 0) + 1);
      let [fewest, chosen] = [max, null as { readonly key: string; readonly since: number } | null];
      for (const [group, queue] of queues) {
        const count = runningByGroup.get(group) ?? 0;
        if (count >= fewest || isResting(group)) continue;
        for (const [key, since] of queue) {
          // A key that is being worked on waits until that has ended.
          if (running.has(key)) continue;
          [fewest, chosen] = [count, { key, since }];
          break;
        }
        if (fewest === 0) break;
      }
      if (chosen === null) return null;
      remove(chosen.key);
      // The group goes behind the others.
      const group = groupOf(chosen.key);
      const remaining = queues.get(group);
      if (remaining !== undefined && queues.delete(group)) queues.set(group, remaining);
      return chosen;
    },
    size: () => {
      let size = 0;
      for (const queue of queues.values()) size += queue.size;
      return size;
    },
    clear: () => queues.clear(),
  };
}

/** How much of the workers' time a group may take. */
export type TimeShare = {
  /** The part of one worker's time: 0.5 is half of it. */
  readonly share: number;
  /** A group that was quiet may work for `burstMs * share` before it has to rest. */
  readonly burstMs: number;
};

type Allowances = {
  /** Counts the time that the group's work took. */
  readonly took: (group: string, ms: number, now: number) => void;
  /** For how long the group rests from now on; 0 where it may begin. */
  readonly restMs: (group: string, now: number) => number;
};

/** A group never rests longer: its work may have taken long because the API server was away. */
const LONGEST_REST_MS = 1_000;

/** A group that works all the time has to rest. So others find free workers, and a free API server. */
function createAllowances({ share, burstMs }: TimeShare): Allowances {
  /** For each group, when its work would have ended if it had kept to its share. Past times are deleted. */
  const dueAt = new Map<string, number>();
  return {
    took: (group, ms, now) => {
      for (const [other, at] of dueAt) if (at <= now) dueAt.delete(other);
      const at = Math.max(dueAt.get(group) ?? now, now) + ms / share;
      dueAt.set(group, Math.min(at, now + burstMs + LONGEST_REST_MS));
    },
    restMs: (group, now) => Math.max(0, (dueAt.get(group) ?? now) - burstMs - now),
  };
}
