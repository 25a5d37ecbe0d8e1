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
 * The limits of the sidecars' port. Behind a NAT all pods of a node share an address, so the limits for one address fit a node's pods.
 * `maxWaiting` is the number that can be admitted in 30 s. A sidecar waits 60 s for the first answer, which limits `maxWaitMs`.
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
  /** Most handshakes are faster, even when all pods dial. A handshake that is cut has to be repeated. */
  slowAfterMs: 1_000,
};

type Waiting = { readonly enter: () => void; readonly expiresAt: number };

/** While a limit is reached, the queue is checked at this interval. */
const RETRY_MS = 20;

/**
 * A queue of connections that wait for their handshake. When all pods dial at once, waiting is cheaper than refusing and redialling.
 * Addresses take turns, so many connections from one address do not delay the others.
 * The queue limits connections per second, and handshakes under way. One address gets only a part of the handshakes.
 */
export function createAdmission(
  clock: Clock,
  limits: Limits = LISTENER_LIMITS,
  takeTurn = () => true,
) {
  const takeToken = createBucket(limits, clock);
  const handshakes = createHandshakes(clock, limits, () => admitWaiting());
  /** The waiting connections, by address. The first address is served next. */
  const queues = new Map<string, Map<Socket, Waiting>>();
  let waiting = 0;
  let cancelRetry: Cancel | null = null;
  let isShut = false;

  const retryLater = (): void => {
    cancelRetry ??= clock.after(RETRY_MS, () => {
      cancelRetry = null;
      admitWaiting();
    });
  };

  /**
   * Closes the connections that have waited too long. Their clients are giving up, and spending
   * handshakes on them would make the clients behind them time out too.
   */
  function closeExpired(queue: Map<Socket, Waiting>): void {
    for (const [socket, { expiresAt }] of queue) {
      if (clock.now() < expiresAt) return;
      queue.delete(socket);
      waiting -= 1;
      socket.destroy();
    }
  }

  /** Lets in every connection whose turn it is. */
  function admitWaiting(): void {
    if (isShut) return;
    // If no slot can be freed for an address, none can for an address with as many handshakes.
    let maxUnderWay = limits.maxHandshakesPerAddress;
    for (const [from, queue] of queues) {
      const underWay = handshakes.countFrom(from);
      if (underWay >= maxUnderWay) continue;
      // All slots are taken. A slow handshake of a busier address may be cut to free one.
      if (handshakes.isFull()) {
        if (!handshakes.hasSlow()) return retryLater();
        if (!handshakes.freeSlot(underWay + 1)) {
          retryLater();
          if (underWay === 0) return;
          maxUnderWay = underWay;
          continue;
        }
      }
      closeExpired(queue);
      if (queue.size > 0 && !(takeTurn() && takeToken())) return retryLater();
      const [first] = queue;
      queues.delete(from);
      if (first === undefined) continue;
      const [socket, { enter }] = first;
      queue.delete(socket);
      waiting -= 1;
      // The address goes to the end, where this loop comes to it once more.
      if (queue.size > 0) queues.set(from, queue);
      handshakes.begin(socket, from);
      enter();
    }
  }

  return {
    /** Calls `enter` when the connection has its turn, now or later. False: too many wait already, and the caller destroys the socket. */
    admit: (socket: Socket, enter: () => void): boolean => {
      const from = socket.remoteAddress ?? '';
      const queue = queues.get(from) ?? new Map<Socket, Waiting>();
      if (waiting >= limits.maxWaiting || queue.size >= limits.maxWaitingPerAddress) return false;
      const removeFromQueue = () => {
        if (queue.delete(socket)) waiting -= 1;
        if (queue.size === 0 && queues.get(from) === queue) queues.delete(from);
      };
      // A stream lives for weeks. Its listener must not keep the queue in memory.
      const onAdmitted = () => {
        socket.off('close', removeFromQueue);
        enter();
      };
      const expiresAt = clock.now() + (limits.maxWaitMs ?? Infinity);
      queues.set(from, queue.set(socket, { enter: onAdmitted, expiresAt }));
      waiting += 1;
      socket.once('close', removeFromQueue);
      admitWaiting();
      return true;
    },
    /** Marks a connection's handshake as complete, which stops its timeout. */
    completeHandshake: handshakes.end,
    /** Cuts all connections that wait or are in a handshake, and admits no more. */
    shut: (): void => {
      isShut = true;
      for (const queue of queues.values()) for (const socket of queue.keys()) socket.destroy();
      handshakes.cutAll();
    },
  };
}
