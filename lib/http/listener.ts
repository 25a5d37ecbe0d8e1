/**
 * A TCP listener that protects a server from floods of connections. A new connection waits in a
 * queue for its address. It is admitted when the limits allow, and then has a limited time for its
 * handshake: TLS, the request and authentication.
 */

import { type AddressInfo, createServer, type ListenOptions, type Socket } from 'node:net';
import type { Clock } from '../process/process.ts';
import { createAcceptFirst } from './accept-first.ts';
import { createAdmission, type Limits } from './connection-queue.ts';

export type ListenerOptions = {
  /** Default: all addresses. */
  readonly host?: string | undefined;
  /** 0 picks a free port. */
  readonly port: number;
  readonly limits: Limits;
  readonly clock: Clock;
  /** Hands an admitted connection to the server. No byte of it has been read yet. */
  readonly enter: (socket: Socket) => void;
  /**
   * Thousands of clients may dial at once, and the kernel must ignore none: see accept-first.ts.
   */
  readonly expectsCrowd?: boolean;
  /** Called when a new connection is dropped because the queue is full. */
  readonly onBusy?: (() => void) | undefined;
};

export type Listener = Awaited<ReturnType<typeof createListener>>;

/**
 * The kernel's backlog. The default of 511 is too small when all sidecars dial at once, and a
 * refused dial costs a second.
 */
const BACKLOG = 4096;
/**
 * By default, Linux limits one socket's backlog to 4,096 connections. So a crowd gets this many
 * sockets on the same port.
 */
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
 * Listens on a port that untrusted clients can reach, and hands connections to a server. Every port
 * of the operator has a listener. Connections are limited before TLS, so a refused connection costs
 * no handshake.
 */
export async function createListener(options: ListenerOptions) {
  const { host, port, limits, clock, enter, onBusy, expectsCrowd } = options;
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
