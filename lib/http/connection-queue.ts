/** Decides when a new connection of a listener may begin its handshake. */

import type { Socket } from 'node:net';
import { createBucket, type Rate } from '../limits/limiters.ts';
import type { Cancel, Clock } from '../process/process.ts';
import { createHandshakes, type HandshakeLimits } from './handshakes.ts';

export type Limits = Rate & HandshakeLimits & QueueLimits;

type QueueLimits = {
  /** The most connections in the queue: in all, and from one address. */
  readonly maxWaiting: number;
  readonly maxWaitingPerAddress: number;
  /** A connection that has waited longer is cut at its turn, because its client is giving up. */
  readonly maxWaitMs?: number;
};

/**
 * The limits of the sidecars' port. Behind a NAT all pods of a node share an address, so the limits
 * for one address fit a node's pods. `maxWaiting` is the number that can be admitted in 30 s. A
 * sidecar waits 60 s for the first answer, which limits `maxWaitMs`.
 */
export const LISTENER_LIMITS: Limits = {
  perSecond: 400,
  burst: 800,
  maxHandshakes: 128,
  maxHandshakesPerAddress: 64,
  maxWaiting: 12_000,
  maxWaitingPerAddress: 500,
  maxWaitMs: 55_000,
  timeoutMs: 5_000,
  /**
   * Most handshakes are faster, even when all pods dial. A handshake that is cut has to be
   * repeated.
   */
  slowAfterMs: 1_000,
};

/** While a limit is reached, the queue is checked at this interval. */
const RETRY_MS = 20;

/**
 * A queue of connections that wait for their handshake. When all pods dial at once, waiting is
 * cheaper than refusing and redialling. Addresses take turns, so many connections from one address
 * do not delay the others. The queue limits connections per second, and handshakes under way. One
 * address gets only a part of the handshakes.
 */
export function createAdmission(
  clock: Clock,
  limits: Limits = LISTENER_LIMITS,
  takeTurn = () => true,
) {
  const takeToken = createBucket(limits, clock);
  const handshakes = createHandshakes(clock, limits, () => admitWaiting());
  const queues = createAddressQueues(clock, limits);
  let cancelRetry: Cancel | null = null;
  let isShut = false;

  const retryLater = (): void => {
    cancelRetry ??= clock.after(RETRY_MS, () => {
      cancelRetry = null;
      admitWaiting();
    });
  };

  /** Admits one connection after the other, until none is waiting or a limit is reached. */
  function admitWaiting(): void {
    while (!isShut) {
      const address = findSlot();
      if (address === null) return;
      queues.closeExpired(address);
      const next = queues.first(address);
      if (next === undefined) continue;
      const isWithinRate = takeTurn() && takeToken();
      if (!isWithinRate) return retryLater();
      next.leaveQueue();
      queues.moveToEnd(address);
      handshakes.begin(next.socket, address);
      next.enter();
    }
  }

  /**
   * Returns the first waiting address that may begin a handshake, or null. If all slots are taken,
   * it cuts a slow handshake of a busier address to free one.
   */
  function findSlot(): string | null {
    let maxUnderWay = limits.maxHandshakesPerAddress;
    for (const address of queues.addresses()) {
      const underWay = handshakes.countFrom(address);
      if (underWay >= maxUnderWay) continue;
      if (!handshakes.isFull()) return address;
      const hasSlow = handshakes.hasSlow();
      if (hasSlow && handshakes.freeSlot(underWay + 1)) return address;
      // No event tells us when a handshake becomes slow.
      retryLater();
      if (!hasSlow || underWay === 0) return null;
      // Only an address with fewer handshakes than this one can still get a slot.
      maxUnderWay = underWay;
    }
    return null;
  }

  return {
    /**
     * Calls `enter` when the connection has its turn, now or later. Returns false if the queue is
     * full. The caller then destroys the socket.
     */
    admit: (socket: Socket, enter: () => void): boolean => {
      const isQueued = queues.add(socket, enter);
      if (isQueued) admitWaiting();
      return isQueued;
    },
    /** Marks a connection's handshake as complete, which stops its timeout. */
    completeHandshake: handshakes.end,
    /** Cuts all connections that wait or are in a handshake, and admits no more. */
    shut: (): void => {
      isShut = true;
      queues.cutAll();
      handshakes.cutAll();
    },
  };
}

type Waiting = {
  readonly socket: Socket;
  readonly expiresAt: number;
  readonly enter: () => void;
  readonly leaveQueue: () => void;
};

/** The waiting connections of each address, oldest first. A closed connection leaves its queue. */
function createAddressQueues(clock: Clock, limits: QueueLimits) {
  /** The order of the keys is the order of the turns. No queue is empty. */
  const queues = new Map<string, Set<Waiting>>();
  let total = 0;

  return {
    addresses: () => queues.keys(),
    first: (address: string) => queues.get(address)?.values().next().value,
    /** Returns false if too many connections are waiting. */
    add: (socket: Socket, enter: () => void): boolean => {
      const address = socket.remoteAddress ?? '';
      const queue = queues.get(address) ?? new Set<Waiting>();
      if (total >= limits.maxWaiting || queue.size >= limits.maxWaitingPerAddress) return false;
      const leaveQueue = (): void => {
        if (!queue.delete(waiting)) return;
        total -= 1;
        if (queue.size === 0) queues.delete(address);
        // A stream lives for weeks. Its listener must not keep the queue in memory.
        socket.off('close', leaveQueue);
      };
      const expiresAt = clock.now() + (limits.maxWaitMs ?? Infinity);
      const waiting: Waiting = { socket, expiresAt, enter, leaveQueue };
      queues.set(address, queue.add(waiting));
      total += 1;
      socket.once('close', leaveQueue);
      return true;
    },
    /** Gives all other addresses their turn before this one. */
    moveToEnd: (address: string): void => {
      const queue = queues.get(address);
      queues.delete(address);
      if (queue !== undefined) queues.set(address, queue);
    },
    /**
     * Closes the connections that have waited too long. Their clients are giving up, and spending
     * handshakes on them would make the clients behind them time out too.
     */
    closeExpired: (address: string): void => {
      for (const { socket, expiresAt, leaveQueue } of queues.get(address) ?? []) {
        if (clock.now() < expiresAt) return;
        leaveQueue();
        socket.destroy();
      }
    },
    cutAll: (): void => {
      for (const queue of queues.values()) for (const { socket } of queue) socket.destroy();
    },
  };
}
