/**
 * Reads config from ZooKeeper, which speaks its own binary protocol over TCP. The preset comes
 * first, and then the client. `since` is a digest of the nodes in the last poll, and is null in the
 * first one.
 */

import { createHash } from 'node:crypto';
import type { Socket } from 'node:net';
import type { SERVERS, Tree } from '../../crds/external/servers.ts';
import {
  type Preset,
  passwordKeys,
  type ReadResult,
  type Reason,
  RefusedError,
  refused,
  toContent,
} from './preset.ts';

const MAX_NODES = 2_000;
/** The longest session timeout that a server grants by default. */
const SESSION_MS = 40_000;

/**
 * Each poll opens a session, and reads the nodes. If they have not changed, it waits for one of
 * their watches.
 */
export const zookeeper: Preset<typeof SERVERS.zookeeper.schema> = (spec) => ({
  supportsLongPoll: true,
  login: passwordKeys(spec.login),
  waitMs: SESSION_MS,
  talk: async (socket, since, login, signal) => {
    const client = openZooKeeper(socket);
    try {
      await client.begin(login.length === 0 ? null : login.join(':'));
      const rootPath = `/${(spec.key ?? spec.prefix ?? '').replace(/^\/+|\/+$/g, '')}`;
      const nodes: Node[] = [];
      // The tree is read one level at a time. The server answers in the order of the requests.
      for (let paths: readonly string[] = [rootPath]; paths.length > 0; ) {
        if (nodes.length + paths.length > MAX_NODES)
          return refused('TooLarge', `there are more than ${MAX_NODES} nodes below ${rootPath}`);
        const level = await Promise.all(paths.map(client.read));
        nodes.push(...level);
        const parents =
          spec.prefix === undefined ? [] : level.filter(({ hasChildren }) => hasChildren);
        paths = (await Promise.all(parents.map(({ path }) => client.childrenOf(path)))).flat();
      }
      const digest = digestOf(nodes);
      // `since` is the digest of the last poll. If nothing has changed, wait for a watch. After
      // `news`, the caller polls again.
      if (digest === since)
        return (await client.waitForChange(signal)) ? { kind: 'news', since } : { kind: 'same' };
      return nodesToContent(nodes, spec, rootPath, digest);
    } catch (error) {
      if (error instanceof RangeError)
        return refused('Unreadable', 'the server did not answer with a ZooKeeper message');
      if (!(error instanceof RefusedError)) throw error;
      return error.refusal;
    } finally {
      client.end();
    }
  },
});

type Node = {
  readonly path: string;
  readonly data: Buffer;
  readonly hasChildren: boolean;
  /** The id of the last transaction that changed the node's data. */
  readonly mzxid: bigint;
  /** The id of the last transaction that added or deleted a child. */
  readonly pzxid: bigint;
};

/** The digest covers every node, because a node may change while others are being read. */
function digestOf(nodes: readonly Node[]): string {
  const lines = nodes.map(({ path, mzxid, pzxid }) => `${path} ${mzxid} ${pzxid}\n`);
  return createHash('sha256').update(lines.join('')).digest('hex');
}

function nodesToContent(
  nodes: readonly Node[],
  spec: Tree,
  rootPath: string,
  digest: string,
): ReadResult {
  // The root is copied only if the spec names a single key. An empty node with children is a
  // folder.
  const isCopied = ({ path, data, hasChildren }: Node) =>
    path === rootPath ? spec.key !== undefined : data.length > 0 || !hasChildren;
  const pairs = nodes
    .filter(isCopied)
    .map(({ path, data }) => ({ path: path.slice(1), base64: data.toString('base64') }));
  const newestZxid = nodes.reduce((newest, { mzxid }) => (mzxid > newest ? mzxid : newest), 0n);
  // The version has the format of zkCli.sh.
  const version = `0x${newestZxid.toString(16)}`;
  const tree: Tree = spec.prefix === undefined ? {} : { prefix: `${rootPath.slice(1)}/` };
  return toContent(tree, pairs, { version, since: digest });
}

