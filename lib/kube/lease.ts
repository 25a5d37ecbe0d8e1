import {
  callOptions,
  type Durations,
  type ElectOptions,
  isFree,
  isHeld,
  type Lease,
  observe,
  type Observed,
  createLeadership,
  createSeat,
  type Reign,
  released,
  renewed,
  rest,
  type Seat,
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
  /** Looks at the Lease now: `hasEnded` may have another answer. */
  readonly look: () => void;
  /** Resolves when the election has ended. Rejects if onLead or onLost throws. */
  readonly ended: Promise<void>;
};

const DURATIONS: Durations = { leaseMs: 15_000, renewDeadlineMs: 10_000, retryMs: 2_000 };

/** Elects one leader at a time, by the rules of client-go: each process trusts its own clock only. */
export function elect(options: ElectOptions): Election {
  const seat = createSeat(options, options.durations ?? DURATIONS);
  return {
    identity: seat.identity,
    isLeading: () => isHeld(seat.leadership),
    holder: () => seat.holder,
    raise: (transitions) => raise(seat, transitions),
    look: () => seat.wake(),
    ended: run(seat),
  };
}

async function run(seat: Seat): Promise<void> {
  while (!seat.signal.aborted) {
    const reign = await campaign(seat);
    if (reign) await rule(seat, reign);
  }
}

/** Tries to take the Lease until we have it; null if the signal comes first. */
export async function campaign(seat: Seat): Promise<Reign | null> {
  let observed: Observed | null = null;
  while (!seat.signal.aborted) {
    const startedAt = performance.now();
    try {
      const lease = await seat.kube.get<Lease>(seat.path, callOptions(seat, seat.signal));
      if (lease) observed = observe(observed, lease, performance.now());
      seat.holder = lease?.spec?.holderIdentity ?? null;
      const hasEnded = seat.holder !== null && seat.hasEnded?.(seat.holder) === true;
      if (!lease || !observed || hasEnded || isFree(lease, seat.identity, observed, performance.now(), seat.durations.leaseMs)) {
        return createLeadership(seat, await take(seat, lease), startedAt);
      }
    } catch (error) {
      if (!seat.signal.aborted) explain(seat, error);
    }
    await rest(seat, seat.signal);
  }
  return null;
}

async function take(seat: Seat, lease: Lease | null): Promise<Lease> {
  const { kube, path, identity, durations } = seat;
  const ours = taken(lease ?? { metadata: { name: seat.name, namespace: seat.namespace } }, identity, durations.leaseMs, Date.now());
  const options = callOptions(seat, seat.signal);
  return lease ? kube.replace(path, ours, options) : kube.create(path.slice(0, path.lastIndexOf('/')), ours, options);
}

function explain({ log, path }: Seat, error: unknown): void {
  const level = isKube(error, 'Conflict') || isKube(error, 'AlreadyExists') ? 'debug' : 'warn';
  log[level]({ path, err: error }, level === 'debug' ? 'another took the Lease first' : 'the Lease could not be read or taken');
}

/** Leads until the Lease is lost or released. */
export async function rule(seat: Seat, reign: Reign): Promise<void> {
  const { signal, log, path } = seat;
  const onStop = () => reign.over.abort(signal.reason);
  signal.addEventListener('abort', onStop, { once: true });
  if (signal.aborted) onStop();
  const disarm = armExpiry(seat, reign);
  [seat.leadership, seat.holder] = [reign, seat.identity];
  log.info({ path, transitions: reign.transitions }, 'we lead');
  try {
    seat.onLead(reign.transitions, reign.over.signal);
    await renewUntilOver(seat, reign);
  } finally {
    signal.removeEventListener('abort', onStop);
    disarm();
    reign.over.abort(lapsed(seat));
    seat.leadership = null;
    log.info({ path, transitions: reign.transitions, message: String(reign.over.signal.reason) }, 'we lead no more');
    await seat.onLost();
    if (signal.aborted && reign.over.signal.reason === signal.reason) await release(seat, reign);
  }
}

