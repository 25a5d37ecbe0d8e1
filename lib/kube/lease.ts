import {
  callOptions,
  type Durations,
  type ElectOptions,
  isFree,
  isHeld,
  type Lease,
  observe,
  type LeaseObservation,
  createLeadership,
  createElector,
  type Leadership,
  released,
  renewed,
  waitForRetry,
  type Elector,
  taken,
} from './lease-state.ts';
import { isKube } from './errors.ts';

export type { Durations, ElectOptions } from './lease-state.ts';

export type Election = {
  readonly identity: string;
  /** Compares with the clock, so it is false at once when a frozen process wakes up too late. */
  readonly isLeading: () => boolean;
  /** The last holder that we saw; null while there is none. */
  readonly holder: () => string | null;
  /** Raises this leadership's number to at least `transitions`, and answers with the new number. Throws where we do not lead. */
  readonly raise: (transitions: number) => Promise<number>;
  /** Reads the Lease now. Call it when the holder's process may have ended. */
  readonly poll: () => void;
  /** Resolves when the election has ended. Rejects if onLead or onLost throws. */
  readonly ended: Promise<void>;
};

const DURATIONS: Durations = { leaseMs: 15_000, renewDeadlineMs: 10_000, retryMs: 2_000 };

/** Elects one leader at a time, by the rules of client-go: each process trusts its own clock only. */
export function elect(options: ElectOptions): Election {
  const elector = createElector(options, options.durations ?? DURATIONS);
  return {
    identity: elector.identity,
    isLeading: () => isHeld(elector.leadership),
    holder: () => elector.holder,
    raise: (transitions) => raise(elector, transitions),
    poll: () => elector.wake(),
    ended: run(elector),
  };
}

async function run(elector: Elector): Promise<void> {
  while (!elector.signal.aborted) {
    const leadership = await acquire(elector);
    if (leadership) await lead(elector, leadership);
  }
}

/** Tries to take the Lease until we have it; null if the signal comes first. */
async function acquire(elector: Elector): Promise<Leadership | null> {
  let observed: LeaseObservation | null = null;
  while (!elector.signal.aborted) {
    const startedAt = performance.now();
    try {
      const lease = await elector.kube.get<Lease>(elector.path, callOptions(elector, elector.signal));
      if (lease) observed = observe(observed, lease, performance.now());
      elector.holder = lease?.spec?.holderIdentity ?? null;
      const hasEnded = elector.holder !== null && elector.hasEnded?.(elector.holder) === true;
      if (!lease || !observed || hasEnded || isFree(lease, elector.identity, observed, performance.now(), elector.durations.leaseMs)) {
        return createLeadership(elector, await take(elector, lease), startedAt);
      }
    } catch (error) {
      if (!elector.signal.aborted) logFailure(elector, error);
    }
    await waitForRetry(elector, elector.signal);
  }
  return null;
}

async function take(elector: Elector, lease: Lease | null): Promise<Lease> {
  const { kube, path, identity, durations } = elector;
  const acquired = taken(
    lease ?? { metadata: { name: elector.name, namespace: elector.namespace } },
    identity,
    durations.leaseMs,
    Date.now(),
  );
  const options = callOptions(elector, elector.signal);
  return lease ? kube.replace(path, acquired, options) : kube.create(path.slice(0, path.lastIndexOf('/')), acquired, options);
}

function logFailure({ log, path }: Elector, error: unknown): void {
  const level = isKube(error, 'Conflict') || isKube(error, 'AlreadyExists') ? 'debug' : 'warn';
  log[level]({ path, err: error }, level === 'debug' ? 'another took the Lease first' : 'the Lease could not be read or taken');
}

/** Leads until the Lease is lost or released. */
async function lead(elector: Elector, leadership: Leadership): Promise<void> {
  const { signal, log, path } = elector;
  const onStop = () => leadership.over.abort(signal.reason);
  signal.addEventListener('abort', onStop, { once: true });
  if (signal.aborted) onStop();
  const disarm = armExpiry(elector, leadership);
  [elector.leadership, elector.holder] = [leadership, elector.identity];
  log.info({ path, transitions: leadership.transitions }, 'we lead');
  try {
    elector.onLead(leadership.transitions, leadership.over.signal);
    await renewUntilOver(elector, leadership);
  } finally {
    signal.removeEventListener('abort', onStop);
    disarm();
    leadership.over.abort(expiryError(elector));
    elector.leadership = null;
    log.info({ path, transitions: leadership.transitions, message: String(leadership.over.signal.reason) }, 'we lead no more');
    await elector.onLost();
    // Release the Lease only if we were told to stop. In any other case it is lost already.
    if (signal.aborted && leadership.over.signal.reason === signal.reason) await release(elector, leadership);
  }
}

