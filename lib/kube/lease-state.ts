/** The state of a leader election, and the changes that it makes to a Lease. lease.ts has the loop that uses them. */

import { randomUUID } from 'node:crypto';
import type { CallOptions, Kube } from './client.ts';
import type { Log } from '../process/process.ts';
import { pathOf } from './paths.ts';

export type ElectOptions = {
  readonly kube: Pick<Kube, 'get' | 'create' | 'replace'>;
  readonly namespace: string;
  readonly name: string;
  /** The pod's name; a random part is added for each process. */
  readonly identity: string;
  readonly durations?: Durations;
  /** We lead from now on. `transitions`: the number of this leadership, which only grows. `signal`: aborts when the leadership ends. */
  readonly onLead: (transitions: number, signal: AbortSignal) => void;
  /** We lead no more. The Lease is released when this has resolved, so that work under way can end first. */
  readonly onLost: () => void | Promise<void>;
  /** Ends the election. A leader then releases the Lease, so that the next one need not wait. */
  readonly signal: AbortSignal;
  /** Whether the process with that identity is known to have ended: then nobody waits until its Lease runs out. Default: nothing is known. */
  readonly hasEnded?: (identity: string) => boolean;
  readonly log: Log;
};

/** In ms; lease > renewDeadline > retry. */
export type Durations = {
  /** Others take the Lease so long after the last renewal that they saw. Whole seconds. */
  readonly leaseMs: number;
  /** A leader that cannot renew for so long stops leading. */
  readonly renewDeadlineMs: number;
  readonly retryMs: number;
};

/** The state of this process in an election. */
export type Elector = ElectOptions & {
  readonly path: string;
  readonly identity: string;
  readonly durations: Durations;
  leadership: Leadership | null;
  holder: string | null;
  /** Ends the wait in `waitForRetry`. */
  wake: () => void;
};

export type Leadership = {
  lease: Lease;
  transitions: number;
  /** Until when we lead, on the monotonic clock. It counts from the start of the last successful write. */
  heldUntil: number;
  /** Aborts when this leadership ends. */
  readonly over: AbortController;
  /** Resolves when the last write to the Lease has ended. Writes follow one another, so that they do not conflict. */
  writing: Promise<unknown>;
};

const LEASES = { apiVersion: 'coordination.k8s.io/v1', plural: 'leases' };

export function createElector(options: ElectOptions, durations: Durations): Elector {
  const { namespace, name } = options;
  const identity = `${options.identity}_${randomUUID()}`;
  return { ...options, path: pathOf(LEASES, { namespace, name }), identity, durations, leadership: null, holder: null, wake: () => {} };
}

/** `writeStartedAt`: when the write began, since the server may count from then on. */
export function createLeadership({ durations }: Elector, lease: Lease, writeStartedAt: number): Leadership {
  const heldUntil = writeStartedAt + durations.renewDeadlineMs;
  return { lease, transitions: lease.spec?.leaseTransitions ?? 0, heldUntil, over: new AbortController(), writing: Promise.resolve() };
}

/** Compares with the clock, since timers are late in a process that was frozen. */
export function isHeld(leadership: Leadership | null): leadership is Leadership {
  return leadership !== null && !leadership.over.signal.aborted && performance.now() < leadership.heldUntil;
}

/** A call has half of the deadline, so that one that hangs does not lose the Lease. */
export function callOptions({ durations }: Elector, signal?: AbortSignal): CallOptions {
  return { signal, timeoutMs: durations.renewDeadlineMs / 2 };
}

/** Waits for `retryMs`, or until `wake`. The time has jitter, so that candidates do not all poll at once. */
export async function waitForRetry(elector: Elector, signal: AbortSignal): Promise<void> {
  const { promise, resolve: wake } = Promise.withResolvers<void>();
  const timer = setTimeout(wake, elector.durations.retryMs * (1 + Math.random() / 5));
  const onAbort = () => wake();
  signal.addEventListener('abort', onAbort);
  elector.wake = wake;
  if (!signal.aborted) await promise;
  signal.removeEventListener('abort', onAbort);
  clearTimeout(timer);
}

/** A coordination.k8s.io/v1 Lease. Fields that are not named here are kept as they are. */
export type Lease = {
  readonly metadata: { readonly name: string; readonly namespace?: string; readonly resourceVersion?: string };
  readonly spec?: LeaseSpec;
};

export type LeaseSpec = {
  /** Null or not there: released. */
  readonly holderIdentity?: string | null;
  readonly leaseDurationSeconds?: number;
  readonly acquireTime?: string;
  readonly renewTime?: string;
  readonly leaseTransitions?: number;
};

/** The last change of the Lease that we saw, by our own monotonic clock. The times in the Lease are not used, since clocks differ. */
export type LeaseObservation = { readonly mark: string; readonly at: number };

export function observe(before: LeaseObservation | null, { spec = {} }: Lease, now: number): LeaseObservation {
  const mark = JSON.stringify([spec.holderIdentity, spec.renewTime, spec.leaseTransitions]);
  return before?.mark === mark ? before : { mark, at: now };
}

/** Whether we may take the Lease. It was released, or not renewed in time, or it is ours already, since the answer to our write was lost. */
export function isFree({ spec = {} }: Lease, identity: string, observed: LeaseObservation, now: number, leaseMs: number): boolean {
  if (!spec.holderIdentity || spec.holderIdentity === identity) return true;
  const durationMs = spec.leaseDurationSeconds ? spec.leaseDurationSeconds * 1000 : leaseMs;
  return now - observed.at >= durationMs;
}

/** The Lease with us as its holder. Each leadership has its own number, also the second one of the same process. */
export function taken(lease: Lease, identity: string, leaseMs: number, wallClockMs: number): Lease {
  const leaseTransitions = (lease.spec?.leaseTransitions ?? 0) + 1;
  const time = microTime(wallClockMs);
  const spec = {
    holderIdentity: identity,
    leaseDurationSeconds: Math.ceil(leaseMs / 1000),
    acquireTime: time,
    renewTime: time,
    leaseTransitions,
  };
  return { ...lease, spec: { ...lease.spec, ...spec } };
}

/** The Lease, renewed. `transitions` is never lowered. */
export function renewed(lease: Lease, transitions: number, wallClockMs: number): Lease {
  const leaseTransitions = Math.max(transitions, lease.spec?.leaseTransitions ?? 0);
  return { ...lease, spec: { ...lease.spec, renewTime: microTime(wallClockMs), leaseTransitions } };
}

export function released(lease: Lease, wallClockMs: number): Lease {
  return { ...lease, spec: { ...lease.spec, holderIdentity: null, leaseDurationSeconds: 1, renewTime: microTime(wallClockMs) } };
}

/** The API server wants exactly six digits after the second. */
function microTime(wallClockMs: number): string {
  return new Date(wallClockMs).toISOString().replace('Z', '000Z');
}
