/**
 * Leader election by a Lease. One period in which this process leads is a leadership, and the
 * Lease's `leaseTransitions` numbers it.
 */

import { randomUUID } from 'node:crypto';
import type { V1LeaseSpec, V1ObjectMeta } from '@kubernetes/client-node';
import pLimit from 'p-limit';
import type { Log } from '../process/process.ts';
import type { ApiFields, ApiJson } from './api-types.ts';
import { type Kube, LEASES, pathIn, pathOf } from './client.ts';
import { isKube } from './errors.ts';

/** How often one renewal is tried if somebody else changes or deletes the Lease meanwhile. */
const RENEW_TRIES = 3;

type ElectOptions = {
  readonly kube: Pick<Kube, 'get' | 'create' | 'replace'>;
  readonly namespace: string;
  readonly name: string;
  /** The pod's name; a random part is added for each process. */
  readonly identity: string;
  readonly durations: Durations;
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
  const candidate: Candidate = {
    ...options,
    identity: `${options.identity}_${randomUUID()}`,
    client: createLeaseClient(options),
    leadership: null,
    endWait: () => {},
  };
  return {
    identity: candidate.identity,
    /** Compares with the clock, so it is false at once when a frozen process wakes up too late. */
    isLeading: () => isHeld(candidate.leadership),
    holder: candidate.client.holder,
    /**
     * Raises this leadership's number to at least `transitions`, and returns the new number.
     * Sidecars refuse a leader whose number is lower than one that they have seen, which can happen
     * after the Lease was deleted or restored. Throws if this process is not the leader.
     */
    raise: async (transitions: number): Promise<number> => {
      const { leadership } = candidate;
      if (!isHeld(leadership))
        throw new Error('only the leader may raise the transitions of the Lease');
      await leadership.inTurn(() => renew(candidate, leadership, transitions));
      return leadership.transitions;
    },
    /** Reads the Lease now. Call it when the holder's process may have ended. */
    poll: () => candidate.endWait(),
    /** Resolves when the election has ended. Rejects if onLead or onLost throws. */
    ended: run(candidate),
  };
}

/** This process in the election. */
type Candidate = ElectOptions & {
  readonly client: ReturnType<typeof createLeaseClient>;
  /** Null while another replica leads. */
  leadership: Leadership | null;
  /** Ends the current `waitForRetry`. */
  endWait: () => void;
};

/** Reads and writes the one Lease. */
function createLeaseClient({ kube, namespace, name, durations }: ElectOptions) {
  const path = pathOf(LEASES, { namespace, name });
  /** A request has half of the deadline, so that one that hangs does not lose the Lease. */
  const timeoutMs = durations.renewDeadlineMs / 2;
  let holder: string | null = null;
  const noteHolder = <Answer extends Lease | null>(lease: Answer): Answer => {
    holder = lease?.spec?.holderIdentity ?? null;
    return lease;
  };
  return {
    path,
    /** The last holder that we saw; null while there is none. */
    holder: () => holder,
    get: (signal?: AbortSignal) => kube.get<Lease>(path, { signal, timeoutMs }).then(noteHolder),
    replace: (lease: Lease, signal?: AbortSignal) =>
      kube.replace<Lease>(path, lease, { signal, timeoutMs }).then(noteHolder),
    create: (lease: Lease, signal: AbortSignal) =>
      kube.create<Lease>(pathIn(LEASES, namespace), lease, { signal, timeoutMs }).then(noteHolder),
  };
}

async function run(candidate: Candidate): Promise<void> {
  while (!candidate.signal.aborted) {
    const leadership = await acquire(candidate);
    if (leadership) await lead(candidate, leadership);
  }
}

/** Tries to take the Lease until we have it; null if the signal comes first. */
async function acquire(candidate: Candidate): Promise<Leadership | null> {
  const { client, identity, durations, hasEnded, signal, log } = candidate;
  const { path } = client;
  let observed: LeaseObservation | null = null;
  while (!signal.aborted) {
    // Count from before the request, so that our deadline comes before that of other replicas.
    const heldUntil = performance.now() + durations.renewDeadlineMs;
    try {
      const lease = await client.get(signal);
      if (lease === null) return createLeadership(await take(candidate, null), heldUntil);
      observed = observe(observed, lease, performance.now());
      const holder = lease.spec?.holderIdentity ?? null;
      const isHolderDead = holder !== null && hasEnded?.(holder) === true;
      if (isHolderDead || isFree(lease, identity, observed, performance.now(), durations.leaseMs))
        return createLeadership(await take(candidate, lease), heldUntil);
    } catch (error) {
      if (signal.aborted) return null;
      if (isKube(error, 'Conflict', 'AlreadyExists'))
        log.debug({ path, err: error }, 'another replica acquired the Lease first');
      else log.warn({ path, err: error }, 'the Lease could not be read or taken');
    }
    await waitForRetry(candidate, signal);
  }
  return null;
}

function take(candidate: Candidate, lease: Lease | null): Promise<Lease> {
  const { client, name, namespace, identity, durations, signal } = candidate;
  const before = lease ?? { metadata: { name, namespace } };
  const ours = taken(before, identity, durations.leaseMs, Date.now());
  return lease ? client.replace(ours, signal) : client.create(ours, signal);
}

