/** Counts the handshakes under way at a listener, and cuts those that take too long. */

import type { Socket } from 'node:net';
import type { Cancel, Clock } from '../process/process.ts';

export type HandshakeLimits = {
  /** The most handshakes under way: in all, and from one address. */
  readonly maxHandshakes: number;
  readonly maxHandshakesPerAddress: number;
  /** A handshake that takes longer is cut. */
  readonly timeoutMs: number;
  /** A younger handshake is not cut to free a slot for another address. */
  readonly slowAfterMs: number;
};

/**
 * Identifies a connection by its peer. The socket object cannot do that, because the server may
 * only have the TLS socket that wraps it.
 */
type Address = Partial<Pick<Socket, 'remoteAddress' | 'remotePort'>>;

type Handshake = {
  readonly socket: Socket;
  readonly from: string;
  readonly cancel: Cancel;
  readonly since: number;
};

/**
 * Tracks the handshakes of admitted connections. A handshake is TLS, the request and the
 * TokenReview together.
 */
export function createHandshakes(clock: Clock, limits: HandshakeLimits, onEnd: () => void) {
  /** By address and port, the oldest first. */
  const underWay = new Map<string, Handshake>();
  /** By address, the oldest first. */
  const byAddress = new Map<string, Set<Socket>>();

  const isSlow = (handshake: Handshake | undefined) =>
    handshake !== undefined && clock.now() - handshake.since >= limits.slowAfterMs;
  const forget = (name: string): void => {
    const handshake = underWay.get(name);
    if (handshake === undefined) return;
    handshake.cancel();
    underWay.delete(name);
    const sameAddress = byAddress.get(handshake.from);
    sameAddress?.delete(handshake.socket);
    if (sameAddress?.size === 0) byAddress.delete(handshake.from);
  };
  const end = (name: string): void => {
    forget(name);
    onEnd();
  };

  return {
    end: (socket: Address): void => end(addressKey(socket)),
    countFrom: (address: string): number => byAddress.get(address)?.size ?? 0,
    isFull: (): boolean => underWay.size >= limits.maxHandshakes,
    hasSlow: (): boolean => isSlow(underWay.values().next().value),
    begin: (socket: Socket, from: string): void => {
      const name = addressKey(socket);
      const cancelTimeout = clock.after(limits.timeoutMs, () => socket.destroy());
      const onClose = () => {
        if (underWay.get(name) === handshake) end(name);
      };
      const cancel = () => {
        cancelTimeout();
        socket.off('close', onClose);
      };
      const handshake: Handshake = { socket, from, cancel, since: clock.now() };
      // A closed connection may have had the same port, with its close event still pending.
      forget(name);
      underWay.set(name, handshake);
      byAddress.set(from, (byAddress.get(from) ?? new Set()).add(socket));
      socket.once('close', onClose);
    },
    /**
     * Cuts the oldest handshake of the address with the most handshakes, if it is slow and the
     * address has more than `count`.
     */
    freeSlot: (count: number): boolean => {
      let busiest: Set<Socket> = new Set();
      for (const sockets of byAddress.values()) if (sockets.size > busiest.size) busiest = sockets;
      const [oldest] = busiest;
      if (oldest === undefined || busiest.size <= count) return false;
      if (!isSlow(underWay.get(addressKey(oldest)))) return false;
      forget(addressKey(oldest));
      oldest.destroy();
      return true;
    },
    cutAll: (): void => {
      for (const { socket } of underWay.values()) socket.destroy();
    },
  };
}

function addressKey({ remoteAddress, remotePort }: Address): string {
  return `${remoteAddress} ${remotePort}`;
}
