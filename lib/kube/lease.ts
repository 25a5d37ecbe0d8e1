/**
 * Leader election by a Lease. One period in which this process leads is a leadership, and the
 * Lease's `leaseTransitions` numbers it.
 */

import { randomUUID } from 'node:crypto';
import type { V1LeaseSpec, V1ObjectMeta } from '@kubernetes/client-node';
import pLimit from 'p-limit';
import type { Log } from '../process/process.ts';
import type { ApiFields, ApiJson } from './api-types.ts';
import { type Kube, LEASES, pathOf } from './client.ts';
import { isKube } from './errors.ts';

const DURATIONS: Durations = { leaseMs: 15_000, renewDeadlineMs: 10_000, retryMs: 2_000 };
/** How often one renewal is tried if somebody else changes or deletes the Lease meanwhile. */
const RENEW_TRIES = 3;

type ElectOptions = {
  readonly kube: Pick<Kube, 'get' | 'create' | 'replace'>;
  readonly namespace: string;
  readonly name: string;
  /** The pod's name; a random part is added for each process. */
  readonly identity: string;
  readonly durations?: Durations;
  /**
   * Called when this process becomes the leader. `transitions` is the number of this leadership,
   * which only grows. `signal` aborts when the leadership ends.
   */
  readonly onLead: (transitions: number, signal: AbortSignal) => void;
  /** Called when the leadership ends. It is awaited before the Lease is released. */
  readonly onLost: () => void | Promise<void>;
  /** Ends the election. A leader then releases the Lease, so that the next one need not wait. */
  readonly signal: AbortSignal;
  /** Whether that holder is known to be dead. Its Lease is then taken before it expires. */
  readonly hasEnded?: (identity: string) => boolean;
  readonly log: Log;
};

/** In ms; lease > renewDeadline > retry. */
export type Durations = {
  /** How long other replicas wait after the last renewal that they saw. Use whole seconds. */
  readonly leaseMs: number;
  /** A leader steps down if it cannot renew the Lease within this time. */
  readonly renewDeadlineMs: number;
  readonly retryMs: number;
};

export type Election = ReturnType<typeof elect>;

/**
 * Elects one leader at a time, by the rules of client-go: each process trusts its own clock only.
 */
