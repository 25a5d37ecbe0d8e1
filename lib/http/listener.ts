/**
 * A TCP listener that protects a server from floods of connections. A new connection waits in a queue for its address.
 * It is admitted when the limits allow, and then has a limited time for its handshake: TLS, the request and authentication.
 */

import { type AddressInfo, createServer, type ListenOptions, type Socket } from 'node:net';
import type { Cancel, Clock } from '../process/process.ts';
import { createBucket, type Rate } from '../limits/limiters.ts';
import { type IncomingHttpHeaders, STATUS_CODES } from 'node:http';
import { createAcceptFirst } from './accept-first.ts';

export type ListenerOptions = {
  /** Default: all addresses. */
  readonly host?: string | undefined;
  /** 0 picks a free port. */
  readonly port: number;
  readonly limits: Limits;
  readonly clock: Clock;
  /** Hands an admitted connection to the server. No byte of it has been read yet. */
  readonly enter: (socket: Socket) => void;
  /** Thousands of clients may dial at once, and the kernel must ignore none: see accept-first.ts. */
  readonly expectsCrowd?: boolean;
  /** Called when a new connection is dropped because the queue is full. */
  readonly onBusy?: (() => void) | undefined;
};

export type Listener = Awaited<ReturnType<typeof createListener>>;

/** The kernel's backlog. The default of 511 is too small when all sidecars dial at once, and a refused dial costs a second. */
const BACKLOG = 4096;
/** By default, Linux limits one socket's backlog to 4,096 connections. So a crowd gets this many sockets on the same port. */
const CROWD_SOCKETS = 8;

/** TCP keepalive probes start after this time. Then ten probes follow, one a second. */
export const KEEPALIVE_MS = 16_000;

const TCP = {
  noDelay: true,
  keepAlive: true,
  keepAliveInitialDelay: KEEPALIVE_MS,
  allowHalfOpen: true,
  pauseOnConnect: true,
} as const;

/**
 * Listens on a port that untrusted clients can reach, and hands connections to a server. Every port of the operator has a listener.
 * Connections are limited before TLS, so a refused connection costs no handshake.
 */
export async function createListener({
  host,
  port,
  limits,
  clock,
  enter,
  onBusy,
  expectsCrowd,
}: ListenerOptions) {
  const acceptFirst = expectsCrowd ? createAcceptFirst() : null;
  const admission = createAdmission(clock, limits, acceptFirst?.takeTurn);
  const open = new Set<Socket>();
  const onConnection = (socket: Socket) => {
    socket.on('error', () => socket.destroy());
    acceptFirst?.accepted();
    if (!admission.admit(socket, () => enter(socket))) {
      onBusy?.();
      return void socket.destroy();
    }
    open.add(socket);
    socket.once('close', () => open.delete(socket));
  };
  const address = { host, port, backlog: BACKLOG };
  // With port 0, the kernel could pick a port that another listener shares.
  const sharesPort = expectsCrowd === true && port !== 0;
  const servers = sharesPort
    ? await listenOnSharedPort(address, onConnection)
    : ([await listen(address, onConnection)] as const);

  const closed = servers.map((server) => new Promise((resolve) => server.once('close', resolve)));
  const shut = () => {
    for (const server of servers) server.close();
    admission.shut();
  };
  return {
    port: (servers[0].address() as AddressInfo).port,
    /** A crowd is expected, but the system has refused some of its sockets. */
    lacksSockets: sharesPort && servers.length < CROWD_SOCKETS,
    // The server must call this to keep a connection open beyond `limits.timeoutMs`.
    completeHandshake: admission.completeHandshake,
    /** Accepts no more connections, and cuts those that have not completed their handshake. */
    shut,
    /** Like `shut`, but cuts all connections. */
    close: async () => {
      shut();
      for (const socket of open) socket.destroy();
      await Promise.all(closed);
    },
  };
}

async function listen(options: ListenOptions, onConnection: (socket: Socket) => void) {
  const server = createServer(TCP, onConnection);
  await new Promise<void>((resolve, reject) =>
    server.once('error', reject).listen(options, resolve),
  );
  return server;
}

/** Opens up to `CROWD_SOCKETS` sockets. On a system that cannot share a port, it opens one. */
async function listenOnSharedPort(options: ListenOptions, onConnection: (socket: Socket) => void) {
  const tryShared = () => listen({ ...options, reusePort: true }, onConnection).catch(() => null);
  const first = (await tryShared()) ?? (await listen(options, onConnection));
  const others = await Promise.all(Array.from({ length: CROWD_SOCKETS - 1 }, tryShared));
  return [first, ...others.filter((it) => it !== null)] as const;
}

/**
 * Identifies a connection by its peer. The socket object cannot do that, because the server may
 * only have the TLS socket that wraps it.
 */
