import { connect, createServer, type Socket } from 'node:net';

/** A TCP proxy that injects network faults. It does not parse TLS or HTTP. */
export type FaultProxy = {
  readonly port: number;
  /** Connections that are open now. */
  readonly open: () => number;
  /** The total number of connections so far. */
  readonly made: () => number;
  /** RST to both ends of every connection. */
  readonly reset: () => void;
  /** Silently stops forwarding on existing and new connections. */
  readonly stall: () => void;
  /** Stops forwarding on existing connections only. */
  readonly stallPresent: () => void;
  /** Ends a stall, and forwards the buffered bytes. */
  readonly resume: () => void;
  /** Refuses new connections with ECONNREFUSED. Existing ones keep working. */
  readonly refuse: () => Promise<void>;
  readonly accept: () => Promise<void>;
  /** Resets one connection after the server has sent this many more bytes. */
  readonly cutAfter: (bytes: number) => void;
  readonly close: () => Promise<void>;
};

export async function createFaultProxy(target: {
  readonly host: string;
  readonly port: number;
}): Promise<FaultProxy> {
  const pairs = new Set<Pair>();
  const stalledSockets = new WeakSet<Socket>();
  let stalled = false;
  let bytesUntilCut = Number.POSITIVE_INFINITY;
  let made = 0;

  const server = createServer((client) => {
    made += 1;
    const pair: Pair = { client, upstream: connect(target) };
    pairs.add(pair);
    forward(client, pair.upstream, (bytes) => bytes);
    forward(pair.upstream, client, (bytes) => {
      const forwarded = bytes.subarray(0, bytesUntilCut);
      const isCut = forwarded.length < bytes.length;
      if (isCut) setImmediate(cut, pair);
      bytesUntilCut = isCut ? Number.POSITIVE_INFINITY : bytesUntilCut - forwarded.length;
      return forwarded;
    });
    for (const socket of [client, pair.upstream]) {
      socket.on('close', () => {
        pairs.delete(pair);
        (socket === client ? pair.upstream : client).destroy();
      });
      if (stalled) hold(socket);
    }
  });

  const forward = (from: Socket, to: Socket, pass: (bytes: Buffer) => Buffer) => {
    from.on('data', (bytes) => {
      if (!to.write(pass(bytes))) from.pause();
    });
    to.on('drain', () => stalledSockets.has(from) || from.resume());
    from.on('end', () => to.end());
    // The 'close' handler passes a reset on to the other socket.
    from.on('error', () => {});
  };

  const hold = (socket: Socket) => {
    stalledSockets.add(socket);
    socket.pause();
  };
  const release = (socket: Socket) => {
    stalledSockets.delete(socket);
    socket.resume();
  };
  const listen = (port: number) =>
    new Promise<void>((resolve) => server.listen(port, '127.0.0.1', resolve));
  const forEachSocket = (act: (socket: Socket) => void) =>
    [...pairs].forEach(({ client, upstream }) => [client, upstream].forEach(act));

  await listen(0);
  const { port } = server.address() as { port: number };
  return {
    port,
    open: () => pairs.size,
    made: () => made,
    reset: () => [...pairs].forEach(cut),
    stall: () => {
      stalled = true;
      forEachSocket(hold);
    },
    stallPresent: () => forEachSocket(hold),
    resume: () => {
      stalled = false;
      forEachSocket(release);
    },
    refuse: async () => void server.close(),
    accept: () => listen(port),
    cutAfter: (bytes) => {
      bytesUntilCut = bytes;
    },
    close: async () => {
      server.close();
      forEachSocket((socket) => socket.destroy());
    },
  };
}

type Pair = { readonly client: Socket; readonly upstream: Socket };

function cut({ client, upstream }: Pair): void {
  client.resetAndDestroy();
  upstream.resetAndDestroy();
}