/** ZooKeeper's operation codes. */
const GET_DATA = 4;
const GET_CHILDREN = 8;
const AUTH = 100;
const CLOSE_SESSION = -11;
/** Special request ids: for a watch event, and for a login. */
const WATCH_EVENT_ID = -1;
const LOGIN_REQUEST_ID = -4;
const ERRORS: Readonly<Record<number, readonly [Reason, string]>> = {
  [-101]: ['NotFound', 'there is no such node'],
  [-102]: ['LoginRefused', 'the login may not read this'],
  [-115]: ['LoginRefused', 'the login was refused'],
};
/** Replies in a session start with a request id (4 bytes), a zxid (8) and an error (4). */
const REPLY_HEADER = { bytes: 16, errorOffset: 12 };
/** The size of a Stat (a node's metadata), and the offsets of its fields. */
const STAT = { bytes: 68, mzxid: 8, children: 56, pzxid: 60 };
/** The memory that a string takes beside its characters. */
const STRING_BYTES = 64;

/**
 * A minimal read-only client for ZooKeeper. Answers come in the order of the requests. `read` and
 * `childrenOf` both set a watch. The npm packages for ZooKeeper have no TLS, and cannot use our
 * address checks.
 */
function openZooKeeper(socket: Socket) {
  const pendingRequests: {
    readonly resolve: (body: Buffer) => void;
    readonly reject: (error: Error) => void;
  }[] = [];
  const watch = Promise.withResolvers<boolean>();
  let receivedBytes = 0;
  let pathBytes = 0;
  let hasSession = false;
  let lastRequestId = 0;
  let sessionMs = SESSION_MS;

  const fail = (error: Error) => {
    for (const { reject } of pendingRequests.splice(0)) reject(error);
    watch.reject(error);
  };
  // Avoids an unhandled rejection if the connection ends and `waitForChange` was never called.
  watch.promise.catch(() => {});
  onEachMessage(socket, onMessage, fail);

  return {
    /** Starts the session. `login` is user:password, or null. */
    begin: async (login: string | null) => {
      // A ConnectRequest: protocol version, last zxid, timeout, session id, password, read-only
      // flag.
      const session = [
        int(0),
        long(0n),
        int(SESSION_MS),
        long(0n),
        text(Buffer.alloc(16)),
        Buffer.of(0),
      ];
      sessionMs = Math.min(SESSION_MS, (await sendRequest(session)).readInt32BE(4));
      hasSession = true;
      if (login !== null)
        await sendRequest([int(LOGIN_REQUEST_ID), int(AUTH), int(0), text('digest'), text(login)]);
    },
    read: async (path: string): Promise<Node> => {
      const body = await requestAndWatch(GET_DATA, path);
      const length = Math.max(0, body.readInt32BE());
      const stat = body.subarray(4 + length);
      if (stat.length < STAT.bytes) throw new RangeError('a Stat is cut off');
      return {
        path,
        data: body.subarray(4, 4 + length),
        hasChildren: stat.readInt32BE(STAT.children) > 0,
        mzxid: stat.readBigInt64BE(STAT.mzxid),
        pzxid: stat.readBigInt64BE(STAT.pzxid),
      };
    },
    childrenOf: async (path: string) => {
      const body = await requestAndWatch(GET_CHILDREN, path);
      const names: string[] = [];
      let at = 4;
      for (let left = body.readInt32BE(); left > 0; left--) {
        const end = at + 4 + body.readUInt32BE(at);
        const child = `${path === '/' ? '' : path}/${body.toString('utf8', at + 4, end)}`;
        // Each child repeats the path of its parent, so a small answer can make gigabytes of paths.
        pathBytes += child.length + STRING_BYTES;
        if (pathBytes > MAX_BYTES)
          throw new RefusedError(
            'TooLarge',
            `the paths of the nodes take more than ${MAX_BYTES / 1024} KiB`,
          );
        names.push(child);
        at = end;
      }
      return names;
    },
    /**
     * Resolves with true if a watch fires, and with false shortly before the session would expire.
     */
    waitForChange: async (signal: AbortSignal) => {
      // This client sends no pings, so the wait must end before the session expires.
      const abortedOrTimedOut = AbortSignal.any([
        signal,
        AbortSignal.timeout(Math.floor(Math.max(1, sessionMs) * 0.7)),
      ]);
      abortedOrTimedOut.addEventListener('abort', () => watch.resolve(false), { once: true });
      return watch.promise;
    },
    end: () => {
      if (socket.writable) socket.end(framed([int(0), int(CLOSE_SESSION)]));
    },
  };

  function requestAndWatch(type: number, path: string): Promise<Buffer> {
    lastRequestId += 1;
    return sendRequest([int(lastRequestId), int(type), text(path), Buffer.of(1)]);
  }

  function sendRequest(parts: readonly Buffer[]): Promise<Buffer> {
    return new Promise((resolve, reject) => {
      if (socket.destroyed) return reject(new Error('the server ended the connection'));
      pendingRequests.push({ resolve, reject });
      socket.write(framed(parts));
    });
  }

  function onMessage(message: Buffer): void {
    receivedBytes += message.length;
    if (receivedBytes > MAX_BYTES)
      return fail(
        new RefusedError('TooLarge', `the server answered more than ${MAX_BYTES / 1024} KiB`),
      );
    if (hasSession && message.length < REPLY_HEADER.bytes)
      return fail(new RangeError('a message has no header'));
    if (hasSession && message.readInt32BE() === WATCH_EVENT_ID) return watch.resolve(true);
    const request = pendingRequests.shift();
    if (request === undefined) return;
    const code = hasSession ? message.readInt32BE(REPLY_HEADER.errorOffset) : 0;
    if (code === 0)
      return request.resolve(hasSession ? message.subarray(REPLY_HEADER.bytes) : message);
    const [reason, explanation] =
      ERRORS[code] ?? (['Unreadable', `the server answered the error ${code}`] as const);
    request.reject(new RefusedError(reason, explanation));
  }
}