/** Leads until the Lease is lost or released. */
async function lead(candidate: Candidate, leadership: Leadership): Promise<void> {
  const { client, durations, signal, log } = candidate;
  const { path } = client;
  const { over } = leadership;
  const expire = () =>
    over.abort(new Error(`the Lease could not be renewed for ${durations.renewDeadlineMs} ms`));
  const onStop = () => over.abort(signal.reason);
  signal.addEventListener('abort', onStop, { once: true });
  if (signal.aborted) onStop();
  const cancelExpiry = whenExpired(leadership, expire);
  candidate.leadership = leadership;
  log.info({ path, transitions: leadership.transitions }, 'we lead');
  try {
    candidate.onLead(leadership.transitions, over.signal);
    await renewUntilOver(candidate, leadership);
  } finally {
    signal.removeEventListener('abort', onStop);
    cancelExpiry();
    expire();
    candidate.leadership = null;
    log.info(
      { path, transitions: leadership.transitions, message: String(over.signal.reason) },
      'this replica is no longer the leader',
    );
    await candidate.onLost();
    // Release the Lease only if we were told to stop. In any other case it is lost already.
    if (signal.aborted && over.signal.reason === signal.reason)
      await release(candidate, leadership);
  }
}

async function renewUntilOver(candidate: Candidate, leadership: Leadership): Promise<void> {
  const { client, log } = candidate;
  for (;;) {
    await waitForRetry(candidate, leadership.over.signal);
    if (!isHeld(leadership)) return;
    try {
      await leadership.inTurn(() => renew(candidate, leadership, 0));
    } catch (error) {
      if (isHeld(leadership))
        log.warn({ path: client.path, err: error }, 'the Lease could not be renewed');
    }
  }
}

async function renew(candidate: Candidate, leadership: Leadership, minTransitions: number) {
  const { client, durations } = candidate;
  for (let tries = 1; ; tries += 1) {
    const heldUntil = performance.now() + durations.renewDeadlineMs;
    const transitions = Math.max(minTransitions, leadership.transitions);
    const next = renewed(leadership.lease, transitions, Date.now());
    try {
      leadership.lease = await client.replace(next, leadership.over.signal);
      leadership.transitions = leadership.lease.spec?.leaseTransitions ?? leadership.transitions;
      leadership.heldUntil = heldUntil;
      return;
    } catch (error) {
      if (tries === RENEW_TRIES || !isKube(error, 'Conflict', 'NotFound')) throw error;
      leadership.lease = await readAgain(candidate, leadership);
    }
  }
}

/**
 * Somebody changed or deleted the Lease. Another holder ends this leadership. Any other change is
 * kept.
 */
async function readAgain(candidate: Candidate, { lease: ours, over }: Leadership): Promise<Lease> {
  const { client, name, namespace, identity } = candidate;
  const lease = await client.get(over.signal);
  if (lease === null) return client.create({ ...ours, metadata: { name, namespace } }, over.signal);
  const holder = lease.spec?.holderIdentity;
  if (holder === identity) return lease;
  over.abort(new Error(`the Lease is held by ${holder ?? 'nobody'}`));
  throw over.signal.reason;
}

/**
 * Clears the holder, so that the next leader need not wait. If this fails, it only waits longer.
 */
async function release({ client, identity, log }: Candidate, { inTurn }: Leadership) {
  try {
    // Read the Lease again: an aborted renewal may still have changed its resourceVersion.
    const lease = await inTurn(() => client.get());
    if (lease?.spec?.holderIdentity === identity) await client.replace(released(lease, Date.now()));
  } catch (error) {
    log.warn(
      { path: client.path, err: error },
      'the Lease could not be released; the next leader waits until it runs out',
    );
  }
}

/**
 * Waits for `retryMs`, or until `poll`. The time has jitter, so that candidates do not all poll at
 * once.
 */
async function waitForRetry(candidate: Candidate, until: AbortSignal): Promise<void> {
  const { promise, resolve } = Promise.withResolvers<void>();
  const wake = () => resolve();
  const timer = setTimeout(wake, candidate.durations.retryMs * (1 + Math.random() / 5));
  until.addEventListener('abort', wake);
  candidate.endWait = wake;
  if (!until.aborted) await promise;
  until.removeEventListener('abort', wake);
  clearTimeout(timer);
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

type Leadership = ReturnType<typeof createLeadership>;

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
  const leaseDurationSeconds = Math.ceil(leaseMs / 1000);
  const time = microTime(wallClockMs);
  const times = { leaseDurationSeconds, acquireTime: time, renewTime: time };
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
  const times = { leaseDurationSeconds: 1, renewTime: microTime(wallClockMs) };
  return { ...lease, spec: { ...lease.spec, holderIdentity: null, ...times } };
}

/** The API server wants exactly six digits after the second. */
function microTime(wallClockMs: number): string {
  return new Date(wallClockMs).toISOString().replace('Z', '000Z');
}
