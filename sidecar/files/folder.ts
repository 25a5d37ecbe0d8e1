import fs from 'node:fs';
import { createHash } from 'node:crypto';
import { MAX_REVISION_BYTES } from '../../lib/protocol/protocol.ts';

const { O_CREAT, O_DIRECTORY, O_EXCL, O_NOFOLLOW, O_NONBLOCK, O_RDONLY, O_WRONLY } = fs.constants;

/**
 * A folder that is held open. Names in it are reached through `/proc/self/fd`, so nothing that another container of the pod
 * puts in the way (a symlink in place of a folder) leads out of it.
 */
export type Folder = { readonly fd: number };

/** No path of a file goes through more; what others nest deeper in a folder of ours stays there. */
export const MAX_DEPTH = 64;

export function openFolder(path: string): Folder {
  return { fd: fs.openSync(path, O_RDONLY | O_DIRECTORY) };
}

export function pathIn(folder: Folder, name: string): string {
  return `/proc/self/fd/${folder.fd}/${name}`;
}

/** A folder below, which must be a real one and no symlink. */
export function openBelow(folder: Folder, name: string): Folder {
  return { fd: fs.openSync(pathIn(folder, name), O_RDONLY | O_DIRECTORY | O_NOFOLLOW) };
}

/** Works in a folder below. */
export function within<T>(folder: Folder, name: string, work: (inner: Folder) => T): T {
  const inner = openBelow(folder, name);
  try {
    return work(inner);
  } finally {
    fs.closeSync(inner.fd);
  }
}

/** Works where `path` ends: in its last folder, which is stepped down to one real folder at a time, with the name that is left. */
export function alongPath<T>(folder: Folder, path: string, work: (inner: Folder, name: string) => T): T {
  const slash = path.indexOf('/');
  if (slash < 0) return work(folder, path);
  return within(folder, path.slice(0, slash), (inner) => alongPath(inner, path.slice(slash + 1), work));
}

/** One after the other, since somebody may have put a hundred thousand beside ours. */
export function eachName(folder: Folder, take: (name: string) => void): void {
  const dir = fs.opendirSync(pathIn(folder, '.'));
  try {
    for (let entry = dir.readSync(); entry !== null; entry = dir.readSync()) take(entry.name);
  } finally {
    dir.closeSync();
  }
}

/** Where a symlink points; null where there is none. */
export function linkTarget(folder: Folder, name: string): string | null {
  try {
    return fs.readlinkSync(pathIn(folder, name));
  } catch (error) {
    if (isCode(error, 'ENOENT') || isCode(error, 'EINVAL')) return null;
    throw error;
  }
}

/** A real one: a symlink to a folder is none. */
export function isFolder(folder: Folder, name: string): boolean {
  return fs.lstatSync(pathIn(folder, name), { throwIfNoEntry: false })?.isDirectory() ?? false;
}

/** A file or symlink; it may be gone already. */
export function remove(folder: Folder, name: string): void {
  try {
    fs.unlinkSync(pathIn(folder, name));
  } catch (error) {
    if (!isCode(error, 'ENOENT')) throw error;
  }
}

/** Whatever it is, and with all that is in it, whoever put it there. */
export function removeAll(folder: Folder, name: string, depth = 0): void {
  try {
    return remove(folder, name);
  } catch (error) {
    // What unlink says of a folder, on one file system or another; EPERM it says of what nobody may remove, too.
    const isOfFolders = isCode(error, 'EISDIR') || isCode(error, 'EPERM');
    if (!isOfFolders || !isFolder(folder, name)) throw error;
  }
  if (depth > MAX_DEPTH) throw new Error(`${name} lies deeper than ${MAX_DEPTH} folders`);
  within(folder, name, (inner) => eachName(inner, (each) => removeAll(inner, each, depth + 1)));
  fs.rmdirSync(pathIn(folder, name));
}

export function isCode(error: unknown, code: string): boolean {
  return error instanceof Error && 'code' in error && error.code === code;
}

/** A new file, for writing; only its owner reads it until it is whole. */
export function createFile(folder: Folder, name: string): number {
  return fs.openSync(pathIn(folder, name), O_WRONLY | O_CREAT | O_EXCL | O_NOFOLLOW, 0o600);
}

export function writePiece(fd: number, piece: Uint8Array): void {
  for (let written = 0; written < piece.length; ) written += fs.writeSync(fd, piece, written);
}

/** Readable now that it is whole. Its owner always reads it: that is us, and we digest it again. */
export function finishFile(fd: number, mode: number): void {
  fs.fchmodSync(fd, (mode & 0o777) | 0o400);
  fs.fsyncSync(fd);
}

/** A new file with what `fill` writes into it. */
export function writeWhole(folder: Folder, name: string, mode: number, fill: (write: (piece: Uint8Array) => void) => void): void {
  const fd = createFile(folder, name);
  try {
    fill((piece) => writePiece(fd, piece));
    finishFile(fd, mode);
  } finally {
    fs.closeSync(fd);
  }
}

/** A plain file's bytes, piece by piece. One that is longer than all files of a revision is none of ours, and may have no end that anybody would reach. */
export function eachPiece(folder: Folder, name: string, take: (piece: Buffer) => void): void {
  withFile(folder, name, (fd, size) => {
    const piece = Buffer.allocUnsafe(Math.min(size + 1, 64 * 1024));
    let rest = MAX_REVISION_BYTES;
    for (let length = fs.readSync(fd, piece); length > 0; length = fs.readSync(fd, piece)) {
      rest -= length;
      if (rest < 0) throw new Error(`${name} is longer than a revision may be`);
      take(piece.subarray(0, length));
    }
  });
}

export function sizeOf(folder: Folder, name: string): number {
  return withFile(folder, name, (_, size) => size);
}

/** For reading. Not a symlink, and neither a FIFO nor a device, which could keep us waiting. */
function withFile<T>(folder: Folder, name: string, work: (fd: number, size: number) => T): T {
  const fd = fs.openSync(pathIn(folder, name), O_RDONLY | O_NOFOLLOW | O_NONBLOCK);
  try {
    const stats = fs.fstatSync(fd);
    if (!stats.isFile()) throw new Error(`${name} is not a plain file`);
    return work(fd, stats.size);
  } finally {
    fs.closeSync(fd);
  }
}

export function readBytes(folder: Folder, name: string): Buffer {
  const pieces: Buffer[] = [];
  eachPiece(folder, name, (piece) => pieces.push(Buffer.from(piece)));
  return Buffer.concat(pieces);
}

/** sha256 in hex. */
export function digestOf(folder: Folder, name: string): string {
  const hash = createHash('sha256');
  eachPiece(folder, name, (piece) => hash.update(piece));
  return hash.digest('hex');
}