/** Raises this leadership's number. A sidecar may have seen a higher one, if the Lease was deleted or restored. */
export async function raise(seat: Seat, transitions: number): Promise<number> {
  const { leadership: reign } = seat;
  if (!isHeld(reign)) throw new Error('only the leader may raise the transitions of the Lease');
  await write(seat, reign, transitions);
  return reign.transitions;
}

async function renewUntilOver(seat: Seat, reign: Reign): Promise<void> {
  for (;;) {
    await rest(seat, reign.over.signal);
    if (!isHeld(reign)) return;
    await write(seat, reign, 0).catch((error: unknown) => {
      if (isHeld(reign)) seat.log.warn({ path: seat.path, err: error }, 'the Lease could not be renewed');
    });
  }
}

function write(seat: Seat, reign: Reign, atLeast: number): Promise<void> {
  const written = reign.writing.then(() => swap(seat, reign, atLeast, 3));
  reign.writing = written.catch(() => {});
  return written;
}

async function swap(seat: Seat, reign: Reign, atLeast: number, tries: number): Promise<void> {
  const askedAt = performance.now();
  const next = renewed(reign.lease, Math.max(atLeast, reign.transitions), Date.now());
  try {
    reign.lease = await seat.kube.replace<Lease>(seat.path, next, callOptions(seat, reign.over.signal));
    reign.transitions = reign.lease.spec?.leaseTransitions ?? reign.transitions;
    reign.heldUntil = askedAt + seat.durations.renewDeadlineMs;
  } catch (error) {
    if (tries === 1 || !(isKube(error, 'Conflict') || isKube(error, 'NotFound'))) throw error;
    await readAgain(seat, reign);
    await swap(seat, reign, atLeast, tries - 1);
  }
}

/** Somebody changed or deleted the Lease. Another holder ends this leadership. Any other change is kept. */
async function readAgain(seat: Seat, reign: Reign): Promise<void> {
  const options = callOptions(seat, reign.over.signal);
  const lease = await seat.kube.get<Lease>(seat.path, options);
  if (lease === null) {
    const { name, namespace } = seat;
    reign.lease = await seat.kube.create(
      seat.path.slice(0, seat.path.lastIndexOf('/')),
      { ...reign.lease, metadata: { name, namespace } },
      options,
    );
  } else if (lease.spec?.holderIdentity === seat.identity) {
    reign.lease = lease;
  } else {
    seat.holder = lease.spec?.holderIdentity ?? null;
    reign.over.abort(new Error(`the Lease is held by ${seat.holder ?? 'nobody'}`));
    reign.over.signal.throwIfAborted();
  }
}

/** Ends the leadership at `heldUntil`, which each renewal moves. Returns how to cancel this. */
function armExpiry(seat: Seat, reign: Reign): () => void {
  let timer: NodeJS.Timeout;
  const check = () => {
    const leftMs = reign.heldUntil - performance.now();
    if (leftMs <= 0) reign.over.abort(lapsed(seat));
    else timer = setTimeout(check, Math.ceil(leftMs));
  };
  check();
  return () => clearTimeout(timer);
}

function lapsed({ durations }: Seat): Error {
  return new Error(`the Lease could not be renewed for ${durations.renewDeadlineMs} ms`);
}

/** Clears the holder, so that the next leader need not wait. If this fails, it only waits longer. */
async function release(seat: Seat, reign: Reign): Promise<void> {
  try {
    // The last renewal may have been written, though it was cut off.
    await reign.writing;
    const lease = await seat.kube.get<Lease>(seat.path, callOptions(seat));
    if (lease?.spec?.holderIdentity !== seat.identity) return;
    await seat.kube.replace(seat.path, released(lease, Date.now()), callOptions(seat));
    seat.holder = null;
  } catch (error) {
    seat.log.warn({ path: seat.path, err: error }, 'the Lease could not be released; the next leader waits until it runs out');
  }
}