type Address = {
  readonly remoteAddress?: string | undefined;
  readonly remotePort?: number | undefined;
};

export type Limits = Rate & {
  /** The most handshakes under way: in all, and from one address. */
  readonly maxHandshakes: number;
  readonly maxHandshakesPerAddress: number;
  /** The most connections in the queue: in all, and from one address. */
  readonly maxWaiting: number;
  readonly maxWaitingPerAddress: number;
  /** A connection that has waited longer is cut at its turn, because its client is giving up. */
  readonly maxWaitMs?: number;
  /** A handshake that takes longer is cut. */
  readonly timeoutMs: number;
  /** A younger handshake is not cut to free a slot for another address. */
  readonly slowAfterMs: number;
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

type Handshake = {
  readonly socket: Socket;
  readonly from: string;
  readonly cancel: Cancel;
  readonly since: number;
};

/** Tracks the handshakes of admitted connections. A handshake is TLS, the request and the TokenReview together. */
function createHandshakes(clock: Clock, limits: Limits, onEnd: () => void) {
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
    /** Cuts the oldest handshake of the address with the most handshakes, if it is slow and the address has more than `count`. */
    freeSlot: (count: number): boolean => {
      let busiest: Set<Socket> = new Set();
      for (const sockets of byAddress.values()) if (sockets.size > busiest.size) busiest = sockets;
      const [oldest] = busiest;
      if (
        oldest === undefined ||
        busiest.size <= count ||
        !isSlow(underWay.get(addressKey(oldest)))
      )
        return false;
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

/** The request line and the headers. Header names are in lower case. Of a repeated header, the last one counts. */
export type RequestHead = {
  readonly method: string;
  readonly url: string;
  readonly headers: IncomingHttpHeaders;
};

/** The same limit as in Node's HTTP server. */
const MAX_HEAD_BYTES = 16 * 1024;
const MAX_HEADERS = 100;
const REQUEST_LINE = /^([A-Z]+) (\S+) HTTP\/1\.[01]$/;

/**
 * Reads the head of a connection's first request. Calls `onHead` once, with the head or with the reason why there is none.
 * The socket is then paused, and its bytes can be read again from the start. The listener limits the time.
 * Node's HTTP server is not safe before authentication: it parses all bytes of a read at once, and 2,500 requests take 200 ms of CPU.
 */
export function readHead(
  socket: Socket,
  onHead: (head: RequestHead | 'too large' | 'malformed') => void,
): void {
  let received = Buffer.alloc(0);
  const onEnd = () => socket.destroy();
  const onData = (chunk: Buffer) => {
    const searchFrom = Math.max(0, received.length - 3);
    received = Buffer.concat([received, chunk]);
    const end = received.subarray(0, MAX_HEAD_BYTES).indexOf('\r\n\r\n', searchFrom);
    if (end === -1 && received.length < MAX_HEAD_BYTES) return;
    socket.off('data', onData).off('end', onEnd).pause().unshift(received);
    onHead(end === -1 ? 'too large' : parseHead(received.toString('latin1', 0, end)));
  };
  socket.on('error', destroySocket).on('data', onData).on('end', onEnd).resume();
}

/** This is not a closure, because a closure would keep the request and its token in memory as long as the connection. */
function destroySocket(this: Socket): void {
  this.destroy();
}

function parseHead(text: string): RequestHead | 'too large' | 'malformed' {
  const [requestLine = '', ...lines] = text.split('\r\n');
  const [, method, url] = REQUEST_LINE.exec(requestLine) ?? [];
  if (lines.length > MAX_HEADERS) return 'too large';
  if (method === undefined || url === undefined || !lines.every((line) => line.includes(':')))
    return 'malformed';
  const headers = lines.map((line) => [
    line.slice(0, line.indexOf(':')).toLowerCase(),
    line.slice(line.indexOf(':') + 1).trim(),
  ]);
  return { method, url, headers: Object.fromEntries(headers) as IncomingHttpHeaders };
}

/** `type` is the content type. Default: plain text. `reason` follows the status. Default: the usual words for the status. */
export type HttpReply = {
  readonly status: number;
  readonly body: string;
  readonly type?: string;
  readonly reason?: string;
};

/** Sends the answer, and closes the connection. */
export function sendAnswer(
  socket: Socket,
  { status, body, type = 'text/plain', reason = STATUS_CODES[status] }: HttpReply,
): void {
  const headers = `connection: close\r\ncontent-type: ${type}\r\ncontent-length: ${Buffer.byteLength(body)}`;
  socket.end(`HTTP/1.1 ${status} ${reason}\r\n${headers}\r\n\r\n${body}`, () => socket.destroy());
}