export function elect(options: ElectOptions) {
  const { kube, namespace, name, signal, log, durations = DURATIONS } = options;
  const identity = `${options.identity}_${randomUUID()}`;
  const collectionPath = pathOf(LEASES, { namespace });
  const path = pathOf(LEASES, { namespace, name });
  /** A request has half of the deadline, so that one that hangs does not lose the Lease. */
  const timeoutMs = durations.renewDeadlineMs / 2;
  let current: Leadership | null = null;
  let holder: string | null = null;
  let endWait = () => {};

  return {
    identity,
    /** Compares with the clock, so it is false at once when a frozen process wakes up too late. */
    isLeading: () => isHeld(current),
    /** The last holder that we saw; null while there is none. */
    holder: () => holder,
    /**
     * Raises this leadership's number to at least `transitions`, and returns the new number.
     * Sidecars refuse a leader whose number is lower than one that they have seen, which can happen
     * after the Lease was deleted or restored. Throws if this process is not the leader.
     */
    raise: async (transitions: number): Promise<number> => {
      const leadership = current;
      if (!isHeld(leadership))
        throw new Error('only the leader may raise the transitions of the Lease');
      await queueRenewal(leadership, transitions);
      return leadership.transitions;
    },
    /** Reads the Lease now. Call it when the holder's process may have ended. */
    poll: () => endWait(),
    /** Resolves when the election has ended. Rejects if onLead or onLost throws. */
    ended: run(),
  };

  async function run(): Promise<void> {
    while (!signal.aborted) {
      const leadership = await acquire();
      if (leadership) await lead(leadership);
    }
  }

  /** Tries to take the Lease until we have it; null if the signal comes first. */
  async function acquire(): Promise<Leadership | null> {
    let observed: LeaseObservation | null = null;
    while (!signal.aborted) {
      // Count from before the request, so that our deadline comes before that of other replicas.
      const heldUntil = performance.now() + durations.renewDeadlineMs;
      try {
        const lease = await kube.get<Lease>(path, { signal, timeoutMs });
        if (lease) observed = observe(observed, lease, performance.now());
        holder = lease?.spec?.holderIdentity ?? null;
        const hasEnded = holder !== null && options.hasEnded?.(holder) === true;
        const mayTake =
          !lease ||
          !observed ||
          hasEnded ||
          isFree(lease, identity, observed, performance.now(), durations.leaseMs);
        if (mayTake) return createLeadership(await take(lease), heldUntil);
      } catch (error) {
        if (signal.aborted) return null;
        if (isKube(error, 'Conflict', 'AlreadyExists'))
          log.debug({ path, err: error }, 'another replica acquired the Lease first');
        else log.warn({ path, err: error }, 'the Lease could not be read or taken');
      }
      await waitForRetry(signal);
    }
    return null;
  }

  function take(lease: Lease | null): Promise<Lease> {
    const acquired = taken(
      lease ?? { metadata: { name, namespace } },
      identity,
      durations.leaseMs,
      Date.now(),
    );
    return lease
      ? kube.replace(path, acquired, { signal, timeoutMs })
      : kube.create(collectionPath, acquired, { signal, timeoutMs });
  }

  /** Leads until the Lease is lost or released. */
  async function lead(leadership: Leadership): Promise<void> {
    const { over } = leadership;
    const expire = () =>
      over.abort(new Error(`the Lease could not be renewed for ${durations.renewDeadlineMs} ms`));
    const onStop = () => over.abort(signal.reason);
    signal.addEventListener('abort', onStop, { once: true });
    if (signal.aborted) onStop();
    const cancelExpiry = whenExpired(leadership, expire);
    current = leadership;
    holder = identity;
    log.info({ path, transitions: leadership.transitions }, 'we lead');
    try {
      options.onLead(leadership.transitions, over.signal);
      await renewUntilOver(leadership);
    } finally {
      signal.removeEventListener('abort', onStop);
      cancelExpiry();
      expire();
      current = null;
      log.info(
        { path, transitions: leadership.transitions, message: String(over.signal.reason) },
        'this replica is no longer the leader',
      );
      await options.onLost();
      // Release the Lease only if we were told to stop. In any other case it is lost already.
      if (signal.aborted && over.signal.reason === signal.reason) await release(leadership);
    }
  }

  async function renewUntilOver(leadership: Leadership): Promise<void> {
    for (;;) {
      await waitForRetry(leadership.over.signal);
      if (!isHeld(leadership)) return;
      await queueRenewal(leadership).catch((error: unknown) => {
        if (isHeld(leadership)) log.warn({ path, err: error }, 'the Lease could not be renewed');
      });
    }
  }

  function queueRenewal(leadership: Leadership, minTransitions = 0): Promise<void> {
    return leadership.inTurn(() => renew(leadership, minTransitions, RENEW_TRIES));
  }

  async function renew(
    leadership: Leadership,
    minTransitions: number,
    triesLeft: number,
  ): Promise<void> {
    const heldUntil = performance.now() + durations.renewDeadlineMs;
    const next = renewed(
      leadership.lease,
      Math.max(minTransitions, leadership.transitions),
      Date.now(),
    );
    try {
      leadership.lease = await kube.replace<Lease>(path, next, {
        signal: leadership.over.signal,
        timeoutMs,
      });
      leadership.transitions = leadership.lease.spec?.leaseTransitions ?? leadership.transitions;
      leadership.heldUntil = heldUntil;
    } catch (error) {
      if (triesLeft === 1 || !isKube(error, 'Conflict', 'NotFound')) throw error;
      leadership.lease = await readAgain(leadership);
      await renew(leadership, minTransitions, triesLeft - 1);
    }
  }

  /**
   * Somebody changed or deleted the Lease. Another holder ends this leadership. Any other change is
   * kept.
   */
  async function readAgain({ lease: ours, over }: Leadership): Promise<Lease> {
    const callOptions = { signal: over.signal, timeoutMs };
    const lease = await kube.get<Lease>(path, callOptions);
    if (lease === null)
      return kube.create(collectionPath, { ...ours, metadata: { name, namespace } }, callOptions);
    if (lease.spec?.holderIdentity === identity) return lease;
    holder = lease.spec?.holderIdentity ?? null;
    over.abort(new Error(`the Lease is held by ${holder ?? 'nobody'}`));
    throw over.signal.reason;
  }

  /**
   * Clears the holder, so that the next leader need not wait. If this fails, it only waits longer.
   */
  async function release(leadership: Leadership): Promise<void> {
    try {
      // Read the Lease again: an aborted renewal may still have changed its resourceVersion.
      const lease = await leadership.inTurn(() => kube.get<Lease>(path, { timeoutMs }));
      if (lease?.spec?.holderIdentity !== identity) return;
      await kube.replace(path, released(lease, Date.now()), { timeoutMs });
      holder = null;
    } catch (error) {
      log.warn(
        { path, err: error },
        'the Lease could not be released; the next leader waits until it runs out',
      );
    }
  }

  /**
   * Waits for `retryMs`, or until `poll`. The time has jitter, so that candidates do not all poll
   * at once.
   */
  async function waitForRetry(until: AbortSignal): Promise<void> {
    const { promise, resolve } = Promise.withResolvers<void>();
    const wake = () => resolve();
    const timer = setTimeout(wake, durations.retryMs * (1 + Math.random() / 5));
    until.addEventListener('abort', wake);
    endWait = wake;
    if (!until.aborted) await promise;
    until.removeEventListener('abort', wake);
    clearTimeout(timer);
  }
}

