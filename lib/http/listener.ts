import { type AddressInfo, createServer, type Socket } from 'node:net';
import type { Cancel, Clock } from '../process/process.ts';
import { createBucket, type Rate } from '../limits/limiters.ts';
import type { IncomingMessage, Server } from 'node:http';
import { Server as TlsServer } from 'node:tls';

export type ListenerOptions = {
  /** Default: all addresses. */
  readonly host?: string | undefined;
  /** 0 takes a free one. */
  readonly port: number;
  readonly limits: Limits;
  readonly clock: Clock;
  /** The connection has its turn, and belongs to a server from now on. Nothing was read of it so far. */
  readonly enter: (socket: Socket) => void;
  /** A connection was cut, since too many wait already. */
  readonly onBusy?: (() => void) | undefined;
};

export type Listener = {
  readonly port: number;
  /** The connection has done what it came for, and is not timed any more. */
  readonly entered: Admission['entered'];
  /** Lets no connection in any more, and cuts those that have not entered. */
  readonly shut: () => void;
  /** Shuts, and cuts what is still open. */
  readonly close: () => Promise<void>;
};

/** Connections that wait in the kernel. When a whole fleet redials, the usual 511 are too few, and a refused dial costs the sidecar a second. */
const BACKLOG = 4096;

/** TCP asks a silent peer whether it is there: first after this time, then each second, ten times. */
export const KEEPALIVE_MS = 16_000;

const TCP = { noDelay: true, keepAlive: true, keepAliveInitialDelay: KEEPALIVE_MS, allowHalfOpen: true, pauseOnConnect: true } as const;

/**
 * Listens on a port that strangers reach, and hands connections to the server behind it. Every port of the operator has one.
 * Connections are limited before TLS, so that a refused connection costs no handshake.
 */
export async function createListener({ host, port, limits, clock, enter, onBusy }: ListenerOptions): Promise<Listener> {
  const admission = createAdmission(clock, limits);
  const open = new Set<Socket>();
  const listener = createServer(TCP, (socket) => {
    socket.on('error', () => socket.destroy());
    if (!admission.admit(socket, () => enter(socket))) {
      onBusy?.();
      return void socket.destroy();
    }
    open.add(socket);
    socket.once('close', () => open.delete(socket));
  });
  await new Promise<void>((resolve, reject) => listener.once('error', reject).listen({ port, host, backlog: BACKLOG }, resolve));

  const closed = new Promise<void>((resolve) => listener.once('close', resolve));
  const shut = () => {
    listener.close();
    admission.shut();
  };
  return {
    port: (listener.address() as AddressInfo).port,
    entered: admission.entered,
    shut,
    close: () => {
      shut();
      for (const socket of open) socket.destroy();
      return closed;
    },
  };
}

/**
 * A line of connections that wait for their handshake. Each pod of a fleet that dials at once costs one handshake, and not one for each try.
 * Addresses take turns, so that nobody waits for the crowd of another address.
 * Two things are limited: connections in a second, and handshakes under way. One address may have fewer than all together.
 */
export type Admission = {
  /** Calls `enter` when the connection has its turn, now or later. False: too many wait already, and the caller destroys the socket. */
  readonly admit: (socket: Socket, enter: () => void) => boolean;
  /** The connection has become a stream, and is not timed any more. */
  readonly entered: (socket: Address) => void;
  /** Cuts all that wait or shake hands, and lets nobody in any more. */
  readonly shut: () => void;
};

/** The TCP connection and the TLS socket on top of it are different objects: their address is the same. */
type Address = { readonly remoteAddress?: string | undefined; readonly remotePort?: number | undefined };

export type Limits = Rate & {
  /** Handshakes under way. */
  readonly atOnce: number;
  readonly atOnceFromOne: number;
  readonly waiting: number;
  readonly waitingFromOne: number;
  /** A handshake that takes longer is cut. */
  readonly withinMs: number;
  /** A handshake that has had less time is not cut to make room for another address. */
  readonly unhurriedMs: number;
};

/**
 * For the sidecars' port. Behind a NAT all pods of a node share an address, so one address has room for a node's pods.
 * As many may wait as have their turn within 30 s: then a sidecar gives up its dial.
 */
export const LISTENER_LIMITS: Limits = {
  perSecond: 400,
  burst: 800,
  atOnce: 128,
  atOnceFromOne: 64,
  waiting: 12_000,
  waitingFromOne: 500,
  withinMs: 5_000,
  /** Most handshakes take less, also while a whole fleet dials. One that is cut half done would be done again. */
  unhurriedMs: 1_000,
};

/** While the limits are reached, the line is looked at this often. */
const AGAIN_MS = 20;

