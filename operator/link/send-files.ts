/**
 * Sends the files of a revision to a sidecar, as binary WebSocket frames. An assignment normally
 * names its files. If the names are too many for one frame, the sidecar downloads them as a
 * separate list.
 */

import { hash } from 'node:crypto';
import type { WebSocket } from 'ws';
import { createLimiter, type Limit } from '../../lib/limits/limiters.ts';
import type { Clock } from '../../lib/process/process.ts';
import {
  type Assign,
  CHUNK_BYTES,
  type FileEntry,
  inOrder,
  type Want,
} from '../../lib/protocol/protocol.ts';

export type BytesOf = (file: FileEntry) => Promise<Buffer> | Buffer;

/** The binary frames of one transfer. */
export type Pieces = Iterable<Buffer> | AsyncIterable<Buffer>;

/** The timeout for sending one frame of 256 KiB. */
const FRAME_TIMEOUT_MS = 10_000;

/**
 * Sends binary frames one after another, so that a slow reader costs only one frame of memory.
 * Returns the number of bytes sent. It stops between two frames when `isCurrent` is false. It calls
 * `onStall` if a frame takes over 10 s: the caller should then end the stream.
 */
export async function transfer(
  stream: WebSocket,
  pieces: Pieces,
  clock: Pick<Clock, 'after'>,
  isCurrent: () => boolean,
  onStall: () => void,
): Promise<number> {
  let sent = 0;
  for await (const piece of pieces) {
    if (!isCurrent()) return sent;
    const cancel = clock.after(FRAME_TIMEOUT_MS, onStall);
    try {
      await send(stream, piece);
    } finally {
      cancel();
    }
    sent += piece.length;
  }
  return sent;
}

/**
 * Yields the bytes of the files in order, in pieces of at most one frame. With `mayCombineFiles`,
 * small files share a piece. Throws if a file cannot be read or has the wrong length, because the
 * sidecar splits the bytes by length.
 */
export async function* piecesOf(
  files: readonly FileEntry[],
  bytesOf: BytesOf,
  mayCombineFiles: boolean,
): AsyncGenerator<Buffer> {
  let buffered: Buffer[] = [];
  let bufferedBytes = 0;
  for (const file of files) {
    const bytes = await bytesOf(file);
    if (bytes.length !== file.bytes)
      throw new Error(
        `${file.source}/${file.key} has ${bytes.length} bytes in place of ${file.bytes}`,
      );
    if (bufferedBytes > 0 && bufferedBytes + bytes.length > CHUNK_BYTES) {
      yield Buffer.concat(buffered);
      [buffered, bufferedBytes] = [[], 0];
    }
    if (mayCombineFiles && bytes.length < CHUNK_BYTES) {
      buffered.push(bytes);
      bufferedBytes += bytes.length;
    } else yield* framesOf(bytes);
  }
  if (bufferedBytes > 0) yield Buffer.concat(buffered);
}

export function* framesOf(bytes: Buffer): Generator<Buffer> {
  for (let from = 0; from < bytes.length; from += CHUNK_BYTES)
    yield bytes.subarray(from, from + CHUNK_BYTES);
}

function send(stream: WebSocket, piece: Buffer): Promise<void> {
  return new Promise((resolve, reject) => {
    stream.send(piece, { binary: true }, (error) => (error ? reject(error) : resolve()));
  });
}

/**
 * The most files that an assignment names. A sidecar must be able to request all of them by name in
 * one frame of 64 KiB.
 */
export const MAX_NAMED = 350;
const MAX_NAMES_BYTES = 60 * 1024;
/** The JSON overhead for each file in that frame. */
const NAME_FRAME_BYTES = 32;

/** A list of files as sidecars get it. They request files by their index in `files`. */
export type FileList = {
  readonly files: readonly FileEntry[];
  readonly bytes: Buffer;
  readonly sha256: string;
};

/** Returns the list of the files if their names do not fit into an assignment. Otherwise null. */
export type ListOf = (files: readonly FileEntry[]) => FileList | null;

/** Makes a list once for all pods, and keeps it as long as its files. */
export function createFileLists(): ListOf {
  const cache = new WeakMap<readonly FileEntry[], FileList>();
  return (files) => {
    if (!isLong(files)) return null;
    const cached = cache.get(files);
    if (cached !== undefined) return cached;
    const bytes = Buffer.from(JSON.stringify(files));
    const list = { files: inOrder(files), bytes, sha256: hash('sha256', bytes) };
    cache.set(files, list);
    return list;
  };
}

/** Whether the names of the files do not fit into an assignment. */
export function isLong(files: readonly FileEntry[]): boolean {
  if (files.length > MAX_NAMED) return true;
  return (
    files.reduce((sum, { source, key }) => sum + source.length + key.length + NAME_FRAME_BYTES, 0) >
    MAX_NAMES_BYTES
  );
}

type Wanted = Exclude<Want['files'], 'list'>;

/**
 * The files that a sidecar wants: by index if it got a list, and otherwise by name. Null if a file
 * is not in the assignment, or is wanted twice: 5,000 times the largest file would be 5 GB.
 */
export function findWanted(
  wanted: Wanted,
  named: readonly FileEntry[],
  list: FileList | null,
): readonly FileEntry[] | null {
  const byName = new Map(list ? [] : named.map((file) => [`${file.source}/${file.key}`, file]));
  const find = (it: Wanted[number]) =>
    typeof it === 'number' ? list?.files[it] : byName.get(`${it.source}/${it.key}`);
  const found = new Set(wanted.flatMap((it) => find(it) ?? []));
  return found.size === wanted.length ? [...found] : null;
}

/** The assignment as it is sent. */
export function frameOf(assign: Assign, list: FileList | null): Assign {
  if (list === null) return assign;
  return {
    ...assign,
    files: [],
    enclosed: undefined,
    list: { sha256: list.sha256, bytes: list.bytes.length },
  };
}

/**
 * Waits for a pod's turn to be sent files. The caller ends the turn by calling the function that it
 * gets.
 */
export type TransferTurn = (pod: {
  readonly uid: string;
  readonly namespace: string;
}) => Promise<() => void>;

/**
 * Gives turns in the order of the requests. A pod has one turn at a time, however often it dials. A
 * namespace has fewer turns than all together, so pods that stall do not hold up other namespaces.
 */
export function createTransferTurns(limit: Limit): TransferTurn {
  // The first limiter is keyed by the pod's uid, so its `perNamespace` is a limit for each pod.
  const [pods, namespaces] = [
    createLimiter({ perNamespace: 1, total: Infinity }),
    createLimiter(limit),
  ];
  // The turn lasts until the innermost promise resolves. The caller gets its `resolve` as the
  // function that ends the turn.
  return ({ uid, namespace }) =>
    new Promise(
      (grantTurn) =>
        void pods.run(uid, () => namespaces.run(namespace, () => new Promise<void>(grantTurn))),
    );
}
