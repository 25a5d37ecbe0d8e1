import { setImmediate } from 'node:timers/promises';
import { type Allowance, createAllowances, createLines } from './queue-groups.ts';
import { backoffMs, KubeError } from './errors.ts';

export type QueueOptions = {
  /** If this throws, the key is tried again after a backoff. */
  readonly work: (key: string) => Promise<void>;
  /** Called with each error, and with the wait that follows. */
  readonly onError: (key: string, error: unknown, awayMs: number) => void;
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
    readonly allowance?: Allowance;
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
const PACE_MS = 1_000;
/** With more than 31 bits, setTimeout fires at once. */
const LONGEST_MS = 2 ** 31 - 1;

export function createQueue(options: QueueOptions): Queue {
  const { work, onError, restMs = () => 0, onStart = () => {}, workers, groups, time = REAL_TIME, random = Math.random } = options;
  const groupOf = groups?.of ?? (() => '');
  const ready = createLines(groupOf, groups?.most ?? workers);
  const allowances = groups?.allowance === undefined ? null : createAllowances(groups.allowance);
  const running = new Map<string, Promise<void>>();
  const later = new Map<string, { readonly at: number; readonly cancel: () => void }>();
  /** Keys that must wait: after `times` failures in a row, or to rest. */
  const held = new Map<string, { readonly times: number; readonly until: number }>();
  let stopped = false;
  /** Cancels the timer that `wakeAfter` has set. */
  let wake = (): void => {};

  const add = (key: string): void => {
    const heldMs = (held.get(key)?.until ?? 0) - time.now();
    if (heldMs > 0) return addAfter(key, heldMs);
    if (stopped) return;
    forget(key);
    ready.add(key, time.now());
    fill();
  };

  const addAfter = (key: string, ms: number): void => {
    const at = time.now() + Math.max(0, ms);
    const set = later.get(key);
    // The key is ready already, or will be sooner.
    if (stopped || ready.has(key) || (set && set.at <= at)) return;
    set?.cancel();
    sleep(key, at);
  };

  const sleep = (key: string, at: number): void => {
    const due = () => {
      if (time.now() < at) return sleep(key, at);
      later.delete(key);
      add(key);
    };
    later.set(key, { at, cancel: time.after(Math.min(Math.max(0, Math.ceil(at - time.now())), LONGEST_MS), due) });
  };

  const forget = (key: string): void => {
    later.get(key)?.cancel();
    later.delete(key);
  };

  const fill = (): void => {
    let restMs = Number.POSITIVE_INFINITY;
    const rests = (group: string): boolean => {
      const ms = allowances?.restMs(group, time.now()) ?? 0;
      if (ms > 0) restMs = Math.min(restMs, ms);
      return ms > 0;
    };
    while (running.size < workers) {
      const next = ready.next(running, rests);
      if (next === null) return wakeAfter(restMs);
      const { key, since } = next;
      running.set(
        key,
        // Some work does no I/O. Without this pause, such work would keep the Lease from being renewed.
        (time.letOthersRun?.() ?? Promise.resolve()).then(() => {
          if (stopped) return void running.delete(key);
          onStart(time.now() - since);
          return once(key);
        }),
      );
    }
  };

  /** Looks again when the first of the resting groups may work. */
  const wakeAfter = (ms: number): void => {
    wake();
    wake = Number.isFinite(ms) ? time.after(Math.ceil(ms), fill) : () => {};
  };

  const once = async (key: string): Promise<void> => {
    const startedAt = time.now();
    try {
      await work(key);
      rest(key);
    } catch (error) {
      retry(key, error);
    } finally {
      running.delete(key);
      allowances?.took(groupOf(key), time.now() - startedAt, time.now());
      fill();
    }
  };

  const rest = (key: string): void => {
    const now = time.now();
    for (const [other, { times, until }] of held) if (times === 0 && until <= now) held.delete(other);
    held.delete(key);
    const ms = restMs(key);
    if (ms <= 0) return;
    held.set(key, { times: 0, until: now + ms });
    if (ready.remove(key)) addAfter(key, ms);
  };

  const retry = (key: string, error: unknown): void => {
    const times = (held.get(key)?.times ?? 0) + 1;
    const askedMs = error instanceof KubeError && error.retryAfterMs !== null ? error.retryAfterMs * (1 + random() / 10) : 0;
    const awayMs = askedMs || backoffMs(times, { ...BACKOFF, random });
    const heldMs = askedMs || Math.min(awayMs, PACE_MS);
    held.set(key, { times, until: time.now() + heldMs });
    const news = ready.remove(key);
    addAfter(key, news ? heldMs : awayMs);
    onError(key, error, awayMs);
  };

  return {
    add,
    addAfter,
    depth: ready.size,
    addAt: (key, at) => addAfter(key, at - time.wall()),
    stop: async () => {
      stopped = true;
      ready.clear();
      wake();
      for (const { cancel } of later.values()) cancel();
      later.clear();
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