export function createAdmission(clock: Clock, limits: Limits = LISTENER_LIMITS): Admission {
  const take = createBucket(limits, clock);
  const handshakes = createHandshakes(clock, limits, () => letIn());
  /** By address, the next one first: its connections that wait, each with what happens at its turn. */
  const lines = new Map<string, Map<Socket, () => void>>();
  let waiting = 0;
  let again: Cancel | null = null;
  let isShut = false;

  const lookAgain = (): void => {
    again ??= clock.after(AGAIN_MS, () => {
      again = null;
      letIn();
    });
  };

  /** Lets in every connection whose turn it is. */
  function letIn(): void {
    if (isShut) return;
    for (const [from, line] of lines) {
      const underWay = handshakes.countFrom(from);
      if (underWay >= limits.atOnceFromOne) continue;
      if (handshakes.isFull()) {
        if (!handshakes.hasSlow()) return lookAgain();
        if (!handshakes.makeRoom(underWay + 1)) {
          lookAgain();
          // If one address without handshakes cannot enter, no other can.
          if (underWay === 0) return;
          continue;
        }
      }
      if (!take()) return lookAgain();
      const [first] = line;
      lines.delete(from);
      if (first === undefined) continue;
      const [socket, enter] = first;
      line.delete(socket);
      waiting -= 1;
      // The address goes to the end, where this loop comes to it once more.
      if (line.size > 0) lines.set(from, line);
      handshakes.begin(socket, from);
      enter();
    }
  }

  return {
    admit: (socket, enter) => {
      const from = socket.remoteAddress ?? '';
      const line = lines.get(from) ?? new Map<Socket, () => void>();
      if (waiting >= limits.waiting || line.size >= limits.waitingFromOne) return false;
      const leave = () => {
        if (line.delete(socket)) waiting -= 1;
        if (line.size === 0 && lines.get(from) === line) lines.delete(from);
      };
      // A stream lives for weeks, and must not keep the line in memory that it waited in.
      const turn = () => {
        socket.off('close', leave);
        enter();
      };
      lines.set(from, line.set(socket, turn));
      waiting += 1;
      socket.once('close', leave);
      letIn();
      return true;
    },
    entered: handshakes.end,
    shut: () => {
      isShut = true;
      for (const line of lines.values()) for (const socket of line.keys()) socket.destroy();
      handshakes.cutAll();
    },
  };
}

type Handshake = { readonly socket: Socket; readonly from: string; readonly cancel: Cancel; readonly since: number };

/** Connections that have had their turn and have not become a stream: TLS, the request and the TokenReview together. */
function createHandshakes(clock: Clock, limits: Limits, onEnd: () => void) {
  /** By address and port, the oldest first. */
  const underWay = new Map<string, Handshake>();
  /** By address, the oldest first. */
  const byAddress = new Map<string, Set<Socket>>();

  const isSlow = (handshake: Handshake | undefined) => handshake !== undefined && clock.now() - handshake.since >= limits.unhurriedMs;
  const forget = (name: string): void => {
    const handshake = underWay.get(name);
    if (handshake === undefined) return;
    handshake.cancel();
    underWay.delete(name);
    const others = byAddress.get(handshake.from);
    others?.delete(handshake.socket);
    if (others?.size === 0) byAddress.delete(handshake.from);
  };
  const end = (name: string): void => {
    forget(name);
    onEnd();
  };

  return {
    end: (socket: Address): void => end(nameOf(socket)),
    countFrom: (address: string): number => byAddress.get(address)?.size ?? 0,
    isFull: (): boolean => underWay.size >= limits.atOnce,
    hasSlow: (): boolean => isSlow(underWay.values().next().value),
    begin: (socket: Socket, from: string): void => {
      const name = nameOf(socket);
      const late = clock.after(limits.withinMs, () => socket.destroy());
      const onClose = () => {
        if (underWay.get(name) === handshake) end(name);
      };
      const cancel = () => {
        late();
        socket.off('close', onClose);
      };
      const handshake: Handshake = { socket, from, cancel, since: clock.now() };
      // An ended connection had the same port, and we have not been told of its end yet.
      forget(name);
      underWay.set(name, handshake);
      byAddress.set(from, (byAddress.get(from) ?? new Set()).add(socket));
      socket.once('close', onClose);
    },
    /** Cuts the oldest handshake of the address that has the most: if it is slow, and the address has more than `count`. */
    makeRoom: (count: number): boolean => {
      let max: Set<Socket> = new Set();
      for (const sockets of byAddress.values()) if (sockets.size > max.size) max = sockets;
      const [oldest] = max;
      if (oldest === undefined || max.size <= count || !isSlow(underWay.get(nameOf(oldest)))) return false;
      forget(nameOf(oldest));
      oldest.destroy();
      return true;
    },
    cutAll: (): void => {
      for (const { socket } of underWay.values()) socket.destroy();
    },
  };
}

function nameOf({ remoteAddress, remotePort }: Address): string {
  return `${remoteAddress} ${remotePort}`;
}

/** Node's parser of one connection. It is not documented; stop-reading.test.ts fails if Node changes it. */
type Parser = { onIncoming: (request: IncomingMessage & { readonly upgrade: boolean }, keepAlive: boolean) => number };

/** Tells the parser to skip the body, and to drop the rest of the bytes that it was given. */
const STOP = 2;

/**
 * Parses no body of a connection's last request, and serves no further request. If a further one comes in a later write, the connection is cut.
 * By default, the first request is the last one. `nth` counts from 1.
 *
 * Node parses all bytes of a read at once, also after `socket.destroy()`. One write can hold 2,500 requests, or 10,000 chunks of a body: 50 to 200 ms of CPU.
 */
export function stopReadingAfter(server: Server, isLast: (request: IncomingMessage, nth: number) => boolean = () => true): void {
  server.on(server instanceof TlsServer ? 'secureConnection' : 'connection', (socket: Socket & { readonly parser: Parser }) => {
    const { parser } = socket;
    const serve = parser.onIncoming;
    let requests = 0;
    parser.onIncoming = (request, keepAlive) => {
      const next = serve(request, keepAlive);
      if (request.upgrade || !isLast(request, ++requests)) return next;
      parser.onIncoming = () => (socket.destroy(), STOP);
      return STOP;
    };
  });
}