/** Raises this leadership's number. A sidecar may have seen a higher one, if the Lease was deleted or restored. */
async function raise(elector: Elector, transitions: number): Promise<number> {
  const { leadership } = elector;
  if (!isHeld(leadership)) throw new Error('only the leader may raise the transitions of the Lease');
  await queueRenewal(elector, leadership, transitions);
  return leadership.transitions;
}

async function renewUntilOver(elector: Elector, leadership: Leadership): Promise<void> {
  for (;;) {
    await waitForRetry(elector, leadership.over.signal);
    if (!isHeld(leadership)) return;
    await queueRenewal(elector, leadership, 0).catch((error: unknown) => {
      if (isHeld(leadership)) elector.log.warn({ path: elector.path, err: error }, 'the Lease could not be renewed');
    });
  }
}

function queueRenewal(elector: Elector, leadership: Leadership, minTransitions: number): Promise<void> {
  const written = leadership.writing.then(() => renew(elector, leadership, minTransitions, 3));
  // The caller gets the error. The next write only waits for this one.
  leadership.writing = written.catch(() => {});
  return written;
}

async function renew(elector: Elector, leadership: Leadership, minTransitions: number, triesLeft: number): Promise<void> {
  const writeStartedAt = performance.now();
  const next = renewed(leadership.lease, Math.max(minTransitions, leadership.transitions), Date.now());
  try {
    leadership.lease = await elector.kube.replace<Lease>(elector.path, next, callOptions(elector, leadership.over.signal));
    leadership.transitions = leadership.lease.spec?.leaseTransitions ?? leadership.transitions;
    leadership.heldUntil = writeStartedAt + elector.durations.renewDeadlineMs;
  } catch (error) {
    if (triesLeft === 1 || !(isKube(error, 'Conflict') || isKube(error, 'NotFound'))) throw error;
    await readAgain(elector, leadership);
    await renew(elector, leadership, minTransitions, triesLeft - 1);
  }
}

/** Somebody changed or deleted the Lease. Another holder ends this leadership. Any other change is kept. */
async function readAgain(elector: Elector, leadership: Leadership): Promise<void> {
  const options = callOptions(elector, leadership.over.signal);
  const lease = await elector.kube.get<Lease>(elector.path, options);
  if (lease === null) {
    const { name, namespace } = elector;
    leadership.lease = await elector.kube.create(
      elector.path.slice(0, elector.path.lastIndexOf('/')),
      { ...leadership.lease, metadata: { name, namespace } },
      options,
    );
  } else if (lease.spec?.holderIdentity === elector.identity) {
    leadership.lease = lease;
  } else {
    elector.holder = lease.spec?.holderIdentity ?? null;
    leadership.over.abort(new Error(`the Lease is held by ${elector.holder ?? 'nobody'}`));
    leadership.over.signal.throwIfAborted();
  }
}

/** Ends the leadership at `heldUntil`, which each renewal moves. Returns how to cancel this. */
function armExpiry(elector: Elector, leadership: Leadership): () => void {
  let timer: NodeJS.Timeout;
  const check = () => {
    const leftMs = leadership.heldUntil - performance.now();
    if (leftMs <= 0) leadership.over.abort(expiryError(elector));
    else timer = setTimeout(check, Math.ceil(leftMs));
  };
  check();
  return () => clearTimeout(timer);
}

function expiryError({ durations }: Elector): Error {
  return new Error(`the Lease could not be renewed for ${durations.renewDeadlineMs} ms`);
}

/** Clears the holder, so that the next leader need not wait. If this fails, it only waits longer. */
async function release(elector: Elector, leadership: Leadership): Promise<void> {
  try {
    // The last renewal may have been written, though it was cut off.
    await leadership.writing;
    const lease = await elector.kube.get<Lease>(elector.path, callOptions(elector));
    if (lease?.spec?.holderIdentity !== elector.identity) return;
    await elector.kube.replace(elector.path, released(lease, Date.now()), callOptions(elector));
    elector.holder = null;
  } catch (error) {
    elector.log.warn({ path: elector.path, err: error }, 'the Lease could not be released; the next leader waits until it runs out');
  }
}
