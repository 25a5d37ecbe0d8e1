/** File operations that are safe in a volume that other containers can write to. Below an open folder, they follow no symlink. */

import fs from 'node:fs';
import { createHash } from 'node:crypto';
import { MAX_REVISION_BYTES } from '../../lib/protocol/protocol.ts';

const { O_CREAT, O_DIRECTORY, O_EXCL, O_NOFOLLOW, O_NONBLOCK, O_RDONLY, O_WRONLY } = fs.constants;

/**
 * An open folder. Its entries are reached through `/proc/self/fd`.
 * So another container cannot redirect the sidecar by replacing the folder with a symlink.
 */
export type Folder = { readonly fd: number };

/** The maximum number of folders in a path. The sidecar does not delete anything that is nested deeper. */
export const MAX_DEPTH = 64;

export function openFolder(path: string): Folder {
  return { fd: fs.openSync(path, O_RDONLY | O_DIRECTORY) };
}

export function pathIn(folder: Folder, name: string): string {
  return `/proc/self/fd/${folder.fd}/${name}`;
}

/** Opens a subfolder. Throws if it is a symlink. */
export function openBelow(folder: Folder, name: string): Folder {
  return { fd: fs.openSync(pathIn(folder, name), O_RDONLY | O_DIRECTORY | O_NOFOLLOW) };
}

/** Runs `work` in a subfolder. */
export function within<T>(folder: Folder, name: string, work: (inner: Folder) => T): T {
  const inner = openBelow(folder, name);
  try {
    return work(inner);
  } finally {
    fs.closeSync(inner.fd);
  }
}

/** Runs `work` with the parent folder and the last name of `path`. It follows no symlink on the way. */
export function alongPath<T>(folder: Folder, path: string, work: (inner: Folder, name: string) => T): T {
  const slash = path.indexOf('/');
  if (slash < 0) return work(folder, path);
  return within(folder, path.slice(0, slash), (inner) => alongPath(inner, path.slice(slash + 1), work));
}

/** Reads the names one by one, because the app may have created very many files. */
export function eachName(folder: Folder, visit: (name: string) => void): void {
  const dir = fs.opendirSync(pathIn(folder, '.'));
  try {
    for (let entry = dir.readSync(); entry !== null; entry = dir.readSync()) visit(entry.name);
  } finally {
    dir.closeSync();
  }
}

/** Returns the target of a symlink, or null if the name is missing or is no symlink. */
export function linkTarget(folder: Folder, name: string): string | null {
  try {
    return fs.readlinkSync(pathIn(folder, name));
  } catch (error) {
    if (isCode(error, 'ENOENT') || isCode(error, 'EINVAL')) return null;
    throw error;
  }
}

/** A symlink to a folder does not count. */
export function isFolder(folder: Folder, name: string): boolean {
  return fs.lstatSync(pathIn(folder, name), { throwIfNoEntry: false })?.isDirectory() ?? false;
}

/** Removes a file or a symlink, if it exists. */
export function remove(folder: Folder, name: string): void {
  try {
    fs.unlinkSync(pathIn(folder, name));
  } catch (error) {
    if (!isCode(error, 'ENOENT')) throw error;
  }
}

/** Removes a file, a symlink, or a folder with all its content. */
export function removeAll(folder: Folder, name: string, depth = 0): void {
  try {
    return remove(folder, name);
  } catch (error) {
    // unlink fails on a folder with EISDIR or EPERM, depending on the file system. An immutable file gives EPERM, too.
    const mayBeFolder = isCode(error, 'EISDIR') || isCode(error, 'EPERM');
    if (!mayBeFolder || !isFolder(folder, name)) throw error;
  }
  if (depth > MAX_DEPTH) throw new Error(`${name} lies deeper than ${MAX_DEPTH} folders`);
  within(folder, name, (inner) => eachName(inner, (each) => removeAll(inner, each, depth + 1)));
  fs.rmdirSync(pathIn(folder, name));
}

export function isCode(error: unknown, code: string): boolean {
  return error instanceof Error && 'code' in error && error.code === code;
}

/** Creates a file for writing. Only its owner can read it until `finishFile`. */
export function createFile(folder: Folder, name: string): number {
  return fs.openSync(pathIn(folder, name), O_WRONLY | O_CREAT | O_EXCL | O_NOFOLLOW, 0o600);
}

export function writePiece(fd: number, piece: Uint8Array): void {
  for (let written = 0; written < piece.length; ) written += fs.writeSync(fd, piece, written);
}

/** Sets the final mode, and syncs the file. The owner can always read it, because the sidecar checks its digest later. */
export function finishFile(fd: number, mode: number): void {
  fs.fchmodSync(fd, (mode & 0o777) | 0o400);
  fs.fsyncSync(fd);
}

/** Creates a file with the bytes that `fill` writes. */
export function writeWhole(folder: Folder, name: string, mode: number, fill: (write: (piece: Uint8Array) => void) => void): void {
  const fd = createFile(folder, name);
  try {
    fill((piece) => writePiece(fd, piece));
    finishFile(fd, mode);
  } finally {
    fs.closeSync(fd);
  }
}

/** Reads a regular file in pieces. Throws if it is larger than a revision may be: the app may have put an endless file there. */
export function eachPiece(folder: Folder, name: string, visit: (piece: Buffer) => void): void {
  withFile(folder, name, (fd, size) => {
    const piece = Buffer.allocUnsafe(Math.min(size + 1, 64 * 1024));
    let bytesLeft = MAX_REVISION_BYTES;
    for (let length = fs.readSync(fd, piece); length > 0; length = fs.readSync(fd, piece)) {
      bytesLeft -= length;
      if (bytesLeft < 0) throw new Error(`${name} is longer than a revision may be`);
      visit(piece.subarray(0, length));
    }
  });
}

export function sizeOf(folder: Folder, name: string): number {
  return withFile(folder, name, (_, size) => size);
}

/** Opens a regular file for reading. Throws for a symlink, and for a FIFO or a device, which could block. */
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

/** Returns the sha256 in hex. */
export function digestOf(folder: Folder, name: string): string {
  const hash = createHash('sha256');
  eachPiece(folder, name, (piece) => hash.update(piece));
  return hash.digest('hex');
}