/** The limit for one message, and for all answers of a session. */
const MAX_BYTES = 2 * 1024 * 1024;

const LENGTH_PREFIX_BYTES = 4;

/**
 * ZooKeeper writes the length of each message before it. If `onMessage` throws, the connection
 * ends. `fail` may be called more than once.
 */
export function onEachMessage(
  socket: Socket,
  onMessage: (message: Buffer) => void,
  fail: (error: Error) => void,
): void {
  // Use one growing buffer instead of a list of chunks. A server may send a message one byte at a
  // time, and each chunk has about 200 bytes of overhead.
  let buffer = Buffer.alloc(0);
  let filled = 0;
  socket.on('error', fail);
  socket.on('close', () => fail(new Error('the server ended the connection')));
  socket.on('data', (piece: Buffer) => {
    if (filled + piece.length > buffer.length)
      buffer = Buffer.concat([buffer.subarray(0, filled)], 2 * filled + piece.length);
    filled += piece.copy(buffer, filled);
    while (filled >= LENGTH_PREFIX_BYTES) {
      const length = buffer.readUInt32BE();
      if (length > MAX_BYTES)
        return void socket.destroy(new RangeError(`a message of ${length} bytes`));
      const size = LENGTH_PREFIX_BYTES + length;
      if (filled < size) return;
      try {
        onMessage(buffer.subarray(LENGTH_PREFIX_BYTES, size));
      } catch (error) {
        return void socket.destroy(error as Error);
      }
      filled -= size;
      buffer = filled === 0 ? Buffer.alloc(0) : buffer.subarray(size);
    }
  });
}

export function framed(parts: readonly Buffer[]): Buffer {
  const body = Buffer.concat(parts);
  return Buffer.concat([int(body.length), body]);
}

export function int(value: number): Buffer {
  const bytes = Buffer.alloc(4);
  bytes.writeInt32BE(value);
  return bytes;
}

export function long(value: bigint): Buffer {
  const bytes = Buffer.alloc(8);
  bytes.writeBigInt64BE(value);
  return bytes;
}

/** Encodes a string or bytes, with the length first. */
export function text(value: string | Buffer): Buffer {
  const bytes = Buffer.from(value as string);
  return Buffer.concat([int(bytes.length), bytes]);
}