/**
 * Calls `expire` at `heldUntil`, which each renewal moves. Returns the function that cancels this.
 */
function whenExpired(leadership: Leadership, expire: () => void): () => void {
  let timer: NodeJS.Timeout;
  const check = () => {
    const leftMs = leadership.heldUntil - performance.now();
    if (leftMs <= 0) expire();
    else timer = setTimeout(check, Math.ceil(leftMs));
  };
  check();
  return () => clearTimeout(timer);
}

export type Leadership = ReturnType<typeof createLeadership>;

export function createLeadership(lease: Lease, heldUntil: number) {
  return {
    lease,
    transitions: lease.spec?.leaseTransitions ?? 0,
    /**
     * Until when we lead, on the monotonic clock. It counts from the start of the last successful
     * write.
     */
    heldUntil,
    /** Aborts when this leadership ends. */
    over: new AbortController(),
    /** Runs the writes to the Lease one after another, so that they do not conflict. */
    inTurn: pLimit(1),
  };
}

/** Compares with the clock, since timers are late in a process that was frozen. */
export function isHeld(leadership: Leadership | null): leadership is Leadership {
  return (
    leadership !== null &&
    !leadership.over.signal.aborted &&
    performance.now() < leadership.heldUntil
  );
}

/** A coordination.k8s.io/v1 Lease. Fields that are not named here are kept as they are. */
export type Lease = {
  readonly metadata: ApiFields<V1ObjectMeta, 'namespace' | 'resourceVersion', 'name'>;
  readonly spec?: LeaseSpec;
};

type LeaseSpec = ApiJson<Omit<V1LeaseSpec, 'holderIdentity'>> & {
  /** Null or absent if the Lease was released. */
  readonly holderIdentity?: string | null;
};

/**
 * The last change of the Lease that we saw, by our own monotonic clock. The times in the Lease are
 * not used, since clocks differ.
 */
type LeaseObservation = { readonly fingerprint: string; readonly at: number };

export function observe(
  before: LeaseObservation | null,
  { spec = {} }: Lease,
  now: number,
): LeaseObservation {
  const fingerprint = JSON.stringify([spec.holderIdentity, spec.renewTime, spec.leaseTransitions]);
  return before?.fingerprint === fingerprint ? before : { fingerprint, at: now };
}

/**
 * Whether we may take the Lease. It was released, or not renewed in time, or it is ours already,
 * since the answer to our write was lost.
 */
export function isFree(
  { spec = {} }: Lease,
  identity: string,
  observed: LeaseObservation,
  now: number,
  leaseMs: number,
): boolean {
  if (!spec.holderIdentity || spec.holderIdentity === identity) return true;
  const durationMs = spec.leaseDurationSeconds ? spec.leaseDurationSeconds * 1000 : leaseMs;
  return now - observed.at >= durationMs;
}

/**
 * The Lease with us as its holder. Each leadership has its own number, also the second one of the
 * same process.
 */
export function taken(lease: Lease, identity: string, leaseMs: number, wallClockMs: number): Lease {
  const leaseTransitions = (lease.spec?.leaseTransitions ?? 0) + 1;
  const time = microTime(wallClockMs);
  const times = {
    leaseDurationSeconds: Math.ceil(leaseMs / 1000),
    acquireTime: time,
    renewTime: time,
  };
  return {
    ...lease,
    spec: { ...lease.spec, holderIdentity: identity, ...times, leaseTransitions },
  };
}

/** The Lease, renewed. `transitions` is never lowered. */
export function renewed(lease: Lease, transitions: number, wallClockMs: number): Lease {
  const leaseTransitions = Math.max(transitions, lease.spec?.leaseTransitions ?? 0);
  return { ...lease, spec: { ...lease.spec, renewTime: microTime(wallClockMs), leaseTransitions } };
}

export function released(lease: Lease, wallClockMs: number): Lease {
  return {
    ...lease,
    spec: {
      ...lease.spec,
      holderIdentity: null,
      leaseDurationSeconds: 1,
      renewTime: microTime(wallClockMs),
    },
  };
}

/** The API server wants exactly six digits after the second. */
function microTime(wallClockMs: number): string {
  return new Date(wallClockMs).toISOString().replace('Z', '000Z');
}
