/**
 * A fake operator for tests of the sidecar. It is a real WebSocket server over TLS, but makes no
 * decisions: the test sends the assignments, and reads the sidecar's frames.
 */

import { createHash } from 'node:crypto';
import { once } from 'node:events';
import https from 'node:https';
import type { AddressInfo } from 'node:net';
import { type WebSocket, WebSocketServer } from 'ws';
import {
  type Assign,
  CHUNK_BYTES,
  contentOf,
  type FileEntry,
  type FromSidecar,
  type Handle,
  inOrder,
  LINK_PATH,
  type SourcePath,
  SUBPROTOCOL,
  type Want,
} from '../../lib/protocol/protocol.ts';
import type { TestCa } from './certificate.ts';

/** The bytes of a revision: `{ 'configmaps/web': { 'app.conf': 'x' } }`. */
export type Bytes = { readonly [source in SourcePath]?: Readonly<Record<string, string | Buffer>> };

export type OperatorDouble = {
  readonly address: string;
  /** The Authorization header of each connection so far. */
  readonly tokens: string[];
  /** Streams that are open. */
  streams(): readonly WebSocket[];
  /** Takes the sidecar's oldest unread frame of this type, or waits for one. */
  next<T extends FromSidecar['type']>(type: T): Promise<Extract<FromSidecar, { type: T }>>;
  assign(frame: Assign, bytes: Bytes): void;
  send(frame: object | Buffer): void;
  /** How to answer a `want`, the sidecar's request for files. The default sends them. */
  answer: 'files' | 'nothing';
  close(): Promise<void>;
};

/** Starts the server on a free port. `names` are the names in its certificate. */
export async function operatorDouble(
  { issue }: TestCa,
  { names = ['127.0.0.1'], host = '127.0.0.1' } = {},
): Promise<OperatorDouble> {
  const server = https.createServer(await issue(names));
  const sockets = new WebSocketServer({
    server,
    path: LINK_PATH,
    handleProtocols: () => SUBPROTOCOL,
    perMessageDeflate: false,
  });
  server.listen(0, host);
  await once(server, 'listening');

  const frames: FromSidecar[] = [];
  const waiting: (() => void)[] = [];
  let bytes: Bytes = {};
  const tokens: string[] = [];
  let lastAssignment: Assign | null = null;
  const answerWant = (want: Want, socket: WebSocket): void => {
    const files = lastAssignment?.files ?? [];
    const sendInChunks = (content: Buffer) => {
      for (let at = 0; at < content.length; at += CHUNK_BYTES)
        socket.send(content.subarray(at, at + CHUNK_BYTES));
    };
    const bytesOf = ({ source, key }: Pick<FileEntry, 'source' | 'key'>) =>
      Buffer.from(bytes[source]?.[key] ?? '');
    if (want.files === 'list') return sendInChunks(encodeFileList(files));
    const wantedByName = want.files.flatMap((wanted) => (typeof wanted === 'number' ? [] : wanted));
    for (const each of wantedByName) sendInChunks(bytesOf(each));
    const ordered = inOrder(files);
    const wantedByIndex = want.files.flatMap((wanted) =>
      typeof wanted === 'number' ? (ordered[wanted] ?? []) : [],
    );
    sendInChunks(Buffer.concat(wantedByIndex.map(bytesOf)));
  };
  sockets.on('connection', (socket, request) => {
    tokens.push(request.headers.authorization ?? '');
    socket.on('error', () => undefined);
    socket.on('message', (data: Buffer) => {
      const frame = JSON.parse(data.toString()) as FromSidecar;
      frames.push(frame);
      if (frame.type === 'want' && double.answer === 'files') answerWant(frame, socket);
      for (const wake of waiting.splice(0)) wake();
    });
  });
  const send = (frame: object | Buffer) =>
    [...sockets.clients].at(-1)?.send(Buffer.isBuffer(frame) ? frame : JSON.stringify(frame));
  const double: OperatorDouble = {
    address: `${host}:${(server.address() as AddressInfo).port}`,
    tokens,
    answer: 'files',
    streams: () => [...sockets.clients],
    async next(type) {
      for (;;) {
        const at = frames.findIndex((frame) => frame.type === type);
        const [frame] = at < 0 ? [] : frames.splice(at, 1);
        if (frame !== undefined) return frame as Extract<FromSidecar, { type: typeof type }>;
        await new Promise<void>((resolve) => waiting.push(resolve));
      }
    },
    assign(frame, assignedBytes) {
      bytes = assignedBytes;
      lastAssignment = frame;
      if (frame.files.length <= MAX_INLINE_FILES) return send(frame);
      const list = encodeFileList(frame.files);
      send({
        ...frame,
        files: [],
        list: { sha256: createHash('sha256').update(list).digest('hex'), bytes: list.length },
      });
    },
    send,
    async close() {
      for (const socket of sockets.clients) socket.terminate();
      server.closeAllConnections();
      server.close();
      await once(server, 'close');
    },
  };
  return double;
}

/**
 * An assignment with more files has only the digest and size of their list. The sidecar then
 * requests the list.
 */
const MAX_INLINE_FILES = 350;

function encodeFileList(files: readonly FileEntry[]): Buffer {
  return Buffer.from(JSON.stringify(files));
}

export const HUP: Handle = {
  kind: 'signal',
  signal: 'SIGHUP',
  process: 'app',
  container: null,
  verify: { kind: 'workers' },
};

/** Builds an assignment of these files. By default it reloads the app with SIGHUP. */
export function anAssignment(bytes: Bytes, overrides: Partial<Assign> = {}): Assign {
  const sources = Object.keys(bytes) as SourcePath[];
  const files = sources.flatMap((source) =>
    Object.entries(bytes[source] ?? {}).map(([key, content]) => {
      const buffer = Buffer.from(content);
      return {
        source,
        key,
        sha256: createHash('sha256').update(buffer).digest('hex'),
        bytes: buffer.length,
        mode: 0o644,
      };
    }),
  );
  const content = contentOf(files);
  return {
    type: 'assign',
    epoch: [1, 1],
    revision: content.slice(0, 16),
    content,
    attempt: '1.1',
    sources,
    files,
    handle: HUP,
    timeoutMs: 2000,
    containerId: null,
    appRuns: true,
    ...overrides,
  };
}
